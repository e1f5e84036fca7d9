{{- if or .Values.podMonitor.enabled .Values.serviceMonitor.enabled }}
{{- $monitor := .Values.podMonitor.enabled | ternary .Values.podMonitor .Values.serviceMonitor }}
# Pods of all Kafka clusters that the operator manages. Their metrics get the labels `namespace` and `name` of the
# ProductionKafka, like the operator's own metrics, so that queries can join both.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "productionkafka.fullname" . }}-kafka
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "productionkafka.labels" . | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- with .Values.watchNamespaces }}
    matchNames: {{- toYaml . | nindent 4 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions:
    - {key: productionkafka.dev/node-id, operator: Exists}
  podMetricsEndpoints:
  - port: metrics
    path: /metrics
    interval: {{ $monitor.interval }}
    relabelings:
    - {sourceLabels: [__meta_kubernetes_pod_label_productionkafka_dev_cluster], targetLabel: name}
    - {sourceLabels: [__meta_kubernetes_pod_label_productionkafka_dev_node_id], targetLabel: node}
---
# Connect workers. Their metrics get the label `connect`, like the operator's own.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "productionkafka.fullname" . }}-connect
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "productionkafka.labels" . | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- with .Values.watchNamespaces }}
    matchNames: {{- toYaml . | nindent 4 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions:
    - {key: productionkafka.dev/connect, operator: Exists}
  podMetricsEndpoints:
  - port: metrics
    path: /metrics
    interval: {{ $monitor.interval }}
    relabelings:
    - {sourceLabels: [__meta_kubernetes_pod_label_productionkafka_dev_connect], targetLabel: connect}
{{- end }}
