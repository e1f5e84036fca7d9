# The situations of the runbooks, for the golden test of `status` and for the browser test of the status page.
# Each is a merge patch of the healthy resource of its kind. Conditions and nodes are maps here, so that a patch can change one.
healthy:
  ProductionKafka:
    spec:
      nodePools:
      - {name: controllers, roles: [Controller], replicas: 3, storage: {volumes: [{size: 10Gi}]}}
      - {name: brokers, roles: [Broker], replicas: 3, storage: {volumes: [{size: 100Gi}]}}
      listeners: [{name: scram, port: 9094, authentication: {type: ScramSha512}}]
    status:
      kafkaVersion: 4.4.0
      brokers: 3/3
      cause: Settled
      listeners: [{name: scram, bootstrapServers: "orders-scram-bootstrap.kafka.svc:9094", certificateAuthority: orders-cluster-ca-cert}]
      conditions:
        Ready: ["True", AllNodesRunning, all 6 nodes run]
        CertificatesValid: ["True", Current, all certificates are valid until 2027-03-01 or longer]
      quorum:
        leaderId: 1
        leaderEpoch: 14
        tolerates: 1
        voters: [{id: 0, directoryId: a, caughtUp: true}, {id: 1, directoryId: b, caughtUp: true}, {id: 2, directoryId: c, caughtUp: true}]
      replication: {partitions: 1240, underReplicated: 0, underMinIsr: 0, atMinIsr: 0, offline: 0, preferredLeaderImbalance: 0}
      capacity: {fullestPercent: 63, daysUntilFull: 42, largestTopics: [{topic: payments, percent: 31}]}
      nodes:
        n0: {id: 0, pool: controllers, pod: c-0, roles: Controller, rack: a, phase: Running}
        n1: {id: 1, pool: controllers, pod: c-1, roles: Controller, rack: b, phase: Running}
        n2: {id: 2, pool: controllers, pod: c-2, roles: Controller, rack: c, phase: Running}
        b100: {id: 100, pool: brokers, pod: b-100, roles: Broker, rack: a, phase: Running, volumes: [{name: data-0, usedPercent: 59}]}
        b101: {id: 101, pool: brokers, pod: b-101, roles: Broker, rack: b, phase: Running, volumes: [{name: data-0, usedPercent: 61}]}
        b102: {id: 102, pool: brokers, pod: b-102, roles: Broker, rack: c, phase: Running, volumes: [{name: data-0, usedPercent: 63}]}
  KafkaMirror:
    spec:
      cluster: orders
      source: {bootstrapServers: ["east.example:9094"], authentication: {type: ScramSha512, secretName: east}}
      topics: [{name: payments}]
    status: {phase: Mirroring, conditions: {Ready: ["True", Mirroring, new records are copied]}}
  KafkaConnect:
    spec: {cluster: orders}
    status: {readyReplicas: 2, conditions: {Ready: ["True", Ready, 2 workers run]}}
  KafkaConnector:
    spec: {connect: pipes, class: io.debezium.connector.postgresql.PostgresConnector}
    status: {state: Running, conditions: {Ready: ["True", Running, its tasks run]}}
  KafkaBackup:
    spec: {cluster: orders, storage: {url: "s3://backups/orders", secretName: s3}}
    status: {completeUntil: "2026-12-01T09:00:00Z", conditions: {Ready: ["True", Ready, records are saved]}}
  KafkaRestore:
    spec: {cluster: orders, topics: [{name: payments}], storage: {url: "s3://backups/orders", secretName: s3}}
    status: {records: 5000, restoredRecords: 0}
