//! Finds a *cut*: for each partition, which records belong to the transactions that were committed at one moment.
//!
//! No set of offsets is such a cut. Markers reach the partitions at different times, and the transactions of several
//! producers overlap in one partition. Nor does a batch name its transaction: before KIP-890, and still with librdkafka,
//! a producer keeps its epoch from one to the next.
//!
//! But `__transaction_state` has each producer's commits in order, with their partitions. So the cut is a place in that
//! log, and a transaction is in it if its `PrepareCommit` comes earlier. A producer's n-th commit in a partition has its
//! n-th marker there, and `alignment` finds out where both counts begin. No clock takes part.
//!
//! `observe` reads a `Window` of the logs from Kafka. The other files are pure.

mod alignment;
mod cut;
mod observe;
#[cfg(test)]
mod tests;
mod window;

pub use observe::{Beginning, TRANSACTION_LOG};

use productionkafka_kafka_client::records::Unreadable;
use productionkafka_kafka_client::{KafkaError, TopicPartition};
use std::collections::BTreeSet;
use thiserror::Error;

/// Why there is no cut. A cut that isn't certain is never used.
#[derive(Debug, Error)]
pub enum CutError {
    #[error("{}", .0.explain())]
    Kafka(#[from] KafkaError),
    #[error("{0} can't be read: {1}")]
    Unreadable(TopicPartition, Unreadable),
    #[error("{0} has no leader")]
    NoLeader(TopicPartition),
    #[error("{0} was compacted or truncated while it was read")]
    LogChanged(TopicPartition),
    #[error("topic {0} was created or got partitions meanwhile")]
    TopicChanged(String),
    #[error("Kafka has repeated or skipped a step in a commit of producer {0}")]
    Irregular(i64),
    #[error("commits in {} didn't end, or were too fast to follow", .0.first().map(ToString::to_string).unwrap_or_default())]
    Unaligned(BTreeSet<TopicPartition>),
    #[error("transactions that depend on each other were committed while the brokers answered")]
    Dependent,
    #[error("a transaction in __consumer_offsets has been open for too long")]
    TooManyOffsetCommits,
    #[error("the brokers didn't answer in time")]
    Timeout,
}
