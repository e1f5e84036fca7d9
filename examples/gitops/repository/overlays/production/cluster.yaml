apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
spec:
  highAvailability:
    rack: {topologyKey: topology.kubernetes.io/zone}
  maintenance: {deletionProtection: true}
  listeners:
  - name: mtls
    port: 9095
    authentication: {type: Mtls}
