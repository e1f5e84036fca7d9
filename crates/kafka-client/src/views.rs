//! Plain types for what Kafka reports (quorum, cluster, partitions, features, SCRAM credentials) and for what the
//! client creates, such as topics, credentials and voters.
//!
//! Where Kafka uses -1 for "none", these types have an `Option`. This module does no I/O.

use super::errors::BrokerError;
use super::partition::TopicPartition;
use super::topics::topic_id::TopicId;
use crate::secret::Secret;
use std::collections::{BTreeMap, BTreeSet};

/// The names of the groups that read each topic.
pub type Readers = BTreeMap<String, BTreeSet<String>>;

/// The state of the metadata quorum at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuorumView {
    /// The active controller; `None` while there is none.
    pub leader_id: Option<i32>,
    pub leader_epoch: i32,
    /// Offset up to which the metadata log is committed; `None` while a new leader does not know it yet.
    pub high_watermark: Option<i64>,
    pub voters: Vec<ReplicaState>,
    pub observers: Vec<ReplicaState>,
}

impl QuorumView {
    /// Whether this voter or observer was fully caught up at most `within_ms` milliseconds before the most recent time
    /// at which any replica was. All times are from the leader's clock, so they are compared with each other and not
    /// with the local clock.
    pub fn is_caught_up(&self, replica: &ReplicaState, within_ms: i64) -> bool {
        let replicas = self.voters.iter().chain(&self.observers);
        let newest = replicas.filter_map(|replica| replica.last_caught_up_ms).max();

        let times = replica.last_caught_up_ms.zip(newest);
        times.is_some_and(|(last, newest)| newest - last <= within_ms)
    }

    /// Those of these brokers whose metadata is old, for example because their volume has stalled. Kafka doesn't fence
    /// them, and they keep answering with the ISRs that they knew last.
    pub fn with_stale_metadata(&self, brokers: impl Iterator<Item = i32>) -> BTreeSet<i32> {
        const MAX_AGE_MS: i64 = 9_000;

        let replicas = self.voters.iter().chain(&self.observers);
        let newest = replicas.clone().filter_map(|replica| replica.last_caught_up_ms).max();
        let limit = newest.map(|newest| newest.saturating_sub(MAX_AGE_MS));

        let current: BTreeSet<i32> = replicas
            .filter(|replica| replica.last_caught_up_ms >= limit)
            .map(|replica| replica.id)
            .collect();
        brokers.filter(|id| !current.contains(id)).collect()
    }

    /// Records that the slowest voter is behind the leader; `None` while there is no active controller.
    pub fn max_lag(&self) -> Option<i64> {
        let leader = self.voters.iter().find(|voter| Some(voter.id) == self.leader_id)?;
        let lags = self
            .voters
            .iter()
            .map(|voter| leader.log_end_offset - voter.log_end_offset);
        lags.max()
    }

    /// Ids of the voters that are caught up, including the leader. A node whose disk was replaced is an observer under
    /// the id of its former voter. It does not count, because it has no vote.
    pub fn caught_up(&self, within_ms: i64) -> BTreeSet<i32> {
        let caught_up = self.voters.iter().filter(|voter| self.is_caught_up(voter, within_ms));
        caught_up.map(|voter| voter.id).chain(self.leader_id).collect()
    }
}

/// One replica of the metadata log, as the leader reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaState {
    pub id: i32,
    /// 22 characters of base64url, as in `meta.properties`; `AAAAAAAAAAAAAAAAAAAAAA` if Kafka reports none.
    pub directory_id: String,
    pub log_end_offset: i64,
    /// When it last fetched, in milliseconds since the epoch on the leader's clock; `None` if unknown.
    pub last_fetch_ms: Option<i64>,
    /// When it was last caught up with the leader, in milliseconds since the epoch on the leader's clock; `None` if
    /// unknown.
    pub last_caught_up_ms: Option<i64>,
}

/// The cluster's id and its registered brokers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterView {
    pub cluster_id: String,
    /// A broker reports some live broker here, not the active controller. For that, use [`QuorumView::leader_id`].
    pub controller_id: Option<i32>,
    pub brokers: Vec<BrokerState>,
}

/// One registered broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerState {
    pub id: i32,
    pub host: String,
    pub port: i32,
    pub rack: Option<String>,
    /// Registered but not serving clients: the broker is starting, stopped or can't reach the controllers.
    pub fenced: bool,
}

