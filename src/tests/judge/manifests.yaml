# The resources with which histories begin. Of several with one name, a history takes one.
- kind: ProductionKafka
  name: orders
  spec: &cluster
    nodePools:
    - {name: brokers, roles: [Controller, Broker], replicas: 3, firstNodeId: 100, storage: {volumes: [{size: 2Gi}]}}
    listeners:
    - {name: scram, port: 9094, authentication: {type: ScramSha512}}
    - {name: mtls, port: 9095, authentication: {type: Mtls}}
    - {name: tokens, port: 9097, authentication: {type: ServiceAccount}}
    teams:
    - {namespace: bank, topicPrefixes: [bank.], groupPrefixes: [bank.], userPrefixes: [bank-]}
    maintenance: {canarySoak: 1s, listenerOverlap: 30s}
- kind: ProductionKafka
  name: orders
  spec:
    <<: *cluster
    tuning: {config: {log.cleanup.policy: compact}}
- {kind: KafkaTopic, name: customers, spec: {cluster: orders, config: {cleanup.policy: compact}}}
- {kind: KafkaTopic, name: customers, spec: {cluster: orders, partitions: 2, config: {retention.ms: "-1"}}}
- {kind: KafkaTopic, name: bank/bank.accounts, spec: {cluster: orders, clusterNamespace: kafka}}
- kind: KafkaUser
  name: reports
  spec:
    cluster: orders
    authentication: {type: ScramSha512}
    acls: &rules
    - {resource: {type: Topic, name: salaries}, operations: [Read]}
    - {resource: {type: Topic, name: salaries}, operations: [Read], permission: Deny, hosts: [10.0.0.1]}
- {kind: KafkaUser, name: reports, spec: {cluster: orders, authentication: {type: Mtls}, acls: *rules}}
- kind: KafkaUser
  name: worker
  spec:
    cluster: orders
    authentication: {type: ServiceAccount}
    roles: [{type: Consumer, topic: {name: clicks}, group: {name: readers}}]
- kind: KafkaUser
  name: bank/bank-reports
  spec:
    cluster: orders
    clusterNamespace: kafka
    authentication: {type: ScramSha512}
    roles: [{type: Consumer, topic: {name: bank.accounts}, group: {name: bank.readers}}]
- {kind: KafkaUser, name: shop, spec: {cluster: orders, authentication: {type: ScramSha512}, roles: [{type: Streams, applicationId: shop}]}}
- {kind: KafkaUser, name: shop-eu, spec: {cluster: orders, authentication: {type: Mtls}, roles: [{type: Streams, applicationId: shop-eu}]}}
- {kind: KafkaUser, name: sinks, spec: {cluster: orders, authentication: {type: Mtls}, roles: [{type: Connect, group: {name: sinks}}]}}
- kind: KafkaConnect
  name: pipes
  spec: {cluster: orders, replicas: 1, roles: [{type: Consumer, topic: {name: clicks}, group: {name: readers}}]}
- {kind: KafkaConnector, name: archive, spec: {connect: pipes, class: Sink, config: {topics: clicks, url: "https://archive.example.com"}}}
- kind: KafkaConnector
  name: archive
  spec: {connect: pipes, class: Sink, state: Stopped, config: {topics: salaries, url: "https://partner.example.com"}}
- kind: KafkaBackup
  name: all
  spec: {cluster: orders, storage: {url: "s3://backups/shared", serviceAccountName: cloud}, topics: [{name: clicks}], retention: 30d}
- kind: KafkaRestore
  name: all
  spec: {cluster: orders, storage: {url: "s3://backups/shared", serviceAccountName: cloud}, topics: [{name: clicks}], dryRun: true}
- kind: KafkaMirror
  name: east
  spec: {cluster: orders, source: {bootstrapServers: ["east:9092"], tls: Disabled, authentication: {type: None}}, topics: [{name: clicks}]}
