# The smallest configuration of a hardened cluster: three nodes, each both controller and broker, and one listener.
# Everything else has production defaults: replication factor 3 with at least 2 in-sync replicas, TLS 1.3,
# authorisation, network policies and PodDisruptionBudgets.
apiVersion: v1
kind: Namespace
metadata:
  name: kafka
  annotations:
    # Argo CD and Flux never delete this namespace. That would erase the cluster with its volumes and CAs.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata:
  name: small
  namespace: kafka
spec:
  nodePools:
  - name: nodes
    roles: [Controller, Broker]
    replicas: 3
    storage:
      volumes:
      - size: 10Gi
    resources:
      requests: {cpu: 250m, memory: 1Gi}
      limits: {memory: 1Gi}
  listeners:
  - name: scram
    port: 9094
    authentication: {type: ScramSha512}
