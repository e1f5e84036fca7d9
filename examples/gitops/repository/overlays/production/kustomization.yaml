apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka
resources: [../../base]
patches:
- path: cluster.yaml
