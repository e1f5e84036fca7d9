{{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name }}
{{- $account := .Release.Name }}
{{- if and (not .Chart.IsRoot) (contains "productionkafka" $account) }}
{{- /* As a dependency beside the operator's chart, whose ServiceAccount has this name. */}}
{{- $account = printf "%s-tuning" $account }}
{{- end }}
{{- $image := .Values.image }}
# A ServiceAccount without permissions, whose token isn't mounted.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace }}
  labels: {{- toYaml $labels | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
    spec:
      serviceAccountName: {{ $account }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Network parameters are set in the network namespace of the Kubernetes node.
      hostNetwork: true
      terminationGracePeriodSeconds: 5
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
      {{- range . }}
      - name: {{ . }}
      {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
      - name: node-tuning
        image: "{{ $image.repository }}{{ if $image.digest }}@{{ $image.digest }}{{ else }}:{{ default .Chart.AppVersion $image.tag }}{{ end }}"
        imagePullPolicy: {{ $image.pullPolicy }}
        command: [/productionkafka, node-tuning]
        args:
        {{- range $key, $value := .Values.sysctls }}
        - --set={{ $key }}={{ int64 $value }}
        {{- end }}
        resources:
          requests: {cpu: 1m, memory: 8Mi}
          limits: {memory: 32Mi}
        securityContext:
          # Only a privileged container can write kernel parameters of the Kubernetes node.
          privileged: true
          runAsUser: 0
          readOnlyRootFilesystem: true
