# A topic, its application, and a partner that reads it from outside.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: carts, namespace: kafka}
spec:
  cluster: orders
  partitions: 1
  config: {retention.ms: "86400000"}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: carts, namespace: kafka}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  roles:
  - {type: Producer, topic: {name: carts}}
  - {type: Consumer, topic: {name: carts}, group: {name: carts}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: partner, namespace: kafka}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  listener: public
  roles: [{type: Consumer, topic: {name: carts}, group: {name: carts}}]
