//! A full literal of each struct of `api`, and a full `match` of each enum, as version 0.4.0 has them. If this file doesn't
//! compile, the programs of users don't either: take the change back, and don't edit the lists.

use super::rust_paths::types_of_api;
use crate::api::{self, *};
use k8s_openapi::api::core::v1::{
    Affinity, HostAlias, KeyToPath, LocalObjectReference, PodDNSConfigOption, Toleration, TopologySpreadConstraint,
};
use k8s_openapi::api::networking::v1::IPBlock;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, Time};
use std::collections::BTreeMap;

/// Stands for any value of a type. It's only compiled, and never called.
fn any<T>() -> T {
    unreachable!()
}

macro_rules! literals {
    ($($name:ident { $($field:tt: $kind:ty),* })*) => {
        const STRUCTS: &[&str] = &[$(stringify!($name)),*];
        $(const _: fn() -> api::$name = || api::$name { $($field: any::<$kind>()),* };)*
    };
}

macro_rules! full_matches {
    ($($name:ident { $($variant:ident),* })*) => {
        const ENUMS: &[&str] = &[$(stringify!($name)),*];
        $(const _: fn(api::$name) = |value| match value { $(api::$name::$variant)|* => {} };)*
    };
}

#[test]
fn every_released_type_of_api_is_listed() {
    let types = types_of_api();
    assert!(types.len() > 150, "{types:?}");

    for name in types {
        assert!(STRUCTS.iter().chain(ENUMS).any(|listed| *listed == name), "{name}");
    }
}

