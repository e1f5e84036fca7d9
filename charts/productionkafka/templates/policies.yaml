{{- if .Values.admissionPolicies.enabled }}
{{- $name := include "productionkafka.fullname" . }}
{{- $clusterName := include "productionkafka.clusterName" . | replace ":" "-" }}
{{- $account := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "productionkafka.serviceAccountName" .) }}
# RBAC defines which verbs the operator may use on which kinds. These admission policies also restrict which objects it
# may change, and their content. For all accounts, they reject the deletion of whatever outlives a cluster's resource,
# of namespaces with such objects, and of protected clusters.
#
# This policy rejects the deletion of a protected cluster. Requests of the namespace controller are allowed, because
# otherwise the deletion of the cluster's namespace would never finish.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-protected-clusters" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [productionkafka.dev]
      apiVersions: ["*"]
      resources: [productionkafkas]
      operations: [DELETE]
  matchConditions:
  - name: not-with-its-namespace
    expression: request.userInfo.username != "system:serviceaccount:kube-system:namespace-controller"
  validations:
  # Some Kubernetes clusters use another account than the one above to delete the content of a namespace.
  - expression: >-
      has(namespaceObject.metadata.deletionTimestamp) || !has(oldObject.spec.maintenance) || !has(oldObject.spec.maintenance.deletionProtection) ||
      !oldObject.spec.maintenance.deletionProtection
    messageExpression: >-
      "ProductionKafka " + oldObject.metadata.name + " is protected from deletion: set spec.maintenance.deletionProtection to false first"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-protected-clusters" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-protected-clusters" $clusterName }}
  validationActions: [Deny]
---
{{- if required "admissionPolicies.protectNamespaces is missing: pass your values, and don't use --reuse-values" .Values.admissionPolicies.protectNamespaces }}
# Rejects the request to delete a namespace with the data of any cluster. It doesn't look for the ProductionKafka, because
# `kubectl delete -f` and GitOps tools may delete that just before the namespace.
#
# The Secrets of the CAs stand in for the volumes, and the next policy protects both alike. This one can't read the PVCs
# themselves, because API servers may stop watching them (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-namespaces-with-data" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: Secret}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [namespaces], operations: [DELETE]}
  variables:
  - name: cluster
    expression: params.metadata.labels["productionkafka.dev/cluster"]
  validations:
  - expression: >-
      has(oldObject.metadata.deletionTimestamp) || params == null || variables.cluster in
      oldObject.metadata.?annotations[?"productionkafka.dev/allow-deletion"].orValue("").replace(" ", "").split(",")
    messageExpression: >-
      "namespace " + oldObject.metadata.name + " has the volumes of Kafka cluster " + variables.cluster +
      ": to delete all its records, first run: kubectl annotate --overwrite namespace " + oldObject.metadata.name +
      " productionkafka.dev/allow-deletion=" + variables.cluster + " (separate several clusters by commas)"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-namespaces-with-data" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-namespaces-with-data" $clusterName }}
  paramRef:
    selector:
      matchLabels: {app.kubernetes.io/managed-by: productionkafka, app.kubernetes.io/component: certificates}
      matchExpressions:
      - {key: productionkafka.dev/cluster, operator: Exists}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
{{- end }}
# Whatever outlives a cluster's resource needs the annotation `allow-deletion`: an object with the cluster's labels that no
# resource owns. These are the volumes, what they need to start, and the records of revoked access. The policy doesn't look
# for the ProductionKafka, because `kubectl delete pk,pvc,configmap,secret --all` deletes that first.
#
# It also rejects an update that would end this protection, or make the object useless.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-kept-data" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/managed-by: productionkafka}
      matchExpressions:
      - {key: productionkafka.dev/cluster, operator: Exists}
      # Tools copy a user's credentials to other namespaces, with their labels and without their owner.
      - {key: productionkafka.dev/user, operator: DoesNotExist}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [persistentvolumeclaims, secrets, configmaps], operations: [UPDATE, DELETE]}
  matchConditions:
  - name: not-with-its-namespace
    expression: request.userInfo.username != "system:serviceaccount:kube-system:namespace-controller"
  - name: not-by-the-operator
    expression: request.userInfo.username != {{ $account | quote }}
  # The selector also matches an update that adds the labels.
  - name: of-a-cluster
    expression: >-
      oldObject.metadata.?labels[?"app.kubernetes.io/managed-by"].orValue("") == "productionkafka" &&
      "productionkafka.dev/cluster" in oldObject.metadata.labels
  variables:
  - name: cluster
    expression: oldObject.metadata.labels["productionkafka.dev/cluster"]
  # Before and after the request. A Secret owns its deletion marker. Other owners don't count, such as the SealedSecret of a CA.
  - name: owned
    expression: >-
      [oldObject, object].map(one, one != null && one.metadata.?ownerReferences.orValue([]).exists(owner,
      owner.apiVersion.startsWith("productionkafka.dev/") || owner.kind == "Secret"))
  - name: unused
    expression: >-
      request.resource.resource == "persistentvolumeclaims" && (dyn(oldObject).spec.?volumeName.orValue("") == "" ||
      oldObject.metadata.?annotations[?"productionkafka.dev/unused"].orValue("") == "true")
  - name: consents
    expression: >-
      (oldObject.metadata.?annotations[?"productionkafka.dev/allow-deletion"].orValue("") + "," +
      namespaceObject.metadata.?annotations[?"productionkafka.dev/allow-deletion"].orValue("")).replace(" ", "").split(",")
  - name: allowed
    expression: >-
      variables.owned[0] || variables.unused || variables.cluster in variables.consents ||
      has(oldObject.metadata.deletionTimestamp) || has(namespaceObject.metadata.deletionTimestamp)
  - name: subject
    expression: >-
      request.kind.kind + " " + oldObject.metadata.name + " has data of ProductionKafka " + variables.cluster + ": "
  - name: advice
    expression: >-
      " without any check, first run: kubectl -n " + request.namespace + " annotate " + request.resource.resource + " " +
      oldObject.metadata.name + " productionkafka.dev/allow-deletion=" + variables.cluster
  validations:
  - expression: object != null || variables.allowed
    messageExpression: >-
      variables.subject + (request.resource.resource == "persistentvolumeclaims" ? "use `kubectl productionkafka replace`, or " : "") +
      "to delete it" + variables.advice
    reason: Forbidden
  - expression: >-
      object == null || variables.allowed || (!variables.owned[1] &&
      ["app.kubernetes.io/managed-by", "app.kubernetes.io/component", "productionkafka.dev/cluster"].all(label,
      !(label in oldObject.metadata.labels) || object.metadata.?labels[?label].orValue("") == oldObject.metadata.labels[label]) &&
      ["ca.crt", "identity.json"].all(key, dyn(oldObject).?data[?key].orValue("") == "" || dyn(object).?data[?key].orValue("") != "") &&
      (dyn(oldObject).?data[?"ca.key"].orValue("") == "" ||
      dyn(object).?data[?"ca.key"].orValue("") == dyn(oldObject).?data[?"ca.key"].orValue("")))
    messageExpression: variables.subject + "to change its labels, its owner, its CA or its identity" + variables.advice
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-kept-data" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-kept-data" $clusterName }}
  validationActions: [Deny]
