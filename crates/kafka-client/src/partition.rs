//! Types for requests about single partitions: reassignment (KIP-455) and log dirs (KIP-113).
//!
//! A partition is always identified by topic name and number. This module does no I/O.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

use super::errors::BrokerError;

/// One partition of one topic.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPartition {
    pub topic: String,
    pub partition: i32,
}

impl TopicPartition {
    pub fn new(topic: impl Into<String>, partition: i32) -> Self {
        Self {
            topic: topic.into(),
            partition,
        }
    }
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// A reassignment in progress. Its target is `replicas` without `removing`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reassignment {
    /// All brokers that have a replica or will get one, the target's preferred leader first.
    pub replicas: Vec<i32>,
    /// Brokers that copy the partition. Not all of them are in sync yet.
    pub adding: Vec<i32>,
    /// Brokers whose replica is removed when all target replicas are in sync.
    pub removing: Vec<i32>,
}

/// One log dir of a broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogDir {
    pub path: String,
    /// Why the broker does not serve this log dir (`KAFKA_STORAGE_ERROR`). `replicas` is then empty.
    pub error: Option<BrokerError>,
    /// Size of the volume; `None` before version 4 of the request (KIP-827).
    pub total_bytes: Option<i64>,
    /// Bytes that the broker can still write there; `None` before version 4 of the request (KIP-827).
    pub usable_bytes: Option<i64>,
    pub replicas: Vec<LogDirReplica>,
}

/// One replica in a log dir.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogDirReplica {
    pub partition: TopicPartition,
    pub size_bytes: i64,
    /// Records that this copy is behind: the high watermark minus the end of this copy. For a future copy, the end of
    /// the current copy minus the end of this one.
    pub offset_lag: i64,
    /// Whether this copy will replace the one in another log dir of the same broker when it has caught up.
    pub future: bool,
}

/// The end of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogEnd {
    /// -1 if it is unknown.
    pub epoch: i32,
    pub offset: i64,
}

impl LogEnd {
    pub const UNKNOWN_EPOCH: i32 = -1;

    /// Compares two replicas by the leader epoch and the offset of their last batch. A longer log of an earlier epoch
    /// ends with records that were never acknowledged (KIP-966). A log without records has no epoch.
    pub fn is_after(self, other: Self) -> bool {
        if self.epoch < 0 || other.epoch < 0 {
            self.offset > other.offset
        } else {
            self > other
        }
    }

    /// The broker with the fullest log. Of equal ones, it is the first.
    pub fn fullest(logs: impl IntoIterator<Item = (i32, Self)>) -> Option<(i32, Self)> {
        logs.into_iter()
            .reduce(|best, next| if next.1.is_after(best.1) { next } else { best })
    }
}

pub type LogEnds = BTreeMap<TopicPartition, LogEnd>;

/// What one replica has, whether it leads or not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaLog {
    pub end: LogEnd,
    /// The replica knows that the records before this offset were acknowledged.
    pub high_watermark: i64,
}

/// By partition and broker. Replicas that don't answer are missing.
pub type ReplicaLogs = BTreeMap<TopicPartition, BTreeMap<i32, ReplicaLog>>;
