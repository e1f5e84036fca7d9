# The cluster without TLS, login or ACLs that the suite `hardening` moves.
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: orders}
spec:
  kafka:
    version: 4.4.0
    listeners:
    - name: plain
      port: 9092
      type: internal
      tls: false
      networkPolicyPeers: [{podSelector: {matchExpressions: [{key: app, operator: In, values: [shop, kafka-client]}]}}]
    config: {default.replication.factor: 3, min.insync.replicas: 2, group.initial.rebalance.delay.ms: 0}
  entityOperator: {userOperator: {}, topicOperator: {}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: nodes, labels: {strimzi.io/cluster: orders}}
spec:
  replicas: 3
  roles: [controller, broker]
  storage: {type: persistent-claim, size: 1Gi}
  resources: {requests: {cpu: 0.05, memory: 1Gi}, limits: {memory: 1Gi}}
  jvmOptions: {-XX: {TieredStopAtLevel: "1", UseSerialGC: "true"}}
