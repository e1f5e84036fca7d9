# A group has an offset in the first topic, and its consumer subscribes only to the second.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: trial-shop-v1}
spec: {cluster: orders, partitions: 1}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: trial-shop-v2}
spec: {cluster: orders, partitions: 1}
