# Resources whose Secret doesn't exist. Another controller may be about to create it.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata: {name: waiting, namespace: kafka}
spec:
  cluster: dev
  role: Standby
  source:
    bootstrapServers: [west-scram-bootstrap.kafka.svc:9094]
    authentication: {type: ScramSha512, secretName: missing}
  topics: [{name: waiting}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaBackup
metadata: {name: waiting, namespace: kafka}
spec:
  cluster: dev
  storage: {url: "s3://backups/other", endpoint: "http://s3:7070", region: us-east-1, secretName: missing}
  topics: [{name: hello}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaRestore
metadata: {name: waiting, namespace: kafka}
spec:
  cluster: dev
  storage: {url: "s3://backups/dev", endpoint: "http://s3:7070", region: us-east-1, secretName: missing}
  topics: [{name: hello}]
