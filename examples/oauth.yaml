# A cluster whose clients log in with tokens of a Keycloak realm. docs/authentication.md has the settings of the clients.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
  namespace: kafka
spec:
  nodePools:
  - {name: nodes, roles: [Controller, Broker], replicas: 3, storage: {volumes: [{size: 100Gi}]}}
  listeners:
  - name: oauth
    port: 9099
    authentication:
      type: OAuth
      oauth:
        issuer: https://id.example.com/realms/shop
        jwksEndpoint: https://id.example.com/realms/shop/protocol/openid-connect/certs
        audience: [kafka]
        principalClaim: azp          # Keycloak puts the id of the client into this claim
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: checkout                     # the value of the claim
  namespace: kafka
spec:
  cluster: orders
  authentication: {type: External}
  roles:
  - {type: Producer, topic: {name: payments}}