---
# The operator acts on what its ConfigMaps record: it revokes the access of deleted users, removes its own ACLs, and skips
# finished restores. So only accounts that may read the namespace's Secrets, and could log in to Kafka anyway, may write them.
# Everybody may still change their annotations and other labels.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-records" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    # An update matches if the old or the new object has this label.
    objectSelector:
      matchLabels: {app.kubernetes.io/managed-by: productionkafka}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [configmaps], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
  - name: not-by-the-operator
    expression: request.userInfo.username != {{ $account | quote }}
  variables:
  - name: keepsContent
    expression: >-
      request.operation == "UPDATE" && object.?data == oldObject.?data && object.?immutable == oldObject.?immutable &&
      object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
      ["app.kubernetes.io/managed-by", "productionkafka.dev/cluster"].all(key,
      object.metadata.?labels[?key] == oldObject.metadata.?labels[?key])
  validations:
  - expression: >-
      variables.keepsContent ||
      authorizer.group("").resource("secrets").namespace(request.namespace).check("get").allowed()
    messageExpression: >-
      "ConfigMap " + request.name + " is a record of the Kafka operator: to write it, you need the permission to get Secrets in " +
      request.namespace
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-records" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-records" $clusterName }}
  validationActions: [Deny]
---
# Restricts the pods that the operator's account can run, so that an attacker who controls it gains no Kubernetes node
# and no other account. The policy checks pod templates and not pods: the operator creates pods only in dry runs, to
# check whether they would be admitted, and webhooks may add containers to them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-workloads" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE, UPDATE]}
    - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE, UPDATE]}
  matchConditions:
  - name: by-the-operator
    expression: request.userInfo.username == {{ $account | quote }}
  variables:
  - name: pod
    expression: object.spec.template.spec
  - name: former
    expression: >-
      oldObject == null ? [] : oldObject.spec.template.spec.containers +
      (has(oldObject.spec.template.spec.initContainers) ? oldObject.spec.template.spec.initContainers : [])
  # Containers that haven't changed are skipped. So a container that somebody else has added doesn't block updates.
  - name: containers
    expression: >-
      (variables.pod.containers + (has(variables.pod.initContainers) ? variables.pod.initContainers : []))
      .filter(container, !(container in variables.former))
  - name: volumes
    expression: 'has(variables.pod.volumes) ? variables.pod.volumes : []'
  validations:
  - expression: >-
      !(has(variables.pod.hostNetwork) && variables.pod.hostNetwork) && !(has(variables.pod.hostPID) && variables.pod.hostPID) &&
      !(has(variables.pod.hostIPC) && variables.pod.hostIPC)
    message: the operator's account may not use the Kubernetes node's network, processes or IPC
  - expression: variables.volumes.all(volume, !has(volume.hostPath))
    message: the operator's account may not mount files of the Kubernetes node (hostPath)
  - expression: >-
      has(variables.pod.automountServiceAccountToken) && !variables.pod.automountServiceAccountToken &&
      (!has(variables.pod.serviceAccountName) || variables.pod.serviceAccountName in ["", "default"] ||
      request.namespace + "/" + variables.pod.serviceAccountName in {{ toJson (.Values.admissionPolicies.serviceAccounts | default list) }}) &&
      variables.volumes.all(volume, !has(volume.projected) || !has(volume.projected.sources) ||
      volume.projected.sources.all(source, !has(source.serviceAccountToken)))
    message: the operator's account may not run pods under a service account, unless admissionPolicies.serviceAccounts lists it
  - expression: >-
      variables.containers.all(container, has(container.securityContext) &&
      has(container.securityContext.allowPrivilegeEscalation) && !container.securityContext.allowPrivilegeEscalation &&
      !(has(container.securityContext.privileged) && container.securityContext.privileged) &&
      (!has(container.securityContext.capabilities) || !has(container.securityContext.capabilities.add)))
    message: the operator's account may not run privileged containers, or such that gain privileges
  - expression: >-
      variables.containers.all(container, "ALL" in container.?securityContext.?capabilities.?drop.orValue([]) &&
      container.?securityContext.?runAsNonRoot.orValue(variables.pod.?securityContext.?runAsNonRoot.orValue(false)))
    message: the operator's account may only run containers that drop all capabilities and don't run as root
  - expression: >-
      variables.containers.all(container, !has(container.ports) ||
      container.ports.all(port, !has(port.hostPort) || port.hostPort == 0))
    message: the operator's account may not use ports of the Kubernetes node (hostPort)
  {{- with .Values.admissionPolicies.images }}
  - expression: >-
      variables.containers.all(container, container.image in {{ toJson . }} ||
      {{ include "productionkafka.imageStarts" . }}.exists(start, container.image.startsWith(start)))
    message: the operator's account may run images of these registries and repositories only (admissionPolicies.images)
  {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-workloads" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-workloads" $clusterName }}
  validationActions: [Deny]
