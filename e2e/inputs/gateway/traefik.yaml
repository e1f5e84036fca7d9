# Traefik and its Gateway, for the suite `access`.
apiVersion: v1
kind: ServiceAccount
metadata: {name: gateway, namespace: access}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: e2e-gateway}
rules:
- {apiGroups: [""], resources: [namespaces, services, secrets, configmaps], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [gateway.networking.k8s.io], resources: ["*"], verbs: [get, list, watch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: e2e-gateway}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: e2e-gateway}
subjects: [{kind: ServiceAccount, name: gateway, namespace: access}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: e2e-traefik}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: access}
spec:
  gatewayClassName: e2e-traefik
  listeners:
  - {name: kafka, port: 9443, protocol: TLS, tls: {mode: Passthrough}}
---
apiVersion: v1
kind: Pod
metadata: {name: gateway, namespace: access, labels: {app: gateway}}
spec:
  serviceAccountName: gateway
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: traefik
    image: localhost/authentication-peers:1
    imagePullPolicy: Never
    command:
    - traefik
    - --entrypoints.kafka.address=:9443
    - --providers.kubernetesgateway.namespaces=access
    - --global.checknewversion=false
    - --global.sendanonymoususage=false
    - --log.level=INFO
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    readinessProbe: {tcpSocket: {port: 9443}, periodSeconds: 1}
