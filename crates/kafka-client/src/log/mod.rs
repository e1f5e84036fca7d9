//! What clients read from and write to the logs of partitions. This module does no I/O.

mod compacted;
mod last_write;
pub mod log_client;
pub mod metadata_log;
mod replica_logs;
pub mod tail;
pub mod uncommitted;

use super::connection::endpoint::Endpoint;
use super::errors::BrokerError;
use super::partition::TopicPartition;
use super::topics::topic_id::TopicId;
use bytes::Bytes;
use std::collections::BTreeMap;

/// What the leader of a partition returned from an offset on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FetchedPartition {
    /// The log start offset: the first offset that the log still has.
    pub start: i64,
    /// The high watermark: all records before this offset are on all in-sync replicas.
    pub end: i64,
    /// The last stable offset: no transaction is open before it. Only earlier records are returned.
    pub stable: i64,
    /// The diverging epoch and its end offset. The log doesn't continue at the position that was read from: it was
    /// truncated, and has other records from here on.
    pub diverges: Option<LogPosition>,
    /// Transactions in this part that were aborted, in the order in which they ended.
    pub aborted: Vec<AbortedTransaction>,
    /// Record batches as the broker stores them. The last one may be incomplete.
    pub records: Bytes,
}

impl FetchedPartition {
    /// Whether the log has records from this offset on, and the response has none. For the first such partition of a
    /// response that is otherwise empty so far, a read from remote storage has timed out or was throttled.
    pub fn withholds(&self, offset: i64) -> bool {
        self.records.is_empty() && self.diverges.is_none() && offset < self.stable
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AbortedTransaction {
    pub producer: i64,
    /// Offset of its first record.
    pub first: i64,
}

/// A place in a log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogPosition {
    /// The next record to read.
    pub offset: i64,
    /// The leader epoch of the record before it. With that, the leader can tell whether it has the same record there.
    pub epoch: Option<i32>,
}

impl LogPosition {
    pub const fn at(offset: i64) -> Self {
        Self { offset, epoch: None }
    }
}

/// The broker that leads a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leader {
    pub id: i32,
    pub epoch: Option<i32>,
}

/// Where to begin reading a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadFrom {
    pub partition: TopicPartition,
    /// If the topic was created again under the same name, Kafka returns an error and not the new records.
    pub topic: TopicId,
    /// A broker that has another epoch returns an error.
    pub leader_epoch: Option<i32>,
    pub position: LogPosition,
}

/// The offset that a consumer group has committed for one partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The committed offset and leader epoch.
    pub next: LogPosition,
    /// The offset's metadata: free text of at most 4096 bytes (`offset.metadata.max.bytes`).
    pub note: String,
}

/// The committed offsets of one group.
pub type Positions = BTreeMap<TopicPartition, CommittedOffset>;

/// The brokers and topics of a cluster, as a client needs them.
#[derive(Debug, Clone, Default)]
pub struct ClusterMetadata {
    pub cluster_id: String,
    pub brokers: Vec<Endpoint>,
    pub topics: BTreeMap<String, TopicLayout>,
    /// Why Kafka didn't describe the other topics that were named.
    pub errors: BTreeMap<String, BrokerError>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TopicLayout {
    pub id: TopicId,
    pub partitions: BTreeMap<i32, PartitionLayout>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PartitionLayout {
    pub leader: Option<Leader>,
    /// Numbers of all replicas, and of those that are in sync.
    pub replicas: usize,
    pub in_sync: usize,
}

impl TopicLayout {
    pub fn leader(&self, partition: i32) -> Option<Leader> {
        self.partitions.get(&partition)?.leader
    }
}

/// Identifies the producer of a transaction. Kafka increases the epoch with each transaction, and rejects earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Producer {
    pub id: i64,
    pub epoch: i16,
}
