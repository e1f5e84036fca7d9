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
                description: "CPU and memory of the pod that copies. Left out: 1 CPU and 256Mi at most."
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
              source:
                description: The other cluster. Any Kafka from version 2.8 on, whoever runs it.
                properties:
                  authentication:
                    description: How the mirror logs in to the other cluster.
                    properties:
                      secretName:
                        description: |-
                          Secret in the same namespace with the credentials, and with the certificates to trust in `ca.crt`. The Secret of a
                          KafkaUser of the other cluster has all keys. It needs the annotation `productionkafka.dev/credentials-of: <metadata.name>`.
                        maxLength: 253
                        minLength: 1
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
                        - Plain
                        - OAuth
                        type: string
                    required:
                    - secretName
                    - type
                    type: object
                    x-kubernetes-validations:
                    - message: "tokenEndpoint is required for type: OAuth and not allowed for other types"
                      rule: has(self.tokenEndpoint) == (self.type == 'OAuth')
                  bootstrapServers:
                    description: Addresses `host:port` of some brokers. All connections use TLS.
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
                required:
                - authentication
                - bootstrapServers
                type: object
              toleratedDelay:
                default: 30s
                description: >-
                  The copy may be this old. The condition `CaughtUp` and an alert say when it's
                  older.
                maxLength: 12
                pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                type: string
              topics:
                description: "Topics to copy. They keep their names. `{name: \"*\"}` means all except those whose names begin with `__`."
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
                description: "Conditions: `Ready`, `CaughtUp` and others."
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
                    description: Records that exist only on the other cluster.
                    format: int64
                    type: integer
                  rereadRecords:
                    description: Records that consumer groups would read a second time.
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
                description: What isn't copied, and what to do; at most ten. Everything else is copied.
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
