{{/*
Permissions of the operator in each namespace that it manages, sorted by API group and resource. These are missing on
purpose: wildcards, list and watch of Secrets, exec into pods, and permissions for roles.
*/}}
{{- define "productionkafka.rules" -}}
# ConfigMaps: the identity of a cluster, one immutable configuration per Kafka node, the documents of ACL Jobs, and
# markers that show when a Secret is deleted. The identity is replaced (update) only if it hasn't changed since it was
# read.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create, delete, get, list, patch, update, watch]
# PersistentVolumeClaims: created for each Kafka node, and expanded when the resource asks for it. The uid shows whether
# a volume was replaced. They are deleted only if the chart (rbac.deleteVolumes) and the resource allow it.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [create, {{ if .Values.rbac.deleteVolumes }}delete, {{ end }}get, list, patch, watch]
# Namespaces: the operator blocks the deletion of a protected cluster, unless the namespace is being deleted. It reads
# the namespace only in this case, by name.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
# Pods: the operator reads their phase and address, and the results of ACL Jobs. Before a restart it creates the
# replacement in a dry run, to check whether Kubernetes would admit it; the StatefulSet controller creates the real one.
# Pods that don't serve clients are deleted, and so is the pod of a mirror on a lost Kubernetes node. A list by
# address names the workload whose logins fail.
- apiGroups: [""]
  resources: [pods]
  verbs: [create, delete, get, list, watch]
# Evictions: a rolling restart evicts the pods that serve clients, so that every PodDisruptionBudget is respected.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# Logs: only the log of a Connect worker shows that a task waits for a topic or a database, and only that of a
# broker shows why a volume is offline, and which address fails to log in. No other log is read.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
# Secrets: CAs, keys and credentials that the operator creates. It reads them by name. Without list and watch it can't
# collect the Secrets of others. It deletes the keys of decommissioned brokers.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create, delete, get, patch]
# Services: the headless Service of the Kafka nodes, one bootstrap Service per client listener, and one Service per
# broker for exposed listeners. The operator reads their assigned addresses by name.
- apiGroups: [""]
  resources: [services]
  verbs: [create, delete, get, list, patch, watch]
# EndpointSlices: a cluster is Ready only if the Service of each listener has a broker as endpoint.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
# StatefulSets: one per Kafka node, mirror, backup, restore and group of workers. That of a decommissioned broker is
# deleted once the broker has no replicas.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [create, delete, get, list, patch, watch]
# Jobs: each changed set of ACLs is applied by a Job. Kubernetes deletes finished Jobs after their TTL. The operator
# deletes a failed Job to try again, and a Job with older ACLs to start the next one.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, delete, get, list, patch, watch]
# Events: shown by `kubectl describe` of the custom resources. A repeated event is patched.
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
# NetworkPolicies: deny all connections of a cluster by default, and allow those that it needs.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create, delete, get, list, patch, watch]
# TLSRoutes: for listeners behind a Gateway. If the Gateway API isn't installed, the operator only sends one list
# request.
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes]
  verbs: [create, delete, get, list, patch]
# PodDisruptionBudgets: a drain evicts only one Kafka node of a cluster at a time.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [create, delete, get, list, patch, watch]
# The custom resources. The operator patches them to add and remove its finalizer; an admission policy rejects changes
# of the spec. It reads a cluster live before a restart, and a user live when it starts to manage it.
# It creates one KafkaUser for the workers of each KafkaConnect, and reads a KafkaConnector live before it deletes its
# connector.
- apiGroups: [productionkafka.dev]
  resources: [kafkaconnectors]
  verbs: [get, list, watch]
- apiGroups: [productionkafka.dev]
  resources: [kafkabackups, kafkaconnects, kafkamirrors, kafkarestores]
  verbs: [list, watch]
- apiGroups: [productionkafka.dev]
  resources: [kafkatopics]
  verbs: [list, patch, watch]
- apiGroups: [productionkafka.dev]
  resources: [kafkausers]
  verbs: [create, get, list, patch, watch]
- apiGroups: [productionkafka.dev]
  resources: [productionkafkas]
  verbs: [get, list, patch, watch]
# The objects that the operator creates have the custom resource as controller, with blockOwnerDeletion. The admission
# plugin OwnerReferencesPermissionEnforcement, which OpenShift enables, requires permission to update the finalizers of
# the custom resource for this.
- apiGroups: [productionkafka.dev]
  resources: [kafkabackups/finalizers, kafkaconnects/finalizers, kafkamirrors/finalizers, kafkarestores/finalizers, kafkatopics/finalizers, kafkausers/finalizers, productionkafkas/finalizers]
  verbs: [update]
# Status of the custom resources.
- apiGroups: [productionkafka.dev]
  resources: [kafkabackups/status, kafkaconnectors/status, kafkaconnects/status, kafkamirrors/status, kafkarestores/status, kafkatopics/status, kafkausers/status, productionkafkas/status]
  verbs: [patch]
{{- end -}}
