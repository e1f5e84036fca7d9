# A cluster that clients outside of Kubernetes reach through load balancers. Replace the domain and the source ranges by
# yours. docs/expose.md also has node ports and gateways.
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: orders
  namespace: kafka
spec:
  nodePools:
  - {name: nodes, roles: [Controller, Broker], replicas: 3, storage: {volumes: [{size: 100Gi}]}}
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
  - name: outside
    port: 9097
    authentication: {type: ScramSha512}
    exposure:
      type: LoadBalancer
      loadBalancer:
        domain: kafka.example.com
        sourceRanges: [192.0.2.0/24]
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata:
  name: partner
  namespace: kafka
spec:
  cluster: orders
  listener: outside                  # its Secret gets the address bootstrap.kafka.example.com:9097
  authentication: {type: ScramSha512}
  roles:
  - {type: Consumer, topic: {name: payments}, group: {name: partner}}
