# A certificate in the Secret edge-tls that ends within 14 days is reported as Expiring. Once it has expired, the cluster is Critical
# until the Secret is renewed. If a new certificate is missing an advertised name, `plan` and the status name that host, and the
# listener keeps its old certificate.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: orders}
spec:
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  maintenance: {singleReplicaPartitions: Restart}
  nodePools:
  - name: nodes
    roles: [Controller, Broker]
    replicas: 1
    storage: {volumes: [{size: 2Gi}]}
    resources: {requests: {cpu: 50m}, limits: {memory: 1Gi}}
  listeners:
  - {name: edge, port: 9094, authentication: {type: ScramSha512}, certificate: {secretName: edge-tls}}
