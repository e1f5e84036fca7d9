# The changes of a MySQL database go to Kafka with Debezium. It uses the cluster of dev.yaml. docs/connectors.md explains it.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnect
metadata:
  name: pipes
  namespace: kafka
spec:
  cluster: dev
  replicas: 1
  plugins:
  - {name: mysql, image: registry.example.com/debezium-mysql:3.7.1, directory: mysql}
  secrets: [shop-db, connect-pipes-kafka-credentials]
  roles:
  - {type: Producer, topic: {name: shop, patternType: Prefixed}}
  - {type: Consumer, topic: {name: shop-history}, group: {name: shop-schemahistory}}
  acls:
  - {resource: {type: Topic, name: shop, patternType: Prefixed}, operations: [Create, DescribeConfigs]}
  egress:
  - {to: [{podSelector: {matchLabels: {app: mysql}}}], ports: [3306]}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop-history
  namespace: kafka
spec:
  cluster: dev
  partitions: 1
  config: {retention.ms: "-1", retention.bytes: "-1"}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: shop
  namespace: kafka
spec:
  connect: pipes
  class: io.debezium.connector.mysql.MySqlConnector
  config:
    database.hostname: mysql
    database.user: shop
    database.password: ${secret:shop-db:password}
    database.server.id: 77
    database.include.list: shop
    topic.prefix: shop
    topic.creation.default.partitions: 1
    topic.creation.default.replication.factor: -1
    schema.history.internal.kafka.topic: shop-history
    schema.history.internal.kafka.bootstrap.servers: ${secret:connect-pipes-kafka-credentials:bootstrap.servers}
    schema.history.internal.producer.security.protocol: ${secret:connect-pipes-kafka-credentials:security.protocol}
    schema.history.internal.producer.sasl.mechanism: ${secret:connect-pipes-kafka-credentials:sasl.mechanism}
    schema.history.internal.producer.sasl.jaas.config: ${secret:connect-pipes-kafka-credentials:sasl.jaas.config}
    schema.history.internal.producer.ssl.truststore.type: PEM
    schema.history.internal.producer.ssl.truststore.location: /etc/connect/secrets/connect-pipes-kafka-credentials/ca.crt
    schema.history.internal.consumer.security.protocol: ${secret:connect-pipes-kafka-credentials:security.protocol}
    schema.history.internal.consumer.sasl.mechanism: ${secret:connect-pipes-kafka-credentials:sasl.mechanism}
    schema.history.internal.consumer.sasl.jaas.config: ${secret:connect-pipes-kafka-credentials:sasl.jaas.config}
    schema.history.internal.consumer.ssl.truststore.type: PEM
    schema.history.internal.consumer.ssl.truststore.location: /etc/connect/secrets/connect-pipes-kafka-credentials/ca.crt
