# Installs the custom resource definitions, the operator and the clusters with Flux. Replace the URL by that of your
# repository, which must contain crds/, charts/ and examples/ (or your own folder of resources).
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: productionkafka, namespace: flux-system}
spec:
  interval: 10m
  url: https://git.example.com/platform/productionkafka.git
  ref: {branch: main}
---
# The custom resource definitions, from the generated files.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: productionkafka-crds, namespace: flux-system}
spec:
  interval: 1h
  path: ./crds
  sourceRef: {kind: GitRepository, name: productionkafka}
  wait: true
  # Never delete the definitions: that would delete every resource of their kinds.
  prune: false
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: productionkafka, namespace: flux-system}
spec:
  interval: 1h
  releaseName: productionkafka
  targetNamespace: productionkafka-system
  # Without retries, the release stays failed if the image is pushed too late. `strategy` needs Flux 2.7.
  install:
    createNamespace: true
    strategy: {name: RetryOnFailure}
  upgrade:
    strategy: {name: RetryOnFailure}
  chart:
    spec:
      chart: charts/productionkafka
      reconcileStrategy: Revision
      sourceRef: {kind: GitRepository, name: productionkafka}
  values:
    replicas: 2
    # Where you have pushed the image.
    image: {repository: registry.example.com/productionkafka/operator}
---
# The custom resources. Flux reads their conditions Ready, Reconciling and Stalled. With `wait`, this Kustomization is
# ready when the Kafka cluster is.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: kafka, namespace: flux-system}
spec:
  interval: 10m
  timeout: 15m
  path: ./examples
  sourceRef: {kind: GitRepository, name: productionkafka}
  dependsOn: [{name: productionkafka-crds}]
  wait: true
  # A user that is removed from the repository loses its access. A removed cluster stops, and keeps its volumes.
  prune: true
