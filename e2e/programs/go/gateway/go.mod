module productionkafka.dev/e2e/gateway

go 1.27.0

require sigs.k8s.io/gateway-api v1.5.1
