apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
spec:
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  maintenance: {singleReplicaPartitions: Restart}
  nodePools:
  - {name: controllers, replicas: 1}
  - {name: brokers, replicas: 1}