literals! {
    AclResource { kind: AclResourceType, name: Option<String>, pattern_type: PatternType }
    AclRule { resource: AclResource, operations: Vec<AclOperation>, permission: AclPermission, hosts: Vec<String> }
    AnonymousAccess { roles: Vec<UserRole>, create_topics: Vec<Pattern> }
    AnsweredRestart { node: i32, asked: String }
    Archive { url: String, sha512: String }
    Authentication { kind: AuthenticationType, plain: Option<Plain>, oauth: Option<OAuth>,
        kerberos: Option<Kerberos> }
    Authorization { super_users: Vec<String>, prune: bool, audit: Audit, anonymous: Option<AnonymousAccess> }
    BackupPods { resources: Option<Resources>, template: Option<PodTemplate>, egress: Vec<EgressRule> }
    BrokerLimits { disk_throughput: Option<Quantity>, network_throughput: Option<Quantity> }
    BrokerLoadStatus { slow_requests: Vec<i32>, network_busy: Vec<i32>, unknown: Vec<i32> }
    Capacity { workload: Option<Workload>, broker: BrokerLimits, rebalance: Option<RebalancePolicy>,
        protect_disks: bool }
    CapacityStatus { fullest_percent: Option<i32>, days_until_full: Option<i32>, shortages: Vec<String>,
        largest_topics: Vec<TopicShare>, imbalance: Option<LoadPercent>, writes: Option<Writes>,
        producer_byte_rate: Option<i64> }
    Condition { kind: String, status: ConditionStatus, reason: String, message: String,
        last_transition_time: String, observed_generation: Option<i64> }
    ConfigMapFiles { name: String, items: Vec<KeyToPath> }
    CopiedCounts { topics: i64, partitions: i64, groups: i64 }
    CsiFiles { driver: String, volume_attributes: BTreeMap<String, String> }
    DataLossStatus { noticed_at: String, message: String }
    DelegationTokens { expiry: DurationText, max_lifetime: DurationText }
    DnsConfig { searches: Vec<String>, options: Vec<PodDNSConfigOption> }
    EgressRule { to: Vec<NetworkPeer>, ports: Vec<i32> }
    EmptyDirectory { size_limit: Option<Quantity> }
    EncryptionAtRest { requirement: EncryptionRequirement }
    Exception { reason: String, until: String }
    ExceptionStatus { listener: Option<String>, allows: ExceptionType, until: String, expired: bool, removed: bool,
        connections: Option<i32>, last_used: Option<String> }
    Exposure { kind: ExposureType, load_balancer: Option<LoadBalancer>, node_port: Option<NodePort>,
        gateway: Option<Gateway> }
    ExtraMetadata { labels: BTreeMap<String, String>, annotations: BTreeMap<String, String> }
    ExtraMount { name: String, mount_path: String, read_only: bool }
    ExtraVariable { name: String, value: String, value_from: Option<VariableSource> }
    ExtraVolume { name: String, secret: Option<SecretFiles>, config_map: Option<ConfigMapFiles>,
        empty_dir: Option<EmptyDirectory>, csi: Option<CsiFiles> }
    Flush { acknowledge_cost: bool }
    Gateway { name: String, section_name: Option<String>, domain: String, port: i32 }
    GivenAuthority { secret_name: String, renew: bool }
    HighAvailability { replication_factor: i32, min_in_sync_replicas: i32, rack: Option<Rack>, max_unavailable: i32,
        unclean_leader_election: bool }
    InstalledPlugin { class: String, version: Option<String> }
    Jvm { heap: String, options: Vec<String> }
    KafkaBackup { metadata: ObjectMeta, spec: KafkaBackupSpec, status: Option<KafkaBackupStatus> }
    KafkaBackupSpec { cluster: String, storage: ObjectStorage, take_over_from: Option<String>, topics: Vec<Pattern>,
        exclude_topics: Vec<TopicWildcard>, groups: Vec<Pattern>, interval: DurationText, retention: DurationText,
        replicas: i32, pods: BackupPods }
    KafkaBackupStatus { observed_generation: Option<i64>, complete_until: Option<String>,
        restorable_from: Option<String>, bytes: Option<i64>, verified_at: Option<String>,
        last_loss_at: Option<String>, topics: Vec<SavedTopic>, problems: Vec<String>, conditions: Vec<Condition>,
        next_action: Option<String> }
    KafkaConnect { metadata: ObjectMeta, spec: KafkaConnectSpec, status: Option<KafkaConnectStatus> }
    KafkaConnectSpec { cluster: String, version: String, pods: WorkerPods, plugins: Vec<Plugin>,
        secrets: Vec<String>, roles: Vec<UserRole>, acls: Vec<AclRule>, egress: Vec<EgressRule>,
        service_account_name: Option<String>, config: BTreeMap<String, String>, loggers: BTreeMap<String, LogLevel>
        }
    KafkaConnectStatus { observed_generation: Option<i64>, replicas: Option<i32>, ready_replicas: Option<i32>,
        selector: Option<String>, plugins: Vec<InstalledPlugin>, other_connectors: Vec<String>,
        conditions: Vec<Condition>, next_action: Option<String> }
    KafkaConnector { metadata: ObjectMeta, spec: KafkaConnectorSpec, status: Option<KafkaConnectorStatus> }
    KafkaConnectorSpec { connect: String, class: String, tasks: i32, state: ConnectorState, config: BTreeMap<String,
        String> }
    KafkaConnectorStatus { observed_generation: Option<i64>, state: Option<TaskState>, tasks: Vec<TaskStatus>,
        restarts: Option<i64>, on_denied_write: Option<OnDeniedWrite>, suspended: bool, conditions: Vec<Condition>,
        next_action: Option<String> }
    KafkaMirror { metadata: ObjectMeta, spec: KafkaMirrorSpec, status: Option<KafkaMirrorStatus> }
    KafkaMirrorSpec { cluster: String, source: MirrorSource, role: MirrorRole, topics: Vec<Pattern>,
        topic_prefix: Option<String>, start_at: Option<MirrorStart>, groups: Vec<Pattern>, promotion: Promotion,
        tolerated_delay: DurationText, skip: Vec<SkippedRecords>, acknowledge: String, resources: Option<Resources>,
        mirror_maker: Option<MirrorMaker> }
    KafkaMirrorStatus { observed_generation: Option<i64>, phase: Option<MirrorPhase>, writes: Option<MirrorWrites>,
        complete_until: Option<String>, if_promoted_now: Option<PromotionEffect>, counted_at: Option<String>,
        copied: Option<CopiedCounts>, owned_topics: Option<Vec<Pattern>>, behind: Vec<TopicBehind>,
        problems: Vec<String>, source_cluster_id: Option<String>, epoch: Option<i64>, conditions: Vec<Condition>,
        next_action: Option<String> }
    KafkaRestore { metadata: ObjectMeta, spec: KafkaRestoreSpec, status: Option<KafkaRestoreStatus> }
    KafkaRestoreSpec { cluster: String, storage: ObjectStorage, topics: Vec<Pattern>,
        exclude_topics: Vec<TopicWildcard>, groups: Vec<Pattern>, until: Option<String>,
        end_at_checkpoint: Option<bool>, accept_loss: Vec<TopicWildcard>, prefix: Option<String>, dry_run: bool,
        pods: BackupPods }
    KafkaRestoreStatus { observed_generation: Option<i64>, phase: Option<RestorePhase>, checkpoint: Option<String>,
        topics: Vec<RestoredTopic>, records: Option<i64>, restored_records: Option<i64>,
        verified_records: Option<i64>, problems: Vec<String>, notes: Vec<String>, conditions: Vec<Condition>,
        next_action: Option<String> }
    KafkaTopic { metadata: ObjectMeta, spec: KafkaTopicSpec, status: Option<KafkaTopicStatus> }
    KafkaTopicSpec { cluster: String, cluster_namespace: Option<String>, topic_name: Option<String>,
        partitions: Option<i32>, replication_factor: Option<i32>, config: BTreeMap<String, String>,
        deletion_policy: DeletionPolicy }
    KafkaTopicStatus { observed_generation: Option<i64>, topic_name: Option<String>, topic_id: Option<String>,
        applied_config: Vec<String>, other_config: BTreeMap<String, String>, partitions: Option<i32>,
        replication_factor: Option<i32>, under_replicated: Option<i32>, conditions: Vec<Condition> }
    KafkaUser { metadata: ObjectMeta, spec: KafkaUserSpec, status: Option<KafkaUserStatus> }
    KafkaUserSpec { cluster: String, cluster_namespace: Option<String>, authentication: UserAuthentication,
        listener: Option<String>, acls: Vec<AclRule>, roles: Vec<UserRole>, quotas: Option<Quotas>,
        secret: ExtraMetadata, pkcs12: bool, secret_alias: Option<String> }
    KafkaUserStatus { observed_generation: Option<i64>, principal: Option<String>, secret: Option<String>,
        acls: Vec<String>, pending_alias: Option<String>, acl_count: Option<i32>, rotation: Option<RotationStatus>,
        applied: bool, locked_out: bool, other_acls: Vec<String>, other_quotas: Vec<String>,
        known_request: Option<String>, password_from: Option<PasswordFrom>, conditions: Vec<Condition> }
    Kerberos { secret_name: String, realm: String, service_name: String }
    LaggingGroup { group: String, more_than: i64 }
    Listener { name: String, port: i32, exposure: Exposure, authentication: Authentication,
        tls: Option<ListenerTls>, exception: Option<Exception>, allowed_peers: Vec<NetworkPeer>,
        certificate: Option<ListenerCertificate>, alternative_names: Vec<String> }
    ListenerCertificate { secret_name: String }
    ListenerStatus { name: String, bootstrap_servers: String, certificate_authority: String }
    LoadBalancer { class: Option<String>, domain: Option<String>, annotations: BTreeMap<String, String>,
        bootstrap_annotations: BTreeMap<String, String>, brokers: Vec<_>, source_ranges: Vec<String>,
        external_traffic_policy: TrafficPolicy }
    LoadPercent { disk: Option<i32>, bytes_in: Option<i32>, bytes_out: Option<i32> }
    Logging { format: Option<LogFormat>, loggers: BTreeMap<String, LogLevel> }
    Maintenance { paused: bool, hibernated: bool, windows: Vec<MaintenanceWindow>,
        single_replica_partitions: SingleReplicaPartitions, listener_overlap: Option<DurationText>,
        canary_soak: Option<DurationText>, dns_cache_time: Option<DurationText>, deletion_protection: bool }
    MaintenanceWindow { cron: String, duration: DurationText, time_zone: String }
    MirrorAuthentication { kind: MirrorAuthenticationType, secret_name: Option<String>,
        token_endpoint: Option<String>, scope: Option<String>, extensions: BTreeMap<String, String> }
    MirrorMaker { version: String, pods: WorkerPods }
    MirrorSource { bootstrap_servers: Vec<String>, more_ports: Vec<i32>, tls: Option<MirrorTls>,
        authentication: MirrorAuthentication }
    Monitoring { jmx_exporter: bool, allowed_peers: Vec<NetworkPeer>, thresholds: Thresholds }
    NetworkPeer { pod_selector: Option<LabelSelector>, namespace_selector: Option<LabelSelector>,
        ip_block: Option<IPBlock> }
    NetworkPolicySettings { enabled: bool }
    NodePool { name: String, roles: Vec<Role>, replicas: i32, first_node_id: Option<i32>,
        excluded_node_ids: Vec<i32>, storage: Storage, resources: Resources, jvm: PoolJvm, template: PodTemplate }
    NodePort { address_type: NodeAddressType, domain: Option<String>, annotations: BTreeMap<String, String>,
        external_traffic_policy: TrafficPolicy }
    NodeStatus { id: i32, pool: String, roles: String, rack: Option<String>, pod: String, phase: NodePhase,
        message: Option<String>, leaving: bool, revision: Option<String>, pending_reasons: Vec<String>,
        volumes: Vec<VolumeStatus>, load: Option<LoadPercent> }
    NotReadyStatus { topics: i32, users: i32, locked_out_users: i32, examples: Vec<String> }
    OAuth { jwks_endpoint: String, issuer: String, audience: Vec<String>, principal_claim: String,
        ca_secret_name: Option<String>, more_ports: Vec<i32> }
    ObjectStorage { url: String, endpoint: Option<String>, region: Option<String>, account: Option<String>,
        secret_name: Option<String>, service_account_name: Option<String>, kms_key_id: Option<String>,
        proxy: Option<String> }
    ObserverStatus { id: i32, caught_up: bool }
    OperatingSystem { sysctls: BTreeMap<String, String>, require_max_map_count: Option<i64> }
    PartitionProblem { partition: String, in_sync: i32, replicas: i32, min_in_sync: i32 }
    PasswordFrom { secret_name: String, key: String }
    Pattern { name: String, pattern_type: PatternType }
    Plain { secret_name: String }
    Plugin { name: String, archives: Vec<Archive>, image: Option<String>, directory: Option<String> }
    PodTemplate { labels: BTreeMap<String, String>, annotations: BTreeMap<String, String>,
        node_selector: BTreeMap<String, String>, tolerations: Vec<Toleration>, affinity: Option<Affinity>,
        topology_spread_constraints: Vec<TopologySpreadConstraint>, priority_class_name: Option<String>,
        scheduler_name: Option<String>, image_pull_secrets: Vec<LocalObjectReference>, env: Vec<ExtraVariable>,
        volumes: Vec<ExtraVolume>, volume_mounts: Vec<ExtraMount>, host_aliases: Vec<HostAlias>,
        dns_config: Option<DnsConfig>, termination_grace_period_seconds: Option<i64> }
    PoolJvm { heap: Option<String>, options: Vec<String> }
    ProductionKafka { metadata: ObjectMeta, spec: ProductionKafkaSpec, status: Option<ProductionKafkaStatus> }
    ProductionKafkaSpec { version: String, image: Option<String>, node_pools: Vec<NodePool>,
        high_availability: HighAvailability, security: Security, listeners: Vec<Listener>,
        bootstrap_aliases: Vec<String>, services: ExtraMetadata, default_user_quotas: Option<Quotas>,
        teams: Vec<Team>, tuning: Tuning, logging: Logging, capacity: Capacity,
        tiered_storage: Option<TieredStorage>, maintenance: Maintenance, upgrade: Upgrade, monitoring: Monitoring }
    ProductionKafkaStatus { observed_generation: Option<i64>, cluster_id: Option<String>,
        kafka_version: Option<String>, metadata_version: Option<i32>, finalized_features: Vec<String>,
        brokers: Option<String>, conditions: Vec<Condition>, quorum: Option<QuorumStatus>,
        replication: Option<ReplicationStatus>, nodes: Vec<NodeStatus>, listeners: Vec<ListenerStatus>,
        pending_aliases: Vec<String>, lost_aliases: Vec<String>, exceptions: Vec<ExceptionStatus>,
        rollout: Option<RolloutStatus>, upgrade: Option<UpgradeStatus>, capacity: Option<CapacityStatus>,
        rebalance: Option<RebalanceStatus>, tiered_storage: Option<TieredStorageStatus>,
        lagging_groups: Vec<LaggingGroup>, lag_unknown: Option<String>, not_ready: Option<NotReadyStatus>,
        broker_load: Option<BrokerLoadStatus>, data_loss: Option<DataLossStatus>, loggers: Vec<String>,
        next_action: Option<String>, cause: Option<String> }
    Promotion { loss: PromotionLoss, source_must_reject_writes: bool, request: String }
    PromotionEffect { lost_records: i64, reread_records: i64 }
    QuorumStatus { leader_id: Option<i32>, leader_epoch: i32, tolerates: i32, voters: Vec<VoterStatus>,
        observers: Vec<ObserverStatus>, survivors: Vec<SurvivorStatus> }
    Quotas { producer_byte_rate: Option<i64>, consumer_byte_rate: Option<i64>, request_percentage: Option<i32>,
        controller_mutation_rate: Option<i32> }
    Rack { topology_key: String, zones: Vec<String> }
    RebalanceStatus { phase: RebalancePhase, goal: RebalanceGoal, since: String, finished: Option<String>,
        answered: Option<String>, leaving: Vec<i32>, partitions: Vec<String>, percent: i32, replicas_total: i64,
        replicas_left: i64, bytes_total: i64, bytes_left: i64, expected: Option<String>, blocked_by: Vec<String>,
        notes: Vec<String> }
    ReplicationStatus { partitions: i32, under_replicated: i32, under_min_isr: i32, at_min_isr: i32, offline: i32,
        preferred_leader_imbalance: i32, worst: Vec<PartitionProblem> }
    Resources { requests: BTreeMap<String, Quantity>, limits: BTreeMap<String, Quantity> }
    RestoredTopic { name: String, topic_id: String, partitions: i32, records: i64, bytes: i64, groups: i64,
        phase: Option<RestorePhase>, problem: Option<String>, differences: Vec<String> }
    RolloutPod { node: i32, uid: String }
    RolloutStatus { phase: RolloutPhase, since: Option<String>, target: Option<String>, proven: Vec<String>,
        updated: Vec<i32>, soaking: Option<i32>, soaking_since: Option<String>, current: Vec<RolloutPod>,
        canary: bool, current_since: Option<String>, queue: Vec<i32>, waiting: i32, blocked_by: Vec<String>,
        restore_leaders: bool, leaders_elected_at: Option<String>, answered: Vec<AnsweredRestart> }
    Rotation { request: Option<String>, overlap: DurationText, keep_mechanism: bool }
    RotationStatus { phase: RotationPhase, until: Option<Time> }
    SavedTopic { name: String, topic_id: String, bytes: Option<i64>, until: Option<String> }
    SecretFiles { secret_name: String, items: Vec<KeyToPath> }
    SecretKey { name: String, key: String }
    Security { tls: Tls, authorization: Authorization, network_policy: NetworkPolicySettings,
        encryption_at_rest: EncryptionAtRest, run_as_user: Option<i64>, delegation_tokens: Option<DelegationTokens>,
        auto_create_topics: Option<Exception> }
    SkippedRecords { topic: String, partition: i32, from: i64, to: i64 }
    Storage { volumes: Vec<Volume>, reclaim: Reclaim, persistent_volume_claims: ExtraMetadata }
    StoragePlugin { archives: Vec<Archive>, image: Option<String>, directory: Option<String> }
    SurvivorStatus { id: i32, epoch: i64, log_end_offset: i64, high_watermark: i64 }
    TaskStatus { id: i64, state: TaskState, worker: String, error: Option<String> }
    Team { namespace: String, topic_prefixes: Vec<String>, group_prefixes: Vec<String>, user_prefixes: Vec<String>,
        listeners: Vec<String>, readable_topics: Vec<Pattern> }
    Thresholds { disk_warning_percent: i32, disk_critical_percent: i32, consumer_lag_warning: i64,
        consumer_lag_critical: i64, network_percent: i32, request_p99_milliseconds: i32 }
    TieredStorage { plugin: StoragePlugin, class_name: String, config: BTreeMap<String, String>,
        secrets: Vec<String>, egress: Vec<EgressRule>, service_account_name: Option<String>,
        cache_size: Option<Quantity>, ca_secret_name: Option<String>, metrics_domain: Option<String>,
        allowed_changes: Vec<String> }
    TieredStorageStatus { topics: Option<i32>, problems: Vec<String>, hours_until_full: Option<i32> }
    Tls { key_algorithm: KeyAlgorithm, cluster_authority: Option<GivenAuthority>,
        clients_authority: Option<GivenAuthority>, ca_secret_alias: Option<String>, leaf_lifetime: DurationText,
        node_leaf_lifetime: DurationText, ca_lifetime: DurationText, trust_overlap: DurationText,
        renew_before: DurationText, minimum_version: TlsVersion }
    TopicBehind { topic: String, records: i64 }
    TopicShare { topic: String, percent: i32 }
    Tuning { profile: Profile, config: BTreeMap<String, String>, jvm: Jvm, os: OperatingSystem, flush: Flush }
    Upgrade { finalize: Finalize, soak: DurationText, known_vulnerabilities: KnownVulnerabilities }
    UpgradeStatus { version: String, since: String, next: Option<String>, message: Option<String> }
    UserAuthentication { kind: UserAuthenticationType, password_from: Option<PasswordFrom>,
        principal_name: Option<String>, rotation: Option<Rotation>, both_mechanisms: bool }
    UserRole { kind: RoleType, topic: Option<Pattern>, group: Option<Pattern>, transactional_id: Option<Pattern>,
        application_id: Option<String> }
    VariableSource { secret_key_ref: SecretKey }
    Volume { size: Quantity, max_size: Option<Quantity>, storage_class_name: Option<String>,
        volume_attributes_class_name: Option<String> }
    VolumeStatus { name: String, used_percent: Option<i32>, size: Option<String> }
    VoterStatus { id: i32, directory_id: String, caught_up: bool, last_caught_up: Option<String> }
    WorkerPods { replicas: i32, image: Option<String>, resources: Option<Resources>, jvm: PoolJvm,
        template: Option<PodTemplate> }
    Workload { messages_per_second: i64, message_bytes: Quantity, retention: DurationText,
        consumer_groups: Option<i32>, consumers: Option<i32>, partitions: Option<i32>,
        producer_partition_throughput: Option<Quantity>, consumer_partition_throughput: Option<Quantity>,
        headroom: Option<String>, tiered: Option<String> }
    DurationText { 0: String }
    Quantity { 0: String }
    TopicWildcard { 0: String }
}

