apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkausers.productionkafka.dev
spec:
  group: productionkafka.dev
  names:
    categories:
    - pkafka
    kind: KafkaUser
    plural: kafkausers
    shortNames:
    - pku
    singular: kafkauser
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .spec.authentication.type
      name: Authentication
      type: string
    - jsonPath: .status.secret
      name: Secret
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Status
      type: string
    - jsonPath: .status.rotation.until
      name: Deadline
      type: string
    - jsonPath: .status.throttled[0].quota
      name: Throttled
      priority: 1
      type: string
    - jsonPath: .status.failedLogins[0].client
      name: Failing client
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A user of a ProductionKafka cluster, with credentials, ACLs and quotas.
        properties:
          spec:
            description: |-
              An application's user: the operator makes its credentials and grants it what is listed, nothing else.
              A user of applications. The operator creates its credentials and grants what is listed here, nothing else.
            properties:
              acls:
                description: ACLs of the user. Kafka denies everything else.
                items:
                  description: Operations that are allowed or denied on a resource.
                  properties:
                    hosts:
                      description: "Addresses of clients; from Kafka 4.4 on also networks in CIDR notation. Empty: all."
                      items:
                        maxLength: 64
                        minLength: 1
                        type: string
                      maxItems: 32
                      type: array
                    operations:
                      description: Operations that the ACL allows or denies.
                      items:
                        enum:
                        - All
                        - Read
                        - Write
                        - Create
                        - Delete
                        - Alter
                        - Describe
                        - DescribeConfigs
                        - AlterConfigs
                        - IdempotentWrite
                        - ClusterAction
                        - TwoPhaseCommit
                        type: string
                      maxItems: 12
                      minItems: 1
                      type: array
                    permission:
                      description: A Deny overrides every Allow.
                      enum:
                      - Allow
                      - Deny
                      type: string
                    resource:
                      description: What the ACL is about.
                      properties:
                        name:
                          description: Topic, group, transactional id or token, or `*` for all. Left out for `Cluster`.
                          maxLength: 249
                          nullable: true
                          type: string
                        patternType:
                          default: Literal
                          description: "`Literal` for one name, `Prefixed` for all names that start with it."
                          enum:
                          - Literal
                          - Prefixed
                          type: string
                        type:
                          description: Type of the resource.
                          enum:
                          - Topic
                          - Group
                          - Cluster
                          - TransactionalId
                          - DelegationToken
                          type: string
                      required:
                      - type
                      type: object
                      x-kubernetes-validations:
                      - message: name is needed for every resource type but Cluster
                        rule: self.type == 'Cluster' || (has(self.name) && size(self.name) > 0)
                  required:
                  - operations
                  - resource
                  type: object
                maxItems: 100
                type: array
              authentication:
                description: How the user authenticates.
                properties:
                  bothMechanisms:
                    description: |-
                      The password also works with SCRAM-SHA-256, for applications that have that mechanism in their own settings. During a
                      rotation, each mechanism has only one of the two passwords.
                    type: boolean
                  passwordFrom:
                    description: |-
                      A password of your own. Its Secret needs the annotation `productionkafka.dev/password-of: <metadata.name>`. Default:
                      the operator generates one.
                    nullable: true
                    properties:
                      key:
                        default: password
                        description: |-
                          Key whose value is the password: 16 to 256 printable ASCII characters. If the user already has this password in Kafka,
                          it can be any.
                        maxLength: 253
                        minLength: 1
                        type: string
                      secretName:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - secretName
                    type: object
                  principalName:
                    description: "Name of the user in Kafka. Default: `metadata.name`."
                    maxLength: 256
                    minLength: 1
                    nullable: true
                    pattern: ^[^\s:;"\\*][^;"\\\n\r*]*$
                    type: string
                  rotation:
                    description: Rotation of credentials. The old ones work for a while beside the new ones.
                    nullable: true
                    properties:
                      keepMechanism:
                        description: |-
                          For applications that read only `username` and `password` from the Secret: that password works with SCRAM-SHA-512.
                          A rotation then takes two overlaps. The Secret gets the new password after the first, some seconds after Kafka. A password
                          from `passwordFrom` always works with SCRAM-SHA-512.
                        type: boolean
                      overlap:
                        default: 24h
                        description: >-
                          How long the old credentials still work. Applications must read the Secret
                          again in this time.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      request:
                        description: Any text. If you change it, the operator creates new credentials.
                        maxLength: 63
                        nullable: true
                        type: string
                    type: object
                  serviceAccountName:
                    description: "The ServiceAccount in the namespace of this resource. Default: `metadata.name`."
                    maxLength: 150
                    minLength: 1
                    nullable: true
                    pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    type: string
                  type:
                    description: Type of the credentials.
                    enum:
                    - ScramSha512
                    - Mtls
                    - ServiceAccount
                    - External
                    type: string
                required:
                - type
                type: object
                x-kubernetes-validations:
                - message: "bothMechanisms needs type: ScramSha512"
                  rule: "!has(self.bothMechanisms) || !self.bothMechanisms || self.type == 'ScramSha512'"
                - message: "passwordFrom needs type: ScramSha512"
                  rule: "!has(self.passwordFrom) || self.type == 'ScramSha512'"
                - message: "principalName isn't possible with type: Mtls: the certificate has the name of the KafkaUser"
                  rule: "!has(self.principalName) || self.type != 'Mtls'"
                - message: "rotation isn't possible with type: External: the credentials aren't the operator's"
                  rule: "!has(self.rotation) || self.type != 'External'"
                - message: "serviceAccountName needs type: ServiceAccount"
                  rule: "!has(self.serviceAccountName) || self.type == 'ServiceAccount'"
                - message: "principalName and rotation aren't possible with type: ServiceAccount: Kubernetes names the user and renews its token"
                  rule: self.type != 'ServiceAccount' || !has(self.principalName) && !has(self.rotation)
              cluster:
                description: Name of the ProductionKafka.
                maxLength: 30
                minLength: 1
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                type: string
              clusterNamespace:
                description: "Namespace of the ProductionKafka, whose `spec.teams` must list the namespace of this resource. Default: the same one."
                maxLength: 63
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              listener:
                description: |-
                  Name of the listener whose address the Secret has. Default: the first one with this authentication inside the Kubernetes
                  cluster, unless the Secrets have an exposed one already. It doesn't restrict where the user may log in.
                maxLength: 15
                minLength: 1
                nullable: true
                pattern: ^[a-z][a-z0-9]*$
                type: string
              pkcs12:
                description: |-
                  Adds PKCS#12 stores to the Secret, for applications that can't read PEM: `ca.p12` with `ca.password`, and with `Mtls`
                  also `user.p12` with `user.password`.
                type: boolean
              quotas:
                description: "Quotas of the user. Default: `defaultUserQuotas` of the cluster."
                nullable: true
                properties:
                  consumerByteRate:
                    description: Bytes per second from one broker.
                    format: int64
                    minimum: 1.0
                    nullable: true
                    type: integer
                  controllerMutationRate:
                    description: Partitions created or deleted per second, in the whole cluster.
                    format: int32
                    maximum: 1000000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  producerByteRate:
                    description: Bytes per second to one broker.
                    format: int64
                    minimum: 1.0
                    nullable: true
                    type: integer
                  requestPercentage:
                    description: "Percent of one network and I/O thread's time on one broker: 200 is two threads."
                    format: int32
                    maximum: 100000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              roles:
                description: ACLs for typical applications. `status.acls` lists them.
                items:
                  description: ACLs for a kind of application.
                  properties:
                    applicationId:
                      description: "`application.id` of a Streams application. Its internal topics, group and transactional ids start with it."
                      maxLength: 200
                      minLength: 1
                      nullable: true
                      pattern: ^[a-zA-Z0-9._-]+$
                      type: string
                    group:
                      description: Group of a consumer; of Connect, `group.id` of the workers.
                      nullable: true
                      properties:
                        name:
                          description: The name or prefix.
                          maxLength: 249
                          minLength: 1
                          type: string
                        patternType:
                          default: Literal
                          description: "`Literal` for one name, `Prefixed` for all names that start with it."
                          enum:
                          - Literal
                          - Prefixed
                          type: string
                      required:
                      - name
                      type: object
                    topic:
                      description: Topics of a producer or consumer; of a viewer, those whose records it may read.
                      nullable: true
                      properties:
                        name:
                          description: The name or prefix.
                          maxLength: 249
                          minLength: 1
                          type: string
                        patternType:
                          default: Literal
                          description: "`Literal` for one name, `Prefixed` for all names that start with it."
                          enum:
                          - Literal
                          - Prefixed
                          type: string
                      required:
                      - name
                      type: object
                    transactionalId:
                      description: Transactional ids of a producer with transactions.
                      nullable: true
                      properties:
                        name:
                          description: The name or prefix.
                          maxLength: 249
                          minLength: 1
                          type: string
                        patternType:
                          default: Literal
                          description: "`Literal` for one name, `Prefixed` for all names that start with it."
                          enum:
                          - Literal
                          - Prefixed
                          type: string
                      required:
                      - name
                      type: object
                    type:
                      description: Kind of application.
                      enum:
                      - Producer
                      - Consumer
                      - Admin
                      - Streams
                      - Connect
                      - Viewer
                      type: string
                  required:
                  - type
                  type: object
                  x-kubernetes-validations:
                  - message: Producer and Consumer need topic
                    rule: "!(self.type in ['Producer', 'Consumer']) || has(self.topic)"
                  - message: Consumer and Connect need group
                    rule: "!(self.type in ['Consumer', 'Connect']) || has(self.group)"
                  - message: "applicationId is required for type: Streams and not allowed for other types"
                    rule: has(self.applicationId) == (self.type == 'Streams')
                  - message: "transactionalId needs type: Producer"
                    rule: "!has(self.transactionalId) || self.type == 'Producer'"
                  - message: "topic needs type: Producer or Consumer, or Viewer; give a Streams application or a connector these roles too"
                    rule: "!has(self.topic) || self.type in ['Producer', 'Consumer', 'Viewer']"
                  - message: "group needs type: Consumer or Connect"
                    rule: "!has(self.group) || self.type in ['Consumer', 'Connect']"
                maxItems: 32
                type: array
              secret:
                description: >-
                  More labels and annotations of the Secret with the credentials, for example for
                  tools that copy it to other namespaces.
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: string
                    description: More annotations.
                    maxProperties: 32
                    type: object
                    x-kubernetes-validations:
                    - message: the name of an annotation can have at most 317 characters
                      rule: self.all(name, size(name) <= 317)
                  labels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    description: More labels.
                    maxProperties: 32
                    type: object
                    x-kubernetes-validations:
                    - message: the name of a label can have at most 317 characters
                      rule: self.all(name, size(name) <= 317)
                type: object
              secretAlias:
                description: |-
                  Name of a second Secret with the same content, for applications that mount the Secret of a former operator. It's created
                  once no other Secret has this name. If you remove the field, the Secret stays as it is.
                maxLength: 200
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
            required:
            - authentication
            - cluster
            type: object
            x-kubernetes-validations:
            - message: "listener isn't possible with type: External: such a user has no Secret"
              rule: "!has(self.listener) || self.authentication.type != 'External'"
            - message: "pkcs12 isn't possible with type: External: such a user has no Secret"
              rule: "!has(self.pkcs12) || !self.pkcs12 || self.authentication.type != 'External'"
            - message: "secretAlias isn't possible with type: External: such a user has no Secret"
              rule: "!has(self.secretAlias) || self.authentication.type != 'External'"
            - message: "secretAlias can't end with -kafka-credentials: such names belong to the Secrets of users"
              rule: "!has(self.secretAlias) || !self.secretAlias.endsWith('-kafka-credentials')"
          status:
            default:
              observedGeneration: -1
            nullable: true
            properties:
              aclCount:
                description: Number of ACLs.
                format: int32
                nullable: true
                type: integer
              acls:
                description: |-
                  ACLs of `acls` and `roles` that Kafka has, such as `Allow Read Topic payments from *`. At most 50 are listed. While a
                  rule is invalid, these are the ones that the user gets instead.
                items:
                  type: string
                type: array
              applied:
                description: >-
                  The operator manages this user in Kafka. Until then, deleting the resource
                  changes nothing in Kafka.
                type: boolean
              conditions:
                description: "Conditions: `Ready` and others."
                items:
                  description: A standard condition (`metav1.Condition`).
                  properties:
                    lastTransitionTime:
                      description: When the status last changed (RFC 3339).
                      format: date-time
                      type: string
                    message:
                      description: Reason for people.
                      type: string
                    observedGeneration:
                      description: Generation of the spec that the condition is about.
                      format: int64
                      nullable: true
                      type: integer
                    reason:
                      description: Reason in one word, for programs.
                      type: string
                    status:
                      description: True, False or Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: Type of the condition.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              failedLogins:
                description: Workloads that have the user's Secret, and keep failing to log in.
                items:
                  description: A client that keeps failing to log in.
                  properties:
                    client:
                      description: Its workload, such as `Deployment shop/billing`, or else its address.
                      type: string
                    reason:
                      description: Why Kafka rejects it.
                      enum:
                      - Credentials
                      - Mechanism
                      - NoLogin
                      - Tls
                      type: string
                    since:
                      description: Time of the first failure (RFC 3339).
                      format: date-time
                      type: string
                    user:
                      description: >-
                        The KafkaUser whose Secret the pod has, if it has exactly one. Kafka doesn't
                        log the name that a client has tried.
                      nullable: true
                      type: string
                  required:
                  - client
                  - reason
                  - since
                  type: object
                type: array
              knownRequest:
                description: |-
                  `spec.authentication.rotation.request` when the operator found a password in Kafka that this resource doesn't know.
                  Another text requests a new password.
                nullable: true
                type: string
              lockedOut:
                description: >-
                  The user has worked, and has lost its access because `spec.teams` of the
                  cluster doesn't allow it any more.
                type: boolean
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                nullable: true
                type: integer
              otherAcls:
                description: |-
                  ACLs that the principal had before this resource and that the resource doesn't list. They stay, even when the resource
                  is deleted, unless the cluster has `security.authorization.prune`. To manage one, list it in `spec.acls`.
                items:
                  type: string
                type: array
              otherQuotas:
                description: >-
                  Quotas that the principal had before this resource, by their names in Kafka.
                  They stay, too.
                items:
                  type: string
                type: array
              passwordFrom:
                description: Unused. After a rollback, version 0.5.0 only starts if the CRD has this field.
                nullable: true
                properties:
                  key:
                    default: password
                    description: |-
                      Key whose value is the password: 16 to 256 printable ASCII characters. If the user already has this password in Kafka,
                      it can be any.
                    maxLength: 253
                    minLength: 1
                    type: string
                  secretName:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - secretName
                type: object
              pendingAlias:
                description: "`spec.secretAlias`, while a Secret of somebody else still has this name."
                nullable: true
                type: string
              principal:
                description: Kafka principal, `User:name`. Absent until the operator manages the user.
                nullable: true
                type: string
              rotation:
                description: Progress of a rotation of credentials. Absent while there is none.
                nullable: true
                properties:
                  phase:
                    description: Step of the rotation.
                    enum:
                    - Preparing
                    - Overlapping
                    - Ending
                    type: string
                  until:
                    description: The old credentials work until then.
                    format: date-time
                    nullable: true
                    type: string
                required:
                - phase
                type: object
              secret:
                description: Secret with the credentials.
                nullable: true
                type: string
              throttled:
                description: The quotas for which Kafka keeps delaying the user.
                items:
                  description: A user whose requests Kafka keeps delaying.
                  properties:
                    quota:
                      description: The quota that it exceeds on at least one broker.
                      enum:
                      - producerByteRate
                      - consumerByteRate
                      - requestPercentage
                      - controllerMutationRate
                      type: string
                    since:
                      description: When that was first observed (RFC 3339).
                      format: date-time
                      type: string
                    user:
                      description: Its name in Kafka.
                      type: string
                  required:
                  - quota
                  - since
                  - user
                  type: object
                type: array
            type: object
        required:
        - spec
        title: KafkaUser
        type: object
        x-kubernetes-validations:
        - message: "metadata.name can have at most 60 characters: it's the user's name in Kafka and part of its certificate"
          rule: size(self.metadata.name) <= 60
        - fieldPath: .spec.cluster
          message: "cluster can't be changed: create a KafkaUser for the other cluster"
          rule: >-
            (has(self.spec.cluster) == has(oldSelf.spec.cluster) &&
            (!has(self.spec.cluster) || self.spec.cluster == oldSelf.spec.cluster)) || (has(oldSelf.status) &&
            has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 &&
            !has(oldSelf.status.applied) && !has(oldSelf.status.secret))
        - fieldPath: .spec.clusterNamespace
          message: "clusterNamespace can't be changed: delete the resource and create it again"
          rule: >-
            (has(self.spec.clusterNamespace) == has(oldSelf.spec.clusterNamespace) &&
            (!has(self.spec.clusterNamespace) || self.spec.clusterNamespace ==
            oldSelf.spec.clusterNamespace)) || (has(oldSelf.status) && has(oldSelf.status.observedGeneration) &&
            oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.applied) &&
            !has(oldSelf.status.secret))
        - fieldPath: .spec.authentication.type
          message: "authentication.type can't be changed: create a KafkaUser with another name, move the application to its Secret, then delete this one"
          rule: >-
            (has(self.spec.authentication.type) == has(oldSelf.spec.authentication.type) &&
            (!has(self.spec.authentication.type) || self.spec.authentication.type ==
            oldSelf.spec.authentication.type)) || (has(oldSelf.status) &&
            has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 &&
            !has(oldSelf.status.applied) && !has(oldSelf.status.secret))
        - fieldPath: .spec.authentication.principalName
          message: "authentication.principalName can't be changed: delete the KafkaUser and create it again"
          rule: >-
            (has(self.spec.authentication.principalName) ==
            has(oldSelf.spec.authentication.principalName) && (!has(self.spec.authentication.principalName) ||
            self.spec.authentication.principalName == oldSelf.spec.authentication.principalName)) ||
            (has(oldSelf.status) && has(oldSelf.status.observedGeneration) &&
            oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.applied) && !has(oldSelf.status.secret))
        - fieldPath: .spec.authentication.serviceAccountName
          message: "authentication.serviceAccountName can't be changed: create another KafkaUser"
          rule: >-
            (has(self.spec.authentication.serviceAccountName) ==
            has(oldSelf.spec.authentication.serviceAccountName) && (!has(self.spec.authentication.serviceAccountName)
            || self.spec.authentication.serviceAccountName ==
            oldSelf.spec.authentication.serviceAccountName)) || (has(oldSelf.status) &&
            has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.applied) &&
            !has(oldSelf.status.secret))
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
