{{- $name := include "productionkafka.fullname" . }}
{{- $clusterName := include "productionkafka.clusterName" . }}
{{- $account := include "productionkafka.serviceAccountName" . }}
{{- if not (include "productionkafka.clusterScoped" .) }}
{{- if not .Values.watchNamespaces }}
{{- fail "rbac.clusterScoped=false needs watchNamespaces: list the namespaces that the operator manages" }}
{{- end }}
{{- if .Values.admissionPolicies.enabled }}
{{- fail "rbac.clusterScoped=false needs admissionPolicies.enabled=false: admission policies are cluster-wide objects" }}
{{- end }}
{{- end }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
# The operator's pod enables the token itself. Other pods with this ServiceAccount get no token by default.
automountServiceAccountToken: false
{{- end }}
---
# Leader election, in the operator's own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-leader
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
rules:
# RBAC can't restrict `create` to a name, because the request is authorised before the object has one.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
# The operator acquires, renews and releases this Lease. Its updates fail if another process has changed the Lease since
# it was read.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ .Values.leaseName }}]
  verbs: [get, update]
{{- if .Values.admissionPolicies.enabled }}
# The leader writes its pod name into an annotation of this ServiceAccount, where an admission policy reads it. The
# ServiceAccount itself has no permissions.
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [{{ $name }}-leader]
  verbs: [get, patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-leader
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-leader}
subjects:
- {kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace }}}
{{- with .Values.rbac.leaseReaders }}
---
# The Lease tells a team whether the report in its namespace is current. It only has the name of a pod, and times.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-lease-reader
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "productionkafka.labels" $ | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ $.Values.leaseName }}]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-lease-reader
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "productionkafka.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-lease-reader}
subjects:
{{- range . }}
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ quote . }}}
{{- end }}
{{- end }}
{{- if include "productionkafka.clusterScoped" . }}
---
# Cluster-wide objects. The operator only reads them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s-reader" $clusterName | quote }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
rules:
{{- if .Values.rbac.readNodes }}
# Nodes: the zones of the Kubernetes cluster, to assign a zone to each Kafka node, and external addresses for node ports.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list]
# PersistentVolumes: the zone of a Kafka node whose pod isn't scheduled.
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get]
{{- end }}
# StorageClasses: the operator reports a missing StorageClass before it creates pods that would wait for it.
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s-reader" $clusterName | quote }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ printf "%s-reader" $clusterName | quote }}}
subjects:
- {kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
{{- if not .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName | quote }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
rules:
{{ include "productionkafka.rules" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName | quote }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName | quote }}}
subjects:
- {kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
{{- $deleted := splitList "," (include "productionkafka.deletedNamespaces" .) }}
{{- range $namespace := sortAlpha .Values.watchNamespaces }}
{{- if has $namespace $deleted }}{{ continue }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace | quote }}
  labels: {{- include "productionkafka.labels" $ | nindent 4 }}
rules:
{{ include "productionkafka.rules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace | quote }}
  labels: {{- include "productionkafka.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