full_matches! {
    AclOperation { All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs,
        IdempotentWrite, ClusterAction, TwoPhaseCommit }
    AclPermission { Allow, Deny }
    AclResourceType { Topic, Group, Cluster, TransactionalId, DelegationToken }
    Audit { Denied, All }
    AuthenticationType { ScramSha512, Mtls, Plain, OAuth, Kerberos, None }
    ConditionStatus { True, False, Unknown }
    ConditionType { Ready, Reconciling, Stalled, QuorumHealthy, FullyReplicated, CertificatesValid,
        CapacitySufficient, EncryptedAtRest, Upgradeable, Secure, DeletionHeld, CaughtUp, Complete, SwitchReady,
        TieredStorageHealthy, PodEvicted }
    ConnectorState { Running, Paused, Stopped }
    DeletionPolicy { Orphan, Delete }
    EncryptionRequirement { Report, Require }
    ExceptionType { NoTls, NoLogin, NoTlsAndNoLogin, AutoCreateTopics }
    ExposureType { Internal, LoadBalancer, NodePort, Gateway, ClusterIP }
    Finalize { Automatic, Manual }
    KeyAlgorithm { EcdsaP256, EcdsaP384, Rsa3072, Rsa4096 }
    KnownVulnerabilities { Report, Refuse }
    ListenerTls { Enabled, Disabled }
    LogFormat { Text, Json }
    LogLevel { Trace, Debug, Info, Warn, Error }
    MirrorAuthenticationType { Mtls, ScramSha512, ScramSha256, Plain, OAuth, None }
    MirrorPhase { Preparing, CatchingUp, Mirroring, WaitingForSource, Promoting, Primary, Replaced }
    MirrorRole { Standby, Primary }
    MirrorStart { Oldest, Newest }
    MirrorTls { SecretCa, PublicCa, Disabled }
    MirrorWrites { Allowed, Opening, Closing, Denied }
    NodeAddressType { InternalIP, Hostname, ExternalIP, ExternalDNS, InternalDNS }
    NodePhase { Missing, Pending, Starting, Running, Fenced, Failing, Hibernated, Unknown }
    OnDeniedWrite { Fail, Drop }
    PatternType { Literal, Prefixed }
    Profile { Balanced, Throughput, Latency, Reference }
    PromotionLoss { Refuse, Accept, Drill }
    RebalanceGoal { Spread, Drain, ReplicationFactor }
    RebalancePhase { Starting, Moving, Waiting, Finished }
    RebalancePolicy { OnRequest, NewBrokers, Continuous }
    Reclaim { Retain, Delete }
    RestorePhase { Preparing, Planned, Restoring, Blocked, Succeeded }
    Role { Controller, Broker }
    RoleType { Producer, Consumer, Admin, Streams, Connect, Viewer }
    RolloutPhase { Settled, Rolling, Waiting, Paused, Halted, RestoringLeaders }
    RotationPhase { Preparing, Overlapping, Ending }
    SingleReplicaPartitions { Wait, Restart }
    TaskState { Unassigned, Running, Paused, Stopped, Restarting, Failed, Unknown }
    TlsVersion { V12, V13 }
    TrafficPolicy { Cluster, Local }
    UserAuthenticationType { ScramSha512, Mtls, External }
    Writes { Open, Denied }
}
