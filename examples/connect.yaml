# Changes of a PostgreSQL table go to Kafka with Debezium, and from there into an Apache Iceberg table in S3. It uses the
# cluster of dev.yaml. docs/connectors.md lists what else you need: the database, the bucket, two Secrets and Iceberg's plugin.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnect
metadata:
  name: pipes
  namespace: kafka
spec:
  cluster: dev
  replicas: 2
  # Iceberg's sink 1.12.0 uses an internal class of Kafka that 4.4 doesn't have. The brokers may be newer than the workers.
  version: 4.3.2
  plugins:
  - name: postgres
    archives:
    - url: https://repo1.maven.org/maven2/io/debezium/debezium-connector-postgres/3.7.1.Final/debezium-connector-postgres-3.7.1.Final-plugin.tar.gz
      sha512: d118c8eb994153c9cb687ee9071d09d07b5a03aafc03f5d898bd8ffa86ba801342be30723736f8d2803ae4a708a33295335f54d9f1af99d8c348461579a85868
  - name: iceberg
    image: registry.example.com/iceberg-sink:1.12.0
    directory: plugin
  secrets: [shop-db, lake]
  roles:
  - {type: Producer, topic: {name: shop., patternType: Prefixed}}
  acls:
  - {resource: {type: Topic, name: shop., patternType: Prefixed}, operations: [Read]}
  egress:
  - to: [{podSelector: {matchLabels: {app: postgres}}}]
    ports: [5432]
  # The download of the plugin, and S3.
  - ports: [443]
  config:
    # Both plugins declare their classes, so the workers don't have to scan all jars.
    plugin.discovery: service_load
    # A task of Iceberg's sink without new records notices a commit only this often.
    offset.flush.interval.ms: "2000"
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop.public.orders
  namespace: kafka
spec: {cluster: dev, partitions: 2}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: shop
  namespace: kafka
spec:
  connect: pipes
  class: io.debezium.connector.postgresql.PostgresConnector
  config:
    database.hostname: postgres
    database.dbname: shop
    database.user: shop
    database.password: ${secret:shop-db:password}
    plugin.name: pgoutput
    table.include.list: public.orders
    topic.prefix: shop
    exactly.once.support: required
    transforms: row
    transforms.row.type: io.debezium.transforms.ExtractNewRecordState
---
# The tasks of the sink coordinate their commits in this topic.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop.lake-control
  namespace: kafka
spec: {cluster: dev, partitions: 1}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: lake
  namespace: kafka
spec:
  connect: pipes
  class: org.apache.iceberg.connect.IcebergSinkConnector
  tasks: 2
  config:
    topics: shop.public.orders
    iceberg.tables: shop.orders
    iceberg.tables.auto-create-enabled: true
    iceberg.control.topic: shop.lake-control
    iceberg.control.commit.interval-ms: 60000
    # Groups and transactional ids with this beginning need no ACL.
    iceberg.control.group-id-prefix: connect-pipes.lake-
    iceberg.coordinator.transactional.prefix: connect-pipes.lake-
    iceberg.kafka.session.timeout.ms: 10000
    # The sink copies the worker's settings for its own clients, which may not load config providers.
    iceberg.kafka.config.providers: ""
    iceberg.catalog.type: jdbc
    iceberg.catalog.uri: jdbc:postgresql://postgres/lake
    iceberg.catalog.jdbc.user: shop
    iceberg.catalog.jdbc.password: ${secret:shop-db:password}
    iceberg.catalog.warehouse: s3://lake/
    iceberg.catalog.io-impl: org.apache.iceberg.aws.s3.S3FileIO
    iceberg.catalog.client.region: us-east-1
    iceberg.catalog.s3.access-key-id: ${secret:lake:AWS_ACCESS_KEY_ID}
    iceberg.catalog.s3.secret-access-key: ${secret:lake:AWS_SECRET_ACCESS_KEY}
