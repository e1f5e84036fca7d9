# A cluster that follows the checklist in docs/checklist.md. It needs three zones with room for a broker of 4 cores and
# 16 GiB in each, and the StorageClass encrypted-ssd. Replace the workload and the namespaces by yours.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
  namespace: kafka
spec:
  version: 4.4.0
  nodePools:
  - name: controllers
    roles: [Controller]
    replicas: 3
    storage: {volumes: [{size: 10Gi, storageClassName: encrypted-ssd}]}
    resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
  - name: brokers
    roles: [Broker]
    replicas: 3
    storage: {volumes: [{size: 1Ti, maxSize: 2Ti, storageClassName: encrypted-ssd}]}
    resources: {requests: {cpu: "4", memory: 16Gi}, limits: {memory: 16Gi}}
  highAvailability:
    rack: {topologyKey: topology.kubernetes.io/zone}
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
    allowedPeers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
  security:
    encryptionAtRest: {requirement: Require}
  defaultUserQuotas: {producerByteRate: 10485760, consumerByteRate: 20971520}
  capacity:
    workload: {messagesPerSecond: 1000, messageBytes: 1Ki, retention: 7d, consumerGroups: 3}
    rebalance: NewBrokers
  maintenance:
    deletionProtection: true
  monitoring:
    allowedPeers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
