apiVersion: v2
name: productionkafka
description: Operator that runs hardened Apache Kafka 4.x clusters
type: application
version: 0.7.0
# Version of the operator, and the default image tag.
appVersion: 0.7.0
# The oldest Kubernetes version that the operator supports.
kubeVersion: ">=1.33.0-0"
keywords: [kafka, kraft, operator]