---
# Restricts the operator's account to its own objects. They must not affect the objects of others: Secrets must have
# type Opaque, Services must not have external addresses, and selectors must not match other pods. If somebody else has
# changed one of these objects, the operator can still update the rest of it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-objects" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      resources: [configmaps, persistentvolumeclaims, pods, secrets, services]
      operations: [CREATE, UPDATE, DELETE]
    - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE, UPDATE, DELETE]}
    - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE, UPDATE, DELETE]}
    - {apiGroups: [networking.k8s.io], apiVersions: [v1], resources: [networkpolicies], operations: [CREATE, UPDATE, DELETE]}
    - {apiGroups: [policy], apiVersions: [v1], resources: [poddisruptionbudgets], operations: [CREATE, UPDATE, DELETE]}
    - {apiGroups: [gateway.networking.k8s.io], apiVersions: ["*"], resources: [tlsroutes], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
  - name: by-the-operator
    expression: request.userInfo.username == {{ $account | quote }}
  variables:
  - name: made
    expression: >-
      object == null || (has(object.metadata.labels) && "app.kubernetes.io/managed-by" in object.metadata.labels &&
      object.metadata.labels["app.kubernetes.io/managed-by"] == "productionkafka")
  - name: own
    expression: >-
      oldObject == null || (has(oldObject.metadata.labels) && "app.kubernetes.io/managed-by" in oldObject.metadata.labels &&
      oldObject.metadata.labels["app.kubernetes.io/managed-by"] == "productionkafka")
  # Whether the selector contains the label of a cluster, backup, mirror or KafkaConnect, in the new and in the old object.
  - name: selects
    expression: >-
      !(request.resource.resource in ["services", "networkpolicies", "poddisruptionbudgets"]) ? [] :
      [object, oldObject].filter(one, one != null).map(one, ["productionkafka.dev/cluster", "productionkafka.dev/backup-cluster",
      "productionkafka.dev/mirrors-to", "productionkafka.dev/connect"].exists(label, label in (
      request.resource.resource == "services" ? dyn(one).spec.?selector.orValue({}) :
      request.resource.resource == "networkpolicies" ? dyn(one).spec.?podSelector.?matchLabels.orValue({}) :
      dyn(one).spec.?selector.?matchLabels.orValue({}))))
  - name: service
    expression: 'request.resource.resource == "services" && object != null ? dyn(object).spec : {}'
  - name: formerService
    expression: 'request.resource.resource == "services" && oldObject != null ? dyn(oldObject).spec : {}'
  validations:
  - expression: variables.made && variables.own
    message: the operator's account may only touch objects with the label app.kubernetes.io/managed-by=productionkafka
  # `dyn` turns off the type check, because only Secrets have a type.
  - expression: request.resource.resource != "secrets" || object == null || dyn(object).type == "Opaque"
    message: the operator's account may only write Secrets of type Opaque
  - expression: >-
      request.resource.resource != "pods" || request.operation == "DELETE" || (has(request.dryRun) && request.dryRun)
    message: the operator's account may create pods in a dry run only
  - expression: >-
      !(request.namespace in ["kube-node-lease", "kube-public", "kube-system"]) ||
      request.namespace in {{ toJson .Values.watchNamespaces }}
    message: the operator's account may touch nothing in Kubernetes' own namespaces, unless watchNamespaces lists them
  - expression: object == null || !(variables.selects in [[false], [false, true]])
    message: the operator's account may only select pods by the label productionkafka.dev/cluster
  - expression: >-
      variables.service.?externalIPs.orValue([]).all(address, address in variables.formerService.?externalIPs.orValue([])) &&
      (variables.service.?type.orValue("") != "ExternalName" || variables.formerService.?type.orValue("") == "ExternalName")
    message: the operator's account may not give Services external addresses or names (externalIPs, ExternalName)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-objects" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-objects" $clusterName }}
  validationActions: [Deny]
---
# Rejects changes of a custom resource's spec by the operator. It only changes the finalizer and the status, and
# writes the KafkaUser of each KafkaConnect.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-resources" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [productionkafka.dev]
      apiVersions: ["*"]
      resources: [productionkafkas, kafkausers, kafkatopics, kafkamirrors]
      operations: [CREATE, UPDATE]
  matchConditions:
  - name: by-the-operator
    expression: request.userInfo.username == {{ $account | quote }}
  validations:
  - expression: >-
      (oldObject != null && object.spec == oldObject.spec) || (request.resource.resource == "kafkausers" &&
      [object, oldObject].all(one, one == null ||
      one.metadata.name == "connect-" + one.metadata.?labels[?"productionkafka.dev/connect"].orValue("")))
    message: the operator's account may not change the spec of a resource
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-resources" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-resources" $clusterName }}
  validationActions: [Deny]
