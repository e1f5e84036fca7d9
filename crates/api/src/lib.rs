//! The custom resources: what a user may write and what the operator answers in `status`.
//!
//! Rust programs can rely on the kinds, their types and the names of annotations. A release may add fields and variants.
//! The public modules are only for the operator's other crates. This crate needs no C compiler, and `productionkafka`
//! exports it as `api`.
//!
//! Each kind, such as [`ProductionKafka`], [`KafkaTopic`] or [`KafkaUser`], implements `kube::Resource`, so it works
//! with `kube::Api`.
//!
//! # Example
//!
//! ```
#![doc = include_str!("tests/example.rs")]
//! ```
//!
//! # Validation
//!
//! The types don't check values. Every list, map and string is bounded (CEL cost), integers are signed (the API server
//! knows int32 and int64 only), and defaults are the production posture. What can be said without seeing another object
//! is a CEL rule here, which the API server applies; the operator checks the rest in `model::validate`.

mod backup;
mod cluster;
pub mod conditions;
mod connect;
mod connector;
pub mod forbidden_settings;
mod immutable;
pub mod json;
mod kind;
pub mod metadata;
mod mirror;
pub mod node_status;
mod pattern;
mod plugin;
mod quantity;
mod restore;
pub mod settings;
mod status;
#[cfg(test)]
mod tests;
mod topic;
mod user;

pub use backup::{
    BackupPods, KafkaBackup, KafkaBackupSpec, KafkaBackupStatus, ObjectStorage, SavedTopic, TopicWildcard,
};
pub use cluster::availability::{HighAvailability, Rack};
pub use cluster::capacity::{BrokerLimits, Capacity, RebalancePolicy, Workload};
pub use cluster::exceptions::{AnonymousAccess, Exception};
pub use cluster::listeners::{
    Authentication, AuthenticationType, Exposure, ExposureType, Gateway, Kerberos, Listener, ListenerCertificate,
    ListenerTls, LoadBalancer, NetworkPeer, NodeAddressType, NodePort, OAuth, Plain, TrafficPolicy,
};
pub use cluster::logging::{LogFormat, LogLevel, Logging};
pub use cluster::maintenance::{
    DELETION_PROTECTION, Finalize, KnownVulnerabilities, Maintenance, MaintenanceWindow, Monitoring, OutOfService,
    SingleReplicaPartitions, Thresholds, Upgrade,
};
pub use cluster::pod_template::{
    ConfigMapFiles, CsiFiles, DnsConfig, EmptyDirectory, ExtraMount, ExtraVariable, ExtraVolume, PodTemplate,
    SecretFiles, SecretKey, VariableSource,
};
pub use cluster::pools::{NodePool, Reclaim, Resources, Role, Storage, Volume};
pub use cluster::security::{
    Audit, Authorization, DelegationTokens, EncryptionAtRest, EncryptionRequirement, GivenAuthority, KeyAlgorithm,
    NetworkPolicySettings, Security, Tls, TlsVersion,
};
pub use cluster::team::{Budget, Team, TeamResource};
pub use cluster::tiered_storage::{StoragePlugin, TieredStorage};
pub use cluster::tuning::{Flush, Jvm, OperatingSystem, Partitioner, PoolJvm, Profile, Tuning};
pub use cluster::{
    ACKNOWLEDGE_DATA_LOSS, AUDIT_UNTIL, DYNAMIC_QUORUM, ProductionKafka, ProductionKafkaSpec, REBALANCE,
    REBALANCE_THROTTLE, RESERVE_PRINCIPALS, default_version,
};
pub use conditions::ConditionType;
pub use connect::{
    InstalledPlugin, KafkaConnect, KafkaConnectSpec, KafkaConnectStatus, MOST_WORKERS, TrustedCertificates, WorkerPods,
};
pub use connector::{
    ConnectorState, KafkaConnector, KafkaConnectorSpec, KafkaConnectorStatus, OnDeniedWrite, TaskState, TaskStatus,
};
pub use kind::{KafkaResource, ResourceStatus};
pub use metadata::ExtraMetadata;
pub use mirror::{
    CREDENTIALS_OF, CopiedCounts, KafkaMirror, KafkaMirrorSpec, KafkaMirrorStatus, MirrorAuthentication,
    MirrorAuthenticationType, MirrorMaker, MirrorPhase, MirrorRole, MirrorSource, MirrorStart, MirrorTls, MirrorWrites,
    Promotion, PromotionEffect, PromotionLoss, SkippedRecords, TopicBehind,
};
pub use node_status::{LoadPercent, NodePhase, NodeReason, NodeStatus, VolumeStatus};
pub use plugin::{Archive, EgressRule, Plugin};
pub use quantity::{DurationText, Quantity};
pub use restore::{KafkaRestore, KafkaRestoreSpec, KafkaRestoreStatus, RestorePhase, RestoredTopic};
pub use status::applications::{ApplicationsStatus, FailedLogin, LoginFailure, QuotaField, ThrottledUser};
pub use status::broker_count::BrokerCount;
pub use status::data_loss::{DataLossEntry, DataLossReason, DataLossStatus, LostOffsets};
pub use status::exceptions::{ExceptionStatus, ExceptionType};
pub use status::out_of_service::{OutOfServiceStatus, ServicePhase};
pub use status::probe::{ProbeFailure, ProbeFault, ProbeInterruptions, ProbeStatus};
pub use status::tiered_storage::TieredStorageStatus;
pub use status::{
    AnsweredRestart, BrokerLoadStatus, CapacityStatus, CertificateProblems, Condition, ConditionStatus, LaggingGroup,
    ListenerStatus, NotReadyStatus, ObserverStatus, PartitionProblem, ProductionKafkaStatus, QuorumStatus,
    RebalanceGoal, RebalancePhase, RebalanceStatus, ReplicationStatus, RolloutPhase, RolloutPod, RolloutStatus,
    SurvivorStatus, TopicShare, UpgradeStatus, VoterStatus, Writes,
};
pub use topic::{DeletionPolicy, KafkaTopic, KafkaTopicSpec, KafkaTopicStatus};
pub use user::{
    AclOperation, AclPermission, AclResource, AclResourceType, AclRule, IMPORTED_PASSWORD, KafkaUser, KafkaUserSpec,
    KafkaUserStatus, PASSWORD_OF, PasswordFrom, Pattern, PatternType, Quotas, RoleType, Rotation, RotationPhase,
    RotationStatus, SERVICE_ACCOUNT_PREFIX, UserAuthentication, UserAuthenticationType, UserRole,
};

// Only for the operator's other crates.
pub use {connect::LEAST_WORKER_GRACE_PERIOD, user::has_password_of};

/// API group of every kind.
pub const GROUP: &str = "productionkafka.dev";
/// The served and stored version.
pub const VERSION: &str = "v1alpha1";
