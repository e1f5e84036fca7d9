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
