//! The Kafka admin client: sends typed admin requests to a Kafka cluster over mutual TLS.
//!
//! Callers pass the address of each node and, separately, the host name that its certificate must contain, so the
//! client does not depend on DNS. It knows nothing about Kubernetes and makes no decisions: callers interpret the
//! responses.

pub mod admin;
pub mod client;
pub mod configs;
pub mod connection;
pub mod errors;
pub mod features;
pub mod groups;
pub mod log;
mod loggers;
mod mutex;
pub mod partition;
pub mod probe;
pub mod records;
pub mod secret;
#[cfg(any(test, feature = "test-support"))]
#[allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "only tests use it"
)]
pub mod test_support;
#[cfg(test)]
mod tests;
pub mod tiered_storage;
pub mod topics;
pub mod unclean_election;
pub mod unsafe_recovery;
pub mod users;
pub mod views;
mod wire;

pub use crate::secret::Secret;
pub use admin::{AdminFuture, KafkaAdmin};
pub use client::call::Observer;
pub use client::{ClientOptions, KafkaClient};
pub use configs::{ConfigChange, ConfigEntry, ConfigOp, ConfigQuery, ConfigResource, ConfigSource, ConfigSynonym};
pub use connection::Stream;
pub use connection::endpoint::{Endpoint, Endpoints, Target};
pub use connection::pool::{Access, Credentials, Dialer, Direct, Transport};
pub use connection::sasl::Login;
pub use connection::tls::{ClientIdentity, TlsError};
pub use errors::{BrokerError, ErrorCode, KafkaError, Outcomes, ProtocolFault, ResourceConfigs};
pub use features::FeatureChange;
pub use log::{
    ClusterMetadata, CommittedOffset, FetchedPartition, Leader, LogPosition, Positions, Producer, ReadFrom, TopicLayout,
};
pub use partition::{LogDir, LogDirReplica, LogEnd, LogEnds, Reassignment, ReplicaLog, ReplicaLogs, TopicPartition};
pub use topics::topic_id::TopicId;
pub use users::acls::{AclBinding, AclFilter, AclOperation, AclPatternType, AclPermission, AclResourceType};
pub use users::quotas::{QuotaChange, QuotaEntity, QuotaFilter, QuotaMatch, QuotaName, QuotaValues};
pub use views::{
    BrokerState, ClusterView, ControllerRegistration, FeatureLevels, FeaturesView, NewPartitions, NewTopic,
    PartitionState, PartitionsView, QuorumView, ReplicaState, ScramCredential, ScramDeletion, ScramMechanism,
    ScramUpsert, VoterEndpoint, VoterKey,
};
