apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: productionkafkas.productionkafka.dev
spec:
  group: productionkafka.dev
  names:
    categories:
    - pkafka
    kind: ProductionKafka
    plural: productionkafkas
    shortNames:
    - pk
    singular: productionkafka
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.kafkaVersion
      name: Version
      type: string
    - description: ready/desired, without those that leave
      jsonPath: .status.brokers
      name: Brokers
      type: string
    - jsonPath: .status.replication.underReplicated
      name: Under-replicated
      type: integer
    - jsonPath: .status.cause
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.nextAction
      name: Next
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: "A hardened Apache Kafka cluster: how available, how secure and how tuned it is."
        properties:
          spec:
            description: A hardened Apache Kafka cluster.
            properties:
              bootstrapAliases:
                description: |-
                  More names of bootstrap Services, each with the ports of all internal listeners, for applications that have the address
                  of a former cluster. The certificates have these names at once. A Service is created once no other has its name.
                items:
                  maxLength: 63
                  minLength: 1
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  type: string
                maxItems: 8
                type: array
              capacity:
                default:
                  broker: {}
                description: |-
                  The workload that the cluster must carry. The condition `CapacitySufficient` and `productionkafka capacity` compare it with
                  the cluster.
                properties:
                  broker:
                    default: {}
                    description: >-
                      What one broker can do, as you measured it. Values that are left out aren't
                      compared.
                    properties:
                      diskThroughput:
                        anyOf:
                        - {}
                        - {}
                        description: Bytes per second that all disks of a broker together can write.
                        maxLength: 32
                        nullable: true
                        x-kubernetes-int-or-string: true
                      networkThroughput:
                        anyOf:
                        - {}
                        - {}
                        description: >-
                          Bytes per second of a broker's network, in each direction. The alert on network
                          throughput compares with it.
                        maxLength: 32
                        nullable: true
                        x-kubernetes-int-or-string: true
                    type: object
                  protectDisks:
                    description: |-
                      Slows producers down shortly before full volumes would cause an outage, and rejects writes if that isn't enough.
                      Consumers go on. Default: true.
                    nullable: true
                    type: boolean
                  rebalance:
                    description: |-
                      When the operator rebalances. `NewBrokers`: also after a broker or a volume is added. `Continuous`: also when a load
                      stays uneven. Default: `OnRequest`.
                    enum:
                    - OnRequest
                    - NewBrokers
                    - Continuous
                    - null
                    nullable: true
                    type: string
                  workload:
                    description: What applications write and read.
                    nullable: true
                    properties:
                      consumerGroups:
                        description: "How many consumer groups read each record. Default: one."
                        format: int32
                        maximum: 10000.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      consumerPartitionThroughput:
                        anyOf:
                        - {}
                        - {}
                        description: Bytes per second that one consumer reads from one partition.
                        maxLength: 32
                        nullable: true
                        x-kubernetes-int-or-string: true
                      consumers:
                        description: >-
                          How many consumers of one group must read at the same time. Each needs a
                          partition.
                        format: int32
                        maximum: 1000000.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      headroom:
                        description: "Disk space in addition to the retained records, in percent of them. Default: `20%`, with which disks fill to 83 %."
                        maxLength: 4
                        nullable: true
                        pattern: ^[0-9]{1,3}%$
                        type: string
                      messageBytes:
                        anyOf:
                        - {}
                        - {}
                        description: Average size of a record as Kafka stores it, after compression.
                        maxLength: 32
                        x-kubernetes-int-or-string: true
                      messagesPerSecond:
                        description: Records that producers write per second.
                        format: int64
                        maximum: 1000000000000.0
                        minimum: 1.0
                        type: integer
                      partitions:
                        description: "Partitions of all topics, without replicas. Default: as many as the throughput needs."
                        format: int32
                        maximum: 10000000.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      producerPartitionThroughput:
                        anyOf:
                        - {}
                        - {}
                        description: Bytes per second that one partition can take.
                        maxLength: 32
                        nullable: true
                        x-kubernetes-int-or-string: true
                      retention:
                        description: How long records are kept, for example `7d`.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      tiered:
                        description: |-
                          Part of the written bytes that goes to tiered topics, in percent. It needs `tieredStorage`, and
                          `log.local.retention.ms` in `tuning.config`. Default: `0%`.
                        maxLength: 4
                        nullable: true
                        pattern: ^[0-9]{1,3}%$
                        type: string
                    required:
                    - messageBytes
                    - messagesPerSecond
                    - retention
                    type: object
                type: object
              defaultUserQuotas:
                description: "Quotas of all users that have none of their own. Default: the operator neither sets nor removes them."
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
              highAvailability:
                default:
                  maxUnavailable: 1
                  minInSyncReplicas: 2
                  replicationFactor: 3
                description: >-
                  Replication and placement. With the defaults, no acknowledged write is lost
                  when one broker is lost.
                properties:
                  maxUnavailable:
                    default: 1
                    description: >-
                      How many brokers of one rack may restart at the same time, if every partition
                      keeps its minimum of in-sync replicas.
                    format: int32
                    maximum: 100.0
                    minimum: 1.0
                    type: integer
                  minInSyncReplicas:
                    default: 2
                    description: "`min.insync.replicas` of the cluster. Topics can have their own."
                    format: int32
                    maximum: 7.0
                    minimum: 1.0
                    type: integer
                  rack:
                    description: >-
                      Failure domains. If set, the operator spreads nodes over them, and each broker
                      gets its `broker.rack`.
                    nullable: true
                    properties:
                      topologyKey:
                        description: >-
                          Label of Kubernetes nodes that names the failure domain, for example
                          `topology.kubernetes.io/zone`.
                        maxLength: 253
                        minLength: 1
                        type: string
                      zones:
                        description: "Failure domains to use, in this order. Default: those of the Kubernetes nodes that exist when the cluster is created."
                        items:
                          maxLength: 63
                          minLength: 1
                          type: string
                        maxItems: 16
                        type: array
                    required:
                    - topologyKey
                    type: object
                  replicationFactor:
                    default: 3
                    description: "`default.replication.factor`, and the replication factor of all internal topics."
                    format: int32
                    maximum: 7.0
                    minimum: 1.0
                    type: integer
                  uncleanLeaderElection:
                    description: "`unclean.leader.election.enable`. It can only be false, because it would lose acknowledged writes."
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: "minInSyncReplicas can't be above replicationFactor: no write could ever be acknowledged"
                  rule: self.minInSyncReplicas <= self.replicationFactor
              image:
                description: |-
                  Kafka image, best by digest. It must have the layout of `apache/kafka` and contain the Kafka of `version`. Default:
                  `docker.io/apache/kafka:<version>`.
                maxLength: 512
                minLength: 1
                nullable: true
                type: string
              listeners:
                description: Listeners for clients.
                items:
                  description: A listener for clients.
                  properties:
                    allowedPeers:
                      description: |-
                        Who may connect, as NetworkPolicy peers. Empty: all pods of the namespace for an internal listener, and every address for
                        an exposed one.
                      items:
                        description: "A NetworkPolicy peer: pods by label, optionally in namespaces by label, or addresses."
                        properties:
                          ipBlock:
                            description: Range of IP addresses outside of this Kubernetes cluster.
                            nullable: true
                            properties:
                              cidr:
                                description: >-
                                  cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                  or "2001:db8::/64"
                                type: string
                              except:
                                description: >-
                                  except is a slice of CIDRs that should not be included within an IPBlock Valid
                                  examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                  if they are outside the cidr range
                                items:
                                  type: string
                                type: array
                            required:
                            - cidr
                            type: object
                          namespaceSelector:
                            description: "Labels of their namespaces. Default: the same namespace."
                            nullable: true
                            properties:
                              matchExpressions:
                                description: >-
                                  matchExpressions is a list of label selector requirements. The requirements are
                                  ANDed.
                                items:
                                  description: >-
                                    A label selector requirement is a selector that contains values, a key, and an
                                    operator that relates the key and values.
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: >-
                                        operator represents a key's relationship to a set of values. Valid operators
                                        are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: >-
                                        values is an array of string values. If the operator is In or NotIn, the values
                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                        array must be empty. This array is replaced during a strategic merge patch.
                                      items:
                                        type: string
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                type: array
                              matchLabels:
                                additionalProperties:
                                  type: string
                                description: >-
                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                  "key", the operator is "In", and the values array contains only "value". The
                                  requirements are ANDed.
                                type: object
                            type: object
                          podSelector:
                            description: Labels of the pods.
                            nullable: true
                            properties:
                              matchExpressions:
                                description: >-
                                  matchExpressions is a list of label selector requirements. The requirements are
                                  ANDed.
                                items:
                                  description: >-
                                    A label selector requirement is a selector that contains values, a key, and an
                                    operator that relates the key and values.
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: >-
                                        operator represents a key's relationship to a set of values. Valid operators
                                        are In, NotIn, Exists and DoesNotExist.
                                      type: string
                                    values:
                                      description: >-
                                        values is an array of string values. If the operator is In or NotIn, the values
                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                        array must be empty. This array is replaced during a strategic merge patch.
                                      items:
                                        type: string
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                type: array
                              matchLabels:
                                additionalProperties:
                                  type: string
                                description: >-
                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                  "key", the operator is "In", and the values array contains only "value". The
                                  requirements are ANDed.
                                type: object
                            type: object
                        type: object
                      maxItems: 32
                      type: array
                    alternativeNames:
                      description: |-
                        More host names and IP addresses for the certificates that the operator issues to brokers, such as the bootstrap address of
                        a former cluster. A change needs no restart.
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 100
                      type: array
                    authentication:
                      description: How clients authenticate.
                      properties:
                        kerberos:
                          description: Keys of the brokers, and where the realm's KDC is.
                          nullable: true
                          properties:
                            realm:
                              description: Kerberos realm.
                              maxLength: 128
                              minLength: 1
                              pattern: ^[A-Za-z0-9.-]+$
                              type: string
                            secretName:
                              description: |-
                                Secret in the same namespace with `krb5.conf`, and with `kafka.keytab`, which has a key of
                                `<serviceName>/<host>@<realm>` for each broker. The host is `<pod>.<cluster>-nodes.<namespace>.svc`.
                              maxLength: 253
                              minLength: 1
                              type: string
                            serviceName:
                              default: kafka
                              description: "`sasl.kerberos.service.name`."
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z][a-z0-9-]*$
                              type: string
                          required:
                          - realm
                          - secretName
                          type: object
                        oauth:
                          description: "Which tokens are valid: signed by a key of the JWKS endpoint, from this issuer, for this audience."
                          nullable: true
                          properties:
                            audience:
                              description: The claim `aud` must contain one of these.
                              items:
                                maxLength: 256
                                minLength: 1
                                type: string
                              maxItems: 16
                              minItems: 1
                              type: array
                            caSecretName:
                              description: "Secret in the same namespace whose key `ca.crt` has the CA of the JWKS endpoint. Default: the CAs of the image."
                              maxLength: 253
                              minLength: 1
                              nullable: true
                              type: string
                            issuer:
                              description: Required claim `iss`.
                              maxLength: 512
                              minLength: 1
                              type: string
                            jwksEndpoint:
                              description: "`sasl.oauthbearer.jwks.endpoint.url`, with `https`. It is the only such address that brokers may reach."
                              maxLength: 512
                              minLength: 9
                              pattern: ^https://[A-Za-z0-9._~:/?=&%-]+$
                              type: string
                            morePorts:
                              description: |-
                                More ports that the brokers' NetworkPolicy opens. If the provider or its ingress runs in this Kubernetes cluster, name
                                the port of those pods: a policy sees that one, not the port of the Service.
                              items:
                                format: int32
                                maximum: 65535.0
                                minimum: 1.0
                                type: integer
                              maxItems: 16
                              type: array
                            principalClaim:
                              default: sub
                              description: Claim that holds the name of the principal.
                              maxLength: 64
                              minLength: 1
                              pattern: ^[A-Za-z0-9_.:-]+$
                              type: string
                          required:
                          - audience
                          - issuer
                          - jwksEndpoint
                          type: object
                        plain:
                          description: Users of SASL/PLAIN.
                          nullable: true
                          properties:
                            secretName:
                              description: |-
                                Secret in the same namespace with a key for each user and the password as its value. After a change, brokers restart one
                                at a time.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - secretName
                          type: object
                        type:
                          description: Type of authentication.
                          enum:
                          - ScramSha512
                          - Mtls
                          - Plain
                          - OAuth
                          - ServiceAccount
                          - Kerberos
                          - None
                          type: string
                      required:
                      - type
                      type: object
                      x-kubernetes-validations:
                      - message: "plain is required for type: Plain and not allowed for other types"
                        rule: has(self.plain) == (self.type == 'Plain')
                      - message: "oauth is required for type: OAuth and not allowed for other types"
                        rule: has(self.oauth) == (self.type == 'OAuth')
                      - message: "kerberos is required for type: Kerberos and not allowed for other types"
                        rule: has(self.kerberos) == (self.type == 'Kerberos')
                    certificate:
                      description: "A server certificate of your own. Default: the operator issues one with the cluster CA."
                      nullable: true
                      properties:
                        secretName:
                          description: |-
                            Secret in the same namespace, as cert-manager writes it: `tls.crt` (chain), `tls.key` (PKCS #8), and `ca.crt` if clients
                            don't know the CA.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - secretName
                      type: object
                    exception:
                      description: "Allows `tls: Disabled` and the authentication type `None`. Such a listener must be internal and have `allowedPeers`."
                      nullable: true
                      properties:
                        reason:
                          description: Which applications need it, for whoever reviews the cluster.
                          maxLength: 256
                          minLength: 1
                          type: string
                        until:
                          description: >-
                            Its last day in UTC, for example `2027-03-31`. After that day an alert fires,
                            and nothing else changes.
                          maxLength: 10
                          minLength: 10
                          pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          type: string
                      required:
                      - reason
                      - until
                      type: object
                    exposure:
                      default:
                        type: Internal
                      description: From where clients reach the listener.
                      properties:
                        gateway:
                          description: "A Gateway in the same namespace. Its listener needs `protocol: TLS` and `tls.mode: Passthrough`."
                          nullable: true
                          properties:
                            domain:
                              description: >-
                                Gives broker 100 the name `broker-100.<domain>`, and bootstrap
                                `bootstrap.<domain>`. You create the DNS records.
                              maxLength: 200
                              minLength: 1
                              type: string
                            name:
                              description: Name of the Gateway.
                              maxLength: 63
                              minLength: 1
                              type: string
                            port:
                              default: 443
                              description: Port of the Gateway's listener, as clients reach it.
                              format: int32
                              maximum: 65535.0
                              minimum: 1.0
                              type: integer
                            sectionName:
                              description: "Name of the Gateway's listener. Default: any that accepts the host names."
                              maxLength: 63
                              minLength: 1
                              nullable: true
                              type: string
                          required:
                          - domain
                          - name
                          type: object
                        loadBalancer:
                          description: Settings of the load balancers.
                          nullable: true
                          properties:
                            annotations:
                              additionalProperties:
                                type: string
                              description: Annotations of all Services.
                              maxProperties: 32
                              type: object
                            bootstrapAnnotations:
                              additionalProperties:
                                type: string
                              description: More annotations of the bootstrap Service.
                              maxProperties: 32
                              type: object
                            brokers:
                              description: Settings for the Service of one broker, such as a fixed address.
                              items:
                                description: The Service of one broker.
                                properties:
                                  annotations:
                                    additionalProperties:
                                      type: string
                                    description: More annotations of this Service.
                                    maxProperties: 32
                                    type: object
                                  id:
                                    description: Node id of the broker.
                                    format: int32
                                    maximum: 9999.0
                                    minimum: 0.0
                                    type: integer
                                required:
                                - annotations
                                - id
                                type: object
                              maxItems: 100
                              type: array
                              x-kubernetes-list-map-keys:
                              - id
                              x-kubernetes-list-type: map
                            class:
                              description: "`loadBalancerClass` of the Services. It can't be changed after they are created."
                              maxLength: 253
                              minLength: 1
                              nullable: true
                              type: string
                            domain:
                              description: |-
                                Gives broker 100 the name `broker-100.<domain>`, and bootstrap `bootstrap.<domain>`. external-dns creates the DNS
                                records; without it you do. Default: clients use the addresses of the load balancers.
                              maxLength: 200
                              minLength: 1
                              nullable: true
                              type: string
                            externalTrafficPolicy:
                              default: Cluster
                              description: "`externalTrafficPolicy` of the Services."
                              enum:
                              - Cluster
                              - Local
                              type: string
                            sourceRanges:
                              description: "Client networks in CIDR notation (`loadBalancerSourceRanges`). Empty: all."
                              items:
                                maxLength: 64
                                minLength: 3
                                type: string
                              maxItems: 64
                              type: array
                          type: object
                        nodePort:
                          description: Settings of node ports.
                          nullable: true
                          properties:
                            addressType:
                              default: InternalIP
                              description: Which address of the Kubernetes node clients use, unless there is a `domain`.
                              enum:
                              - InternalIP
                              - Hostname
                              - ExternalIP
                              - ExternalDNS
                              - InternalDNS
                              type: string
                            annotations:
                              additionalProperties:
                                type: string
                              description: Annotations of the brokers' Services.
                              maxProperties: 32
                              type: object
                            domain:
                              description: |-
                                Gives broker 100 the name `broker-100.<domain>`, which must lead to its Kubernetes node or, with
                                `externalTrafficPolicy: Cluster`, to any one. external-dns creates the DNS records; without it you do.
                              maxLength: 200
                              minLength: 1
                              nullable: true
                              type: string
                            externalTrafficPolicy:
                              default: Cluster
                              description: "`externalTrafficPolicy` of the Services."
                              enum:
                              - Cluster
                              - Local
                              type: string
                          type: object
                        type:
                          default: Internal
                          description: Type of the addresses.
                          enum:
                          - Internal
                          - LoadBalancer
                          - NodePort
                          - Gateway
                          - ClusterIP
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: "loadBalancer needs type: LoadBalancer"
                        rule: "!has(self.loadBalancer) || self.type == 'LoadBalancer'"
                      - message: "nodePort needs type: NodePort"
                        rule: "!has(self.nodePort) || self.type == 'NodePort'"
                      - message: "gateway is required for type: Gateway and not allowed for other types"
                        rule: has(self.gateway) == (self.type == 'Gateway')
                    name:
                      description: >-
                        Name of the listener. Kafka uses it in upper case. `controller` and
                        `replication` are reserved.
                      maxLength: 15
                      minLength: 1
                      pattern: ^[a-z][a-z0-9]*$
                      type: string
                    port:
                      description: Port at which brokers listen.
                      format: int32
                      maximum: 9399.0
                      minimum: 9092.0
                      type: integer
                    tls:
                      description: "`Disabled` needs an `exception`. Default: `Enabled`."
                      enum:
                      - Enabled
                      - Disabled
                      - null
                      nullable: true
                      type: string
                  required:
                  - authentication
                  - name
                  - port
                  type: object
                  x-kubernetes-validations:
                  - message: >-
                      exception, with reason and until, is required for a listener without TLS or
                      login, and not allowed for others
                    rule: >-
                      has(self.exception) == (self.authentication.type == 'None' || has(self.tls) &&
                      self.tls == 'Disabled')
                  - message: "tls: Disabled is only possible with the authentication types None and ScramSha512"
                    rule: "!has(self.tls) || self.tls != 'Disabled' || self.authentication.type in ['None', 'ScramSha512']"
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              logging:
                description: Format and levels of the logs.
                properties:
                  format:
                    description: |-
                      `Json` writes each event as one line of JSON, including its stack trace. It also applies to the cluster's Connect workers,
                      mirrors, backups and restores. A change restarts all of these pods. Default: `Text`.
                    enum:
                    - Text
                    - Json
                    - null
                    nullable: true
                    type: string
                  loggers:
                    additionalProperties:
                      description: A level includes all levels after it.
                      enum:
                      - TRACE
                      - DEBUG
                      - INFO
                      - WARN
                      - ERROR
                      type: string
                    description: |-
                      Levels by name of the logger, for example `org.apache.kafka.raft: DEBUG`. A level also applies to the loggers below the
                      name, and `root` to all. Changes apply within seconds and need no restart.
                    maxProperties: 64
                    type: object
                type: object
              maintenance:
                default:
                  deletionProtection: false
                  paused: false
                  singleReplicaPartitions: Wait
                description: >-
                  When pods may restart. Repairs, and restarts that you request by annotation,
                  don't wait for a window.
                properties:
                  canarySoak:
                    description: |-
                      How long the first broker of a pool leads its partitions with a new configuration before the next one gets it.
                      Default: `45s`.
                    maxLength: 12
                    nullable: true
                    pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                    type: string
                  deletionProtection:
                    default: false
                    description: |-
                      The API server rejects the deletion of this resource. Its volumes, its CAs, its cluster state and its namespace are
                      protected without it. If the resource is deleted all the same, a finalizer keeps Kafka running. Needs the chart value
                      `admissionPolicies.enabled`.
                    type: boolean
                  dnsCacheTime:
                    description: |-
                      How long DNS caches may keep the former address of a pod. A restarted broker gets its partitions back, and the next node
                      restarts, only after this time. Default: the TTL with which cluster DNS answers the operator.
                    maxLength: 12
                    nullable: true
                    pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                    type: string
                  hibernated:
                    description: |-
                      Stops all Kafka pods, the brokers first, and keeps everything else: volumes, certificates, addresses, users and
                      topics. With `false`, Kafka starts again with the same data. For clusters that nobody uses at night.
                    type: boolean
                  listenerOverlap:
                    description: "How long the former address of a listener keeps working after the users' Secrets got the new one. Default: `1h`."
                    maxLength: 12
                    nullable: true
                    pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                    type: string
                  outOfService:
                    additionalProperties:
                      enum:
                      - Demoted
                      - Stopped
                      - ForceStopped
                      type: string
                    description: |-
                      Nodes that are out of service, by id. `Demoted`: the broker leads nothing that another replica can lead. `Stopped`: the
                      node has no pod and keeps its volumes; this waits until Kafka can spare it. `ForceStopped`: even if partitions become
                      unavailable. Remove an entry to bring the node back.
                    maxProperties: 32
                    type: object
                  paused:
                    default: false
                    description: >-
                      Restarts nothing. `status.rollout` says what would restart. The operator does
                      everything else.
                    type: boolean
                  singleReplicaPartitions:
                    default: Wait
                    description: |-
                      What to do about partitions that no restart can keep writable, because they have too few replicas: `Wait` until the
                      topic changes or a certificate is about to expire, or `Restart` and make them unavailable meanwhile.
                    enum:
                    - Wait
                    - Restart
                    type: string
                  windows:
                    description: "Times at which restarts may begin. Empty: at any time."
                    items:
                      description: A time at which restarts may begin.
                      properties:
                        cron:
                          description: "Start of the window, in five fields: minute, hour, day of month, month, day of week."
                          maxLength: 64
                          minLength: 9
                          type: string
                        duration:
                          description: Length of the window, for example `4h`.
                          maxLength: 12
                          pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                          type: string
                        timeZone:
                          description: Time zone by its IANA name, for example `Europe/London`.
                          maxLength: 64
                          minLength: 1
                          type: string
                      required:
                      - cron
                      - duration
                      - timeZone
                      type: object
                    maxItems: 16
                    type: array
                type: object
              monitoring:
                default:
                  jmxExporter: true
                  probe: true
                  thresholds:
                    consumerLagCritical: 100000
                    consumerLagWarning: 10000
                    diskCriticalPercent: 85
                    diskWarningPercent: 70
                    networkPercent: 80
                    requestP99Milliseconds: 100
                description: >-
                  Metrics, and when alerts fire. The operator's chart has the alert rules and
                  PodMonitors for all clusters.
                properties:
                  allowedPeers:
                    description: |-
                      Who may read the metrics at port 9404, as NetworkPolicy peers. Empty: the cluster's namespace, and the chart's
                      `networkPolicy.metricsFrom`, which is the namespace `monitoring` by default.
                    items:
                      description: "A NetworkPolicy peer: pods by label, optionally in namespaces by label, or addresses."
                      properties:
                        ipBlock:
                          description: Range of IP addresses outside of this Kubernetes cluster.
                          nullable: true
                          properties:
                            cidr:
                              description: >-
                                cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                or "2001:db8::/64"
                              type: string
                            except:
                              description: >-
                                except is a slice of CIDRs that should not be included within an IPBlock Valid
                                examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                if they are outside the cidr range
                              items:
                                type: string
                              type: array
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: "Labels of their namespaces. Default: the same namespace."
                          nullable: true
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                        podSelector:
                          description: Labels of the pods.
                          nullable: true
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                      type: object
                    maxItems: 32
                    type: array
                  jmxExporter:
                    default: true
                    description: Runs the JMX exporter in each node, at port 9404.
                    type: boolean
                  probe:
                    default: true
                    description: |-
                      The operator connects to each listener, and writes to each broker, as clients do. The status and the metrics show
                      the results. Turning it off deletes the topic `__productionkafka-probe`, and restarts no pod.
                    type: boolean
                  thresholds:
                    default:
                      consumerLagCritical: 100000
                      consumerLagWarning: 10000
                      diskCriticalPercent: 85
                      diskWarningPercent: 70
                      networkPercent: 80
                      requestP99Milliseconds: 100
                    description: Thresholds of alerts. The operator exports each as a metric.
                    properties:
                      consumerLagCritical:
                        default: 100000
                        description: Critical when a consumer group is so many records behind.
                        format: int64
                        minimum: 1.0
                        type: integer
                      consumerLagWarning:
                        default: 10000
                        description: Warns when a consumer group is so many records behind.
                        format: int64
                        minimum: 1.0
                        type: integer
                      diskCriticalPercent:
                        default: 85
                        description: Critical when the fullest volume is so full, in percent.
                        format: int32
                        maximum: 99.0
                        minimum: 1.0
                        type: integer
                      diskWarningPercent:
                        default: 70
                        description: Warns when the fullest volume is so full, in percent.
                        format: int32
                        maximum: 99.0
                        minimum: 1.0
                        type: integer
                      networkPercent:
                        default: 80
                        description: >-
                          Warns when a broker uses so much of `capacity.broker.networkThroughput`, in
                          percent.
                        format: int32
                        maximum: 100.0
                        minimum: 1.0
                        type: integer
                      requestP99Milliseconds:
                        default: 100
                        description: Warns when the 99th percentile of produce requests takes longer, at any broker.
                        format: int32
                        maximum: 3600000.0
                        minimum: 1.0
                        type: integer
                    type: object
                type: object
              nodePools:
                description: Groups of Kafka nodes.
                items:
                  description: A group of equal Kafka nodes.
                  properties:
                    excludedNodeIds:
                      description: |-
                        Node ids that the pool must not use. The operator decommissions a node with such an id and replaces it by one with
                        another id.
                      items:
                        format: int32
                        type: integer
                      maxItems: 99
                      type: array
                      x-kubernetes-list-type: set
                    firstNodeId:
                      description: |-
                        First node id of the pool. Default: the operator chooses a block of 100 ids; controllers start at 0, other pools at
                        100.
                      format: int32
                      maximum: 9900.0
                      minimum: 0.0
                      nullable: true
                      type: integer
                    jvm:
                      description: JVM of the nodes, beside `tuning.jvm`.
                      properties:
                        heap:
                          description: "`auto`, or a size such as `4g`. Default: `tuning.jvm.heap` in a pool, and half of the memory limit for workers."
                          maxLength: 12
                          minLength: 1
                          nullable: true
                          pattern: ^(auto|[1-9][0-9]*[mg])$
                          type: string
                        options:
                          description: >-
                            JVM options. A pool has them in addition to `tuning.jvm.options`, and a garbage
                            collector here replaces the one there.
                          items:
                            maxLength: 256
                            minLength: 2
                            type: string
                          maxItems: 32
                          type: array
                      type: object
                    name:
                      description: Name of the pool. It is part of the names of its nodes and can't be changed.
                      maxLength: 20
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    replicas:
                      description: |-
                        Number of nodes. If you lower it, the operator first moves the replicas off surplus brokers and removes surplus
                        controllers from the quorum. With 0 the pool is empty afterwards, and you can remove it.
                      format: int32
                      maximum: 100.0
                      minimum: 0.0
                      type: integer
                    resources:
                      default: {}
                      description: CPU and memory of the Kafka container.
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
                    roles:
                      description: Controller, Broker or both.
                      items:
                        description: What a node does (`process.roles`).
                        enum:
                        - Controller
                        - Broker
                        type: string
                      maxItems: 2
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    storage:
                      description: Disks of each node.
                      properties:
                        persistentVolumeClaims:
                          description: >-
                            More labels and annotations of the PersistentVolumeClaims, for example for a
                            backup tool. A change needs no restart.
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
                        reclaim:
                          default: Retain
                          description: |-
                            What happens to a volume after its broker was decommissioned or got another disk. `Delete` needs the chart value
                            `rbac.deleteVolumes` and affects volumes that are in use after you set it. Deleting this resource never deletes volumes.
                          enum:
                          - Retain
                          - Delete
                          type: string
                        volumes:
                          description: One entry for each disk.
                          items:
                            description: "A disk: each node gets a PersistentVolumeClaim."
                            properties:
                              maxSize:
                                anyOf:
                                - {}
                                - {}
                                description: |-
                                  The operator enlarges the volume up to this size when it fills up. `size` is then the minimum. Default: the volume
                                  doesn't grow by itself.
                                maxLength: 32
                                nullable: true
                                x-kubernetes-int-or-string: true
                              size:
                                anyOf:
                                - {}
                                - {}
                                description: Size of the volume. You can raise it if the StorageClass allows expansion.
                                maxLength: 32
                                x-kubernetes-int-or-string: true
                              storageClassName:
                                description: "StorageClass. Default: the default class of the Kubernetes cluster."
                                maxLength: 253
                                minLength: 1
                                nullable: true
                                type: string
                              volumeAttributesClassName:
                                description: >-
                                  VolumeAttributesClass, which sets for example the IOPS. A change needs no
                                  restart. Needs Kubernetes 1.34.
                                maxLength: 253
                                minLength: 1
                                nullable: true
                                type: string
                            required:
                            - size
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - volumes
                      type: object
                    template:
                      default: {}
                      description: Scheduling and metadata of the pods.
                      properties:
                        affinity:
                          description: Affinity of the pods, beside the operator's own rules.
                          nullable: true
                          properties:
                            nodeAffinity:
                              description: Describes node affinity scheduling rules for the pod.
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    The scheduler will prefer to schedule pods to nodes that satisfy the affinity
                                    expressions specified by this field, but it may choose a node that violates one or
                                    more of the expressions. The node that is most preferred is the one with the
                                    greatest sum of weights, i.e. for each node that meets all of the scheduling
                                    requirements (resource request, requiredDuringScheduling affinity expressions, etc.),
                                    compute a sum by iterating through the elements of this field and adding "weight"
                                    to the sum if the node matches the corresponding matchExpressions; the node(s)
                                    with the highest sum are the most preferred.
                                  items:
                                    description: >-
                                      An empty preferred scheduling term matches all objects with implicit weight 0
                                      (i.e. it's a no-op). A null preferred scheduling term matches no objects (i.e. is
                                      also a no-op).
                                    properties:
                                      preference:
                                        description: A node selector term, associated with the corresponding weight.
                                        properties:
                                          matchExpressions:
                                            description: A list of node selector requirements by node's labels.
                                            items:
                                              description: >-
                                                A node selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: The label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    Represents a key's relationship to a set of values. Valid operators are In,
                                                    NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                  type: string
                                                values:
                                                  description: >-
                                                    An array of string values. If the operator is In or NotIn, the values array
                                                    must be non-empty. If the operator is Exists or DoesNotExist, the values array must
                                                    be empty. If the operator is Gt or Lt, the values array must have a single
                                                    element, which will be interpreted as an integer. This array is replaced during a
                                                    strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchFields:
                                            description: A list of node selector requirements by node's fields.
                                            items:
                                              description: >-
                                                A node selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: The label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    Represents a key's relationship to a set of values. Valid operators are In,
                                                    NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                  type: string
                                                values:
                                                  description: >-
                                                    An array of string values. If the operator is In or NotIn, the values array
                                                    must be non-empty. If the operator is Exists or DoesNotExist, the values array must
                                                    be empty. If the operator is Gt or Lt, the values array must have a single
                                                    element, which will be interpreted as an integer. This array is replaced during a
                                                    strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                        type: object
                                      weight:
                                        description: >-
                                          Weight associated with matching the corresponding nodeSelectorTerm, in the
                                          range 1-100.
                                        format: int32
                                        type: integer
                                    required:
                                    - preference
                                    - weight
                                    type: object
                                  type: array
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    If the affinity requirements specified by this field are not met at scheduling
                                    time, the pod will not be scheduled onto the node. If the affinity requirements
                                    specified by this field cease to be met at some point during pod execution (e.g.
                                    due to an update), the system may or may not try to eventually evict the pod from
                                    its node.
                                  properties:
                                    nodeSelectorTerms:
                                      description: Required. A list of node selector terms. The terms are ORed.
                                      items:
                                        description: >-
                                          A null or empty node selector term matches no objects. The requirements of them
                                          are ANDed. The TopologySelectorTerm type implements a subset of the
                                          NodeSelectorTerm.
                                        properties:
                                          matchExpressions:
                                            description: A list of node selector requirements by node's labels.
                                            items:
                                              description: >-
                                                A node selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: The label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    Represents a key's relationship to a set of values. Valid operators are In,
                                                    NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                  type: string
                                                values:
                                                  description: >-
                                                    An array of string values. If the operator is In or NotIn, the values array
                                                    must be non-empty. If the operator is Exists or DoesNotExist, the values array must
                                                    be empty. If the operator is Gt or Lt, the values array must have a single
                                                    element, which will be interpreted as an integer. This array is replaced during a
                                                    strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchFields:
                                            description: A list of node selector requirements by node's fields.
                                            items:
                                              description: >-
                                                A node selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: The label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    Represents a key's relationship to a set of values. Valid operators are In,
                                                    NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                  type: string
                                                values:
                                                  description: >-
                                                    An array of string values. If the operator is In or NotIn, the values array
                                                    must be non-empty. If the operator is Exists or DoesNotExist, the values array must
                                                    be empty. If the operator is Gt or Lt, the values array must have a single
                                                    element, which will be interpreted as an integer. This array is replaced during a
                                                    strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                        type: object
                                      type: array
                                  required:
                                  - nodeSelectorTerms
                                  type: object
                              type: object
                            podAffinity:
                              description: >-
                                Describes pod affinity scheduling rules (e.g. co-locate this pod in the same
                                node, zone, etc. as some other pod(s)).
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    The scheduler will prefer to schedule pods to nodes that satisfy the affinity
                                    expressions specified by this field, but it may choose a node that violates one or
                                    more of the expressions. The node that is most preferred is the one with the
                                    greatest sum of weights, i.e. for each node that meets all of the scheduling
                                    requirements (resource request, requiredDuringScheduling affinity expressions, etc.),
                                    compute a sum by iterating through the elements of this field and adding "weight"
                                    to the sum if the node has pods which matches the corresponding podAffinityTerm;
                                    the node(s) with the highest sum are the most preferred.
                                  items:
                                    description: >-
                                      The weights of all of the matched WeightedPodAffinityTerm fields are added
                                      per-node to find the most preferred node(s)
                                    properties:
                                      podAffinityTerm:
                                        description: Required. A pod affinity term, associated with the corresponding weight.
                                        properties:
                                          labelSelector:
                                            description: >-
                                              A label query over a set of resources, in this case pods. If it's null, this
                                              PodAffinityTerm matches with no Pods.
                                            properties:
                                              matchExpressions:
                                                description: >-
                                                  matchExpressions is a list of label selector requirements. The requirements are
                                                  ANDed.
                                                items:
                                                  description: >-
                                                    A label selector requirement is a selector that contains values, a key, and an
                                                    operator that relates the key and values.
                                                  properties:
                                                    key:
                                                      description: key is the label key that the selector applies to.
                                                      type: string
                                                    operator:
                                                      description: >-
                                                        operator represents a key's relationship to a set of values. Valid operators
                                                        are In, NotIn, Exists and DoesNotExist.
                                                      type: string
                                                    values:
                                                      description: >-
                                                        values is an array of string values. If the operator is In or NotIn, the values
                                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                        array must be empty. This array is replaced during a strategic merge patch.
                                                      items:
                                                        type: string
                                                      type: array
                                                  required:
                                                  - key
                                                  - operator
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                description: >-
                                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                                  "key", the operator is "In", and the values array contains only "value". The
                                                  requirements are ANDed.
                                                type: object
                                            type: object
                                          matchLabelKeys:
                                            description: >-
                                              MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                              into consideration. The keys are used to lookup values from the incoming pod
                                              labels, those key-value labels are merged with `labelSelector` as `key in (value)` to
                                              select the group of existing pods which pods will be taken into consideration for
                                              the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming pod
                                              labels will be ignored. The default value is empty. The same key is forbidden to
                                              exist in both matchLabelKeys and labelSelector. Also, matchLabelKeys cannot be
                                              set when labelSelector isn't set.
                                            items:
                                              type: string
                                            type: array
                                          mismatchLabelKeys:
                                            description: >-
                                              MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                              into consideration. The keys are used to lookup values from the incoming pod
                                              labels, those key-value labels are merged with `labelSelector` as `key notin
                                              (value)` to select the group of existing pods which pods will be taken into
                                              consideration for the incoming pod's pod (anti) affinity. Keys that don't exist in the
                                              incoming pod labels will be ignored. The default value is empty. The same key is
                                              forbidden to exist in both mismatchLabelKeys and labelSelector. Also, mismatchLabelKeys
                                              cannot be set when labelSelector isn't set.
                                            items:
                                              type: string
                                            type: array
                                          namespaceSelector:
                                            description: >-
                                              A label query over the set of namespaces that the term applies to. The term is
                                              applied to the union of the namespaces selected by this field and the ones listed
                                              in the namespaces field. null selector and null or empty namespaces list means
                                              "this pod's namespace". An empty selector ({}) matches all namespaces.
                                            properties:
                                              matchExpressions:
                                                description: >-
                                                  matchExpressions is a list of label selector requirements. The requirements are
                                                  ANDed.
                                                items:
                                                  description: >-
                                                    A label selector requirement is a selector that contains values, a key, and an
                                                    operator that relates the key and values.
                                                  properties:
                                                    key:
                                                      description: key is the label key that the selector applies to.
                                                      type: string
                                                    operator:
                                                      description: >-
                                                        operator represents a key's relationship to a set of values. Valid operators
                                                        are In, NotIn, Exists and DoesNotExist.
                                                      type: string
                                                    values:
                                                      description: >-
                                                        values is an array of string values. If the operator is In or NotIn, the values
                                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                        array must be empty. This array is replaced during a strategic merge patch.
                                                      items:
                                                        type: string
                                                      type: array
                                                  required:
                                                  - key
                                                  - operator
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                description: >-
                                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                                  "key", the operator is "In", and the values array contains only "value". The
                                                  requirements are ANDed.
                                                type: object
                                            type: object
                                          namespaces:
                                            description: >-
                                              namespaces specifies a static list of namespace names that the term applies to.
                                              The term is applied to the union of the namespaces listed in this field and the
                                              ones selected by namespaceSelector. null or empty namespaces list and null
                                              namespaceSelector means "this pod's namespace".
                                            items:
                                              type: string
                                            type: array
                                          topologyKey:
                                            description: >-
                                              This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                              the pods matching the labelSelector in the specified namespaces, where
                                              co-located is defined as running on a node whose value of the label with key topologyKey
                                              matches that of any node on which any of the selected pods is running. Empty
                                              topologyKey is not allowed.
                                            type: string
                                        required:
                                        - topologyKey
                                        type: object
                                      weight:
                                        description: >-
                                          weight associated with matching the corresponding podAffinityTerm, in the range
                                          1-100.
                                        format: int32
                                        type: integer
                                    required:
                                    - podAffinityTerm
                                    - weight
                                    type: object
                                  type: array
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    If the affinity requirements specified by this field are not met at scheduling
                                    time, the pod will not be scheduled onto the node. If the affinity requirements
                                    specified by this field cease to be met at some point during pod execution (e.g.
                                    due to a pod label update), the system may or may not try to eventually evict the
                                    pod from its node. When there are multiple elements, the lists of nodes
                                    corresponding to each podAffinityTerm are intersected, i.e. all terms must be satisfied.
                                  items:
                                    description: >-
                                      Defines a set of pods (namely those matching the labelSelector relative to the
                                      given namespace(s)) that this pod should be co-located (affinity) or not
                                      co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                      value of the label with key <topologyKey> matches that of any node on which a pod
                                      of the set of pods is running
                                    properties:
                                      labelSelector:
                                        description: >-
                                          A label query over a set of resources, in this case pods. If it's null, this
                                          PodAffinityTerm matches with no Pods.
                                        properties:
                                          matchExpressions:
                                            description: >-
                                              matchExpressions is a list of label selector requirements. The requirements are
                                              ANDed.
                                            items:
                                              description: >-
                                                A label selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: key is the label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    operator represents a key's relationship to a set of values. Valid operators
                                                    are In, NotIn, Exists and DoesNotExist.
                                                  type: string
                                                values:
                                                  description: >-
                                                    values is an array of string values. If the operator is In or NotIn, the values
                                                    array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                    array must be empty. This array is replaced during a strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            description: >-
                                              matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                              matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                              "key", the operator is "In", and the values array contains only "value". The
                                              requirements are ANDed.
                                            type: object
                                        type: object
                                      matchLabelKeys:
                                        description: >-
                                          MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                          into consideration. The keys are used to lookup values from the incoming pod
                                          labels, those key-value labels are merged with `labelSelector` as `key in (value)` to
                                          select the group of existing pods which pods will be taken into consideration for
                                          the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming pod
                                          labels will be ignored. The default value is empty. The same key is forbidden to
                                          exist in both matchLabelKeys and labelSelector. Also, matchLabelKeys cannot be
                                          set when labelSelector isn't set.
                                        items:
                                          type: string
                                        type: array
                                      mismatchLabelKeys:
                                        description: >-
                                          MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                          into consideration. The keys are used to lookup values from the incoming pod
                                          labels, those key-value labels are merged with `labelSelector` as `key notin
                                          (value)` to select the group of existing pods which pods will be taken into
                                          consideration for the incoming pod's pod (anti) affinity. Keys that don't exist in the
                                          incoming pod labels will be ignored. The default value is empty. The same key is
                                          forbidden to exist in both mismatchLabelKeys and labelSelector. Also, mismatchLabelKeys
                                          cannot be set when labelSelector isn't set.
                                        items:
                                          type: string
                                        type: array
                                      namespaceSelector:
                                        description: >-
                                          A label query over the set of namespaces that the term applies to. The term is
                                          applied to the union of the namespaces selected by this field and the ones listed
                                          in the namespaces field. null selector and null or empty namespaces list means
                                          "this pod's namespace". An empty selector ({}) matches all namespaces.
                                        properties:
                                          matchExpressions:
                                            description: >-
                                              matchExpressions is a list of label selector requirements. The requirements are
                                              ANDed.
                                            items:
                                              description: >-
                                                A label selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: key is the label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    operator represents a key's relationship to a set of values. Valid operators
                                                    are In, NotIn, Exists and DoesNotExist.
                                                  type: string
                                                values:
                                                  description: >-
                                                    values is an array of string values. If the operator is In or NotIn, the values
                                                    array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                    array must be empty. This array is replaced during a strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            description: >-
                                              matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                              matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                              "key", the operator is "In", and the values array contains only "value". The
                                              requirements are ANDed.
                                            type: object
                                        type: object
                                      namespaces:
                                        description: >-
                                          namespaces specifies a static list of namespace names that the term applies to.
                                          The term is applied to the union of the namespaces listed in this field and the
                                          ones selected by namespaceSelector. null or empty namespaces list and null
                                          namespaceSelector means "this pod's namespace".
                                        items:
                                          type: string
                                        type: array
                                      topologyKey:
                                        description: >-
                                          This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                          the pods matching the labelSelector in the specified namespaces, where
                                          co-located is defined as running on a node whose value of the label with key topologyKey
                                          matches that of any node on which any of the selected pods is running. Empty
                                          topologyKey is not allowed.
                                        type: string
                                    required:
                                    - topologyKey
                                    type: object
                                  type: array
                              type: object
                            podAntiAffinity:
                              description: >-
                                Describes pod anti-affinity scheduling rules (e.g. avoid putting this pod in
                                the same node, zone, etc. as some other pod(s)).
                              properties:
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    The scheduler will prefer to schedule pods to nodes that satisfy the
                                    anti-affinity expressions specified by this field, but it may choose a node that violates
                                    one or more of the expressions. The node that is most preferred is the one with
                                    the greatest sum of weights, i.e. for each node that meets all of the scheduling
                                    requirements (resource request, requiredDuringScheduling anti-affinity expressions,
                                    etc.), compute a sum by iterating through the elements of this field and adding
                                    "weight" to the sum if the node has pods which matches the corresponding
                                    podAffinityTerm; the node(s) with the highest sum are the most preferred.
                                  items:
                                    description: >-
                                      The weights of all of the matched WeightedPodAffinityTerm fields are added
                                      per-node to find the most preferred node(s)
                                    properties:
                                      podAffinityTerm:
                                        description: Required. A pod affinity term, associated with the corresponding weight.
                                        properties:
                                          labelSelector:
                                            description: >-
                                              A label query over a set of resources, in this case pods. If it's null, this
                                              PodAffinityTerm matches with no Pods.
                                            properties:
                                              matchExpressions:
                                                description: >-
                                                  matchExpressions is a list of label selector requirements. The requirements are
                                                  ANDed.
                                                items:
                                                  description: >-
                                                    A label selector requirement is a selector that contains values, a key, and an
                                                    operator that relates the key and values.
                                                  properties:
                                                    key:
                                                      description: key is the label key that the selector applies to.
                                                      type: string
                                                    operator:
                                                      description: >-
                                                        operator represents a key's relationship to a set of values. Valid operators
                                                        are In, NotIn, Exists and DoesNotExist.
                                                      type: string
                                                    values:
                                                      description: >-
                                                        values is an array of string values. If the operator is In or NotIn, the values
                                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                        array must be empty. This array is replaced during a strategic merge patch.
                                                      items:
                                                        type: string
                                                      type: array
                                                  required:
                                                  - key
                                                  - operator
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                description: >-
                                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                                  "key", the operator is "In", and the values array contains only "value". The
                                                  requirements are ANDed.
                                                type: object
                                            type: object
                                          matchLabelKeys:
                                            description: >-
                                              MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                              into consideration. The keys are used to lookup values from the incoming pod
                                              labels, those key-value labels are merged with `labelSelector` as `key in (value)` to
                                              select the group of existing pods which pods will be taken into consideration for
                                              the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming pod
                                              labels will be ignored. The default value is empty. The same key is forbidden to
                                              exist in both matchLabelKeys and labelSelector. Also, matchLabelKeys cannot be
                                              set when labelSelector isn't set.
                                            items:
                                              type: string
                                            type: array
                                          mismatchLabelKeys:
                                            description: >-
                                              MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                              into consideration. The keys are used to lookup values from the incoming pod
                                              labels, those key-value labels are merged with `labelSelector` as `key notin
                                              (value)` to select the group of existing pods which pods will be taken into
                                              consideration for the incoming pod's pod (anti) affinity. Keys that don't exist in the
                                              incoming pod labels will be ignored. The default value is empty. The same key is
                                              forbidden to exist in both mismatchLabelKeys and labelSelector. Also, mismatchLabelKeys
                                              cannot be set when labelSelector isn't set.
                                            items:
                                              type: string
                                            type: array
                                          namespaceSelector:
                                            description: >-
                                              A label query over the set of namespaces that the term applies to. The term is
                                              applied to the union of the namespaces selected by this field and the ones listed
                                              in the namespaces field. null selector and null or empty namespaces list means
                                              "this pod's namespace". An empty selector ({}) matches all namespaces.
                                            properties:
                                              matchExpressions:
                                                description: >-
                                                  matchExpressions is a list of label selector requirements. The requirements are
                                                  ANDed.
                                                items:
                                                  description: >-
                                                    A label selector requirement is a selector that contains values, a key, and an
                                                    operator that relates the key and values.
                                                  properties:
                                                    key:
                                                      description: key is the label key that the selector applies to.
                                                      type: string
                                                    operator:
                                                      description: >-
                                                        operator represents a key's relationship to a set of values. Valid operators
                                                        are In, NotIn, Exists and DoesNotExist.
                                                      type: string
                                                    values:
                                                      description: >-
                                                        values is an array of string values. If the operator is In or NotIn, the values
                                                        array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                        array must be empty. This array is replaced during a strategic merge patch.
                                                      items:
                                                        type: string
                                                      type: array
                                                  required:
                                                  - key
                                                  - operator
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                description: >-
                                                  matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                                  matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                                  "key", the operator is "In", and the values array contains only "value". The
                                                  requirements are ANDed.
                                                type: object
                                            type: object
                                          namespaces:
                                            description: >-
                                              namespaces specifies a static list of namespace names that the term applies to.
                                              The term is applied to the union of the namespaces listed in this field and the
                                              ones selected by namespaceSelector. null or empty namespaces list and null
                                              namespaceSelector means "this pod's namespace".
                                            items:
                                              type: string
                                            type: array
                                          topologyKey:
                                            description: >-
                                              This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                              the pods matching the labelSelector in the specified namespaces, where
                                              co-located is defined as running on a node whose value of the label with key topologyKey
                                              matches that of any node on which any of the selected pods is running. Empty
                                              topologyKey is not allowed.
                                            type: string
                                        required:
                                        - topologyKey
                                        type: object
                                      weight:
                                        description: >-
                                          weight associated with matching the corresponding podAffinityTerm, in the range
                                          1-100.
                                        format: int32
                                        type: integer
                                    required:
                                    - podAffinityTerm
                                    - weight
                                    type: object
                                  type: array
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  description: >-
                                    If the anti-affinity requirements specified by this field are not met at
                                    scheduling time, the pod will not be scheduled onto the node. If the anti-affinity
                                    requirements specified by this field cease to be met at some point during pod
                                    execution (e.g. due to a pod label update), the system may or may not try to eventually
                                    evict the pod from its node. When there are multiple elements, the lists of nodes
                                    corresponding to each podAffinityTerm are intersected, i.e. all terms must be
                                    satisfied.
                                  items:
                                    description: >-
                                      Defines a set of pods (namely those matching the labelSelector relative to the
                                      given namespace(s)) that this pod should be co-located (affinity) or not
                                      co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                      value of the label with key <topologyKey> matches that of any node on which a pod
                                      of the set of pods is running
                                    properties:
                                      labelSelector:
                                        description: >-
                                          A label query over a set of resources, in this case pods. If it's null, this
                                          PodAffinityTerm matches with no Pods.
                                        properties:
                                          matchExpressions:
                                            description: >-
                                              matchExpressions is a list of label selector requirements. The requirements are
                                              ANDed.
                                            items:
                                              description: >-
                                                A label selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: key is the label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    operator represents a key's relationship to a set of values. Valid operators
                                                    are In, NotIn, Exists and DoesNotExist.
                                                  type: string
                                                values:
                                                  description: >-
                                                    values is an array of string values. If the operator is In or NotIn, the values
                                                    array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                    array must be empty. This array is replaced during a strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            description: >-
                                              matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                              matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                              "key", the operator is "In", and the values array contains only "value". The
                                              requirements are ANDed.
                                            type: object
                                        type: object
                                      matchLabelKeys:
                                        description: >-
                                          MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                          into consideration. The keys are used to lookup values from the incoming pod
                                          labels, those key-value labels are merged with `labelSelector` as `key in (value)` to
                                          select the group of existing pods which pods will be taken into consideration for
                                          the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming pod
                                          labels will be ignored. The default value is empty. The same key is forbidden to
                                          exist in both matchLabelKeys and labelSelector. Also, matchLabelKeys cannot be
                                          set when labelSelector isn't set.
                                        items:
                                          type: string
                                        type: array
                                      mismatchLabelKeys:
                                        description: >-
                                          MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                          into consideration. The keys are used to lookup values from the incoming pod
                                          labels, those key-value labels are merged with `labelSelector` as `key notin
                                          (value)` to select the group of existing pods which pods will be taken into
                                          consideration for the incoming pod's pod (anti) affinity. Keys that don't exist in the
                                          incoming pod labels will be ignored. The default value is empty. The same key is
                                          forbidden to exist in both mismatchLabelKeys and labelSelector. Also, mismatchLabelKeys
                                          cannot be set when labelSelector isn't set.
                                        items:
                                          type: string
                                        type: array
                                      namespaceSelector:
                                        description: >-
                                          A label query over the set of namespaces that the term applies to. The term is
                                          applied to the union of the namespaces selected by this field and the ones listed
                                          in the namespaces field. null selector and null or empty namespaces list means
                                          "this pod's namespace". An empty selector ({}) matches all namespaces.
                                        properties:
                                          matchExpressions:
                                            description: >-
                                              matchExpressions is a list of label selector requirements. The requirements are
                                              ANDed.
                                            items:
                                              description: >-
                                                A label selector requirement is a selector that contains values, a key, and an
                                                operator that relates the key and values.
                                              properties:
                                                key:
                                                  description: key is the label key that the selector applies to.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    operator represents a key's relationship to a set of values. Valid operators
                                                    are In, NotIn, Exists and DoesNotExist.
                                                  type: string
                                                values:
                                                  description: >-
                                                    values is an array of string values. If the operator is In or NotIn, the values
                                                    array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                                    array must be empty. This array is replaced during a strategic merge patch.
                                                  items:
                                                    type: string
                                                  type: array
                                              required:
                                              - key
                                              - operator
                                              type: object
                                            type: array
                                          matchLabels:
                                            additionalProperties:
                                              type: string
                                            description: >-
                                              matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                              matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                              "key", the operator is "In", and the values array contains only "value". The
                                              requirements are ANDed.
                                            type: object
                                        type: object
                                      namespaces:
                                        description: >-
                                          namespaces specifies a static list of namespace names that the term applies to.
                                          The term is applied to the union of the namespaces listed in this field and the
                                          ones selected by namespaceSelector. null or empty namespaces list and null
                                          namespaceSelector means "this pod's namespace".
                                        items:
                                          type: string
                                        type: array
                                      topologyKey:
                                        description: >-
                                          This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                          the pods matching the labelSelector in the specified namespaces, where
                                          co-located is defined as running on a node whose value of the label with key topologyKey
                                          matches that of any node on which any of the selected pods is running. Empty
                                          topologyKey is not allowed.
                                        type: string
                                    required:
                                    - topologyKey
                                    type: object
                                  type: array
                              type: object
                          type: object
                        annotations:
                          additionalProperties:
                            type: string
                          description: More annotations of the pods.
                          maxProperties: 32
                          type: object
                        dnsConfig:
                          description: More settings of the pods' DNS resolver.
                          nullable: true
                          properties:
                            options:
                              description: Options of `resolv.conf`, such as `timeout`.
                              items:
                                description: PodDNSConfigOption defines DNS resolver options of a pod.
                                properties:
                                  name:
                                    description: Name is this DNS resolver option's name. Required.
                                    type: string
                                  value:
                                    description: Value is this DNS resolver option's value.
                                    type: string
                                type: object
                              maxItems: 16
                              type: array
                            searches:
                              description: More search domains for short names.
                              items:
                                maxLength: 253
                                minLength: 1
                                type: string
                              maxItems: 16
                              type: array
                          type: object
                        env:
                          description: |-
                            More environment variables of the Kafka container. Variables that the operator sets, and those that load code, are
                            rejected.
                          items:
                            description: An environment variable. All who can read pods can read its `value`.
                            properties:
                              name:
                                description: Name of the variable.
                                maxLength: 128
                                minLength: 1
                                pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                                type: string
                              value:
                                description: "Value of the variable. Default: empty."
                                maxLength: 4096
                                type: string
                              valueFrom:
                                description: Takes the value from a Secret. Only a KafkaConnect may do that.
                                nullable: true
                                properties:
                                  secretKeyRef:
                                    description: A key of a Secret that `spec.secrets` lists.
                                    properties:
                                      key:
                                        description: Key in the Secret.
                                        maxLength: 253
                                        minLength: 1
                                        type: string
                                      name:
                                        description: Name of the Secret.
                                        maxLength: 253
                                        minLength: 1
                                        type: string
                                    required:
                                    - key
                                    - name
                                    type: object
                                required:
                                - secretKeyRef
                                type: object
                            required:
                            - name
                            type: object
                          maxItems: 64
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        hostAliases:
                          description: More lines of `/etc/hosts`.
                          items:
                            description: >-
                              HostAlias holds the mapping between IP and hostnames that will be injected as
                              an entry in the pod's hosts file.
                            properties:
                              hostnames:
                                description: Hostnames for the above IP address.
                                items:
                                  type: string
                                type: array
                              ip:
                                description: IP address of the host file entry.
                                type: string
                            required:
                            - ip
                            type: object
                          maxItems: 32
                          type: array
                        imagePullSecrets:
                          description: Secrets in the same namespace for private registries.
                          items:
                            description: >-
                              LocalObjectReference contains enough information to let you locate the
                              referenced object inside the same namespace.
                            properties:
                              name:
                                description: "Name of the referent. This field is effectively required, but due to backwards compatibility is allowed to be empty. Instances of this type with an empty value here are almost certainly wrong. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names"
                                type: string
                            required:
                            - name
                            type: object
                          maxItems: 16
                          type: array
                        labels:
                          additionalProperties:
                            type: string
                          description: More labels of the pods.
                          maxProperties: 32
                          type: object
                        nodeSelector:
                          additionalProperties:
                            type: string
                          description: Labels that a Kubernetes node must have.
                          maxProperties: 32
                          type: object
                        priorityClassName:
                          description: PriorityClass of the pods.
                          maxLength: 253
                          minLength: 1
                          nullable: true
                          type: string
                        schedulerName:
                          description: "Scheduler of the pods. Default: the default scheduler of Kubernetes."
                          maxLength: 253
                          minLength: 1
                          nullable: true
                          type: string
                        terminationGracePeriodSeconds:
                          description: |-
                            How long Kafka may take to stop. It must be at least 300, and the default of brokers is 600: one that is killed
                            needs log recovery when it starts.
                          format: int64
                          maximum: 3600.0
                          minimum: 300.0
                          nullable: true
                          type: integer
                        tolerations:
                          description: Taints that the pods tolerate.
                          items:
                            description: >-
                              The pod this Toleration is attached to tolerates any taint that matches the
                              triple <key,value,effect> using the matching operator <operator>.
                            properties:
                              effect:
                                description: >-
                                  Effect indicates the taint effect to match. Empty means match all taint
                                  effects. When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                                type: string
                              key:
                                description: >-
                                  Key is the taint key that the toleration applies to. Empty means match all
                                  taint keys. If the key is empty, operator must be Exists; this combination means to
                                  match all values and all keys.
                                type: string
                              operator:
                                description: >-
                                  Operator represents a key's relationship to the value. Valid operators are
                                  Exists and Equal. Defaults to Equal. Exists is equivalent to wildcard for value, so
                                  that a pod can tolerate all taints of a particular category.
                                type: string
                              tolerationSeconds:
                                description: >-
                                  TolerationSeconds represents the period of time the toleration (which must be
                                  of effect NoExecute, otherwise this field is ignored) tolerates the taint. By
                                  default, it is not set, which means tolerate the taint forever (do not evict). Zero
                                  and negative values will be treated as 0 (evict immediately) by the system.
                                format: int64
                                type: integer
                              value:
                                description: >-
                                  Value is the taint value the toleration matches to. If the operator is Exists,
                                  the value should be empty, otherwise just a regular string.
                                type: string
                            type: object
                          maxItems: 32
                          type: array
                        topologySpreadConstraints:
                          description: |-
                            Spreads the pods over Kubernetes nodes, zones or other domains, beside the operator's own rules. Without
                            `labelSelector`, a constraint counts the pods of the pool.
                          items:
                            description: >-
                              TopologySpreadConstraint specifies how to spread matching pods among the given
                              topology.
                            properties:
                              labelSelector:
                                description: >-
                                  LabelSelector is used to find matching pods. Pods that match this label
                                  selector are counted to determine the number of pods in their corresponding topology
                                  domain.
                                properties:
                                  matchExpressions:
                                    description: >-
                                      matchExpressions is a list of label selector requirements. The requirements are
                                      ANDed.
                                    items:
                                      description: >-
                                        A label selector requirement is a selector that contains values, a key, and an
                                        operator that relates the key and values.
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: >-
                                            operator represents a key's relationship to a set of values. Valid operators
                                            are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: >-
                                            values is an array of string values. If the operator is In or NotIn, the values
                                            array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                            array must be empty. This array is replaced during a strategic merge patch.
                                          items:
                                            type: string
                                          type: array
                                      required:
                                      - key
                                      - operator
                                      type: object
                                    type: array
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    description: >-
                                      matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                      matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                      "key", the operator is "In", and the values array contains only "value". The
                                      requirements are ANDed.
                                    type: object
                                type: object
                              matchLabelKeys:
                                description: |-
                                  MatchLabelKeys is a set of pod label keys to select the pods over which spreading will be calculated. The keys are used to lookup values from the incoming pod labels, those key-value labels are ANDed with labelSelector to select the group of existing pods over which spreading will be calculated for the incoming pod. The same key is forbidden to exist in both MatchLabelKeys and LabelSelector. MatchLabelKeys cannot be set when LabelSelector isn't set. Keys that don't exist in the incoming pod labels will be ignored. A null or empty list means only match against labelSelector.

                                  This is a beta field and requires the MatchLabelKeysInPodTopologySpread feature gate to be enabled (enabled by default).
                                items:
                                  type: string
                                type: array
                              maxSkew:
                                description: "MaxSkew describes the degree to which pods may be unevenly distributed. When `whenUnsatisfiable=DoNotSchedule`, it is the maximum permitted difference between the number of matching pods in the target topology and the global minimum. The global minimum is the minimum number of matching pods in an eligible domain or zero if the number of eligible domains is less than MinDomains. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 2/2/1: In this case, the global minimum is 1. | zone1 | zone2 | zone3 | |  P P  |  P P  |   P   | - if MaxSkew is 1, incoming pod can only be scheduled to zone3 to become 2/2/2; scheduling it onto zone1(zone2) would make the ActualSkew(3-1) on zone1(zone2) violate MaxSkew(1). - if MaxSkew is 2, incoming pod can be scheduled onto any zone. When `whenUnsatisfiable=ScheduleAnyway`, it is used to give higher precedence to topologies that satisfy it. It's a required field. Default value is 1 and 0 is not allowed."
                                format: int32
                                type: integer
                              minDomains:
                                description: |-
                                  MinDomains indicates a minimum number of eligible domains. When the number of eligible domains with matching topology keys is less than minDomains, Pod Topology Spread treats "global minimum" as 0, and then the calculation of Skew is performed. And when the number of eligible domains with matching topology keys equals or greater than minDomains, this value has no effect on scheduling. As a result, when the number of eligible domains is less than minDomains, scheduler won't schedule more than maxSkew Pods to those domains. If value is nil, the constraint behaves as if MinDomains is equal to 1. Valid values are integers greater than 0. When value is not nil, WhenUnsatisfiable must be DoNotSchedule.

                                  For example, in a 3-zone cluster, MaxSkew is set to 2, MinDomains is set to 5 and pods with the same labelSelector spread as 2/2/2: | zone1 | zone2 | zone3 | |  P P  |  P P  |  P P  | The number of domains is less than 5(MinDomains), so "global minimum" is treated as 0. In this situation, new pod with the same labelSelector cannot be scheduled, because computed skew will be 3(3 - 0) if new Pod is scheduled to any of the three zones, it will violate MaxSkew.
                                format: int32
                                type: integer
                              nodeAffinityPolicy:
                                description: |-
                                  NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector when calculating pod topology spread skew. Options are: - Honor: only nodes matching nodeAffinity/nodeSelector are included in the calculations. - Ignore: nodeAffinity/nodeSelector are ignored. All nodes are included in the calculations.

                                  If this value is nil, the behavior is equivalent to the Honor policy.
                                type: string
                              nodeTaintsPolicy:
                                description: |-
                                  NodeTaintsPolicy indicates how we will treat node taints when calculating pod topology spread skew. Options are: - Honor: nodes without taints, along with tainted nodes for which the incoming pod has a toleration, are included. - Ignore: node taints are ignored. All nodes are included.

                                  If this value is nil, the behavior is equivalent to the Ignore policy.
                                type: string
                              topologyKey:
                                description: >-
                                  TopologyKey is the key of node labels. Nodes that have a label with this key
                                  and identical values are considered to be in the same topology. We consider each
                                  <key, value> as a "bucket", and try to put balanced number of pods into each
                                  bucket. We define a domain as a particular instance of a topology. Also, we define an
                                  eligible domain as a domain whose nodes meet the requirements of
                                  nodeAffinityPolicy and nodeTaintsPolicy. e.g. If TopologyKey is "kubernetes.io/hostname", each
                                  Node is a domain of that topology. And, if TopologyKey is
                                  "topology.kubernetes.io/zone", each zone is a domain of that topology. It's a required field.
                                type: string
                              whenUnsatisfiable:
                                description: |-
                                  WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the spread constraint. - DoNotSchedule (default) tells the scheduler not to schedule it. - ScheduleAnyway tells the scheduler to schedule the pod in any location,
                                    but giving higher precedence to topologies that would help reduce the
                                    skew.
                                  A constraint is considered "Unsatisfiable" for an incoming pod if and only if every possible node assignment for that pod would violate "MaxSkew" on some topology. For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same labelSelector spread as 3/1/1: | zone1 | zone2 | zone3 | | P P P |   P   |   P   | If WhenUnsatisfiable is set to DoNotSchedule, incoming pod can only be scheduled to zone2(zone3) to become 3/2/1(3/1/2) as ActualSkew(2-1) on zone2(zone3) satisfies MaxSkew(1). In other words, the cluster can still be imbalanced, but scheduler won't make it *more* imbalanced. It's a required field.
                                type: string
                            required:
                            - maxSkew
                            - topologyKey
                            - whenUnsatisfiable
                            type: object
                          maxItems: 8
                          type: array
                        volumeMounts:
                          description: Where the Kafka container finds the `volumes`.
                          items:
                            description: Directory of the Kafka container at which a volume is mounted.
                            properties:
                              mountPath:
                                description: >-
                                  Directory, for example `/mnt/geo`. Directories of Kafka, the operator and the
                                  system are rejected.
                                maxLength: 253
                                minLength: 2
                                type: string
                              name:
                                description: Name of one of the `volumes`.
                                maxLength: 63
                                minLength: 1
                                type: string
                              readOnly:
                                description: >-
                                  Kafka can't write to the volume. Files of Secrets, ConfigMaps and CSI drivers
                                  are always read-only.
                                type: boolean
                            required:
                            - mountPath
                            - name
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - mountPath
                          x-kubernetes-list-type: map
                        volumes:
                          description: More volumes for `volumeMounts`.
                          items:
                            description: A volume with files for Kafka.
                            properties:
                              configMap:
                                description: Files of a ConfigMap. Pods wait until it exists.
                                nullable: true
                                properties:
                                  items:
                                    description: "Keys to mount. Default: all."
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file. Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511. YAML accepts both octal and decimal values, JSON requires decimal values for mode bits. If not specified, the volume defaultMode will be used. This might be in conflict with other options that affect the file mode, like fsGroup, and the result can be other mode bits set."
                                          format: int32
                                          type: integer
                                        path:
                                          description: >-
                                            path is the relative path of the file to map the key to. May not be an absolute
                                            path. May not contain the path element '..'. May not start with the string '..'.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    maxItems: 64
                                    type: array
                                  name:
                                    description: Name of the ConfigMap.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - name
                                type: object
                              csi:
                                description: >-
                                  A read-only volume of a CSI driver for ephemeral volumes, for example of the
                                  Secrets Store.
                                nullable: true
                                properties:
                                  driver:
                                    description: Name of the driver, for example `secrets-store.csi.k8s.io`.
                                    maxLength: 63
                                    minLength: 1
                                    type: string
                                  volumeAttributes:
                                    additionalProperties:
                                      type: string
                                    description: Settings for the driver.
                                    maxProperties: 32
                                    type: object
                                required:
                                - driver
                                type: object
                              emptyDir:
                                description: >-
                                  An empty directory that is deleted with the pod. Its `sizeLimit` is added to
                                  the default limit for `ephemeral-storage`.
                                nullable: true
                                properties:
                                  sizeLimit:
                                    anyOf:
                                    - {}
                                    - {}
                                    description: "Kubernetes evicts the pod if the directory has more than this. Default: only the limit of the container applies."
                                    maxLength: 32
                                    nullable: true
                                    x-kubernetes-int-or-string: true
                                type: object
                              name:
                                description: Name of the volume.
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              secret:
                                description: Files of a Secret. Pods wait until it exists.
                                nullable: true
                                properties:
                                  items:
                                    description: "Keys to mount. Default: all."
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file. Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511. YAML accepts both octal and decimal values, JSON requires decimal values for mode bits. If not specified, the volume defaultMode will be used. This might be in conflict with other options that affect the file mode, like fsGroup, and the result can be other mode bits set."
                                          format: int32
                                          type: integer
                                        path:
                                          description: >-
                                            path is the relative path of the file to map the key to. May not be an absolute
                                            path. May not contain the path element '..'. May not start with the string '..'.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    maxItems: 64
                                    type: array
                                  secretName:
                                    description: Name of the Secret.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - secretName
                                type: object
                            required:
                            - name
                            type: object
                            x-kubernetes-validations:
                            - message: a volume needs exactly one of secret, configMap, emptyDir and csi
                              rule: "[has(self.secret), has(self.configMap), has(self.emptyDir), has(self.csi)].filter(given, given).size() == 1"
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                      type: object
                  required:
                  - name
                  - replicas
                  - roles
                  - storage
                  type: object
                  x-kubernetes-validations:
                  - message: a pool needs the role Controller, Broker or both
                    rule: size(self.roles) > 0
                  - message: "firstNodeId is part of the names under which controllers and brokers know each other and can't be changed: add another pool"
                    rule: "!has(self.firstNodeId) || !has(oldSelf.firstNodeId) || self.firstNodeId == oldSelf.firstNodeId"
                maxItems: 32
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              security:
                default:
                  authorization:
                    audit: Denied
                  encryptionAtRest:
                    requirement: Report
                  networkPolicy:
                    enabled: true
                  tls:
                    caLifetime: 5y
                    keyAlgorithm: EcdsaP256
                    leafLifetime: 90d
                    minimumVersion: TLSv1.3
                    nodeLeafLifetime: 1y
                    renewBefore: 30d
                    trustOverlap: 7d
                description: Certificates, authorisation, network policies and encryption.
                properties:
                  authorization:
                    default:
                      audit: Denied
                    description: Authorisation is always on.
                    properties:
                      anonymous:
                        description: "What clients of listeners with the authentication type `None` may do. Default: nothing."
                        nullable: true
                        properties:
                          createTopics:
                            description: Topics that they may create without the role `Admin`.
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
                            maxItems: 100
                            type: array
                          roles:
                            description: Their roles, as those of a `KafkaUser`. Kafka denies everything else.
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
                            maxItems: 200
                            type: array
                        type: object
                      audit:
                        default: Denied
                        description: What the authorizer logs. `All` includes allowed requests.
                        enum:
                        - Denied
                        - All
                        type: string
                      prune:
                        description: |-
                          Removes the ACLs of principals without a `KafkaUser`, and the ACLs and quotas of a `KafkaUser` that it doesn't list. Check
                          `status.otherAcls` of adopted users first. Off: they stay.
                        type: boolean
                      superUsers:
                        description: >-
                          More super users, as Kafka principals such as `User:alice`. Nodes and the
                          operator always are.
                        items:
                          maxLength: 256
                          minLength: 6
                          type: string
                        maxItems: 32
                        type: array
                        x-kubernetes-validations:
                        - messageExpression: "self.filter(k, !k.startsWith('User:') || k in ['User:*', 'User:ANONYMOUS'])[0] + ' is no principal that can be a super user: write User:<name>'"
                          rule: "!self.exists(k, !k.startsWith('User:') || k in ['User:*', 'User:ANONYMOUS'])"
                    type: object
                  autoCreateTopics:
                    description: |-
                      An exception: a client with the ACL Create creates a topic by using it (`auto.create.topics.enable`). A change restarts
                      the brokers.
                    nullable: true
                    properties:
                      reason:
                        description: Which applications need it, for whoever reviews the cluster.
                        maxLength: 256
                        minLength: 1
                        type: string
                      until:
                        description: >-
                          Its last day in UTC, for example `2027-03-31`. After that day an alert fires,
                          and nothing else changes.
                        maxLength: 10
                        minLength: 10
                        pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                        type: string
                    required:
                    - reason
                    - until
                    type: object
                  delegationTokens:
                    description: "Delegation tokens (KIP-48) for SCRAM listeners. Default: Kafka issues none."
                    nullable: true
                    properties:
                      expiry:
                        default: 24h
                        description: "`delegation.token.expiry.time.ms`: how long a token is valid without being renewed."
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      maxLifetime:
                        default: 7d
                        description: "`delegation.token.max.lifetime.ms`: how long a token is valid at most."
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                    type: object
                  encryptionAtRest:
                    default:
                      requirement: Report
                    description: Encryption of volumes.
                    properties:
                      requirement:
                        default: Report
                        description: |-
                          `Report` says in the condition `EncryptedAtRest` whether StorageClasses encrypt volumes. `Require` rejects a
                          StorageClass that doesn't show it.
                        enum:
                        - Report
                        - Require
                        type: string
                    type: object
                  networkPolicy:
                    default:
                      enabled: true
                    description: NetworkPolicies of the cluster.
                    properties:
                      enabled:
                        default: true
                        description: Creates NetworkPolicies that close every port that isn't needed.
                        type: boolean
                    type: object
                  runAsUser:
                    description: |-
                      User and group id of the processes and files. Default: 1000, as in Kafka's image. OpenShift needs one of the
                      namespace's range.
                    format: int64
                    maximum: 4294967294.0
                    minimum: 1000.0
                    nullable: true
                    type: integer
                  tls:
                    default:
                      caLifetime: 5y
                      keyAlgorithm: EcdsaP256
                      leafLifetime: 90d
                      minimumVersion: TLSv1.3
                      nodeLeafLifetime: 1y
                      renewBefore: 30d
                      trustOverlap: 7d
                    description: Certificates of the cluster.
                    properties:
                      caLifetime:
                        default: 5y
                        description: How long the CAs of the operator are valid.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      caSecretAlias:
                        description: |-
                          Name of another Secret with the cluster CA as `ca.crt`, `ca.p12` and `ca.password`, for applications that mount the Secret of
                          a former cluster. The operator writes it once no Secret of somebody else has the name.
                        maxLength: 200
                        minLength: 1
                        nullable: true
                        pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                        type: string
                      clientsAuthority:
                        description: "CA for certificates of users with type `Mtls`. Default: the operator creates and renews one."
                        nullable: true
                        properties:
                          renew:
                            description: |-
                              The operator renews its copy of the CA with the same name and key, because nothing else does. The CA must be self-signed,
                              with only an organisation and a common name, as those of Strimzi are.
                            type: boolean
                          secretName:
                            description: |-
                              Secret in the same namespace, as cert-manager writes it for a `Certificate` with `isCA`: `tls.crt`, `tls.key`, and
                              `ca.crt` if another CA has signed it. The operator reads it every five minutes.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                      clusterAuthority:
                        description: "CA for certificates of nodes and listeners. Default: the operator creates and renews one."
                        nullable: true
                        properties:
                          renew:
                            description: |-
                              The operator renews its copy of the CA with the same name and key, because nothing else does. The CA must be self-signed,
                              with only an organisation and a common name, as those of Strimzi are.
                            type: boolean
                          secretName:
                            description: |-
                              Secret in the same namespace, as cert-manager writes it for a `Certificate` with `isCA`: `tls.crt`, `tls.key`, and
                              `ca.crt` if another CA has signed it. The operator reads it every five minutes.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                      keyAlgorithm:
                        default: EcdsaP256
                        description: Algorithm of private keys.
                        enum:
                        - EcdsaP256
                        - EcdsaP384
                        - Rsa3072
                        - Rsa4096
                        type: string
                      leafLifetime:
                        default: 90d
                        description: >-
                          How long certificates of users, and those that brokers show to clients, are
                          valid.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      minimumVersion:
                        default: TLSv1.3
                        description: Oldest version of TLS that brokers accept.
                        enum:
                        - TLSv1.2
                        - TLSv1.3
                        type: string
                      nodeLeafLifetime:
                        default: 1y
                        description: |-
                          How long certificates between nodes are valid. Kafka reads them only when it starts. The operator renews them after half
                          of this time, and a node uses the new one after its next restart.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      renewBefore:
                        default: 30d
                        description: The operator renews a certificate when it expires in less than this time.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                      trustOverlap:
                        default: 7d
                        description: >-
                          How long both CAs are trusted while the operator replaces one. Clients must
                          read the new CA in this time.
                        maxLength: 12
                        pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                        type: string
                    type: object
                type: object
              services:
                description: More labels and annotations of all Services. A change needs no restart.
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
              teams:
                description: |-
                  Other namespaces that may have topics and users of this cluster. Removing a team revokes the access of its users, and
                  deletes no topic.
                items:
                  description: >-
                    A namespace, and the names in Kafka that it owns. The prefixes of two teams
                    must not overlap.
                  properties:
                    budget:
                      description: >-
                        What a team may declare in all. A resource that would exceed it is rejected.
                        Lowering it takes nothing away.
                      nullable: true
                      properties:
                        consumerByteRate:
                          anyOf:
                          - {}
                          - {}
                          description: >-
                            Sum of this quota of the team's users, in bytes per second from one broker.
                            Each user then needs the quota.
                          maxLength: 32
                          nullable: true
                          x-kubernetes-int-or-string: true
                        partitions:
                          description: Partitions of the team's topics, each counted once for each of its replicas.
                          format: int32
                          maximum: 100000000.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        producerByteRate:
                          anyOf:
                          - {}
                          - {}
                          description: >-
                            Sum of this quota of the team's users, in bytes per second to one broker. Each
                            user then needs the quota.
                          maxLength: 32
                          nullable: true
                          x-kubernetes-int-or-string: true
                        retainedBytes:
                          anyOf:
                          - {}
                          - {}
                          description: "`retention.bytes` and `segment.bytes` of all these replicas. Each topic then needs `retention.bytes`."
                          maxLength: 32
                          nullable: true
                          x-kubernetes-int-or-string: true
                      type: object
                    groupPrefixes:
                      description: >-
                        It may grant the consumer groups and transactional ids that begin with one of
                        these.
                      items:
                        maxLength: 200
                        minLength: 1
                        pattern: ^[a-zA-Z0-9][-._a-zA-Z0-9]*$
                        type: string
                      maxItems: 32
                      type: array
                    listeners:
                      description: "Listeners that the NetworkPolicy opens to its pods, besides their `allowedPeers`. Default: all."
                      items:
                        maxLength: 15
                        minLength: 1
                        pattern: ^[a-z][a-z0-9]*$
                        type: string
                      maxItems: 32
                      type: array
                    namespace:
                      description: Name of the namespace. The operator must watch it.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    readableTopics:
                      description: Topics of others for which it may grant Read, Describe and DescribeConfigs.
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
                      maxItems: 100
                      type: array
                    topicPrefixes:
                      description: >-
                        The team may create, change, delete and grant the topics that begin with one of
                        these, also existing ones.
                      items:
                        maxLength: 200
                        minLength: 1
                        pattern: ^[a-zA-Z0-9][-._a-zA-Z0-9]*$
                        type: string
                      maxItems: 32
                      type: array
                    userPrefixes:
                      description: >-
                        The names of its users in Kafka must begin with one of these. The
                        ServiceAccounts of its namespace need none.
                      items:
                        maxLength: 60
                        minLength: 1
                        pattern: ^[a-zA-Z0-9][-._a-zA-Z0-9]*$
                        type: string
                      maxItems: 32
                      type: array
                  required:
                  - namespace
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - namespace
                x-kubernetes-list-type: map
              tieredStorage:
                description: |-
                  Lets topics with `remote.storage.enable` keep older records in a bucket. It needs `monitoring.jmxExporter`. A change of the
                  plugin, its settings or its Secrets restarts the brokers one at a time.
                nullable: true
                properties:
                  allowedChanges:
                    description: |-
                      Keys of `config` that an edit may change although uploaded segments depend on them, such as the bucket's name. List
                      one only after you have copied the objects, and remove it afterwards.
                    items:
                      maxLength: 200
                      minLength: 1
                      type: string
                    maxItems: 16
                    type: array
                  caSecretName:
                    description: |-
                      Secret whose `ca.crt` has the private CA of the bucket. The brokers' JVM trusts it in addition to the CAs of its image.
                      Kafka's listeners don't.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    type: string
                  cacheSize:
                    anyOf:
                    - {}
                    - {}
                    description: >-
                      Gives each broker an `emptyDir` volume of this size at
                      `/var/lib/kafka/plugin-cache`, for the plugin's cache.
                    maxLength: 32
                    nullable: true
                    x-kubernetes-int-or-string: true
                  className:
                    description: The plugin's class that implements Kafka's `RemoteStorageManager`.
                    maxLength: 256
                    minLength: 1
                    pattern: ^[A-Za-z_][A-Za-z0-9_.$]*$
                    type: string
                  config:
                    additionalProperties:
                      maxItems: 0
                      maxLength: 4096
                      maxProperties: 0
                      x-kubernetes-preserve-unknown-fields: true
                    description: Settings of the plugin, without the prefix `rsm.config.`.
                    maxProperties: 128
                    type: object
                  egress:
                    description: "Where the brokers may connect to: the bucket, and the server of the plugin's archives."
                    items:
                      description: TCP connections that a NetworkPolicy allows.
                      properties:
                        ports:
                          description: Ports. For a Service, those of its pods.
                          items:
                            format: int32
                            maximum: 65535.0
                            minimum: 1.0
                            type: integer
                          maxItems: 32
                          minItems: 1
                          type: array
                        to:
                          description: "Pods or networks. Default: any address."
                          items:
                            description: "A NetworkPolicy peer: pods by label, optionally in namespaces by label, or addresses."
                            properties:
                              ipBlock:
                                description: Range of IP addresses outside of this Kubernetes cluster.
                                nullable: true
                                properties:
                                  cidr:
                                    description: >-
                                      cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                      or "2001:db8::/64"
                                    type: string
                                  except:
                                    description: >-
                                      except is a slice of CIDRs that should not be included within an IPBlock Valid
                                      examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                      if they are outside the cidr range
                                    items:
                                      type: string
                                    type: array
                                required:
                                - cidr
                                type: object
                              namespaceSelector:
                                description: "Labels of their namespaces. Default: the same namespace."
                                nullable: true
                                properties:
                                  matchExpressions:
                                    description: >-
                                      matchExpressions is a list of label selector requirements. The requirements are
                                      ANDed.
                                    items:
                                      description: >-
                                        A label selector requirement is a selector that contains values, a key, and an
                                        operator that relates the key and values.
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: >-
                                            operator represents a key's relationship to a set of values. Valid operators
                                            are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: >-
                                            values is an array of string values. If the operator is In or NotIn, the values
                                            array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                            array must be empty. This array is replaced during a strategic merge patch.
                                          items:
                                            type: string
                                          type: array
                                      required:
                                      - key
                                      - operator
                                      type: object
                                    type: array
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    description: >-
                                      matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                      matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                      "key", the operator is "In", and the values array contains only "value". The
                                      requirements are ANDed.
                                    type: object
                                type: object
                              podSelector:
                                description: Labels of the pods.
                                nullable: true
                                properties:
                                  matchExpressions:
                                    description: >-
                                      matchExpressions is a list of label selector requirements. The requirements are
                                      ANDed.
                                    items:
                                      description: >-
                                        A label selector requirement is a selector that contains values, a key, and an
                                        operator that relates the key and values.
                                      properties:
                                        key:
                                          description: key is the label key that the selector applies to.
                                          type: string
                                        operator:
                                          description: >-
                                            operator represents a key's relationship to a set of values. Valid operators
                                            are In, NotIn, Exists and DoesNotExist.
                                          type: string
                                        values:
                                          description: >-
                                            values is an array of string values. If the operator is In or NotIn, the values
                                            array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                            array must be empty. This array is replaced during a strategic merge patch.
                                          items:
                                            type: string
                                          type: array
                                      required:
                                      - key
                                      - operator
                                      type: object
                                    type: array
                                  matchLabels:
                                    additionalProperties:
                                      type: string
                                    description: >-
                                      matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                      matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                      "key", the operator is "In", and the values array contains only "value". The
                                      requirements are ANDed.
                                    type: object
                                type: object
                            type: object
                          maxItems: 32
                          minItems: 1
                          type: array
                      required:
                      - ports
                      type: object
                    maxItems: 16
                    type: array
                  metricsDomain:
                    description: |-
                      JMX domain of the plugin's metrics, such as `aiven.kafka.server.tieredstorage`. The brokers export the MBeans of all
                      domains that begin with it, except those of single partitions.
                    maxLength: 128
                    minLength: 1
                    nullable: true
                    pattern: ^[A-Za-z][-.A-Za-z0-9_]*$
                    type: string
                  plugin:
                    description: >-
                      The jars of the storage manager. They run in the brokers, with all their
                      permissions.
                    properties:
                      archives:
                        description: |-
                          Files to download: `.tar.gz`, `.tar` and `.zip` are unpacked, `.jar` is kept as it is. Each broker keeps them on its
                          first volume.
                        items:
                          properties:
                            sha512:
                              description: Checksum of the file, as `sha512sum` prints it.
                              maxLength: 128
                              minLength: 128
                              pattern: ^[0-9a-fA-F]+$
                              type: string
                            url:
                              description: Address of the file, `https://…` or `http://…`, without a user or password.
                              maxLength: 1024
                              minLength: 8
                              pattern: ^https?://[^\s/@]+/[^\s]+$
                              type: string
                          required:
                          - sha512
                          - url
                          type: object
                        maxItems: 100
                        minItems: 1
                        type: array
                      directory:
                        description: >-
                          Directory of the image with the jars. From `/`, only the jars directly in it
                          are copied.
                        maxLength: 256
                        minLength: 1
                        nullable: true
                        type: string
                      image:
                        description: Image from which the plugin is copied, best by digest. It needs no shell.
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: a plugin needs either archives or image
                      rule: has(self.image) != has(self.archives)
                    - message: directory is required with image, and not allowed without it
                      rule: has(self.image) == has(self.directory)
                  secrets:
                    description: |-
                      Secrets in the same namespace that `config` may use: a value as `${secret:NAME:KEY}`, a file as
                      `/etc/kafka/tiered-storage/secrets/NAME/KEY`.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                      type: string
                    maxItems: 8
                    type: array
                  serviceAccountName:
                    description: |-
                      ServiceAccount of the brokers, for a cloud's workload identity. The operator's chart must list it in
                      `admissionPolicies.serviceAccounts`.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                required:
                - className
                - plugin
                type: object
              tuning:
                default:
                  flush:
                    acknowledgeCost: false
                  jvm:
                    heap: auto
                  os: {}
                  profile: Balanced
                description: Broker settings, JVM and kernel settings.
                properties:
                  config:
                    additionalProperties:
                      maxItems: 0
                      maxLength: 4096
                      maxProperties: 0
                      x-kubernetes-preserve-unknown-fields: true
                    description: |-
                      Other broker settings. Numbers and booleans need no quotes. Settings that could weaken the cluster are rejected, and so
                      are those that contradict another field, such as `highAvailability.replicationFactor`.
                    maxProperties: 100
                    type: object
                  flush:
                    default:
                      acknowledgeCost: false
                    description: >-
                      Explicit flushes (`log.flush.*`). Kafka's durability comes from replication;
                      each flush blocks appends.
                    properties:
                      acknowledgeCost:
                        default: false
                        description: >-
                          Must be true if `config` has `log.flush.interval.messages` or
                          `log.flush.interval.ms`.
                        type: boolean
                    type: object
                  jvm:
                    default:
                      heap: auto
                    description: JVM of the Kafka nodes.
                    properties:
                      heap:
                        default: auto
                        description: "`auto` (a quarter of the memory limit, at most 6 GiB), or a size such as `4g`."
                        maxLength: 12
                        minLength: 1
                        pattern: ^(auto|[1-9][0-9]*[mg])$
                        type: string
                      options:
                        description: >-
                          More JVM options. A garbage collector here replaces the default one. Options
                          that run code are rejected.
                        items:
                          maxLength: 256
                          minLength: 2
                          type: string
                        maxItems: 32
                        type: array
                        x-kubernetes-validations:
                        - messageExpression: "self.filter(k, ['-javaagent', '-agentlib', '-agentpath', '-Xrun', '-Xdebug', '-Xbootclasspath', '-Xmx', '-Xms', '-Xloggc', '-XX:OnError', '-XX:OnOutOfMemoryError', '-XX:Flags', '-XX:VMOptionsFile', '-XX:HeapDumpPath', '-XX:ErrorFile', '-XX:SharedArchiveFile', '-XX:MaxHeapSize', '-XX:InitialHeapSize', '-Dcom.sun.management', '-Dorg.apache.kafka', '-Djava.class.path', '-Djava.library.path', '-Djava.security', '-Djava.system.class.loader', '-Djavax.net.ssl', '-Dlog4j', '-Djdk.'].exists(refused, k.startsWith(refused)))[0] + ' runs code, opens a port or undoes a safety setting, which is not allowed: remove it, and set the heap by tuning.jvm.heap'"
                          rule: "!self.exists(k, ['-javaagent', '-agentlib', '-agentpath', '-Xrun', '-Xdebug', '-Xbootclasspath', '-Xmx', '-Xms', '-Xloggc', '-XX:OnError', '-XX:OnOutOfMemoryError', '-XX:Flags', '-XX:VMOptionsFile', '-XX:HeapDumpPath', '-XX:ErrorFile', '-XX:SharedArchiveFile', '-XX:MaxHeapSize', '-XX:InitialHeapSize', '-Dcom.sun.management', '-Dorg.apache.kafka', '-Djava.class.path', '-Djava.library.path', '-Djava.security', '-Djava.system.class.loader', '-Djavax.net.ssl', '-Dlog4j', '-Djdk.'].exists(refused, k.startsWith(refused)))"
                    type: object
                  os:
                    default: {}
                    description: "Kernel settings. Settings of the whole Kubernetes node can't be set here: use the chart `productionkafka-node-tuning`."
                    properties:
                      requireMaxMapCount:
                        description: |-
                          Kafka starts only on Kubernetes nodes whose `vm.max_map_count` is at least this. Each segment needs two maps; the
                          kernel's default of 65530 is enough for about 30000 segments.
                        format: int64
                        maximum: 16777216.0
                        minimum: 65530.0
                        nullable: true
                        type: integer
                      sysctls:
                        additionalProperties:
                          maxItems: 0
                          maxLength: 4096
                          maxProperties: 0
                          x-kubernetes-preserve-unknown-fields: true
                        description: >-
                          Sysctls of each pod that Kubernetes considers safe, for example
                          `net.ipv4.tcp_rmem`.
                        maxProperties: 16
                        type: object
                    type: object
                  partitioner:
                    description: |-
                      The partitioner for librdkafka in the Secrets of all users: `Murmur2` as in Java, or librdkafka's own `Crc32`. Changing it
                      moves keys to other partitions, so set it only for a cluster that gets the topics of another one. Without it, each Secret
                      keeps its own, and a new cluster has `Murmur2`.
                    enum:
                    - Crc32
                    - Murmur2
                    - null
                    nullable: true
                    type: string
                  profile:
                    default: Balanced
                    description: |-
                      Default settings of brokers and applications. `Balanced`: threads by the number of cores. `Throughput`: more threads and
                      larger buffers. `Latency`: more replica fetchers. `Reference`: fixed numbers for brokers of any size. `config` overrides
                      the profile.
                    enum:
                    - Balanced
                    - Throughput
                    - Latency
                    - Reference
                    type: string
                type: object
              upgrade:
                default:
                  finalize: Automatic
                  knownVulnerabilities: Report
                  soak: 24h
                description: >-
                  How an upgrade of Kafka ends. You can go back to the previous version until the
                  feature levels are finalised.
                properties:
                  finalize:
                    default: Automatic
                    description: |-
                      `Automatic`: after the soak, the operator raises `metadata.version` and the other features to the levels of the version.
                      `Manual`: you do it, with `kafka-features.sh`.
                    enum:
                    - Automatic
                    - Manual
                    type: string
                  knownVulnerabilities:
                    default: Report
                    description: "What to do about a version with published vulnerabilities: `Report` it in the condition `Upgradeable`, or `Refuse` it."
                    enum:
                    - Report
                    - Refuse
                    type: string
                  soak:
                    default: 24h
                    description: >-
                      How long all nodes run the new version before the operator raises feature
                      levels.
                    maxLength: 12
                    pattern: ^[1-9][0-9]{0,9}(s|m|h|d|y)$
                    type: string
                type: object
              version:
                default: "4.4.0"
                description: |-
                  Version of Kafka, for example 4.4.0. Default: a new cluster gets the newest version without known vulnerabilities and
                  keeps it. A newer patch release than the operator knows needs `image`.
                maxLength: 12
                minLength: 5
                pattern: ^4\.[0-9]{1,3}\.[0-9]{1,3}$
                type: string
            required:
            - listeners
            - nodePools
            type: object
            x-kubernetes-validations:
            - message: "nodePools with the role Controller need 1, 3, 5 or 7 replicas together: an even number tolerates no more failures than one fewer"
              rule: >-
                self.nodePools.filter(p, 'Controller' in p.roles).map(p, p.replicas).sum() in
                [1, 3, 5, 7]
            - message: at least one pool must have the role Broker
              rule: self.nodePools.exists(p, 'Broker' in p.roles)
            - message: "highAvailability.replicationFactor is above the number of brokers: lower it or add replicas to a pool with the role Broker"
              rule: >-
                self.nodePools.filter(p, 'Broker' in p.roles).map(p, p.replicas).sum() >=
                self.highAvailability.replicationFactor
            - message: two listeners have the same port
              rule: self.listeners.all(l, self.listeners.exists_one(m, m.port == l.port))
          status:
            default:
              observedGeneration: -1
            nullable: true
            properties:
              applications:
                description: >-
                  Applications that keep failing to log in, or that a quota keeps delaying.
                  Absent if there is nothing to report.
                nullable: true
                properties:
                  failedLogins:
                    description: Clients that keep failing to log in. At most 20, the oldest first.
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
                  throttled:
                    description: Users that a quota keeps delaying. At most 20, the oldest first.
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
                  unknownLogins:
                    description: Brokers that count failed logins, but whose log doesn't say whose.
                    items:
                      format: int32
                      type: integer
                    type: array
                  unknownThrottling:
                    description: Brokers that report throttled users only after their next restart.
                    items:
                      format: int32
                      type: integer
                    type: array
                type: object
              brokerLoad:
                description: >-
                  Ready brokers whose load is above `monitoring.thresholds`, or unknown. Needs
                  `monitoring.jmxExporter`.
                nullable: true
                properties:
                  networkBusy:
                    description: Ids of the brokers above `networkPercent`.
                    items:
                      format: int32
                      type: integer
                    type: array
                  slowRequests:
                    description: >-
                      Ids of the brokers above `requestP99Milliseconds`. If the probe finds the
                      broker that they wait for, only that one.
                    items:
                      format: int32
                      type: integer
                    type: array
                  unknown:
                    description: Ids of the brokers whose metrics the operator can't read.
                    items:
                      format: int32
                      type: integer
                    type: array
                type: object
              brokers:
                description: Ready and desired brokers, for example `3/3`.
                nullable: true
                type: string
              capacity:
                description: How full the volumes are, and what is missing for the workload.
                nullable: true
                properties:
                  daysUntilFull:
                    description: |-
                      Days until the first volume is full, given the write rates, retention and `maxSize`. Absent if unknown or more than
                      180. More than 70 days are rounded to weeks.
                    format: int32
                    nullable: true
                    type: integer
                  fullestPercent:
                    description: How full the fullest volume of all brokers is, in percent.
                    format: int32
                    nullable: true
                    type: integer
                  imbalance:
                    description: By how much the busiest broker exceeds its fair share.
                    nullable: true
                    properties:
                      bytesIn:
                        description: Bytes from producers and from other brokers, in the last hour.
                        format: int32
                        nullable: true
                        type: integer
                      bytesOut:
                        description: Bytes to consumers and to other brokers, in the last hour.
                        format: int32
                        nullable: true
                        type: integer
                      disk:
                        description: Bytes of replicas. A broker's share follows from the size of its volumes.
                        format: int32
                        nullable: true
                        type: integer
                    type: object
                  largestTopics:
                    description: >-
                      The ten topics that use the most disk space, with their replicas. Topics below
                      one percent aren't listed.
                    items:
                      properties:
                        percent:
                          description: Share of all volumes, in percent, rounded down.
                          format: int32
                          type: integer
                        topic:
                          description: Name of the topic.
                          type: string
                      required:
                      - percent
                      - topic
                      type: object
                    type: array
                  producerByteRate:
                    description: "While `protectDisks` throttles writes: the bytes per second that each user may send to each broker."
                    format: int64
                    nullable: true
                    type: integer
                  shortages:
                    description: >-
                      What `spec.capacity.workload` needs and the cluster doesn't have.
                      `productionkafka capacity` shows the calculation.
                    items:
                      type: string
                    type: array
                  writes:
                    description: "`Throttled` or `Denied` while `protectDisks` limits writes, otherwise `Open`. Absent with `protectDisks: false`."
                    enum:
                    - Open
                    - Throttled
                    - Denied
                    - null
                    nullable: true
                    type: string
                type: object
              cause:
                description: The cause of `nextAction` in one word, for programs.
                nullable: true
                type: string
              certificateProblems:
                description: >-
                  The parts of the message of `CertificatesValid`, while the certificate of a
                  listener is missing a name.
                nullable: true
                properties:
                  missingNames:
                    description: >-
                      One message for each such listener. Clients that check host names can't connect
                      to it.
                    items:
                      type: string
                    type: array
                  others:
                    description: What else is wrong with certificates.
                    nullable: true
                    type: string
                required:
                - missingNames
                type: object
              clusterId:
                description: Kafka's id of the cluster.
                nullable: true
                type: string
              conditions:
                description: "Conditions: `Ready`, `Reconciling`, `Stalled` and others."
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
              dataLoss:
                description: The losses of records or topics, until they are acknowledged.
                nullable: true
                properties:
                  entries:
                    description: The losses, the certain ones first. There are at most 50 for each reason.
                    items:
                      description: A loss in one topic.
                      properties:
                        certain:
                          description: If it is false, only the producers can tell whether records are missing.
                          type: boolean
                        offsets:
                          description: The offsets that are lost at least.
                          nullable: true
                          properties:
                            first:
                              description: The first lost offset.
                              format: int64
                              type: integer
                            last:
                              description: The last offset that is known to be lost.
                              format: int64
                              type: integer
                          required:
                          - first
                          - last
                          type: object
                        partitions:
                          description: >-
                            The partitions. Absent if the whole topic is lost, or if there are more than
                            100.
                          items:
                            format: int32
                            type: integer
                          type: array
                        reason:
                          description: What the operator has noticed.
                          enum:
                          - TopicLost
                          - LogTruncated
                          - NewVolume
                          - UncleanElection
                          type: string
                        topic:
                          description: Name of the topic, or its id if Kafka hasn't described it.
                          type: string
                      required:
                      - certain
                      - reason
                      - topic
                      type: object
                    type: array
                  hasMore:
                    description: There are more losses than entries. The operator's log has them.
                    type: boolean
                  message:
                    description: The entries as a sentence.
                    type: string
                  noticedAt:
                    description: When the operator noticed the last one (RFC 3339).
                    format: date-time
                    type: string
                required:
                - message
                - noticedAt
                type: object
              exceptions:
                description: Listeners without TLS or login, and `autoCreateTopics`.
                items:
                  description: An exception that is in force.
                  properties:
                    allows:
                      description: What it allows.
                      enum:
                      - NoTls
                      - NoLogin
                      - NoTlsAndNoLogin
                      - AutoCreateTopics
                      type: string
                    connections:
                      description: |-
                        Open connections to the listener, read from the brokers every two minutes. Absent if that is unknown, for example
                        without `monitoring.jmxExporter`.
                      format: int32
                      nullable: true
                      type: integer
                    expired:
                      description: That day has passed.
                      type: boolean
                    lastUsed:
                      description: >-
                        The last day, in UTC, on which a client may have been connected to the
                        listener, however briefly.
                      nullable: true
                      type: string
                    listener:
                      description: Name of the listener. Absent for `autoCreateTopics`.
                      nullable: true
                      type: string
                    removed:
                      description: The spec doesn't have it any more, but not every broker has restarted since.
                      type: boolean
                    until:
                      description: Its last day.
                      type: string
                  required:
                  - allows
                  - until
                  type: object
                type: array
              finalizedFeatures:
                description: Finalised feature levels, as `name=level`.
                items:
                  type: string
                type: array
              kafkaVersion:
                description: Version that all nodes run.
                nullable: true
                type: string
              lagUnknown:
                description: Why `laggingGroups` may be incomplete or old.
                nullable: true
                type: string
              laggingGroups:
                description: |-
                  Consumer groups whose lag is above `monitoring.thresholds`, that lose records to retention, or that wait for a
                  transaction, at most 10. The metrics have the exact lag.
                items:
                  properties:
                    deletedUnread:
                      description: Records after its committed offsets that Kafka has deleted.
                      format: int64
                      nullable: true
                      type: integer
                    expiresAt:
                      description: >-
                        From when `retention.ms` may delete an unread record (RFC 3339). Absent if
                        `retention.bytes` comes first.
                      nullable: true
                      type: string
                    expiring:
                      description: Its unread records have used up 80 % of `retention.ms` or `retention.bytes`.
                      type: boolean
                    group:
                      description: Name of the group, at most 249 characters of it.
                      type: string
                    moreThan:
                      description: >-
                        The highest threshold that its lag is above, in records. 0 if the group is
                        listed for another reason.
                      format: int64
                      type: integer
                    oldestUnreadAt:
                      description: |-
                        The timestamp of its oldest unread record (RFC 3339). While the group reads, it is only renewed when the age has
                        changed by a tenth.
                      nullable: true
                      type: string
                    waitingSince:
                      description: >-
                        Since when the transaction that it waits for is open (RFC 3339), from five
                        minutes on.
                      nullable: true
                      type: string
                  required:
                  - group
                  - moreThan
                  type: object
                type: array
              listeners:
                description: How clients reach each listener.
                items:
                  properties:
                    bootstrapServers:
                      description: "`host:port` for `bootstrap.servers`."
                      type: string
                    certificateAuthority:
                      description: >-
                        Secret whose key `ca.crt` has the CA that clients must trust. Empty if they
                        trust the CAs of their system.
                      type: string
                    name:
                      description: Name of the listener.
                      type: string
                  required:
                  - bootstrapServers
                  - certificateAuthority
                  - name
                  type: object
                type: array
              loggers:
                description: Loggers whose levels the operator has set.
                items:
                  type: string
                type: array
              lostAliases:
                description: >-
                  Those of `pendingAliases` that led to this cluster before. Their clients may
                  now write to another cluster.
                items:
                  type: string
                type: array
              metadataVersion:
                description: Finalised level of `metadata.version`, for example 30 (4.3-IV0).
                format: int32
                nullable: true
                type: integer
              nextAction:
                description: What the operator does next, or what it waits for and why.
                nullable: true
                type: string
              nodes:
                description: >-
                  Kafka nodes, at most 100. In a larger cluster, brokers that run and are up to
                  date are left out first.
                items:
                  properties:
                    id:
                      description: Node id.
                      format: int32
                      type: integer
                    leaving:
                      description: The broker is being decommissioned.
                      type: boolean
                    load:
                      description: The load of a broker. 100 is its fair share.
                      nullable: true
                      properties:
                        bytesIn:
                          description: Bytes from producers and from other brokers, in the last hour.
                          format: int32
                          nullable: true
                          type: integer
                        bytesOut:
                          description: Bytes to consumers and to other brokers, in the last hour.
                          format: int32
                          nullable: true
                          type: integer
                        disk:
                          description: Bytes of replicas. A broker's share follows from the size of its volumes.
                          format: int32
                          nullable: true
                          type: integer
                      type: object
                    message:
                      description: Why the phase isn't `Running`.
                      nullable: true
                      type: string
                    pendingReasons:
                      description: Why the pod must restart. Empty if it runs what the resource asks for.
                      items:
                        type: string
                      type: array
                    phase:
                      description: "`Missing`, `Pending`, `Starting`, `Running`, `Fenced`, `Failing`, `Stopped` or `Hibernated`."
                      type: string
                    pod:
                      description: Name of the pod.
                      type: string
                    pool:
                      description: Pool of the node.
                      type: string
                    rack:
                      description: Failure domain of the node.
                      nullable: true
                      type: string
                    reason:
                      description: |-
                        For programs, if the node doesn't start: `Unschedulable`, `KubernetesNodeLost`, `VolumeFull`, `RecordsAtRisk`,
                        `BrokerAbsent` or `QuorumRecovering`.
                      nullable: true
                      type: string
                    revision:
                      description: Hash of the configuration that the pod runs.
                      nullable: true
                      type: string
                    roles:
                      description: "`Controller`, `Broker` or `Controller,Broker`."
                      type: string
                    volumes:
                      description: Volumes of the node.
                      items:
                        properties:
                          name:
                            description: Name of the volume.
                            type: string
                          size:
                            description: Its present size, as Kubernetes reports it.
                            nullable: true
                            type: string
                          usedPercent:
                            description: How full it is, in percent.
                            format: int32
                            nullable: true
                            type: integer
                        required:
                        - name
                        type: object
                      type: array
                  required:
                  - id
                  - phase
                  - pod
                  - pool
                  - roles
                  type: object
                type: array
              notReady:
                description: >-
                  KafkaTopics and KafkaUsers, also of teams, that are rejected or have waited for
                  two minutes. Absent if there are none.
                nullable: true
                properties:
                  examples:
                    description: "The first five with their reasons: those that are locked out first, and the teams' mistakes last."
                    items:
                      type: string
                    type: array
                  lockedOutUsers:
                    description: >-
                      Number of those users that have worked, and have lost their access by a change
                      of `spec.teams`.
                    format: int32
                    type: integer
                  rejectedOfTeams:
                    description: >-
                      Number of those topics and users in a team's namespace that are rejected, or
                      whose deletion waits for readers. They don't affect the cluster's health.
                    format: int32
                    nullable: true
                    type: integer
                  topics:
                    description: Number of KafkaTopics.
                    format: int32
                    type: integer
                  users:
                    description: Number of KafkaUsers.
                    format: int32
                    type: integer
                required:
                - lockedOutUsers
                - topics
                - users
                type: object
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                nullable: true
                type: integer
              outOfService:
                description: >-
                  The nodes of `spec.maintenance.outOfService`, and those that are returning to
                  service.
                items:
                  properties:
                    blockedBy:
                      description: Why the phase doesn't end by itself.
                      nullable: true
                      type: string
                    message:
                      description: What the phase waits for, or what the probe has found on a demoted broker.
                      nullable: true
                      type: string
                    node:
                      description: Node id.
                      format: int32
                      type: integer
                    phase:
                      description: "`Demoting`, `Demoted`, `Stopping`, `Stopped` or `Returning`."
                      type: string
                    since:
                      description: When the demotion, the stop or the return began.
                      type: string
                  required:
                  - node
                  - phase
                  - since
                  type: object
                type: array
              pendingAliases:
                description: Names in `bootstrapAliases` that a Service of somebody else still has.
                items:
                  type: string
                type: array
              probe:
                description: >-
                  What clients see, according to the operator's probe. Absent while the probe is
                  off, or no broker serves.
                nullable: true
                properties:
                  checkedListeners:
                    description: Listeners that have answered the probe.
                    items:
                      type: string
                    type: array
                  checksWrites:
                    description: The probe has written and read records.
                    type: boolean
                  cutOff:
                    description: >-
                      No listener of any broker answers while writes work, so the cause may be on the
                      probe's side.
                    type: boolean
                  failures:
                    description: Checks of running brokers that keep failing.
                    items:
                      properties:
                        brokers:
                          description: Ids of the brokers.
                          items:
                            format: int32
                            type: integer
                          type: array
                        detail:
                          description: The error of the first broker.
                          type: string
                        fault:
                          description: "`Dns`, `Connection`, `NoAnswer`, `Certificate`, `Login`, `NotReplicated` or `Error`."
                          type: string
                        listener:
                          description: Name of the listener. Absent if writes fail.
                          nullable: true
                          type: string
                      required:
                      - brokers
                      - detail
                      - fault
                      type: object
                    type: array
                  interruptions:
                    description: Present while short outages keep coming back.
                    nullable: true
                    properties:
                      badPercent:
                        description: Share of bad seconds in the last five minutes, rounded down to tens.
                        format: int32
                        type: integer
                      broker:
                        description: Id of the broker that nearly all of these failures have in common.
                        format: int32
                        nullable: true
                        type: integer
                    required:
                    - badPercent
                    type: object
                  outOfReach:
                    description: >-
                      Checks that fail only for the operator, because the broker answers clients or
                      other brokers meanwhile.
                    items:
                      properties:
                        brokers:
                          description: Ids of the brokers.
                          items:
                            format: int32
                            type: integer
                          type: array
                        detail:
                          description: The error of the first broker.
                          type: string
                        fault:
                          description: "`Dns`, `Connection`, `NoAnswer`, `Certificate`, `Login`, `NotReplicated` or `Error`."
                          type: string
                        listener:
                          description: Name of the listener. Absent if writes fail.
                          nullable: true
                          type: string
                      required:
                      - brokers
                      - detail
                      - fault
                      type: object
                    type: array
                  slowBroker:
                    description: Id of the broker for which writes wait.
                    format: int32
                    nullable: true
                    type: integer
                  uncheckedListeners:
                    description: >-
                      Listeners with an address that has never answered the probe, such as that of a
                      load balancer.
                    items:
                      type: string
                    type: array
                  unknown:
                    description: Why the results are missing or incomplete.
                    nullable: true
                    type: string
                type: object
              quorum:
                description: The metadata quorum.
                nullable: true
                properties:
                  emptyNodes:
                    description: "While there is no active controller: the nodes with both roles that have lost all their volumes."
                    items:
                      format: int32
                      type: integer
                    type: array
                  leaderEpoch:
                    description: Epoch of the quorum. It rises with every election.
                    format: int32
                    type: integer
                  leaderId:
                    description: Node id of the active controller. Absent if there is none.
                    format: int32
                    nullable: true
                    type: integer
                  observers:
                    description: Controllers that don't vote.
                    items:
                      properties:
                        caughtUp:
                          description: It has all committed records.
                          type: boolean
                        id:
                          description: Node id.
                          format: int32
                          type: integer
                      required:
                      - caughtUp
                      - id
                      type: object
                    type: array
                  survivors:
                    description: "While there is no active controller: where the log of each running controller ends, the longest first."
                    items:
                      description: End of the metadata log of one controller.
                      properties:
                        epoch:
                          description: Epoch of its last record.
                          format: int64
                          type: integer
                        highWatermark:
                          description: Offset up to which the controller knows the log to be committed.
                          format: int64
                          type: integer
                        id:
                          description: Node id.
                          format: int32
                          type: integer
                        logEndOffset:
                          description: Offset after its last record.
                          format: int64
                          type: integer
                      required:
                      - epoch
                      - highWatermark
                      - id
                      - logEndOffset
                      type: object
                    type: array
                  tolerates:
                    default: 0
                    description: How many more voters may be lost before there is no quorum.
                    format: int32
                    type: integer
                  voters:
                    default: []
                    description: Controllers that vote.
                    items:
                      properties:
                        caughtUp:
                          description: It has all committed records.
                          type: boolean
                        directoryId:
                          description: Id of the disk that votes.
                          type: string
                        id:
                          description: Node id.
                          format: int32
                          type: integer
                        lastCaughtUp:
                          description: When it last had all committed records, if it is behind now (RFC 3339).
                          format: date-time
                          nullable: true
                          type: string
                      required:
                      - caughtUp
                      - directoryId
                      - id
                      type: object
                    type: array
                required:
                - leaderEpoch
                type: object
              rebalance:
                description: Replicas that the operator moves between brokers. The last result stays.
                nullable: true
                properties:
                  answered:
                    description: Time of the last request that was completed (RFC 3339).
                    nullable: true
                    type: string
                  blockedBy:
                    description: What it waits for, at most 10 entries and a count.
                    items:
                      type: string
                    type: array
                  bytesLeft:
                    description: Bytes that are still to be copied.
                    format: int64
                    type: integer
                  bytesTotal:
                    description: Bytes to copy in all.
                    format: int64
                    type: integer
                  expected:
                    description: Expected end at the present pace (RFC 3339).
                    format: date-time
                    nullable: true
                    type: string
                  finished:
                    description: When it ended (RFC 3339).
                    format: date-time
                    nullable: true
                    type: string
                  goal:
                    description: What the operator moves replicas for.
                    enum:
                    - Spread
                    - Drain
                    - ReplicationFactor
                    type: string
                  leaving:
                    description: Brokers that are being decommissioned.
                    items:
                      format: int32
                      type: integer
                    type: array
                  notes:
                    description: >-
                      What a rebalance can't even out, such as a partition that is busier than a
                      broker's share.
                    items:
                      type: string
                    type: array
                  partitions:
                    description: Partitions that the operator is moving now, at most 200.
                    items:
                      type: string
                    type: array
                  percent:
                    description: Copied bytes in percent. 100 only if none are left.
                    format: int32
                    type: integer
                  phase:
                    description: Phase of the work.
                    enum:
                    - Moving
                    - Finished
                    - Starting
                    - Waiting
                    type: string
                  replicasLeft:
                    description: Replicas that are still to be copied.
                    format: int64
                    type: integer
                  replicasTotal:
                    description: Replicas to copy in all.
                    format: int64
                    type: integer
                  since:
                    description: When it began (RFC 3339).
                    format: date-time
                    type: string
                required:
                - bytesLeft
                - bytesTotal
                - goal
                - percent
                - phase
                - replicasLeft
                - replicasTotal
                - since
                type: object
              replication:
                description: Partitions of the whole cluster.
                nullable: true
                properties:
                  atMinIsr:
                    description: >-
                      Partitions that reject writes with `acks=all` after the loss of one more
                      replica.
                    format: int32
                    type: integer
                  brokersWithoutSpare:
                    description: >-
                      Brokers with a partition that has no more replicas than its minimum. `stop`
                      refuses them.
                    items:
                      format: int32
                      type: integer
                    type: array
                  isolatedLeader:
                    description: >-
                      A broker that is the only in-sync replica of its partitions, while their other
                      replicas follow other leaders.
                    format: int32
                    nullable: true
                    type: integer
                  offline:
                    description: Partitions without a leader.
                    format: int32
                    type: integer
                  partitions:
                    description: All partitions.
                    format: int32
                    type: integer
                  planned:
                    description: >-
                      Under-replicated partitions that take writes, and only miss brokers that are
                      stopped on request or returning.
                    format: int32
                    nullable: true
                    type: integer
                  preferredLeaderImbalance:
                    description: Partitions whose leader isn't the preferred one.
                    format: int32
                    type: integer
                  stalled:
                    description: Partitions whose leader hangs, according to the probe. They take no writes.
                    format: int32
                    nullable: true
                    type: integer
                  underMinIsr:
                    description: >-
                      Partitions with fewer in-sync replicas than `min.insync.replicas`. They reject
                      writes with `acks=all`.
                    format: int32
                    type: integer
                  underReplicated:
                    description: Partitions with fewer in-sync replicas than assigned.
                    format: int32
                    type: integer
                  worst:
                    description: Partitions with the fewest spare replicas, at most 10.
                    items:
                      properties:
                        inSync:
                          description: In-sync replicas.
                          format: int32
                          type: integer
                        minInSync:
                          description: "`min.insync.replicas` of the topic."
                          format: int32
                          type: integer
                        partition:
                          description: "`topic-partition`."
                          type: string
                        replicas:
                          description: Assigned replicas.
                          format: int32
                          type: integer
                      required:
                      - inSync
                      - minInSync
                      - partition
                      - replicas
                      type: object
                    type: array
                required:
                - atMinIsr
                - offline
                - partitions
                - preferredLeaderImbalance
                - underMinIsr
                - underReplicated
                type: object
              rollout:
                description: >-
                  Progress of restarts. Absent if there is nothing to report. The operator lists
                  a pod in `current` before it restarts it.
                nullable: true
                properties:
                  answered:
                    description: >-
                      Nodes whose new pod seems older than the request to restart it, because clocks
                      differ.
                    items:
                      description: A request to restart that is done.
                      properties:
                        asked:
                          description: Time of the request (RFC 3339).
                          format: date-time
                          type: string
                        node:
                          description: Node id.
                          format: int32
                          type: integer
                      required:
                      - asked
                      - node
                      type: object
                    type: array
                  blockedBy:
                    description: What the next restart waits for, at most 10 entries and a count.
                    items:
                      type: string
                    type: array
                  blockedReasons:
                    description: The reasons of the first entries of `blockedBy`, each in one word, for programs.
                    items:
                      type: string
                    type: array
                  canary:
                    description: The first pod of `current` is the first of its pool with the new configuration.
                    type: boolean
                  current:
                    description: Pods that are being replaced.
                    items:
                      description: A pod by its node and uid.
                      properties:
                        node:
                          description: Node id.
                          format: int32
                          type: integer
                        uid:
                          description: Uid of the pod.
                          type: string
                      required:
                      - node
                      - uid
                      type: object
                    type: array
                  currentSince:
                    description: When the operator decided to replace `current` (RFC 3339).
                    format: date-time
                    nullable: true
                    type: string
                  leadersElectedAt:
                    description: >-
                      When preferred leaders were last elected since that restart. Clients get time
                      to follow before the next step.
                    nullable: true
                    type: string
                  phase:
                    description: Phase of the rolling restart.
                    enum:
                    - Paused
                    - Settled
                    - Rolling
                    - Waiting
                    - Halted
                    - RestoringLeaders
                    type: string
                  proven:
                    description: Pools whose first node runs the new configuration.
                    items:
                      type: string
                    type: array
                  queue:
                    description: Nodes that wait for their restart, at most 10, the next first.
                    items:
                      format: int32
                      type: integer
                    type: array
                  restoreLeaders:
                    description: Pods restarted since the preferred leaders were restored.
                    type: boolean
                  since:
                    description: When the phase began (RFC 3339).
                    format: date-time
                    nullable: true
                    type: string
                  soaking:
                    description: >-
                      The broker that is observed for `maintenance.canarySoak` before the next node
                      restarts.
                    format: int32
                    nullable: true
                    type: integer
                  soakingSince:
                    description: Since when it leads its partitions again (RFC 3339).
                    format: date-time
                    nullable: true
                    type: string
                  target:
                    description: Hash of the configuration that all nodes should run.
                    nullable: true
                    type: string
                  updated:
                    description: >-
                      Nodes that have got the new configuration. If one of them crashes, the rolling
                      restart halts.
                    items:
                      format: int32
                      type: integer
                    type: array
                  waiting:
                    default: 0
                    description: Number of nodes that wait.
                    format: int32
                    type: integer
                required:
                - phase
                type: object
              tieredStorage:
                description: >-
                  The state of tiered storage. The condition `TieredStorageHealthy` sums it up,
                  and the metrics have the sizes.
                nullable: true
                properties:
                  hoursUntilFull:
                    description: "While there are problems: the whole hours until the first volume is full, at the present rate."
                    format: int32
                    nullable: true
                    type: integer
                  problems:
                    description: Uploads, reads and deletions that fail or hang, at most 10.
                    items:
                      type: string
                    type: array
                  topics:
                    description: Number of topics with `remote.storage.enable`.
                    format: int32
                    nullable: true
                    type: integer
                type: object
              unusedClaims:
                description: >-
                  PVCs that no node uses any more, at most 100. Only these can be deleted without
                  the annotation `allow-deletion`.
                items:
                  type: string
                type: array
              upgrade:
                description: Feature levels that are behind the version of Kafka.
                nullable: true
                properties:
                  message:
                    description: When the operator raises it, or why not.
                    nullable: true
                    type: string
                  next:
                    description: >-
                      The next level to raise, such as `metadata.version from 30 to 33`. Absent if
                      there is none.
                    nullable: true
                    type: string
                  since:
                    description: Since when all nodes run it (RFC 3339).
                    format: date-time
                    type: string
                  unrequested:
                    description: >-
                      The resource was created with the default version over volumes of an older
                      Kafka, so the operator raises no level.
                    type: boolean
                  version:
                    description: Version that all nodes run.
                    type: string
                required:
                - since
                - version
                type: object
            type: object
        required:
        - spec
        title: ProductionKafka
        type: object
        x-kubernetes-validations:
        - message: "metadata.name can have at most 30 characters: pod, Service and StatefulSet names are formed from it"
          rule: size(self.metadata.name) <= 30
        - message: "metadata.name must start with a letter and hold only a-z, 0-9 and '-': Service names are formed from it"
          rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}
