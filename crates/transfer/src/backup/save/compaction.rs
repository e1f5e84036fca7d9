//! Copies compacted partitions again from time to time. A directory keeps every value that it was ever given, so
//! without that a restore would write the whole history, and an erased value would stay in the bucket for ever.
//! A copy that may have missed a tombstone is replaced, too, because a restore would bring the deleted key back.

use crate::backup::checkpoint::{Checkpoint, Partition, Topic};
use crate::backup::clients::Clients;
use crate::mirror::tombstones;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::topics::topic_config::CleanupPolicy;
use productionkafka_kafka_client::{ClusterMetadata, TopicPartition};
use std::collections::BTreeMap;

/// Fewer surplus bytes aren't worth a new copy.
const MIN_SURPLUS_BYTES: i64 = 1 << 20;

fn is_compacted(topic: &Topic) -> bool {
    CleanupPolicy::of(&topic.config).is_some_and(CleanupPolicy::compacts)
}

/// `size`: the bytes of the leader's log, if known.
fn needs_replacement(partition: &Partition, size: Option<i64>, retention: SignedDuration, now: Timestamp) -> bool {
    // A new copy would only delay a backup that is behind.
    let has_caught_up = partition.complete_until.is_some();
    if !has_caught_up || partition.replacement.is_some() || partition.bytes == 0 {
        return false;
    }

    let age = SignedDuration::from_millis(now.as_millisecond().saturating_sub(partition.generation));
    let is_too_large =
        size.is_some_and(|size| partition.bytes > size.saturating_mul(2).saturating_add(MIN_SURPLUS_BYTES));
    is_too_large || age > retention / 2
}

/// Whether Kafka may have removed tombstones that are meant for the records of this copy, and that it hasn't saved yet.
pub fn is_late_for_tombstones(copy: &Partition, tombstone_retention: SignedDuration, now: Timestamp) -> bool {
    let begun = Timestamp::from_millisecond(copy.generation).unwrap_or_default();
    if let Some(complete_until) = copy.complete_until {
        return now.duration_since(complete_until.max(begun)) > tombstone_retention;
    }

    // A new copy of a compacted log always lacks records. Only a long interruption counts here, or a large partition
    // with a short `delete.retention.ms` would begin again for ever.
    let limit = tombstone_retention.max(tombstones::DEFAULT_RETENTION);
    now.duration_since(copy.saved_at.unwrap_or(begun)) > limit
}

/// Starts a new copy of each compacted partition that needs one. `state` must have the current log offsets.
pub async fn begin_replacements(
    clients: &Clients,
    metadata: &ClusterMetadata,
    own_partitions: &[TopicPartition],
    state: &mut Checkpoint,
    retention: SignedDuration,
) {
    let compacted: Vec<&TopicPartition> = own_partitions
        .iter()
        .filter(|id| state.topics.get(&id.topic).is_some_and(is_compacted))
        .collect();

    let is_large = |id: &&TopicPartition| {
        state
            .partition_mut(id)
            .is_some_and(|partition| partition.bytes > MIN_SURPLUS_BYTES)
    };
    let sizes = if compacted.iter().any(is_large) {
        log_sizes(clients, metadata).await
    } else {
        BTreeMap::new()
    };

    let now = Timestamp::now();
    for id in compacted {
        if let Some(partition) = state.partition_mut(id)
            && needs_replacement(partition, sizes.get(id).copied(), retention, now)
        {
            partition.begin_replacement(now);
        }
    }
}

/// The size of each leader's log. Replicas compact at different times, and the leader's is the one that is copied.
async fn log_sizes(clients: &Clients, metadata: &ClusterMetadata) -> BTreeMap<TopicPartition, i64> {
    let mut sizes = BTreeMap::new();
    for (broker, directories) in clients.log_dirs(metadata).await {
        let directories = directories.unwrap_or_else(|error| {
            tracing::warn!(
                error = error.explain(),
                "broker {broker} doesn't report the sizes of its logs"
            );
            Vec::new()
        });

        for replica in directories.into_iter().flat_map(|directory| directory.replicas) {
            let is_leader = metadata
                .log(&replica.partition)
                .is_some_and(|log| log.leader.id == broker);
            if is_leader && !replica.future {
                sizes.insert(replica.partition, replica.size_bytes);
            }
        }
    }
    sizes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_late_for_tombstones_after_an_interruption_but_not_because_it_is_large() {
        let hour = |number: i64| Timestamp::from_second(number * 3_600).unwrap();

        for (case, begun, complete_until, saved_at, retention, is_late) in [
            ("a short outage", 0, Some(90), 90, 24, false),
            ("a long outage", 0, Some(70), 70, 24, true),
            ("a short retention", 0, Some(98), 98, 1, true),
            ("it saves, and is far behind", 0, Some(70), 100, 24, true),
            ("it has just replaced a late copy", 99, Some(70), 100, 24, false),
            ("a first copy that takes long", 0, None, 98, 1, false),
            ("a first copy that was interrupted", 0, None, 70, 24, true),
        ] {
            let copy = Partition {
                generation: hour(begun).as_millisecond(),
                complete_until: complete_until.map(hour),
                saved_at: Some(hour(saved_at)),
                ..Partition::default()
            };
            let retention = SignedDuration::from_hours(retention);
            assert_eq!(is_late_for_tombstones(&copy, retention, hour(100)), is_late, "{case}");
        }
    }

    #[test]
    fn a_copy_is_replaced_if_it_is_twice_as_large_as_the_log_or_half_as_old_as_the_retention() {
        let retention = SignedDuration::from_secs(100);
        let partition = Partition {
            bytes: 10 << 20,
            complete_until: Some(Timestamp::UNIX_EPOCH),
            ..Partition::default()
        };

        for (size, age, is_replaced) in [
            (Some(5 << 20), 50, false),
            (Some(4 << 20), 1, true),
            (None, 50, false),
            (None, 51, true),
        ] {
            let now = Timestamp::from_second(age).unwrap();
            assert_eq!(
                needs_replacement(&partition, size, retention, now),
                is_replaced,
                "{size:?} {age}"
            );
        }
    }
}
