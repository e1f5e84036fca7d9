{{- if .Values.admissionPolicies.enabled }}
{{- $name := printf "%s-settings" (include "productionkafka.clusterName" . | replace ":" "-") }}
{{- $tables := .Files.Get "files/broker-settings.json" | fromJson }}
# Rejects broker settings when they are applied. Without this policy, the operator rejects them in the status. The rules of a
# CRD can't read spec.tuning.config, because its values have no fixed type.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [productionkafka.dev], apiVersions: [v1alpha1], resources: [productionkafkas], operations: [CREATE, UPDATE]}
  variables:
  - name: config
    expression: dyn(object).spec.?tuning.?config.orValue({})
  - name: former
    expression: 'oldObject == null ? {} : dyn(oldObject).spec.?tuning.?config.orValue({})'
  # The field from which each of the operator's keys follows, and the values that a spec may repeat.
  - name: fields
    expression: {{ toJson $tables.fields | quote }}
  - name: constants
    expression: {{ toJson $tables.constants | quote }}
  - name: counts
    expression: >-
      {"highAvailability.replicationFactor": string(object.spec.highAvailability.replicationFactor),
      "highAvailability.minInSyncReplicas": string(object.spec.highAvailability.minInSyncReplicas)}
  # The keys that this request changes, except those that repeat what the operator sets.
  - name: keys
    expression: >-
      variables.config.filter(key, !(key in variables.former) || variables.former[key] != variables.config[key])
      .filter(key, type(variables.config[key]) == list || type(variables.config[key]) == map ||
      optional.of(string(variables.config[key]).trim().lowerAscii()) !=
      variables.constants[?key].or(variables.counts[?variables.fields[?key].orValue("")]).optMap(value, value.lowerAscii()))
  - name: problems
    expression: >-
      variables.keys.map(key, string(key)).map(key,
      key in variables.fields ? key + " can only be set by the operator: use " + variables.fields[key] :
      {{ toJson $tables.prefixes }}.exists(start, key.startsWith(start)) ?
      key + " belongs to the operator: it follows from listeners, nodePools and security" :
      key.matches("^plugin[.]|[.]class|(reporters|interceptors)$") ? key + " loads code into the broker, which is not allowed: remove it" :
      type(variables.config[key]) == string && variables.config[key].contains("${") ?
      key + " has a reference to something outside the configuration: write the value itself" : "")
      .filter(problem, problem != "")
  validations:
  - expression: size(variables.problems) == 0
    messageExpression: '"spec.tuning.config: " + variables.problems[0]'
  {{- if not .Values.allowSecurityExceptions }}
  {{- $advice := "is a security exception, and this operator allows none: remove it, or install the operator with the chart value allowSecurityExceptions: true" }}
  # An exception that exists stays valid unless it ends later. The operator checks that its peers and roles don't grow.
  - expression: >-
      dyn(object).spec.listeners.all(listener, !has(listener.exception) || (oldObject != null &&
      dyn(oldObject).spec.listeners.exists(former, former.name == listener.name && former.?exception.?until.orValue("") >= listener.exception.until &&
      former.?tls == listener.?tls && former.authentication.type == listener.authentication.type)))
    message: {{ printf "spec.listeners: a listener without TLS or login %s" $advice | quote }}
  - expression: >-
      !dyn(object).spec.?security.?autoCreateTopics.hasValue() ||
      (oldObject != null && dyn(oldObject).spec.?security.?autoCreateTopics.?until.orValue("") >= dyn(object).spec.security.autoCreateTopics.until)
    message: {{ printf "spec.security.autoCreateTopics: %s" $advice | quote }}
  {{- end }}
---
# Limits the names of a topic's settings, for the same reason.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-of-topics
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [productionkafka.dev], apiVersions: [v1alpha1], resources: [kafkatopics], operations: [CREATE, UPDATE]}
  validations:
  - expression: >-
      dyn(object).spec.?config.orValue({}).all(key, size(key) <= 255 ||
      (oldObject != null && key in dyn(oldObject).spec.?config.orValue({})))
    message: "spec.config: the name of a setting can have at most 255 characters"
---
# Rejects a password in the settings of a connector or of workers before it's stored without a Secret's protection. A
# value that is stored already stays valid, so that its resource can be edited and deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-of-connect
  labels: {{- include "productionkafka.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [productionkafka.dev], apiVersions: [v1alpha1], resources: [kafkaconnects, kafkaconnectors], operations: [CREATE, UPDATE]}
  variables:
  - name: config
    expression: dyn(object).spec.?config.orValue({})
  - name: former
    expression: 'oldObject == null ? {} : dyn(oldObject).spec.?config.orValue({})'
  # The keys that this request changes. Only the values of a few are searched, which keeps the cost low.
  - name: keys
    expression: >-
      variables.config.filter(key, !(key in variables.former) || variables.former[key] != variables.config[key])
      .filter(key, type(variables.config[key]) != list && type(variables.config[key]) != map)
  - name: literal
    expression: >-
      variables.keys.map(key, string(key)).filter(key,
      key.lowerAscii().matches(r"(jaas.config|url|uri|connection.string)$") ?
      string(variables.config[key]).lowerAscii().matches(r"(password|secret|pwd) *= *[\x22\x27]?([^$\x22\x27 ;&]|[$][^{])|://[^/@:$ ]*:([^$/@ ]|[$][^{])[^/@;? ]*@") :
      key.lowerAscii().matches(r"(password|passphrase|secret|(secret|secret.?access|private|keystore|api).?key|(access|auth|api|hec|session).?token|auth.user.info)$") &&
      !key.lowerAscii().matches(r"truststore.password$") &&
      !string(variables.config[key]).lowerAscii().matches(r"^(true|false|)$|[$][{]secret:|^/etc/connect/secrets/"))
  validations:
  - expression: size(variables.literal) == 0
    messageExpression: >-
      "spec.config[" + variables.literal[0] +
      "]: has a password that every viewer of this resource could read: put it into a Secret, list that in spec.secrets of the KafkaConnect, and write ${secret:NAME:KEY}"
{{- range list $name (printf "%s-of-topics" $name) (printf "%s-of-connect" $name) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ . }}
  labels: {{- include "productionkafka.labels" $ | nindent 4 }}
spec:
  policyName: {{ . }}
  validationActions: [Deny]
{{- end }}
{{- end }}
