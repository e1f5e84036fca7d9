//! Decides which replicas a broker drops before it starts, so that it copies them again.
//!
//! Compaction removes tombstones and the markers of transactions after `delete.retention.ms`, whether or not every replica
//! has them. A replica that has missed them keeps deleted keys for good, and takes aborted records for
//! committed ones.

use productionkafka_kafka_client::topics::topic_config::CleanupPolicy;
use productionkafka_kafka_client::{ConfigEntry, LogEnd, PartitionState, ReplicaLogs};
use std::time::Duration;

const CLEANUP_POLICY: &str = "cleanup.policy";
const DELETE_RETENTION: &str = "delete.retention.ms";

/// The settings of a topic that [`may_have_missed_deletions`] reads.
pub const SETTINGS: [&str; 2] = [CLEANUP_POLICY, DELETE_RETENTION];

/// `absence`: for how long Kafka hasn't run on the replica's volume.
///
/// Half of `delete.retention.ms` is enough, because the broker needs the rest to start and to catch up.
pub fn may_have_missed_deletions(settings: &[ConfigEntry], absence: Duration) -> bool {
    let value = |key: &str| settings.iter().find(|entry| entry.name == key)?.value.as_deref();

    let is_compacted = value(CLEANUP_POLICY).is_some_and(|policy| CleanupPolicy::new(policy).compacts());
    let retention = value(DELETE_RETENTION).and_then(|text| text.parse().ok());
    is_compacted && retention.is_some_and(|milliseconds| absence > Duration::from_millis(milliseconds) / 2)
}

/// Whether the partition's leader has records that this replica lacks, and Kafka doesn't count on the replica. It would
/// have to follow that leader anyway, so it has nothing that could survive.
pub fn is_superseded(broker: i32, own_end: LogEnd, partition: &PartitionState, logs: &ReplicaLogs) -> bool {
    let mut eligible = partition.isr.iter().chain(partition.elr.iter().flatten());
    let of_leader = partition
        .leader
        .and_then(|leader| logs.get(&partition.id())?.get(&leader));

    !eligible.any(|id| *id == broker) && of_leader.is_some_and(|log| log.end.is_after(own_end))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::partitions::{logs, offline};
    use productionkafka_kafka_client::ConfigSource;

    #[test]
    fn only_a_compacted_topic_can_lose_deletions_after_a_long_absence() {
        let entry = |(name, value): (&str, &str)| ConfigEntry {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            source: ConfigSource::Default,
            read_only: false,
            sensitive: false,
            synonyms: Vec::new(),
        };

        for (policy, hours, expected) in [
            ("compact", 13, true),
            ("delete, compact", 13, true),
            ("compact", 12, false),
            ("delete", 1000, false),
            ("", 1000, false),
        ] {
            let settings = [(CLEANUP_POLICY, policy), (DELETE_RETENTION, "86400000")].map(entry);
            let absence = Duration::from_hours(hours);
            assert_eq!(
                may_have_missed_deletions(&settings, absence),
                expected,
                "{policy}, {hours} h"
            );
        }
    }

    #[test]
    fn a_replica_is_only_dropped_for_a_leader_that_has_more() {
        let partition = |leader, isr: &[i32], elr: &[i32]| PartitionState {
            leader,
            isr: isr.into(),
            elr: Some(elr.into()),
            ..offline()
        };
        let led = || partition(Some(2), &[2, 3], &[]);
        let own_end = LogEnd { epoch: 4, offset: 100 };
        let fuller = [(2, 5, 200), (3, 5, 200)];

        for (case, partition, others, expected) in [
            ("behind", led(), &fuller[..], true),
            ("with an end that was never acknowledged", led(), &[(2, 5, 90)], true),
            ("complete", led(), &[(2, 4, 100)], false),
            ("fuller than the leader", led(), &[(2, 4, 90), (3, 4, 200)], false),
            ("a silent leader", led(), &[(3, 5, 200)], false),
            ("no leader", partition(None, &[], &[2]), &fuller, false),
            ("in sync", partition(Some(2), &[1, 2], &[]), &fuller, false),
            ("eligible", partition(Some(2), &[2], &[1]), &fuller, false),
        ] {
            assert_eq!(is_superseded(1, own_end, &partition, &logs(others)), expected, "{case}");
        }
    }
}
