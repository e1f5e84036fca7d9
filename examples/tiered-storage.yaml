# A cluster that keeps a year of one topic in an S3 bucket, and six hours of it on its volumes. It uses Aiven's plugin,
# which no test of this project has run. Replace the image by one that has the plugin's jars, and create the Secret:
#
#   kubectl -n kafka create secret generic tier --from-file=id --from-file=key
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
  namespace: kafka
spec:
  # Version 1.1.1 of the plugin doesn't load on Kafka 4.4, and a cluster that was created with 4.4 can't go back.
  version: 4.3.2
  nodePools:
  - name: controllers
    roles: [Controller]
    replicas: 3
    storage: {volumes: [{size: 10Gi}]}
  - name: brokers
    roles: [Broker]
    replicas: 3
    storage: {volumes: [{size: 200Gi}]}
  listeners:
  - {name: scram, port: 9094, authentication: {type: ScramSha512}}
  tieredStorage:
    plugin: {image: "registry.example.com/tiered-storage-plugin:1", directory: /plugin}
    className: io.aiven.kafka.tieredstorage.RemoteStorageManager
    config:
      chunk.size: 4194304
      key.prefix: orders/
      storage.backend.class: io.aiven.kafka.tieredstorage.storage.s3.S3Storage
      storage.s3.bucket.name: kafka-history
      storage.s3.region: us-east-1
      storage.aws.access.key.id: "${secret:tier:id}"
      storage.aws.secret.access.key: "${secret:tier:key}"
    secrets: [tier]
    egress: [{ports: [443]}]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: history
  namespace: kafka
spec:
  cluster: orders
  partitions: 6
  config:
    remote.storage.enable: true
    retention.ms: 31536000000
    local.retention.ms: 21600000
