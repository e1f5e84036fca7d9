# A mirror on both sides of the cluster orders. Apply the first resource in the Kubernetes cluster east, and the second in
# west. Each is named after its source, and needs a Secret with credentials for that source: see docs/mirrors.md.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata:
  name: west
  namespace: kafka
spec:
  cluster: orders
  role: Primary
  source:
    bootstrapServers: [bootstrap.kafka.west.example.com:9094]
    authentication: {type: ScramSha512, secretName: west}
  topics: [{name: payments, patternType: Prefixed}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata:
  name: east
  namespace: kafka
spec:
  cluster: orders
  role: Standby
  source:
    bootstrapServers: [bootstrap.kafka.east.example.com:9094]
    authentication: {type: ScramSha512, secretName: east}
  topics: [{name: payments, patternType: Prefixed}]
