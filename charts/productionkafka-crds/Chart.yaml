apiVersion: v2
name: productionkafka-crds
description: Custom resource definitions of the Production Kafka operator
type: application
version: 0.7.0
appVersion: 0.7.0
# The oldest Kubernetes version that the operator supports.
kubeVersion: ">=1.33.0-0"
