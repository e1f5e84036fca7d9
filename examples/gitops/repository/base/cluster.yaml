apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
spec:
  nodePools:
  - name: controllers
    roles: [Controller]
    replicas: 3
    storage: {volumes: [{size: 10Gi}]}
    resources: {requests: {cpu: 100m, memory: 1Gi}, limits: {memory: 1Gi}}
  - name: brokers
    roles: [Broker]
    replicas: 3
    storage: {volumes: [{size: 20Gi}]}
    resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 2Gi}}
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
