apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkatopics.productionkafka.dev
spec:
  group: productionkafka.dev
  names:
    categories:
    - pkafka
    kind: KafkaTopic
    plural: kafkatopics
    shortNames:
    - pkt
    singular: kafkatopic
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .status.partitions
      name: Partitions
      type: integer
    - jsonPath: .status.replicationFactor
      name: Replication
      type: integer
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A topic of a ProductionKafka cluster.
        properties:
          spec:
            description: |-
              A topic.
              A topic.
            properties:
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
              config:
                additionalProperties:
                  maxItems: 0
                  maxLength: 4096
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: |-
                  Settings of the topic. If you remove one, the cluster's default applies again, unless that keeps fewer records.
                  Settings that were never listed here stay as they are. Numbers and booleans need no quotes.
                maxProperties: 64
                type: object
              deletionPolicy:
                default: Orphan
                description: What happens to the topic in Kafka when this resource is deleted.
                enum:
                - Orphan
                - Delete
                type: string
              partitions:
                description: |-
                  Number of partitions. You can raise it, but not lower it. Default: an existing topic keeps its partitions, and a new one
                  gets `num.partitions` of the cluster, or one.
                format: int32
                maximum: 100000.0
                minimum: 1.0
                nullable: true
                type: integer
              replicationFactor:
                description: |-
                  Number of replicas. Default: that of the cluster when the topic is created; it then stays. If you change it, the
                  operator moves replicas; see `status.rebalance` of the cluster.
                format: int32
                maximum: 7.0
                minimum: 1.0
                nullable: true
                type: integer
              topicName:
                description: "Name of the topic in Kafka. Default: `metadata.name`."
                maxLength: 249
                minLength: 1
                nullable: true
                pattern: ^[a-zA-Z0-9._-]+$
                type: string
            required:
            - cluster
            type: object
          status:
            default:
              observedGeneration: -1
            nullable: true
            properties:
              appliedConfig:
                description: Names of the settings that this resource has set.
                items:
                  type: string
                type: array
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
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                nullable: true
                type: integer
              otherConfig:
                additionalProperties:
                  type: string
                description: >-
                  Other settings of the topic. They stay as they are. To change one, list it in
                  `spec.config`.
                type: object
              partitions:
                description: Number of partitions in Kafka.
                format: int32
                nullable: true
                type: integer
              replicationFactor:
                description: Number of replicas in Kafka.
                format: int32
                nullable: true
                type: integer
              topicId:
                description: |-
                  Kafka's id of the topic that this resource manages. Absent until the resource was applied; deleting it then changes
                  nothing in Kafka.
                nullable: true
                type: string
              topicName:
                description: Name of the topic in Kafka. Absent until Kafka has it.
                nullable: true
                type: string
              underReplicated:
                description: >-
                  Partitions with fewer in-sync replicas than assigned. During a rolling restart,
                  one missing replica doesn't count.
                format: int32
                nullable: true
                type: integer
            type: object
        required:
        - spec
        title: KafkaTopic
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.cluster
          message: "cluster can't be changed: create a KafkaTopic for the other cluster"
          rule: >-
            (has(self.spec.cluster) == has(oldSelf.spec.cluster) &&
            (!has(self.spec.cluster) || self.spec.cluster == oldSelf.spec.cluster)) || (has(oldSelf.status) &&
            has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0 &&
            !has(oldSelf.status.topicId) && !has(oldSelf.status.appliedConfig))
        - fieldPath: .spec.clusterNamespace
          message: "clusterNamespace can't be changed: delete the resource and create it again"
          rule: >-
            (has(self.spec.clusterNamespace) == has(oldSelf.spec.clusterNamespace) &&
            (!has(self.spec.clusterNamespace) || self.spec.clusterNamespace ==
            oldSelf.spec.clusterNamespace)) || (has(oldSelf.status) && has(oldSelf.status.observedGeneration) &&
            oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.topicId) &&
            !has(oldSelf.status.appliedConfig))
        - fieldPath: .spec.topicName
          message: "topicName can't be changed: create another KafkaTopic"
          rule: >-
            (has(self.spec.topicName) == has(oldSelf.spec.topicName) &&
            (!has(self.spec.topicName) || self.spec.topicName == oldSelf.spec.topicName)) ||
            (has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration
            > 0 && !has(oldSelf.status.topicId) && !has(oldSelf.status.appliedConfig))
        - fieldPath: .spec.partitions
          message: "partitions can't be lowered: Kafka can't take partitions away without losing their records"
          rule: >-
            (!has(self.spec.partitions) || !has(oldSelf.spec.partitions) ||
            self.spec.partitions >= oldSelf.spec.partitions || (has(oldSelf.status) &&
            has(oldSelf.status.partitions) && self.spec.partitions >= oldSelf.status.partitions)) ||
            (has(oldSelf.status) && has(oldSelf.status.observedGeneration) &&
            oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.topicId) && !has(oldSelf.status.appliedConfig))
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
