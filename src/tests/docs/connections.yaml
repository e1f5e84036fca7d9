# A cluster with each feature that adds a rule to the NetworkPolicies of its nodes. Each has a port of its own.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: orders, namespace: kafka, uid: 99999999-2222-4333-8444-555555555555, generation: 1}
spec:
  nodePools:
  - {name: nodes, roles: [Controller, Broker], replicas: 3, storage: {volumes: [{size: 100Gi}]}}
  listeners:
  - name: plain
    port: 9092
    tls: Disabled
    authentication: {type: ScramSha512}
    allowedPeers: [{podSelector: {matchLabels: {app: shop}}}]
    exception: {reason: the shop has no trust store yet, until: "2027-03-31"}
  - name: oauth
    port: 9093
    authentication:
      type: OAuth
      oauth:
        issuer: https://id.example.com
        jwksEndpoint: https://keycloak.identity.svc:8443/certs
        audience: [kafka]
        morePorts: [8444]
  - {name: outside, port: 9094, authentication: {type: ScramSha512}, exposure: {type: NodePort}}
  teams:
  - {namespace: billing, topicPrefixes: [billing.]}
  tuning:
    jvm: {options: ["-Dhttps.proxyHost=proxy.example.com", "-Dhttps.proxyPort=3128"]}
  tieredStorage:
    plugin: {image: "registry.example.com/plugin:1"}
    className: com.example.RemoteStorageManager
    serviceAccountName: kafka
    egress: [{ports: [9000]}]
