apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: payments
spec:
  cluster: orders
  # Without this, a namePrefix would rename the topic in Kafka, but not in the ACLs.
  topicName: payments
  partitions: 6
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: payments-app
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  acls:
  - resource: {type: Topic, name: payments}
    operations: [Read, Write]
  - resource: {type: Group, name: payments-, patternType: Prefixed}
    operations: [Read]
