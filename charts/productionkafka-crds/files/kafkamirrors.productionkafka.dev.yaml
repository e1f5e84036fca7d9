apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkamirrors.productionkafka.dev
spec:
  group: productionkafka.dev
  names:
    categories:
    - pkafka
    kind: KafkaMirror
    plural: kafkamirrors
    shortNames:
    - pkm
    singular: kafkamirror
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.completeUntil
      name: Complete until
      type: date
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.nextAction
      name: Next action
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Copies topics, records and positions of consumer groups from another Kafka
          cluster into a ProductionKafka, and can take over when the other cluster fails.
        properties:
          spec:
            description: A copy of topics of another Kafka cluster.
            properties:
              acknowledge:
                description: |-
                  Any text. Change it to accept what `status.problems` reports at that time: lost records are no longer listed, and
                  copying continues after records that only this cluster has, or from a source with another cluster id.
                maxLength: 63
                type: string
              cluster:
                description: Name of the ProductionKafka in the same namespace that gets the copies.
                maxLength: 30
                minLength: 1
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                type: string
              groups:
                description: "Consumer groups whose positions follow, so that their applications can continue here. `{name: \"*\"}` means all."
                items:
                  description: One name, or all names with a prefix.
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
                maxItems: 50
                type: array
              promotion:
                default:
                  loss: Refuse
                description: What has to be true before this cluster takes over.
                properties:
                  loss:
                    default: Refuse
                    description: Whether records may be lost.
                    enum:
                    - Refuse
                    - Accept
                    - Drill
                    type: string
                  request:
                    description: "Any text. An accepted loss counts for one takeover: change this text to accept another one."
                    maxLength: 63
                    type: string
                type: object
              resources:
                description: |-
                  CPU and memory of the pod that copies. Left out: 1 CPU and 256Mi at most. The largest record batch that it copies is an
                  eighth of its memory limit.
                nullable: true
                properties:
                  limits:
                    additionalProperties:
                      anyOf:
                      - {}
                      - {}
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                    description: What the container can use at most.
                    maxProperties: 8
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - {}
                      - {}
                      maxLength: 32
                      x-kubernetes-int-or-string: true
                    description: What Kubernetes reserves.
                    maxProperties: 8
                    type: object
                type: object
              role:
                default: Standby
                description: What this cluster does with the topics.
                enum:
                - Standby
                - Primary
                type: string
              skip:
                description: >-
                  Records to leave out, because their partition stops at them. `status.problems`
                  has the values. They count as lost.
                items:
                  description: Consecutive offsets of a partition of the other cluster.
                  properties:
                    from:
                      description: The first offset to leave out.
                      format: int64
                      minimum: 0.0
                      type: integer
                    partition:
                      description: Number of the partition.
                      format: int32
                      minimum: 0.0
                      type: integer
                    to:
                      description: The last offset to leave out.
                      format: int64
                      minimum: 0.0
                      type: integer
                    topic:
                      description: Name of the topic on the other cluster.
                      maxLength: 249
                      minLength: 1
                      type: string
                  required:
                  - from
                  - partition
                  - to
                  - topic
                  type: object
                maxItems: 100
                type: array
              source:
                description: "The other cluster: Apache Kafka 2.8 or newer."
                properties:
                  authentication:
                    description: How the mirror logs in to the other cluster.
                    properties:
                      extensions:
                        additionalProperties:
                          maxLength: 1024
                          pattern: ^[ -~]+$
                          type: string
                        description: >-
                          SASL extensions that the brokers get with each token, for example
                          `logicalCluster`.
                        maxProperties: 10
                        type: object
                      scope:
                        description: Scope of the tokens, for example `api://kafka/.default`.
                        maxLength: 1024
                        minLength: 1
                        nullable: true
                        type: string
                      secretName:
                        description: |-
                          Secret in the same namespace with the credentials, and with the certificates to trust in `ca.crt`. The Secret of a
                          KafkaUser of the other cluster has all keys. It needs the annotation `productionkafka.dev/credentials-of: <metadata.name>`.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      tokenEndpoint:
                        description: Address of the OAuth provider that issues tokens, `https://…`.
                        maxLength: 1024
                        minLength: 9
                        nullable: true
                        pattern: ^https://[^\s]+$
                        type: string
                      type:
                        description: Type of the credentials.
                        enum:
                        - Mtls
                        - ScramSha512
                        - ScramSha256
                        - Plain
                        - OAuth
                        - None
                        type: string
                    required:
                    - type
                    type: object
                    x-kubernetes-validations:
                    - message: "tokenEndpoint is required for type: OAuth and not allowed for other types"
                      rule: has(self.tokenEndpoint) == (self.type == 'OAuth')
                    - message: "scope and extensions are only allowed for type: OAuth"
                      rule: self.type == 'OAuth' || !(has(self.scope) || has(self.extensions))
                    - message: the name of an extension has only letters, and isn't auth
                      rule: "!has(self.extensions) || self.extensions.all(name, name != 'auth' && name.matches('^[A-Za-z]+$'))"
                  bootstrapServers:
                    description: Addresses `host:port` of some brokers.
                    items:
                      maxLength: 260
                      minLength: 3
                      pattern: ^[^\s,]+:[0-9]{1,5}$
                      type: string
                    maxItems: 10
                    minItems: 1
                    type: array
                  morePorts:
                    description: >-
                      More ports on which its brokers can be reached, for the NetworkPolicy of the
                      mirror's pod.
                    items:
                      format: int32
                      maximum: 65535.0
                      minimum: 1.0
                      type: integer
                    maxItems: 100
                    type: array
                  tls:
                    description: "Whether connections use TLS, and whom they trust. Left out: `SecretCa`."
                    enum:
                    - SecretCa
                    - PublicCa
                    - Disabled
                    nullable: true
                    type: string
                required:
                - authentication
                - bootstrapServers
                type: object
                x-kubernetes-validations:
                - message: "authentication.secretName is required, except for type: None with tls: PublicCa or tls: Disabled"
                  rule: >-
                    has(self.authentication.secretName) || (self.authentication.type == 'None' &&
                    has(self.tls) && self.tls != 'SecretCa')
                - message: "authentication.type: Mtls needs TLS: remove tls: Disabled"
                  rule: self.authentication.type != 'Mtls' || !has(self.tls) || self.tls != 'Disabled'
              startAt:
                description: |-
                  Where a new mirror begins in the partitions that the other cluster has already. Left out: `Oldest`. Later partitions
                  are copied whole.
                enum:
                - Oldest
                - Newest
                nullable: true
                type: string
              toleratedDelay:
                default: 30s
                description: >-
                  The copy may be this old. The condition `CaughtUp` and an alert say when it's
                  older.
                maxLength: 12
                pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                type: string
              topicPrefix:
                description: |-
                  Text before the name of each copy, for example `east.`. Left out, copies keep their names. A mirror with a prefix has
                  no way back to the other cluster.
                maxLength: 40
                minLength: 1
                nullable: true
                pattern: ^[a-zA-Z0-9][a-zA-Z0-9._-]*$
                type: string
              topics:
                description: "Topics to copy, by their names on the other cluster. `{name: \"*\"}` means all except those whose names begin with `__`."
                items:
                  description: One name, or all names with a prefix.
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
                maxItems: 50
                minItems: 1
                type: array
            required:
            - cluster
            - source
            - topics
            type: object
            x-kubernetes-validations:
            - message: "cluster can't be changed: create a KafkaMirror for the other cluster"
              rule: self.cluster == oldSelf.cluster
            - message: "topicPrefix can't be changed: create another KafkaMirror"
              rule: "(has(self.topicPrefix) ? self.topicPrefix : '') == (has(oldSelf.topicPrefix) ? oldSelf.topicPrefix : '')"
          status:
            default:
              observedGeneration: -1
            nullable: true
            properties:
              behind:
                description: Topics with the most records that aren't copied yet, at most ten.
                items:
                  properties:
                    records:
                      description: Records that aren't copied yet.
                      format: int64
                      type: integer
                    topic:
                      type: string
                  required:
                  - records
                  - topic
                  type: object
                type: array
              completeUntil:
                description: Everything that was written to the other cluster before this time is here.
                nullable: true
                type: string
              conditions:
                description: "Conditions: `Ready`, `CaughtUp`, `Complete`, `SwitchReady`, `Secure` and others."
                items:
                  description: A standard condition (`metav1.Condition`).
                  properties:
                    lastTransitionTime:
                      description: When the status last changed (RFC 3339).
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
              copied:
                description: How many topics, partitions and consumer groups are copied.
                nullable: true
                properties:
                  groups:
                    description: Consumer groups with a position in these partitions.
                    format: int64
                    type: integer
                  partitions:
                    description: Their partitions.
                    format: int64
                    type: integer
                  topics:
                    description: Topics that have a copy.
                    format: int64
                    type: integer
                required:
                - groups
                - partitions
                - topics
                type: object
              countedAt:
                description: >-
                  When the records of the other cluster were last counted. A failover also loses
                  everything that was written later.
                nullable: true
                type: string
              epoch:
                description: Counts the changes of the primary cluster.
                format: int64
                nullable: true
                type: integer
              ifPromotedNow:
                description: >-
                  What would happen if this cluster took over now. Updated when it changes by
                  much; see the metrics for live numbers.
                nullable: true
                properties:
                  lostRecords:
                    description: >-
                      At least this many records exist only on the other cluster. Everything that was
                      written after `countedAt` comes on top.
                    format: int64
                    type: integer
                  rereadRecords:
                    description: |-
                      Consumer groups would read at most this many records a second time, besides those that they have read since their last
                      commit was copied.
                    format: int64
                    type: integer
                required:
                - lostRecords
                - rereadRecords
                type: object
              nextAction:
                description: What happens next, or what you have to do.
                nullable: true
                type: string
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                nullable: true
                type: integer
              ownedTopics:
                description: >-
                  The topics here that no other KafkaMirror may copy into. If a change of
                  `spec.topics` is rejected, the earlier ones stay.
                items:
                  description: One name, or all names with a prefix.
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
                nullable: true
                type: array
              phase:
                description: What the mirror is doing.
                enum:
                - Preparing
                - CatchingUp
                - Mirroring
                - WaitingForSource
                - Promoting
                - Primary
                - Replaced
                nullable: true
                type: string
              problems:
                description: >-
                  What isn't copied or differs, and what to do; at most ten. The last entry says
                  if there are more.
                items:
                  type: string
                type: array
              sourceClusterId:
                description: Id of the other cluster.
                nullable: true
                type: string
              writes:
                description: |-
                  Whether applications may write to the topics here. `Opening` and `Closing`: the ACLs that deny it are being deleted or
                  created.
                enum:
                - Allowed
                - Opening
                - Closing
                - Denied
                - null
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: KafkaMirror
        type: object
        x-kubernetes-validations:
        - message: "metadata.name can have at most 20 characters: it's part of the names of the mirror's pod and topic"
          rule: size(self.metadata.name) <= 20
    served: true
    storage: true
    subresources:
      status: {}