/// All partitions, and the topics that Kafka failed to describe. Partitions are missing if `errors` is not empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartitionsView {
    pub partitions: Vec<PartitionState>,
    pub errors: BTreeMap<String, BrokerError>,
}

/// The replicas of one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionState {
    pub topic: String,
    pub topic_id: TopicId,
    pub partition: i32,
    /// `None` if no replica can lead the partition.
    pub leader: Option<i32>,
    /// Assigned brokers, the preferred leader first.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// Eligible leader replicas (KIP-966); `None` if the request that was used doesn't report them.
    pub elr: Option<Vec<i32>>,
    /// The last leader of a partition without one. Kafka elects it once no replica is eligible, whatever records it
    /// has. It is only reported together with `elr`.
    pub last_leader: Option<i32>,
    /// Assigned brokers whose replica is offline.
    pub offline: Vec<i32>,
    /// Whether the topic is one of Kafka's own (`__consumer_offsets`, …).
    pub internal: bool,
}

impl PartitionState {
    /// The partitions of each topic, from a list in which they are next to each other.
    pub fn by_topic(partitions: &[Self]) -> impl Iterator<Item = &[Self]> {
        partitions.chunk_by(|left, right| left.topic == right.topic)
    }

    pub fn id(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), self.partition)
    }

    /// The replica that an unclean election chooses.
    pub fn first_online(&self) -> Option<i32> {
        self.replicas
            .iter()
            .copied()
            .find(|broker| !self.offline.contains(broker))
    }

    /// The broker that led a partition before it went offline. Without eligible leader replicas, it stays in the ISR.
    pub fn waits_for(&self) -> Option<i32> {
        if self.leader.is_some() {
            return None;
        }
        self.last_leader.or(self.isr.first().copied())
    }
}

/// The cluster's finalized feature levels, and the levels that the answering node supports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FeaturesView {
    /// Increases with each change of the finalized features; `None` if unknown.
    pub finalized_epoch: Option<i64>,
    /// Finalized level by feature name, e.g. 30 for `metadata.version`.
    pub finalized: BTreeMap<String, i16>,
    pub supported: BTreeMap<String, FeatureLevels>,
}

/// A range of feature levels, both ends included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FeatureLevels {
    pub min: i16,
    pub max: i16,
}

/// A topic to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewTopic {
    pub name: String,
    /// `None` uses the cluster's `num.partitions`.
    pub partitions: Option<i32>,
    /// `None` uses the cluster's `default.replication.factor`.
    pub replication_factor: Option<i16>,
    pub config: BTreeMap<String, String>,
}

/// The new, higher partition count of a topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewPartitions {
    pub topic: String,
    /// The total after the change, not the number of partitions to add.
    pub count: i32,
}

/// The SCRAM mechanisms that Kafka supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, strum::Display, strum::IntoStaticStr)]
pub enum ScramMechanism {
    #[strum(serialize = "SCRAM-SHA-256")]
    Sha256,
    #[strum(serialize = "SCRAM-SHA-512")]
    Sha512,
}

/// A stored credential as Kafka reports it, without the secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScramCredential {
    pub mechanism: ScramMechanism,
    pub iterations: i32,
}

/// A credential to write. Kafka gets the salted hash, not the password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScramUpsert {
    pub user: String,
    pub mechanism: ScramMechanism,
    /// Between 4096 and 16384. Kafka rejects other values.
    pub iterations: i32,
    pub salt: Vec<u8>,
    pub salted_password: Secret,
}

/// A credential to remove.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScramDeletion {
    pub user: String,
    pub mechanism: ScramMechanism,
}

/// Identifies a voter. The same node with a new disk is a different voter (KIP-853).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoterKey {
    pub id: i32,
    /// 22 characters of base64url.
    pub directory_id: String,
}

/// What a controller reports to Kafka when it registers (KIP-919).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ControllerRegistration {
    pub id: i32,
    /// The controller's own listeners. All use TLS.
    pub listeners: Vec<VoterEndpoint>,
    /// The levels that the controller supports, by feature name.
    pub features: BTreeMap<String, FeatureLevels>,
}

/// A controller listener of a voter. It must be exactly what the node advertises (KAFKA-20228).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoterEndpoint {
    /// The listener name, e.g. `CONTROLLER`.
    pub name: String,
    pub host: String,
    pub port: u16,
}
