{{/* Name of the objects in the release's namespace. */}}
{{- define "productionkafka.fullname" -}}
{{- /* The chart's name is its alias if it is a dependency, and that may have capital letters. */ -}}
{{- $name := default (.Chart.Name | lower | replace "_" "-") .Values.nameOverride -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* Name of the operator's service account. */}}
{{- define "productionkafka.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "productionkafka.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- required "serviceAccount.name is required with serviceAccount.create=false" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{/* Name of the cluster-wide objects. It contains the namespace, so that two releases never use the same name. */}}
{{- define "productionkafka.clusterName" -}}
{{- printf "%s:%s" .Release.Namespace (include "productionkafka.fullname" .) -}}
{{- end -}}

{{/*
Labels that select the operator's pods. The NetworkPolicies of Kafka clusters allow connections from pods with this
`app.kubernetes.io/name`, so it doesn't depend on the name of the release.
*/}}
{{- define "productionkafka.selector" -}}
app.kubernetes.io/name: productionkafka
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end -}}

{{/* Labels of the pods. None of them contains the chart's version, because changed labels would restart the pods. */}}
{{- define "productionkafka.podLabels" -}}
{{ include "productionkafka.selector" . }}
app.kubernetes.io/part-of: productionkafka
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* Labels of objects that don't belong to the operator's Deployment, such as the ClusterRoles for users. */}}
{{- define "productionkafka.commonLabels" -}}
app.kubernetes.io/name: productionkafka
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: productionkafka
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-._" }}
{{- with omit (default dict .Values.commonLabels) "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/part-of" "app.kubernetes.io/managed-by" "helm.sh/chart" }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "productionkafka.labels" -}}
{{ include "productionkafka.commonLabels" . }}
app.kubernetes.io/component: operator
{{- end -}}

{{/* False if the chart may not create cluster-wide objects. A missing value must not remove the admission policies. */}}
{{- define "productionkafka.clusterScoped" -}}
{{- if required "rbac.clusterScoped is missing: pass your values, and don't use --reuse-values" .Values.rbac.clusterScoped -}}true{{- end -}}
{{- end -}}

{{/* The operator's image. Kafka pods (init container) and ACL Jobs use it, too. */}}
{{- define "productionkafka.image" -}}
{{- $tag := default .Chart.AppVersion .Values.image.tag -}}
{{- $repository := .Values.image.repository -}}
{{- if .Values.image.registry -}}
{{- /* The first part of a repository is a registry if it is localhost, or contains a dot or a port. */ -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .Values.image.registry) (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") -}}
{{- end -}}
{{- if .Values.image.digest -}}
{{- printf "%s:%s@%s" $repository $tag .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" $repository $tag -}}
{{- end -}}
{{- end -}}

{{/*
Prefixes of the images that the operator may run. A value that contains a tag or a digest, or ends in `/`, `:` or `@`, is
a prefix already. Any other value is the full name of a registry or repository: a/kafka doesn't allow a/kafka-x.
*/}}
{{- define "productionkafka.imageStarts" -}}
{{- $starts := list -}}
{{- range . -}}
{{- if or (regexMatch "[/:@]$" .) (regexMatch "/[^/]*[:@]" .) -}}
{{- $starts = append $starts . -}}
{{- else -}}
{{- $starts = concat $starts (list (printf "%s/" .) (printf "%s:" .) (printf "%s@" .)) -}}
{{- end -}}
{{- end -}}
{{- toJson $starts -}}
{{- end -}}

{{/*
Namespaces in the values that were deleted after the installation, separated by commas. The chart leaves their objects out,
because one of them would fail the whole upgrade. Empty for `helm template`, and without cluster-wide permissions.
*/}}
{{- define "productionkafka.deletedNamespaces" -}}
{{- $deleted := list -}}
{{- if and .Release.IsUpgrade (include "productionkafka.clusterScoped" .) -}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace (include "productionkafka.fullname" .) -}}
{{- $known := $.Values.dashboards.enabled | ternary (list $.Values.dashboards.namespace) list -}}
{{- range (first .spec.template.spec.containers).env -}}
{{- if eq .name "WATCH_NAMESPACES" -}}
{{- range splitList "," (default "" .value) -}}
{{- if has . $.Values.watchNamespaces }}{{ $known = append $known . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range compact $known -}}
{{- if ne (dig "status" "phase" "" (lookup "v1" "Namespace" "" .)) "Active" }}{{ $deleted = append $deleted . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- join "," $deleted -}}
{{- end -}}

{{/*
The value `tolerations`, and 30 seconds for each taint of a lost Kubernetes node that it doesn't cover. Kubernetes' own
five minutes would leave the clusters without a status and without alerts just when they lose a broker.
*/}}
{{- define "productionkafka.tolerations" -}}
{{- $given := .Values.tolerations | default list }}
{{- $all := $given }}
{{- range $taint := list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
{{- $isCovered := false }}
{{- range $given }}
{{- if and (has (default "" .key) (list "" $taint)) (has (default "" .effect) (list "" "NoExecute")) }}
{{- $isCovered = true }}
{{- end }}
{{- end }}
{{- if not $isCovered }}
{{- $all = append $all (dict "key" $taint "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 30) }}
{{- end }}
{{- end }}
{{- toYaml $all }}
{{- end -}}
