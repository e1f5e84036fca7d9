# Metrics of the operator, for monitoring systems that discover Services.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "productionkafka.fullname" . }}-metrics
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  type: ClusterIP
  selector: {{- include "productionkafka.selector" . | nindent 4 }}
  ports:
  - {name: http, port: 8080, targetPort: http, protocol: TCP}
  {{- if and .Values.statusPage.enabled .Values.statusPage.from }}
  - {name: http-status, port: 8081, protocol: TCP}
  {{- end }}
