apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaconnectors.productionkafka.dev
spec:
  group: productionkafka.dev
  names:
    categories:
    - pkafka
    kind: KafkaConnector
    plural: kafkaconnectors
    shortNames:
    - pkcr
    singular: kafkaconnector
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.connect
      name: Connect
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.restarts
      name: Restarts
      type: integer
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
          A source or sink connector on the workers of a KafkaConnect in the same
          namespace.
        properties:
          spec:
            description: A connector. Its plugin validates each change before the operator applies it.
            properties:
              class:
                description: Java class of the connector, as in `status.plugins` of the KafkaConnect.
                maxLength: 256
                minLength: 1
                type: string
              config:
                additionalProperties:
                  maxItems: 0
                  maxLength: 65536
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: >-
                  Settings of the connector. Write `${secret:NAME:KEY}` for a value in one of the
                  KafkaConnect's Secrets.
                maxProperties: 500
                type: object
              connect:
                description: Name of the KafkaConnect in the same namespace.
                maxLength: 40
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              state:
                default: Running
                description: Whether the connector runs.
                enum:
                - Running
                - Paused
                - Stopped
                type: string
              tasks:
                default: 1
                description: Number of tasks, at most (`tasks.max`).
                format: int32
                maximum: 1000.0
                minimum: 1.0
                type: integer
            required:
            - class
            - connect
            type: object
          status:
            default:
              observedGeneration: -1
            nullable: true
            properties:
              conditions:
                description: "Conditions: `Ready`, `Reconciling` and `Stalled`."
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
              nextAction:
                description: What happens next, or what you have to do.
                nullable: true
                type: string
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                nullable: true
                type: integer
              onDeniedWrite:
                description: What a connector does with a record that Kafka denies.
                enum:
                - Fail
                - Drop
                nullable: true
                type: string
              restarts:
                description: >-
                  How often the operator has restarted failed tasks. Absent until the workers
                  have the connector.
                format: int64
                nullable: true
                type: integer
              state:
                description: "What the workers report: `Failed` if any task has failed, `Unknown` if they don't answer. Absent until it's created."
                enum:
                - Unassigned
                - Running
                - Paused
                - Stopped
                - Restarting
                - Failed
                - Unknown
                - null
                nullable: true
                type: string
              suspended:
                description: "`capacity.protectDisks` of the cluster has stopped the connector, and it hasn't been resumed yet."
                type: boolean
              tasks:
                description: At most 20 tasks, the failed ones first.
                items:
                  properties:
                    error:
                      description: Why the task has failed.
                      nullable: true
                      type: string
                    id:
                      description: Number of the task.
                      format: int64
                      type: integer
                    state:
                      description: What its worker has last reported.
                      enum:
                      - Unassigned
                      - Running
                      - Paused
                      - Stopped
                      - Restarting
                      - Failed
                      - Unknown
                      type: string
                    worker:
                      description: Pod that runs the task. Its log has the stack trace of a failure.
                      type: string
                  required:
                  - id
                  - state
                  - worker
                  type: object
                type: array
            type: object
        required:
        - spec
        title: KafkaConnector
        type: object
        x-kubernetes-validations:
        - message: "metadata.name can have at most 120 characters: it's part of names in Kafka"
          rule: size(self.metadata.name) <= 120
        - fieldPath: .spec.connect
          message: "connect can't be changed: the connector's offsets belong to its KafkaConnect"
          rule: >-
            (has(self.spec.connect) == has(oldSelf.spec.connect) &&
            (!has(self.spec.connect) || self.spec.connect == oldSelf.spec.connect)) || (has(oldSelf.status) &&
            has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 &&
            !has(oldSelf.status.restarts))
    selectableFields:
    - jsonPath: .spec.connect
    served: true
    storage: true
    subresources:
      status: {}
