# A cluster for development: one node in 1 GiB of memory, a topic, and a user who may write and read it. Nothing is
# replicated, so clients wait while the node restarts, and a lost volume loses all records. Not for production.
# maintenance.hibernated: true stops the node, for example at night, and keeps its records.
apiVersion: v1
kind: Namespace
metadata:
  name: kafka
  annotations:
    # Argo CD and Flux never delete this namespace. That would erase the cluster with its volumes and CAs.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # kubectl may delete it while `dev` is the only cluster in it.
    productionkafka.dev/allow-deletion: dev
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: dev
  namespace: kafka
spec:
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  maintenance: {singleReplicaPartitions: Restart}
  nodePools:
  - name: node
    roles: [Controller, Broker]
    replicas: 1
    storage:
      volumes:
      - size: 5Gi
    resources:
      requests: {cpu: 100m, memory: 1Gi}
      limits: {memory: 1Gi}
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: hello
  namespace: kafka
spec:
  cluster: dev
  partitions: 1
  replicationFactor: 1
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: app
  namespace: kafka
spec:
  cluster: dev
  authentication: {type: ScramSha512}
  acls:
  - resource: {type: Topic, name: hello, patternType: Literal}
    operations: [Read, Write, Describe]
  - resource: {type: Group, name: hello, patternType: Literal}
    operations: [Read]
