# Apply the first two documents, and get a token for 30 days. Delete both objects, apply the first and the third, and read
# `trial-wages` with that token.
apiVersion: v1
kind: ServiceAccount
metadata: {name: trial-account}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: trial-account}
spec: {cluster: orders, authentication: {type: ServiceAccount}, roles: [{type: Consumer, topic: {name: trial-notices}, group: {name: reports}}]}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: trial-account}
spec: {cluster: orders, authentication: {type: ServiceAccount}, roles: [{type: Consumer, topic: {name: trial-wages}, group: {name: reports}}]}
