# The Secret public-tls has tls.crt (*.kafka.example.com, with its intermediate) and tls.key, and no ca.crt.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: orders, namespace: kafka}
spec:
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  maintenance: {singleReplicaPartitions: Restart}
  nodePools:
  - {name: nodes, roles: [Controller, Broker], replicas: 1, storage: {volumes: [{size: 2Gi}]}, resources: {limits: {memory: 1Gi}}}
  listeners:
  - {name: scram, port: 9094, authentication: {type: ScramSha512}}
  - name: public
    port: 9096
    authentication: {type: ScramSha512}
    certificate: {secretName: public-tls}
    exposure: {type: NodePort, nodePort: {domain: kafka.example.com}}
