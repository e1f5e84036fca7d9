# A cluster as in production, but small enough for a laptop: three controllers, three brokers, a listener with SCRAM and
# one with mutual TLS, a topic, and two users that may only use this topic.
#
# It needs Kubernetes nodes with a zone. Those of kind have none, so label them first, or remove highAvailability.rack:
#
#   kubectl label nodes --all topology.kubernetes.io/zone=a     # only on kind and the like
#   kubectl apply -f examples/production.yaml
#   kubectl -n kafka wait --for=condition=Ready productionkafka/orders --timeout=10m
apiVersion: v1
kind: Namespace
metadata:
  name: kafka
  annotations:
    # Argo CD and Flux never delete this namespace. That would erase the cluster with its volumes and CAs.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    # Rejects pods that need more than the restricted profile. Kafka pods don't.
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
  namespace: kafka
spec:
  version: 4.4.0
  nodePools:
  - name: controllers
    roles: [Controller]
    replicas: 3
    storage:
      volumes:
      - size: 1Gi
    # Sized for a demonstration. In production, give controllers 2 GiB, with the same memory request and limit.
    resources:
      requests: {cpu: 50m, memory: 512Mi}
      limits: {memory: 768Mi}
  - name: brokers
    roles: [Broker]
    replicas: 3
    storage:
      volumes:
      - size: 2Gi
    # Sized for a demonstration. In production, a broker needs enough resources for its partitions and the page cache.
    resources:
      requests: {cpu: 100m, memory: 512Mi}
      limits: {memory: 1Gi}
  highAvailability:
    replicationFactor: 3
    minInSyncReplicas: 2
    rack:
      topologyKey: topology.kubernetes.io/zone
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
  - name: mtls
    port: 9095
    authentication: {type: Mtls}
  tuning:
    jvm:
      # For a quick start on few CPU cores. Remove both options in production: the defaults are G1 and the full
      # compiler.
      options: [-XX:TieredStopAtLevel=1, -XX:+UseSerialGC]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: payments
  namespace: kafka
spec:
  cluster: orders
  partitions: 6
  replicationFactor: 3
  config:
    min.insync.replicas: "2"
---
# A user of the listener scram. Its name and password are in the Secret payments-app-kafka-credentials.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: payments-app
  namespace: kafka
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  acls:
  - resource: {type: Topic, name: payments, patternType: Literal}
    operations: [Read, Write, Describe]
  - resource: {type: Group, name: payments-, patternType: Prefixed}
    operations: [Read]
---
# A user of the listener mtls. Its key and certificate are in the Secret payments-mtls-kafka-credentials.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: payments-mtls
  namespace: kafka
spec:
  cluster: orders
  authentication: {type: Mtls}
  acls:
  - resource: {type: Topic, name: payments, patternType: Literal}
    operations: [Read, Write, Describe]
  - resource: {type: Group, name: payments-, patternType: Prefixed}
    operations: [Read]
