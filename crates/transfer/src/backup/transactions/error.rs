//! Why no cut was found.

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
    #[error("commits in {} didn't end, or were too fast to follow", .0.first().map_or_default(ToString::to_string))]
    Unaligned(BTreeSet<TopicPartition>),
    #[error("transactions that depend on each other were committed while the brokers answered")]
    Dependent,
    #[error("a transaction in __consumer_offsets has been open for too long")]
    TooManyOffsetCommits,
    #[error("the brokers didn't answer in time")]
    Timeout,
}
