{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "productionkafka.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "productionkafka.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $rules := .Files.Get "rules/alerts.yaml" }}
  {{- with .Values.manualUrl }}
  {{- $rules = regexReplaceAll "RUNBOOKS/([-a-z]+)[.]md" $rules (printf "%s/runbooks/${1}.html" (trimSuffix "/" .)) }}
  {{- end }}
  {{- $rules | replace "RUNBOOKS" (trimSuffix "/" .Values.prometheusRule.runbooks) | nindent 2 }}
{{- end }}
