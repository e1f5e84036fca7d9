# Lets teams share a cluster: each team manages only its own topics and users. A team is a group of your identity
# provider whose name begins with `team:`. The names of everything that belongs to the team `billing` begin with
# `billing-`. See docs/team-namespaces.md.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kafka-topics-of-teams
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [productionkafka.dev]
      apiVersions: [v1alpha1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [kafkatopics]
  matchConditions:
  - name: by-a-team
    expression: request.userInfo.groups.exists(group, group.startsWith("team:"))
  variables:
  - name: prefixes
    expression: request.userInfo.groups.filter(group, group.startsWith("team:")).map(group, group.substring(5) + "-")
  validations:
  - expression: variables.prefixes.exists(prefix, request.name.startsWith(prefix))
    message: the name of the KafkaTopic must begin with that of your team and a dash
  - expression: >-
      request.operation == "DELETE" || !has(object.spec.topicName) ||
      variables.prefixes.exists(prefix, object.spec.topicName.startsWith(prefix))
    message: spec.topicName must begin with the name of your team and a dash
  - expression: request.operation == "DELETE" || !has(object.spec.partitions) || object.spec.partitions <= 100
    message: ask the platform team for a topic with more than 100 partitions
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kafka-topics-of-teams
spec:
  policyName: kafka-topics-of-teams
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kafka-users-of-teams
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [productionkafka.dev]
      apiVersions: [v1alpha1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [kafkausers]
  matchConditions:
  - name: by-a-team
    expression: request.userInfo.groups.exists(group, group.startsWith("team:"))
  variables:
  - name: prefixes
    expression: request.userInfo.groups.filter(group, group.startsWith("team:")).map(group, group.substring(5) + "-")
  validations:
  - expression: variables.prefixes.exists(prefix, request.name.startsWith(prefix))
    message: the name of the KafkaUser must begin with that of your team and a dash
  # Another principal name, or a password from a Secret, could belong to another team's user.
  - expression: >-
      request.operation == "DELETE" || (object.spec.authentication.type != "External" &&
      !has(object.spec.authentication.principalName) && !has(object.spec.authentication.passwordFrom))
    message: users of teams have credentials that the operator makes
  - expression: >-
      request.operation == "DELETE" || !has(object.spec.secretAlias) ||
      variables.prefixes.exists(prefix, object.spec.secretAlias.startsWith(prefix))
    message: spec.secretAlias must begin with the name of your team and a dash
  - expression: >-
      request.operation == "DELETE" || !has(object.spec.acls) || object.spec.acls.all(acl,
      acl.resource.type in ["Topic", "Group", "TransactionalId"] && has(acl.resource.name) &&
      variables.prefixes.exists(prefix, acl.resource.name.startsWith(prefix)))
    message: spec.acls may name topics, groups and transactional ids of your team alone
  - expression: >-
      request.operation == "DELETE" || !has(object.spec.roles) || object.spec.roles.all(role,
      role.type in ["Producer", "Consumer", "Streams"] && variables.prefixes.exists(prefix,
      (!has(role.topic) || role.topic.name.startsWith(prefix)) &&
      (!has(role.group) || role.group.name.startsWith(prefix)) &&
      (!has(role.transactionalId) || role.transactionalId.name.startsWith(prefix)) &&
      (!has(role.applicationId) || role.applicationId.startsWith(prefix))))
    message: spec.roles may name topics, groups and ids of your team alone
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kafka-users-of-teams
spec:
  policyName: kafka-users-of-teams
  validationActions: [Deny]
---
# Permissions of every team in the cluster's namespace. Secrets aren't included, because RBAC can't select them by a
# prefix of their name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kafka-teams
  namespace: kafka
rules:
- apiGroups: [productionkafka.dev]
  resources: [kafkatopics, kafkausers]
  verbs: [create, delete, get, list, patch, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kafka-team-billing
  namespace: kafka
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-teams}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "team:billing"}
---
# Access to credentials. List the Secret of each of the team's users.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kafka-credentials-of-billing
  namespace: kafka
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [billing-app-kafka-credentials]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kafka-credentials-of-billing
  namespace: kafka
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kafka-credentials-of-billing}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "team:billing"}
