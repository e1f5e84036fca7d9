apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [namespace.yaml, cluster.yaml, payments.yaml]
# With a namePrefix, the references to the cluster follow.
configurations: [name-references.yaml]
# A patch of one listener or node pool keeps the others. This replaces Kustomize's schemas of Kubernetes' own kinds, so
# patch Deployments and the like in another kustomization.
openapi: {path: merge-keys.json}
