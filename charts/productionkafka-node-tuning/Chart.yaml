apiVersion: v2
name: productionkafka-node-tuning
description: Sets kernel parameters of the Kubernetes nodes that run Apache Kafka
type: application
version: 0.7.0
# Version of the operator, whose image this chart uses, and the default image tag.
appVersion: 0.7.0
kubeVersion: ">=1.33.0-0"
