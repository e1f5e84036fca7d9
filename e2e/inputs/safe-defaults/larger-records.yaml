# A group has read 100,000 records of 200 bytes. Then the producer's records grow to 2,000 bytes.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: trial-larger}
spec: {cluster: orders, partitions: 1, config: {retention.ms: -1, retention.bytes: 20000000, segment.bytes: 1048576}}
