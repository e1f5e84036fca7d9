# A team's topic with `retention.bytes`, and a user who can't have `Describe` on the cluster.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: ledger.entries, namespace: ledger}
spec: {cluster: orders, clusterNamespace: kafka, partitions: 1, config: {retention.ms: 3600000, retention.bytes: 20000000, segment.bytes: 20000000}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: ledger-app, namespace: ledger}
spec:
  cluster: orders
  clusterNamespace: kafka
  authentication: {type: ScramSha512}
  roles:
  - {type: Consumer, topic: {name: ledger.entries}, group: {name: ledger.booking}}
  acls:
  - {resource: {type: Topic, name: ledger.entries}, operations: [DescribeConfigs]}
