# Three Applications for Argo CD. They are synced in the order of their waves if they are children of one Application
# ("app of apps") and argocd-cm contains the health checks of argocd-health.yaml. Replace the URL by that of your
# repository.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: productionkafka-crds
  namespace: argocd
  annotations: {argocd.argoproj.io/sync-wave: "0"}
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/productionkafka.git
    targetRevision: main
    path: charts/productionkafka-crds
  destination: {server: https://kubernetes.default.svc, namespace: productionkafka-system}
  syncPolicy:
    automated: {selfHeal: true}
    # Server-side apply stores no copy of each definition in an annotation. The operator uses it, too.
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: productionkafka
  namespace: argocd
  annotations: {argocd.argoproj.io/sync-wave: "1"}
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/productionkafka.git
    targetRevision: main
    path: charts/productionkafka
    helm:
      # By default, the release has the name of the Application, and a renamed one would install a second operator.
      releaseName: productionkafka
      valuesObject:
        replicas: 2
        # Where you have pushed the image.
        image: {repository: registry.example.com/productionkafka/operator}
  destination: {server: https://kubernetes.default.svc, namespace: productionkafka-system}
  syncPolicy:
    automated: {selfHeal: true, prune: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kafka
  namespace: argocd
  annotations:
    argocd.argoproj.io/sync-wave: "2"
    # Without this, a default within a list, such as the patternType of an ACL, is a difference for ever.
    argocd.argoproj.io/compare-options: ServerSideDiff=true
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform/productionkafka.git
    targetRevision: main
    path: examples
    directory: {include: production.yaml}
  destination: {server: https://kubernetes.default.svc, namespace: kafka}
  syncPolicy:
    # A user that is removed from the repository loses its access. A removed cluster stops, and keeps its volumes.
    automated: {selfHeal: true, prune: true}
    syncOptions: [ServerSideApply=true]
