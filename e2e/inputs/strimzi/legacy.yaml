# An older installation, with much that has no equivalent.
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: legacy}
spec:
  kafka:
    version: 3.7.0
    replicas: 4
    rack: {topologyKey: topology.kubernetes.io/zone}
    storage: {type: persistent-claim, size: 500Gi, class: fast, deleteClaim: true}
    resources: {requests: {memory: 8Gi}, limits: {memory: 8Gi}}
    jvmOptions: {-Xms: 2G, -Xmx: 2G, -XX: {OnError: reboot}, javaSystemProperties: [{name: user.timezone, value: UTC}]}
    listeners:
    - {name: open, port: 19092, type: internal, tls: false, networkPolicyPeers: [{namespaceSelector: {}}]}
    - {name: web, port: 9093, type: ingress, tls: true, authentication: {type: oauth, validIssuerUri: "https://id.example"}}
    - name: partners
      port: 9094
      type: loadbalancer
      tls: true
      authentication: {type: tls}
      configuration:
        loadBalancerSourceRanges: [192.0.2.0/24]
        bootstrap: {loadBalancerIP: 192.0.2.7, annotations: {lb.example/internal: "true", external-dns.example/hostname: kafka.example}}
    authorization: {type: simple, superUsers: ["CN=root,O=example"]}
    config: {inter.broker.protocol.version: "3.7", unclean.leader.election.enable: true, log.retention.hours: 72}
    template:
      pod:
        tolerations: [{key: kafka, operator: Exists}]
        securityContext: {fsGroup: 0}
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {strimzi.io/name: legacy-kafka}}}
      kafkaContainer: {env: [{name: KAFKA_OPTS, value: -Dx=y}, {name: TZ, value: UTC}]}
  zookeeper: {replicas: 3, storage: {type: ephemeral}}
  cruiseControl: {}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: offsets, labels: {strimzi.io/cluster: legacy}}
spec: {topicName: __consumer_offsets, partitions: 50}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: clicks, labels: {strimzi.io/cluster: legacy}}
spec: {topicName: Web_Clicks, partitions: 6, replicas: 2, config: {message.format.version: "2.8", min.cleanable.dirty.ratio: 0.1}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: pipes, labels: {strimzi.io/cluster: legacy}}
spec:
  authentication: {type: scram-sha-512}
  quotas: {producerByteRate: 1024}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: "*"}, operation: All, host: "*"}
    - {resource: {type: topic, name: salaries}, operation: Read, type: deny, host: 192.0.2.9}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: misspelt, labels: {strimzi.io/cluster: legacy}}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: salaries}, operation: Read, type: denied}]}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnect
metadata: {name: pipes}
spec:
  bootstrapServers: legacy-kafka-bootstrap:19092
  authentication: {type: scram-sha-512, username: pipes}
  config: {group.id: pipes, config.providers: secrets, offset.flush.interval.ms: 5000}
  build:
    output: {type: docker}
    plugins:
    - {name: unchecked, artifacts: [{type: jar, url: "https://files.example/a.jar"}]}
    - name: my_sink
      artifacts:
      - type: tgz
        url: https://files.example/sink.tar.gz
        sha512sum: abababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababababab
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata: {name: lake, labels: {strimzi.io/cluster: pipes}}
spec: {class: example.Sink, tasksMax: 2, config: {password: "${secrets:kafka/lake:password}", token: "${env:TOKEN}", table: "${topic}"}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaMirrorMaker2
metadata: {name: copies}
spec:
  connectCluster: here
  clusters:
  - {alias: here, bootstrapServers: "legacy-kafka-bootstrap.kafka.svc:19092"}
  - {alias: west, bootstrapServers: "west.example:9092"}
  - alias: east
    bootstrapServers: a.example:9093,b.example:9093
    tls: {trustedCertificates: [{secretName: east-ca, certificate: root.pem}]}
    authentication: {type: plain, username: copier, passwordSecret: {secretName: east, password: key}}
  mirrors:
  - {sourceCluster: east, targetCluster: here, topicsPattern: 'orders|pay\..*', sourceConnector: {tasksMax: 4}}
  - {sourceCluster: west, targetCluster: here, topicsPattern: "logs-[0-9]+"}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaBridge
metadata: {name: http}
spec: {replicas: 1}
