# Installed in every local cluster: DNS and five storage classes.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: productionkafka.dev/directory
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: encrypted
  annotations: {productionkafka.dev/encrypted: "true"}
provisioner: productionkafka.dev/directory
parameters: {encrypted: "true"}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
---
# Volumes with a real size limit, so that they can be full.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: bounded}
provisioner: productionkafka.dev/directory
parameters: {bounded: "true"}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
---
# Each volume is a file system of its own, so that a test can freeze it or make it read-only.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: ext4}
provisioner: productionkafka.dev/directory
parameters: {fileSystem: ext4}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Every Kubernetes node can mount these volumes, like network disks.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: network}
provisioner: productionkafka.dev/directory
parameters: {movable: "true"}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Cluster DNS runs next to the control plane, so that it isn't affected when a Kubernetes node is drained or lost.
apiVersion: v1
kind: Service
metadata: {name: kube-dns, namespace: kube-system}
spec:
  clusterIP: DNS_ADDRESS
  ports:
  - {name: dns, port: 53, protocol: UDP}
  - {name: dns-tcp, port: 53, protocol: TCP}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: kube-dns
  namespace: kube-system
  labels: {kubernetes.io/service-name: kube-dns}
addressType: FAMILY
ports:
- {name: dns, port: 53, protocol: UDP}
- {name: dns-tcp, port: 53, protocol: TCP}
endpoints:
- addresses: ['CONTROL_ADDRESS']
  conditions: {ready: true}
