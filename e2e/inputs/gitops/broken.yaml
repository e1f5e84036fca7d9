# One resource of each kind that runs something, and that fails at it.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: broken, namespace: kafka}
spec:
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  listeners: [{name: scram, port: 9094, authentication: {type: ScramSha512}}]
  nodePools:
  - name: node
    roles: [Controller, Broker]
    replicas: 1
    storage: {volumes: [{size: 1Gi}]}
    resources: {requests: {cpu: "4000", memory: 1Gi}, limits: {memory: 1Gi}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnect
metadata: {name: broken, namespace: kafka}
spec:
  cluster: dev
  replicas: 1
  plugins:
  - name: missing
    archives:
    - url: http://s3:7070/missing.jar
      sha512: abababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababab
  egress: [{ports: [7070]}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata: {name: broken, namespace: kafka}
spec:
  connect: first
  class: org.apache.kafka.connect.file.FileStreamSinkConnector
  config: {topics: hello, file: /missing/file}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata: {name: broken, namespace: kafka}
spec:
  cluster: dev
  role: Standby
  source:
    bootstrapServers: [dev-scram-bootstrap.kafka.svc:9094]
    authentication: {type: ScramSha512, secretName: broken}
  topics: [{name: broken}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaBackup
metadata: {name: broken, namespace: kafka}
spec:
  cluster: dev
  storage: {url: "s3://missing/dev", endpoint: "http://s3:7070", region: us-east-1, secretName: bucket}
  topics: [{name: hello}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaRestore
metadata: {name: broken, namespace: kafka}
spec:
  cluster: dev
  storage: {url: "s3://backups/dev", endpoint: "http://s3:7070", region: us-east-1, secretName: bucket}
  topics: [{name: hello}]