---
# Of the operator's pods, only the leader may evict and delete pods, and delete PVCs and StatefulSets. While one
# operator takes over from another, both may run, and the Lease doesn't stop a former leader that was paused in the
# middle of a request. This policy does. The leader writes its pod name into the annotation of this ServiceAccount. The
# policy can't read the Lease itself, because API servers may stop watching Leases (kubernetes/kubernetes#130887). The
# ServiceAccount has no permissions, and no pod uses it.
#
# The policy also allows evictions of Kafka nodes only. An eviction contains nothing but the name of the pod, which is
# <cluster>-<pool>-<id>-0.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-leader
  namespace: {{ .Release.Namespace }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-leader" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: ServiceAccount}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods, persistentvolumeclaims], operations: [DELETE]}
    - {apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE]}
    - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [DELETE]}
  matchConditions:
  - name: by-the-operator
    expression: request.userInfo.username == {{ $account | quote }}
  variables:
  - name: leader
    expression: 'has(params.metadata.annotations) ? params.metadata.annotations[?"productionkafka.dev/leader"].orValue("") : ""'
  validations:
  # The only CREATE here is an eviction. A DELETE has no `request.subResource`, and reading an absent field denies the request.
  - expression: request.operation != "CREATE" || request.name.matches("^.+-.+-[0-9]+-0$")
    message: the operator's account may evict pods of Kafka nodes only
    reason: Forbidden
  - expression: >-
      variables.leader != "" && has(request.userInfo.extra) && "authentication.kubernetes.io/pod-name" in request.userInfo.extra &&
      variables.leader in request.userInfo.extra["authentication.kubernetes.io/pod-name"]
    message: this operator doesn't lead (ServiceAccount {{ $name }}-leader names another), so it may take nothing away
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-leader" $clusterName }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ printf "%s-leader" $clusterName }}
  paramRef: {name: {{ $name }}-leader, namespace: {{ .Release.Namespace }}, parameterNotFoundAction: Deny}
  validationActions: [Deny]
{{- end }}
