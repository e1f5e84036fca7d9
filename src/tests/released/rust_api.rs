//! The public paths of `api` that programs may have used. If one is gone, this file doesn't compile: restore it with a
//! re-export or an alias.

use crate::api::forbidden_settings::{class_keys, owned_families, owned_keys, references};

/// All paths at commit `ae72b07`. Unlike `use`, `pub use` also fails for an item that is no longer public.
#[allow(unused_imports)]
mod at_ae72b07 {
    pub use crate::api::refused::{
        JVM_OPTIONS, OWNED_KEYS, OWNED_PREFIXES, class_keys, jvm_options, owned_families, owned_keys, references,
        super_users,
    };
    pub use crate::api::{
        AclOperation, AclPermission, AclResource, AclResourceType, AclRule, AnsweredRestart, Audit, Authentication,
        AuthenticationType, Authorization, BrokerLimits, Capacity, CapacityStatus, Condition, ConditionStatus,
        DELETION_PROTECTION, DelegationTokens, DeletionPolicy, DurationText, EncryptionAtRest, EncryptionRequirement,
        Exposure, ExposureType, Finalize, Flush, GROUP, Gateway, GivenAuthority, HighAvailability, Jvm, KafkaTopic,
        KafkaTopicSpec, KafkaTopicStatus, KafkaUser, KafkaUserSpec, KafkaUserStatus, Kerberos, KeyAlgorithm,
        KnownVulnerabilities, Listener, ListenerCertificate, ListenerStatus, LoadBalancer, Maintenance,
        MaintenanceWindow, Monitoring, NetworkPeer, NetworkPolicySettings, NodeAddressType, NodePool, NodePort,
        NodeStatus, OAuth, ObserverStatus, OperatingSystem, PartitionProblem, PasswordFrom, Pattern, PatternType,
        Plain, PodTemplate, ProductionKafka, ProductionKafkaSpec, ProductionKafkaStatus, Profile, Quantity,
        QuorumStatus, Quotas, REBALANCE, REBALANCE_THROTTLE, Rack, RebalanceGoal, RebalancePhase, RebalanceStatus,
        Reclaim, ReplicationStatus, Resources, Role, RoleType, RolloutPhase, RolloutPod, RolloutStatus, Rotation,
        RotationPhase, RotationStatus, Security, SingleReplicaPartitions, Storage, SurvivorStatus, Thresholds, Tls,
        TlsVersion, TopicShare, TrafficPolicy, Tuning, Upgrade, UpgradeStatus, UserAuthentication,
        UserAuthenticationType, UserRole, VERSION, Volume, VolumeStatus, VoterStatus, Workload, refused,
    };
}

/// The further paths at commit `95f8c4d`.
#[allow(unused_imports)]
mod at_95f8c4d {
    pub use crate::api::forbidden_settings::{
        JVM_OPTIONS, OWNED_KEYS, OWNED_PREFIXES, class_keys, jvm_options, owned_families, owned_keys, references,
        super_users,
    };
    pub use crate::api::{
        ConditionType, ConfigMapFiles, CsiFiles, DnsConfig, EmptyDirectory, ExtraMetadata, ExtraMount, ExtraVariable,
        ExtraVolume, KafkaMirror, KafkaMirrorSpec, KafkaMirrorStatus, LogLevel, Logging, MirrorAuthentication,
        MirrorAuthenticationType, MirrorPhase, MirrorRole, MirrorSource, MirrorWrites, PoolJvm, Promotion,
        PromotionEffect, PromotionLoss, RESERVE_PRINCIPALS, SecretFiles, TopicBehind, default_version,
        forbidden_settings,
    };
}

/// The further paths at commit `d667b2b9`.
#[allow(unused_imports)]
mod at_d667b2b9 {
    pub use crate::api::forbidden_settings::{
        CONSTANTS, MIN_IN_SYNC_REPLICAS, REPLICA_SELECTOR, REPLICATION_FACTOR, field_of,
    };
    pub use crate::api::metadata::{ExtraMetadata, STUB, over_limit};
    mod in_node_status {
        pub use crate::api::node_status::{NodePhase, NodeStatus, VolumeStatus};
    }
    pub use crate::api::settings::{LONGEST_VALUE, deserialize, schema_up_to, value_schema};
    pub use crate::api::{
        Archive, BackupPods, BrokerLoadStatus, CREDENTIALS_OF, ConnectorState, CopiedCounts, EgressRule,
        IMPORTED_PASSWORD, InstalledPlugin, KafkaBackup, KafkaBackupSpec, KafkaBackupStatus, KafkaConnect,
        KafkaConnectSpec, KafkaConnectStatus, KafkaConnector, KafkaConnectorSpec, KafkaConnectorStatus, KafkaRestore,
        KafkaRestoreSpec, KafkaRestoreStatus, LaggingGroup, MOST_WORKERS, MirrorMaker, MirrorStart, MirrorTls,
        NodePhase, ObjectStorage, PASSWORD_OF, Plugin, RestorePhase, RestoredTopic, SkippedRecords, TaskState,
        TaskStatus, Team, TeamResource, WorkerPods, metadata, node_status, settings,
    };
}

#[test]
fn the_rules_for_broker_settings_keep_their_conditions() {
    for (rule, condition) in [
        (
            owned_keys(),
            "k in ['advertised.listeners', 'allow.everyone.if.no.acl.found', 'auto.create.topics.enable', \
             'broker.id', 'broker.rack', 'controlled.shutdown.enable', 'cordoned.log.dirs', \
             'default.replication.factor', 'early.start.listeners', 'group.coordinator.new.enable', \
             'follower.replication.throttled.rate', 'leader.replication.throttled.rate', 'listeners', 'log.dir', \
             'log.dirs', 'log.retention.hours', 'log.retention.minutes', 'log.roll.hours', \
             'log.roll.jitter.hours', 'metadata.log.dir', 'min.insync.replicas', 'node.id', \
             'offsets.topic.replication.factor', 'principal.builder.class', 'process.roles', \
             'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.selector.class', \
             'share.coordinator.state.topic.min.isr', 'share.coordinator.state.topic.replication.factor', \
             'super.users', 'transaction.state.log.min.isr', 'transaction.state.log.replication.factor', \
             'unclean.leader.election.enable']",
        ),
        (
            owned_families(),
            "['advertised.', 'authorizer.', 'config.providers', 'controller.', 'inter.broker.', 'listener.', \
             'sasl.', 'security.', 'ssl.', 'zookeeper.', 'java.'].exists(family, k.startsWith(family))",
        ),
        (
            class_keys(),
            "k.startsWith('plugin.') || ['.class', '.class.name', '.class.path', 'reporters', \
             'interceptors'].exists(end, k.endsWith(end))",
        ),
        (references(), "self[k].contains('${')"),
    ] {
        assert_eq!(rule.rule, format!("!self.exists(k, {condition})"));
    }
}
