{{- if .Release.IsInstall }}
{{- range (lookup "apps/v1" "Deployment" .Release.Namespace "").items }}
{{- $labels := dig "metadata" "labels" dict . }}
{{- $other := get $labels "app.kubernetes.io/instance" }}
{{- $arguments := (first (dig "spec" "template" "spec" "containers" (list dict) .)).args | default list }}
{{- $named := not (eq $.Values.leaseName "productionkafka") }}
{{- $same := has (printf "--lease=%s" $.Values.leaseName) $arguments }}
{{- if not $named }}
{{- $same = not (contains "--lease=" (join " " $arguments)) }}
{{- end }}
{{- if and (eq (get $labels "app.kubernetes.io/name") "productionkafka") (ne $other $.Release.Name) $same }}
{{- fail (printf "release %s already runs an operator with Lease %s in namespace %s, and only one of them would work: set leaseName to another name, such as %s" $other $.Values.leaseName $.Release.Namespace $.Release.Name) }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "productionkafka.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
  {{- with .Values.deploymentAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  revisionHistoryLimit: 3
  selector:
    matchLabels: {{- include "productionkafka.selector" . | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      # The new pod must be Ready before the old one is stopped. The Lease makes sure that only one of them acts.
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        {{- /* No sidecar unless the values ask for one: the NetworkPolicy wouldn't let it reach its control plane. */}}
        {{- $sidecar := dict "sidecar.istio.io/inject" "false" }}
        {{- if or (hasKey (default dict .Values.podLabels) "istio.io/rev") (hasKey (default dict .Values.podAnnotations) "sidecar.istio.io/inject") }}
        {{- $sidecar = dict }}
        {{- end }}
        {{- /* podLabels can add labels, but can't replace those that select the pod. */}}
        {{- mergeOverwrite $sidecar (default dict .Values.commonLabels) .Values.podLabels (include "productionkafka.podLabels" . | fromYaml) | toYaml | nindent 8 }}
      annotations:
        {{- mergeOverwrite (dict "kubectl.kubernetes.io/default-container" "operator" "linkerd.io/inject" "disabled") (default dict .Values.podAnnotations) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "productionkafka.serviceAccountName" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      # After SIGTERM, the operator ends the current reconciliation and releases the Lease. Both take seconds.
      terminationGracePeriodSeconds: 30
      securityContext: {{- required "podSecurityContext is missing: pass your values, and don't use --reuse-values" .Values.podSecurityContext | toYaml | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
      {{- range . }}
      - name: {{ kindIs "map" . | ternary (get (kindIs "map" . | ternary . dict) "name") . }}
      {{- end }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      tolerations: {{- include "productionkafka.tolerations" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml .Values.topologySpreadConstraints | nindent 6 }}
      {{- else if gt (int .Values.replicas) 1 }}
      topologySpreadConstraints:
      # A preference only: if one Kubernetes node is left, both pods may run there.
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "productionkafka.selector" . | nindent 12 }}
      {{- end }}
      containers:
      - name: operator
        image: {{ include "productionkafka.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [/productionkafka]
        args:
        - run
        - --cluster-domain={{ .Values.clusterDomain }}
        - --log={{ .Values.log.level }}
        {{- if ne .Values.leaseName "productionkafka" }}
        - --lease={{ .Values.leaseName }}
        {{- end }}
        {{- if .Values.allowSecurityExceptions }}
        - --allow-security-exceptions
        {{- end }}
        {{- if .Values.rbac.deleteVolumes }}
        - --delete-volumes
        {{- end }}
        {{- if .Values.admissionPolicies.enabled }}
        - --deletion-protection
        - --leader-announcement={{ include "productionkafka.fullname" . }}-leader
        {{- end }}
        {{- if .Values.statusPage.enabled }}
        {{- /* Without peers, the page stays closed even if no NetworkPolicy is enforced. */}}
        - --status-page-address={{ if .Values.statusPage.from }}[::]{{ else }}127.0.0.1{{ end }}:8081
        {{- with .Values.manualUrl }}
        - --manual={{ . }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_NAMESPACE
          valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
        # Make malloc return memory to the system after a peak, for example after reading the ACLs of thousands of
        # users.
        - {name: MALLOC_ARENA_MAX, value: "1"}
        - {name: MALLOC_MMAP_THRESHOLD_, value: "131072"}
        - {name: MALLOC_TRIM_THRESHOLD_, value: "1048576"}
        # Without malloc's caches, small free blocks merge at once, so the heap has fewer gaps.
        - {name: GLIBC_TUNABLES, value: "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0"}
        # Image of the `prepare` init container in Kafka pods, and of ACL Jobs.
        - name: OPERATOR_IMAGE
          value: {{ include "productionkafka.image" . | quote }}
        # Empty: all namespaces.
        - name: WATCH_NAMESPACES
          value: {{ join "," (sortAlpha .Values.watchNamespaces) | quote }}
        {{- with .Values.networkPolicy.metricsFrom }}
        {{- /* In a cluster's policy, a peer without a namespace would mean the namespace of that cluster. */}}
        {{- $ownNamespace := dict "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" $.Release.Namespace)) }}
        {{- $peers := list }}
        {{- range . }}
        {{- if or (hasKey . "ipBlock") (hasKey . "namespaceSelector") }}
        {{- $peers = append $peers . }}
        {{- else }}
        {{- $peers = append $peers (set (deepCopy $ownNamespace) "podSelector" .podSelector) }}
        {{- end }}
        {{- end }}
        - name: METRICS_FROM
          value: {{ toJson $peers | quote }}
        {{- end }}
        - name: LOG_FORMAT
          value: {{ .Values.log.format }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - {name: http, containerPort: 8080, protocol: TCP}
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 10
          timeoutSeconds: 2
          failureThreshold: 3
        # A pod is ready when it is configured and watches the resources, as leader or as standby.
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 3
        resources: {{- toYaml .Values.resources | nindent 10 }}
        securityContext: {{- required "securityContext is missing: pass your values, and don't use --reuse-values" .Values.securityContext | toYaml | nindent 10 }}
