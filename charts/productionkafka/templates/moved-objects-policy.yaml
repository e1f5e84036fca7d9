{{- if .Values.admissionPolicies.enabled }}
{{- $name := printf "%s-moved-objects" (include "productionkafka.clusterName" . | replace ":" "-") }}
# If its pause ends after a move, Strimzi would take its Services back and start the old brokers, which would acknowledge records
# that nothing copies. Its reconciliation stops at the first rejected object, before it creates pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/managed-by: strimzi-cluster-operator}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [services, secrets], operations: [UPDATE]}
  validations:
  - expression: >-
      !(oldObject.metadata.?labels[?"app.kubernetes.io/managed-by"].orValue("") in ["productionkafka", "productionkafka-cli"])
    messageExpression: >-
      request.kind.kind + " " + request.name + " has moved to a ProductionKafka: pause or delete Strimzi's Kafka"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
