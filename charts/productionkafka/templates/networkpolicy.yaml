{{- if .Values.networkPolicy.enabled }}
# Denies all connections that aren't listed, in both directions.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "productionkafka.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "productionkafka.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  # Metrics, which have the names of topics and groups. In an ambient mesh, they arrive at port 15008.
  - ports:
    - {port: 8080, protocol: TCP}
    - {port: 15008, protocol: TCP}
    from:
    - podSelector: {}
    {{- with .Values.networkPolicy.metricsFrom }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
    {{- end }}
  # A pod's own Kubernetes node may always connect. But Istio's ambient mesh gives the kubelet's probes these addresses.
  - ports:
    - {port: 8080, protocol: TCP}
    from:
    - ipBlock: {cidr: 169.254.7.127/32}
    - ipBlock: {cidr: "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"}
  {{- if and .Values.statusPage.enabled .Values.statusPage.from }}
  - ports:
    - {port: 8081, protocol: TCP}
    - {port: 15008, protocol: TCP}
    from: {{- toYaml .Values.statusPage.from | nindent 4 }}
  {{- end }}
  egress:
  # The Kubernetes API. Most network plugins compare the address of the API server, not that of its Service, and the
  # chart doesn't know that address.
  - ports:
    {{- range .Values.networkPolicy.apiServer.ports }}
    - {port: {{ . }}, protocol: TCP}
    {{- end }}
    {{- with .Values.networkPolicy.apiServer.peers }}
    to: {{- toYaml . | nindent 4 }}
    {{- end }}
  # Cluster DNS. On OpenShift, its pods listen on port 5353.
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
    - {port: 5353, protocol: UDP}
    - {port: 5353, protocol: TCP}
    {{- with .Values.networkPolicy.dnsPeers }}
    to: {{- toYaml . | nindent 4 }}
    {{- end }}
  # Kafka nodes and Connect workers. Their own policies limit the ports. The probe's client listeners would need a range
  # of ports here, which some network plugins ignore.
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/managed-by: productionkafka
        matchExpressions:
        - {key: app.kubernetes.io/name, operator: In, values: [kafka, kafka-connect]}
      {{- if .Values.watchNamespaces }}
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{- sortAlpha .Values.watchNamespaces | toYaml | nindent 10 }}
      {{- else }}
      namespaceSelector: {}
      {{- end }}
{{- end }}
