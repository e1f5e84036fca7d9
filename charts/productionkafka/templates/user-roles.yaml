{{- /* These ClusterRoles exist once in a Kubernetes cluster. Only the release that created them manages them. */}}
{{- if and .Values.rbac.userRoles (include "productionkafka.clusterScoped" .) }}
{{- $first := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "productionkafka-view" }}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-namespace" .Release.Namespace $first }}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name $first }}
{{- if and (eq $owner .Release.Namespace) (eq $release .Release.Name) }}
{{- /*
Kubernetes adds these rules to its own roles view, edit and admin, so that they also cover the custom resources. The role
`edit` can read Secrets, and the CA keys of a Kafka cluster are in Secrets of its namespace. So everybody with `edit` in
this namespace must be trusted with the Kafka cluster. Only `admin` can create, change and delete clusters.
*/ -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: productionkafka-view
  labels:
    {{- include "productionkafka.commonLabels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
# These kinds contain no credentials. They are in Secrets, which `view` can't read.
- apiGroups: [productionkafka.dev]
  resources:
  - kafkabackups
  - kafkabackups/status
  - kafkamirrors
  - kafkamirrors/status
  - kafkarestores
  - kafkarestores/status
  - kafkatopics
  - kafkatopics/status
  - kafkausers
  - kafkausers/status
  - productionkafkas
  - productionkafkas/status
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: productionkafka-edit
  labels:
    {{- include "productionkafka.commonLabels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
# Like Secrets, connectors and workers are hidden from `view`. Their settings can contain credentials under any name.
- apiGroups: [productionkafka.dev]
  resources: [kafkaconnectors, kafkaconnectors/status, kafkaconnects, kafkaconnects/scale, kafkaconnects/status]
  verbs: [get, list, watch]
# For application teams: connectors, topics and users.
- apiGroups: [productionkafka.dev]
  resources: [kafkaconnectors, kafkatopics, kafkausers]
  verbs: [create, delete, deletecollection, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: productionkafka-admin
  labels:
    {{- include "productionkafka.commonLabels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
# For platform teams: all other kinds. Without deletecollection, they can only be deleted by name.
- apiGroups: [productionkafka.dev]
  resources: [kafkabackups, kafkaconnects, kafkaconnects/scale, kafkamirrors, kafkarestores, productionkafkas]
  verbs: [create, delete, patch, update]
{{- end }}
{{- end }}
