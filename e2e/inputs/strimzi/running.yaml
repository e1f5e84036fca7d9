# The cluster that the suite `strimzi` moves.
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: orders}
spec:
  kafka:
    version: 4.1.0
    listeners:
    - {name: scram, port: 9092, type: internal, tls: true, authentication: {type: scram-sha-512}}
    - {name: mtls, port: 9095, type: internal, tls: true, authentication: {type: tls}}
    authorization: {type: simple}
    config: {default.replication.factor: 3, min.insync.replicas: 2, group.initial.rebalance.delay.ms: 0}
  entityOperator: {userOperator: {}, topicOperator: {}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: nodes, labels: {strimzi.io/cluster: orders}}
spec:
  replicas: 3
  roles: [controller, broker]
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Gi, kraftMetadata: shared}]}
  resources: {requests: {cpu: 0.05, memory: 1Gi}}
  jvmOptions: {-XX: {TieredStopAtLevel: "1", UseSerialGC: "true"}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: payments, labels: {strimzi.io/cluster: orders}}
spec: {partitions: 3, config: {retention.ms: 86400000}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: billing, labels: {strimzi.io/cluster: orders}}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: pay, patternType: prefix}, operations: [Read, Write, Describe]}
    - {resource: {type: group, name: billing, patternType: prefix}, operations: [Read]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: audit, labels: {strimzi.io/cluster: orders}}
spec:
  authentication: {type: tls}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: pay, patternType: prefix}, operations: [Read, Write, Describe]}
    - {resource: {type: group, name: billing, patternType: prefix}, operations: [Read]}
