# The cluster west is the standby of dev, and an application can use both.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata: {name: west, namespace: kafka}
spec:
  cluster: dev
  role: Primary
  source:
    bootstrapServers: [west-scram-bootstrap.kafka.svc:9094]
    authentication: {type: ScramSha512, secretName: west}
  topics: [{name: payments}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata: {name: dev, namespace: kafka}
spec:
  cluster: west
  role: Standby
  source:
    bootstrapServers: [dev-scram-bootstrap.kafka.svc:9094]
    authentication: {type: ScramSha512, secretName: dev}
  topics: [{name: payments}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments, namespace: kafka}
spec:
  cluster: dev
  partitions: 1
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: on-dev, namespace: kafka}
spec:
  cluster: dev
  authentication: {type: ScramSha512}
  acls: [{resource: {type: Topic, name: payments}, operations: [Read, Write]}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: on-west, namespace: kafka}
spec:
  cluster: west
  authentication: {type: ScramSha512}
  acls: [{resource: {type: Topic, name: payments}, operations: [Read, Write]}]
