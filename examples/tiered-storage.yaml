# A cluster that keeps a year of one topic in an S3 bucket, and six hours of it on its volumes, with Aiven's plugin.
# docs/tiered-storage.md has the commands that fill in both checksums and create the Secret.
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
    plugin:
      archives:
      - url: https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/releases/download/v1.1.1/core-1.1.1.tgz
        sha512: "00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
      - url: https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/releases/download/v1.1.1/s3-1.1.1.tgz
        sha512: "00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
    className: io.aiven.kafka.tieredstorage.RemoteStorageManager
    config:
      chunk.size: 4194304
      key.prefix: orders/
      storage.backend.class: io.aiven.kafka.tieredstorage.storage.s3.S3Storage
      storage.s3.bucket.name: kafka-history
      storage.s3.region: us-east-1
      storage.aws.access.key.id: "${secret:tier:id}"
      storage.aws.secret.access.key: "${secret:tier:key}"
      # Without these limits in milliseconds, a request to the bucket can hang for ever.
      storage.s3.api.call.attempt.timeout: 60000
      storage.s3.api.call.timeout: 180000
      fetch.chunk.cache.class: io.aiven.kafka.tieredstorage.fetch.cache.DiskChunkCache
      fetch.chunk.cache.path: /var/lib/kafka/plugin-cache
      fetch.chunk.cache.size: 17179869184
      fetch.chunk.cache.prefetch.max.size: 16777216
    cacheSize: 20Gi
    metricsDomain: aiven.kafka.server.tieredstorage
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
