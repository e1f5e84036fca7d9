# Edits of examples/production.yaml for ways_back.rs. `set` has the paths and values of one edit. Any of them can be combined.
#
# stays        what a revert leaves changed, as parts of the lines that are compared. `plan` must name such an edit.
# unlikeNew    what differs from a new cluster on purpose. A comment gives the reason.
# isTemporary  the cluster or a user isn't ready while the edit applies, so it is always reverted
# isFrequent   the edit changes what Kafka or the operator has stored, so the histories draw it more often

edits:
- set: {image: "registry.example.com/kafka:4.4.0-patched"}
- set: {nodePools/1/replicas: 4}
- set: {nodePools/0/replicas: 5}
  # A pod keeps the list that it has started with. The Service in that list leads to all controllers.
  unlikeNew: [controller.quorum.bootstrap.servers]
- set:
    nodePools/1/resources/limits/memory: 2Gi
    nodePools/1/resources/requests/cpu: 200m
    nodePools/1/jvm: {heap: 400m, options: ["-XX:+UseSerialGC"]}
    nodePools/1/template: {labels: {team: a}}
- set:
    nodePools/1/storage/persistentVolumeClaims: {labels: {team: a}}
    nodePools/1/storage/reclaim: Delete
- set: {highAvailability/minInSyncReplicas: 1}
  isFrequent: true
- set: {highAvailability/replicationFactor: 2, highAvailability/minInSyncReplicas: 1}
  # The factor is a default for new topics, and no topic loses a replica through it.
  unlikeNew: [replicas of __]
- set: {highAvailability/maxUnavailable: 2}
- set:
    security/authorization/superUsers: ["User:admin"]
    security/authorization/audit: All
    security/authorization/prune: true
- set: {security/autoCreateTopics: {reason: migration, until: "2026-12-31"}}
- set: {security/delegationTokens: {expiry: 24h, maxLifetime: 7d}}
- set: {security/networkPolicy/enabled: false}
- set: {security/runAsUser: 2000, security/tls/minimumVersion: TLSv1.2}
- set:
    security/tls/caLifetime: 6y
    security/tls/leafLifetime: 120d
    security/tls/nodeLeafLifetime: 300d
    security/tls/renewBefore: 20d
    security/tls/trustOverlap: 1d
    security/tls/keyAlgorithm: EcdsaP384
- set: {security/tls/caSecretAlias: old-cluster-ca-cert}
  stays: [secrets/old-cluster-ca-cert]
- set: {listeners/0/port: 9096}
- set: {listeners/0/name: sasl}
- set: {listeners/0/authentication: {type: Mtls}}
  isTemporary: true
  isFrequent: true
- set: {listeners/1/exposure: {type: ClusterIP}}
- set:
    listeners/1/allowedPeers: [{podSelector: {matchLabels: {app: shop}}}]
    listeners/1/alternativeNames: [old.example.com]
- set: {bootstrapAliases: [old-kafka-bootstrap], services/labels: {team: a}, services/annotations: {owner: a}}
- set: {defaultUserQuotas: {consumerByteRate: 1048576}}
  stays: ["quota "]
- set: {teams: [{namespace: shop, topicPrefixes: [shop.], userPrefixes: [shop-]}]}
- set: {tuning/profile: Throughput, tuning/partitioner: Murmur2}
- set:
    tuning/config: {log.retention.ms: "1000001", group.initial.rebalance.delay.ms: "4000", log.flush.interval.ms: "1000"}
    tuning/flush/acknowledgeCost: true
- set:
    tuning/jvm: {heap: 300m, options: []}
    tuning/os: {requireMaxMapCount: 65530}
- set: {logging/format: Json}
- set: {logging/loggers: {kafka: WARN}}
- set:
    capacity/protectDisks: false
    capacity/rebalance: NewBrokers
    capacity/broker: {networkThroughput: 1G}
    capacity/workload: {messageBytes: 100, messagesPerSecond: 1, retention: 1h}
- set:
    maintenance/canarySoak: 10s
    maintenance/deletionProtection: true
    maintenance/dnsCacheTime: 1s
    maintenance/listenerOverlap: 2h
    maintenance/singleReplicaPartitions: Restart
    upgrade/soak: 2h
    upgrade/finalize: Manual
- set:
    maintenance/paused: true
    maintenance/windows: [{cron: "0 2 * * 6", duration: 4h, timeZone: UTC}]
  isTemporary: true
- set: {maintenance/hibernated: true}
  isTemporary: true
- set: {maintenance/outOfService: {"101": Stopped}}
  isTemporary: true
- set:
    monitoring/jmxExporter: false
    monitoring/probe: false
    monitoring/allowedPeers: [{podSelector: {}}]
    monitoring/thresholds: {diskWarningPercent: 60}

# Fields of the spec without an edit above, each with its reason.
exceptions:
  version: a higher feature level rules out a downgrade, which `plan` says beforehand
  nodePools/storage/volumes: a volume can't shrink, which `plan` says beforehand; the theme of volumes changes their class
  tieredStorage: it can't be removed while a topic uses it; its own theme turns it on and off
  nodePools/name: an edit is rejected
  nodePools/roles: an edit is rejected
  nodePools/firstNodeId: an edit is rejected
  nodePools/excludedNodeIds: it adds and removes nodes, like replicas
  highAvailability/rack: an edit is rejected
  highAvailability/uncleanLeaderElection: an edit is rejected
  security/encryptionAtRest: it only decides whether a spec is rejected
  upgrade/knownVulnerabilities: it only decides whether a spec is rejected
  security/tls/clusterAuthority: it needs a Secret; the theme of expiring certificates sets it and takes it back
  security/tls/clientsAuthority: it needs a Secret; tests/external_ca.rs sets it
  listeners/certificate: it needs a Secret; the theme of expiring certificates sets it
  listeners/tls: the event ToggleExceptions sets it and takes it back
  listeners/exception: the event ToggleExceptions sets it and takes it back
  security/authorization/anonymous: the event ToggleExceptions sets it and takes it back
