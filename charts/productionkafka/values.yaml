# values.schema.json checks all values. If a name is misspelt, Helm stops with an error that contains it.

# Don't set this. The chart uses it to reject the defaults of another version, which `helm upgrade --reuse-values` passes.
defaultsOfVersion: 0.7.0

# Part of the names of all objects, instead of the chart's name. `fullnameOverride` replaces the whole name.
nameOverride: ""
fullnameOverride: ""
# Labels for all objects of the chart and for the operator's pods.
commonLabels: {}

# Number of operator pods, 1 to 3. With more than one, a Lease elects a leader, and another pod takes over within seconds
# if the leader's Kubernetes node fails. Kafka clusters keep running without the operator, so 1 is usually enough.
replicas: 1

# Namespaces that the operator manages. Empty: all namespaces, with one ClusterRole. Otherwise the chart creates a Role
# and a RoleBinding in each of these namespaces, which must exist. The operator then has no access to Secrets, pods and
# other objects in the remaining namespaces.
watchNamespaces: []

image:
  # If set, replaces the registry in `repository`, for example with that of a mirror.
  registry: ""
  # The name with which README builds the image for kind. For any other cluster, name your registry. The charts of a
  # release have the published image here.
  repository: localhost/productionkafka/operator
  # Empty: the chart's appVersion.
  tag: ""
  # If set ("sha256:…"), the image is selected by this digest instead of the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Secrets with registry credentials, for the operator's own pod only: names, or objects with a `name`.
imagePullSecrets: []

# DNS domain of the Kubernetes cluster. Certificates of Kafka nodes contain each host name with and without it.
clusterDomain: cluster.local

# Lease that decides which replica works. A second release in the same namespace needs another name.
leaseName: productionkafka

log:
  # json or text.
  format: json
  # A log level, or directives such as "info,productionkafka::kafka=debug".
  level: info

resources:
  # On a busy Kubernetes node, the request is all that the operator gets to renew its Lease in time.
  requests: {cpu: 100m, memory: 32Mi}
  # No CPU limit: throttling would delay repairs. Other pods get the CPU that they request in any case.
  limits: {memory: 256Mi}

priorityClassName: ""
nodeSelector: {}
# The pod leaves a Kubernetes node that is unreachable or not ready after 30 seconds, unless these tolerate that.
tolerations: []
affinity: {}
# Empty: with several replicas, the pods prefer different Kubernetes nodes.
topologySpreadConstraints: []
deploymentAnnotations: {}
podAnnotations: {}
podLabels: {}

# Security contexts of the pod and of its container. On OpenShift, set runAsUser and runAsGroup to null: OpenShift chooses
# them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}

# More environment variables and arguments of the operator, and more objects of the release. Templates in objects are
# evaluated.
extraEnv: []
extraArgs: []
extraObjects: []

serviceAccount:
  # If false, `name` must be an existing ServiceAccount in the namespace of the release.
  create: true
  # Empty: the name of the Deployment.
  name: ""
  annotations: {}

# Lets a ProductionKafka have listeners without TLS or login, and topics that are created by writing. Each such exception
# needs a reason and an end date. If false, new and changed exceptions are rejected; existing ones stay.
allowSecurityExceptions: false

rbac:
  # If false, the chart creates no cluster-wide objects, so a tenant without cluster-wide permissions can install it. This
  # needs `watchNamespaces` and `admissionPolicies.enabled: false`. The operator then can't read StorageClasses, Kubernetes
  # nodes and PersistentVolumes: list the zones in the resource.
  clusterScoped: true
  # Allows the operator to delete PVCs of decommissioned brokers and PVCs of replaced volumes, for node pools with
  # `storage.reclaim: Delete`. If false, such pools are rejected.
  deleteVolumes: false
  # Allows the operator to read Kubernetes nodes and PersistentVolumes, to find out which zones exist and in which zones
  # the Kafka nodes are. `highAvailability.rack` needs this, unless you list the zones in the resource. So do node
  # ports with the address types ExternalIP, ExternalDNS and InternalDNS.
  readNodes: true
  # Creates ClusterRoles that add the custom resources to Kubernetes' own roles view, edit and admin. Only the first
  # release in a Kubernetes cluster creates them.
  userRoles: true
  # Groups that may read the operator's Lease, and nothing else in its namespace. For a team without this, `status` can't
  # tell whether the operator runs, and says Unknown.
  leaseReaders: ["system:authenticated"]

# ValidatingAdmissionPolicies. They protect a cluster's data, and clusters with `maintenance.deletionProtection`, from deletion,
# restrict the operator's service account to its own objects and to unprivileged pods, and allow only the leader to
# evict or delete pods and to delete PVCs and StatefulSets. They also reject forbidden broker settings when they are applied.
admissionPolicies:
  enabled: true
  # Also reject the deletion of a namespace that has the volumes of a Kafka cluster.
  protectNamespaces: true
  # Registries and repositories from which the operator may run images: its own, and those of Kafka and plugins.
  # registry.example.com/kafka allows every tag of this repository and every repository below it, but not
  # registry.example.com/kafka-tools. Empty: all images.
  images: []
  # ServiceAccounts that resources may name for a cloud's workload identity, each as NAMESPACE/NAME.
  serviceAccounts: []

networkPolicy:
  enabled: true
  # NetworkPolicy peers that may read the metrics of the operator, and of all clusters without `monitoring.allowedPeers`,
  # besides the pods of the same namespace. Empty: the namespace `monitoring`.
  metricsFrom: []
  # NetworkPolicy peers and ports of the Kubernetes API. Without peers, any address is allowed on these ports. The
  # default ports are that of the Service (443) and the usual ports of API servers (8443 on minikube, 16443 on
  # MicroK8s).
  apiServer:
    peers: []
    ports: [443, 6443, 8443, 16443]
  # NetworkPolicy peers of cluster DNS. Empty: any address, on port 53.
  dnsPeers: []

# The read-only status page, on port 8081 of the operator. It has no authentication, and shows all watched namespaces.
statusPage:
  enabled: false
  # NetworkPolicy peers that may connect, such as a proxy that authenticates. Empty: only `kubectl port-forward`.
  from: []

# Address of the published manual. Alerts and the status page link to its runbooks. It replaces prometheusRule.runbooks.
manualUrl: ""

# PodMonitors for the Prometheus operator: one for the operator, one for the pods of all Kafka clusters.
podMonitor:
  enabled: false
  interval: 30s
  labels: {}

# The same, with a ServiceMonitor for the operator instead of a PodMonitor. Kafka pods always need a PodMonitor.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# Alert rules for the Prometheus operator. Without it, load this chart's rules/alerts.yaml, which is a plain rule file.
prometheusRule:
  enabled: false
  labels: {}
  # Address of the folder where you publish the files of docs/runbooks. Each alert links to its runbook there.
  runbooks: docs/runbooks

# Grafana dashboards in ConfigMaps, which the Grafana sidecar finds by their labels.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}
  # For example {grafana_folder: Kafka}.
  annotations: {}
  # Empty: the namespace of the release.
  namespace: ""
