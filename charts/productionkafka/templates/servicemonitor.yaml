{{- if .Values.serviceMonitor.enabled }}
{{- if .Values.podMonitor.enabled }}
{{- fail "serviceMonitor and podMonitor would both collect the operator's metrics: enable only one of them" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "productionkafka.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "productionkafka.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "productionkafka.selector" . | nindent 6 }}
  endpoints:
  - port: http
    # Keep the label `namespace` of the metrics, which is the Kafka cluster's namespace and not the operator's.
    honorLabels: true
    path: /metrics
    interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
