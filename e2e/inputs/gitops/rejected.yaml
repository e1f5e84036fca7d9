# Resources that the API server accepts, and the operator rejects.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: rejected, namespace: kafka}
spec:
  version: 4.99.0
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  listeners: [{name: scram, port: 9094, authentication: {type: ScramSha512}}]
  nodePools:
  - name: node
    roles: [Controller, Broker]
    replicas: 1
    storage: {volumes: [{size: 1Gi}]}
    resources: {requests: {cpu: 100m, memory: 1Gi}, limits: {memory: 1Gi}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: rejected, namespace: kafka}
spec:
  cluster: dev
  partitions: 1
  replicationFactor: 5
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: rejected, namespace: kafka}
spec:
  cluster: dev
  authentication: {type: Mtls}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnect
metadata: {name: rejected, namespace: kafka}
spec:
  cluster: dev
  config: {bootstrap.servers: "other:9092"}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata: {name: rejected, namespace: kafka}
spec:
  connect: first
  class: org.example.Missing
