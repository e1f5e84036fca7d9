//! Translates between the client's own types and the codec's request and response types, with one module per API.
//!
//! These modules do no I/O. They get the version that the node and the client agreed on.

pub(crate) mod acls;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod features;
pub(crate) mod group_deletion;
pub(crate) mod groups;
pub(crate) mod layout;
pub(crate) mod log_dirs;
pub(crate) mod log_ends;
pub(crate) mod logs;
pub(crate) mod members;
pub(crate) mod own_codec;
pub(crate) mod partitions;
pub(crate) mod positions;
pub(crate) mod producers;
pub(crate) mod quorum;
pub(crate) mod quotas;
pub(crate) mod reassignments;
pub(crate) mod registrations;
pub(crate) mod scram;
pub(crate) mod share_offsets;
pub(crate) mod topics;
pub(crate) mod transactions;
pub(crate) mod voters;

use super::client::call::Refusal;
use super::errors::{BrokerError, Outcomes};
use super::partition::TopicPartition;
use kafka_protocol::messages::{BrokerId, TopicName};
use kafka_protocol::protocol::StrBytes;
use std::collections::BTreeMap;

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn topic_name(value: &str) -> TopicName {
    TopicName(text(value))
}

/// Kafka uses -1 for "no broker".
fn known(id: BrokerId) -> Option<i32> {
    Some(id.0).filter(|id| *id >= 0)
}

/// Kafka uses -1 for unknown offsets and timestamps.
fn counted(value: i64) -> Option<i64> {
    Some(value).filter(|value| *value >= 0)
}

/// Kafka uses -1 for an unknown leader epoch.
fn epoch(value: i32) -> Option<i32> {
    Some(value).filter(|value| *value >= 0)
}

fn ids(brokers: &[BrokerId]) -> Vec<i32> {
    brokers.iter().map(|broker| broker.0).collect()
}

/// The numbers of partitions, by topic.
fn by_topic<'a>(partitions: impl IntoIterator<Item = &'a TopicPartition>) -> BTreeMap<&'a str, Vec<i32>> {
    let numbers = partitions.into_iter().map(|id| (id, id.partition));
    entries_by_topic(numbers)
}

/// What a request says about each partition, by topic.
fn entries_by_topic<'a, T>(entries: impl Iterator<Item = (&'a TopicPartition, T)>) -> BTreeMap<&'a str, Vec<T>> {
    let mut topics: BTreeMap<&str, Vec<T>> = BTreeMap::new();
    for (partition, entry) in entries {
        topics.entry(&partition.topic).or_default().push(entry);
    }
    topics
}

/// The result for one item of a response.
fn verdict(code: i16, message: Option<&StrBytes>) -> Result<(), BrokerError> {
    BrokerError::check(code, message.map(StrBytes::as_str))
}

/// Turns a batch in which all items failed for a transient reason (no controller, forwarding timed out) into an error
/// of the whole call, so that `call` retries it.
fn settled<K: Ord>(outcomes: Outcomes<K>) -> Result<Outcomes<K>, Refusal> {
    if let Some(error) = common_refusal(outcomes.values().map(|outcome| outcome.as_ref().err())) {
        return Err(error.into());
    }
    Ok(outcomes)
}

/// The first error, if all items have failed with a retriable one.
fn common_refusal<'a>(mut errors: impl Iterator<Item = Option<&'a BrokerError>>) -> Option<BrokerError> {
    let first = errors.next()??;
    let is_retriable = |error: &BrokerError| error.code.is_retriable();

    let are_all_retriable = is_retriable(first) && errors.all(|error| error.is_some_and(is_retriable));
    are_all_retriable.then(|| first.clone())
}
