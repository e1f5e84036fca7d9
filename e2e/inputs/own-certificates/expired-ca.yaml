# Once the CA in the Secret company-ca has expired, `status` is Critical, names that Secret in its first line, and links
# certificate-expiry.md. A valid CA with another key in the Secret is then used without an overlap, and the node restarts. A client
# with the new ca.crt reads its records.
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
