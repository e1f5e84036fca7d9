# Stars that Kafka takes as letters: the backup would save no group, and the Deny would deny nothing.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaBackup
metadata: {name: shop}
spec:
  cluster: orders
  storage: {url: "s3://backups/orders", region: us-east-1, secretName: bucket}
  groups: [{name: "shop-*"}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  roles: [{type: Producer, topic: {name: "*"}}]
  acls: [{resource: {type: Topic, name: "*", patternType: Prefixed}, operations: [All], permission: Deny}]
