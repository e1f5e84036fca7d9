# If `security` is added to the running cluster, the CA in the Secret company-ca is trusted, and the old one still signs. If that CA is
# taken back or exchanged during the overlap, it leaves orders-cluster-ca-cert, and never signs anything.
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
  - {name: scram, port: 9094, authentication: {type: ScramSha512}}
  security:
    tls:
      clusterAuthority: {secretName: company-ca}
      trustOverlap: 1h
