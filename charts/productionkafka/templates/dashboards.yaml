{{- $namespace := default .Release.Namespace .Values.dashboards.namespace }}
{{- if and .Values.dashboards.enabled (not (has $namespace (splitList "," (include "productionkafka.deletedNamespaces" .)))) }}
{{- range $path, $_ := .Files.Glob "dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "productionkafka.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "productionkafka.labels" $ | nindent 4 }}
    {{- toYaml $.Values.dashboards.labels | nindent 4 }}
  {{- with $.Values.dashboards.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $path }}: |-
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