situations:
  ProductionKafka:
    orders: {}
    hibernated: {cause: Hibernated, nextAction: "hibernated: no pod runs", brokers: 0/3, quorum: null, replication: null, nodes: null}
    rolling:
      cause: Rolling
      nextAction: "wait: broker 101 isn't in sync yet"
      kafkaVersion: 4.3.2
      brokers: 2/3
      rollout: {phase: Rolling, current: [{node: 101, uid: u}], queue: [102], waiting: 1}
      replication: {underReplicated: 1240}
      nodes: {b101: {phase: Starting}}
      conditions: {FullyReplicated: ["False", UnderReplicated, 1240 partitions are missing replicas]}
    blocked:
      cause: RolloutWaiting
      nextAction: "wait: restarting broker 102 would leave orders-7 with 1 in-sync replica (minimum 2)"
      rollout: {phase: Waiting, queue: [102], waiting: 1}
      replication: {underReplicated: 1, worst: [{partition: orders-7, inSync: 2, replicas: 3, minInSync: 2}]}
      conditions: {FullyReplicated: ["False", UnderReplicated, 1 partition is missing replicas]}
    halted: {cause: RolloutHalted, nextAction: "fix: restarts are halted, because node 100 doesn't become ready"}
    broker-down:
      cause: NodesFailing
      nextAction: "fix: node 102 is failing: OOMKilled (5 of 6 nodes run)"
      brokers: 2/3
      nodes: {b102: {phase: Failing, message: OOMKilled}}
      conditions: {FullyReplicated: ["False", UnderReplicated, 1240 partitions are missing replicas]}
    controller-down:
      cause: NodesStarting
      nextAction: "wait: node 2 is starting: container kafka was killed (signal 9) (5 of 6 nodes run)"
      conditions: {QuorumHealthy: ["False", VotersBehind, controller 2 is behind; no other controller may fail]}
    controller-behind: {conditions: {QuorumHealthy: ["False", VotersBehind, controller 2 is behind; no other controller may fail]}}
    under-replicated: {cause: UnderReplicated, nextAction: "wait: 2 partitions are missing replicas", replication: {underReplicated: 2}}
    writes-rejected: {cause: NodesFailing, nextAction: "fix: node 101 is failing", replication: {underReplicated: 9, underMinIsr: 4}}
    offline: {cause: NodesFailing, nextAction: "fix: node 101 is failing", replication: {underReplicated: 9, underMinIsr: 4, offline: 1}}
    listener-fails:
      probe: {checksWrites: true, failures: [{listener: scram, fault: NoAnswer, brokers: [102], detail: no answer in time}]}
    broker-hangs:
      probe: {failures: [{fault: NoAnswer, brokers: [102], detail: no answer in time}]}
      replication: {stalled: 413}
    leader-isolated: {replication: {underReplicated: 2, underMinIsr: 2, isolatedLeader: 102}}
    start-blocked: {cause: StartBlocked, nextAction: "fix: node 102 doesn't start, because it would lead orders-7 and erase records"}
    quorum-lost:
      cause: QuorumLost
      nextAction: "fix: too few controllers have metadata to elect a leader (empty disks: controller 0, controller 1)"
      replication: null
      quorum: {leaderId: null, voters: [], survivors: [{id: 2, epoch: 14, logEndOffset: 81234, highWatermark: 81230}]}
      nodes: {n0: {phase: Starting, message: Kafka is starting or not ready}, n1: {phase: Starting}, n2: {phase: Starting}}
    no-leader-and-invalid:
      cause: InvalidSpec
      nextAction: "correct the resource: spec.version is unknown"
      conditions: {QuorumHealthy: ["False", NoLeader, there is no active controller]}
    disk-filling: {capacity: {fullestPercent: 74}}
    disk-full: {cause: VolumeFull, nextAction: "fix: volumes of broker 100 are 85 % full or fuller", capacity: {fullestPercent: 93}}
    disk-full-soon: {conditions: {CapacitySufficient: ["False", VolumeFillsUp, "a volume will be full in 5 days, as it fills now"]}}
    too-small: {conditions: {CapacitySufficient: ["False", WorkloadTooLarge, the stated workload needs more]}}
    bucket-down: {cause: TieredStorageFailing, nextAction: "fix: broker 100 can't upload segments of topic history; a volume is full in 9 h"}
    network-busy: {brokerLoad: {networkBusy: [100, 101], slowRequests: [100]}}
    slow-requests: {brokerLoad: {slowRequests: [102], unknown: [101]}}
    lag: {laggingGroups: [{group: billing, moreThan: 100000}]}
    not-ready: {notReady: {topics: 1, users: 0, lockedOutUsers: 0, examples: ["KafkaTopic payments: InvalidSpec"]}}
    expired-exception: {exceptions: [{listener: plain, allows: NoTls, until: "2026-01-31", expired: true, connections: 4}]}
    alias-lost: {lostAliases: [orders-kafka-bootstrap]}
    locked-out: {notReady: {topics: 0, users: 2, lockedOutUsers: 2, examples: ["KafkaUser shop/shop-app: NotAllowed"]}}
    certificate:
      conditions:
        CertificatesValid: ["False", Expiring, "the certificate of listener scram in Secret edge expires at 2026-12-02T08:00:00Z"]
    certificate-expired:
      cause: CertificateExpired
      conditions:
        Ready: ["False", CertificateExpired, "the cluster CA in Secret company-ca expired at 2026-12-01T09:00:00Z"]
        QuorumHealthy: ["False", NoLeader, there is no active controller]
    names-missing:
      conditions:
        CertificatesValid: ["False", NamesMissing, &names "clients of listener scram can't connect, because the certificate in Secret edge isn't valid for broker-100.example.com"]
      certificateProblems: {missingNames: [*names]}
    ca-lost: {cause: AuthorityLost, nextAction: "wait: the Secret of the cluster CA is missing"}
    deleted: {cause: Paused, nextAction: "wait: paused", conditions: {DeletionHeld: ["True", DeletionProtection, the resource was deleted]}}
    volume-deleted: {cause: VolumeDeleted, nextAction: "node 100: its PVC is being deleted"}
    unreachable: {cause: KafkaNotObserved, nextAction: "wait: the operator can't reach Kafka", quorum: null, replication: null}
    invalid: {cause: InvalidSpec, nextAction: "correct the resource: spec.version is unknown"}
    not-observed: {observedGeneration: -1}
    earlier-operator: {cause: null, conditions: {Ready: ["False", Progressing, broker 100 waits for an address]}}
    markup:
      cause: ConfigRefused
      nextAction: &text "\"><img id=injected src=x onerror=alert(1)></main> \e]0;title\a\e[2J\x9b1m\r\nforged \u202e"
      laggingGroups: [{group: *text, moreThan: 10000}]
      kafkaVersion: *text
      nodes: {b100: {rack: *text, message: *text}}
      conditions: {Secure: ["False", *text, *text]}
  KafkaMirror:
    east:
      ifPromotedNow: {lostRecords: 12400, rereadRecords: 0}
      conditions: {CaughtUp: ["False", Behind, records are missing that are older than spec.toleratedDelay]}
    incomplete: {conditions: {Complete: ["False", Incomplete, topic audit isn't copied]}}
    source-gone: {phase: WaitingForSource, conditions: {Ready: ["False", WaitingForSource, the source cluster doesn't answer]}}
  KafkaConnect:
    pipes: {}
    workers-down: {readyReplicas: 0, conditions: {Ready: ["False", WorkersNotReady, no worker is ready]}}
  KafkaConnector:
    shop:
      state: Failed
      tasks: [{id: 0, state: Failed, worker: connect-pipes-0, error: "PSQLException: the password of user <debezium> is wrong"}]
      conditions: {Ready: ["False", TaskFailed, task 0 has failed]}
    invalid-config: {conditions: {Ready: ["False", InvalidConfig, database.hostname is required]}}
  KafkaBackup:
    old: {conditions: {Ready: ["False", Behind, the last checkpoint is too old]}}
    lost-records: {conditions: {Complete: ["False", RecordsLost, records expired before they were saved]}}
    failing: {conditions: {Ready: ["False", BackupFailed, the bucket denies access]}}
  KafkaRestore:
    stuck: {phase: Blocked, conditions: {Ready: ["False", Blocked, topic payments has records]}}
    restoring: {phase: Restoring, conditions: {Ready: ["False", Restoring, records are written], Complete: ["False", NotRestored, records are written]}}
