//! Tells whether a reader of a compacted log may have missed a tombstone. Its copy would keep the deleted key. Pure.
//!
//! Kafka keeps a tombstone for at least `delete.retention.ms`, and removing one leaves an offset without a record. So a
//! reader has only missed one if it is later than that, and finds such an offset.

use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::FetchedPartition;
use productionkafka_kafka_client::records::CommittedBatches;
use productionkafka_kafka_client::topics::topic_config::{CLEANUP_POLICY, CleanupPolicy, TopicConfig};

pub const DELETE_RETENTION_MS: &str = "delete.retention.ms";
/// Kafka's default of `delete.retention.ms`.
pub const DEFAULT_RETENTION: SignedDuration = SignedDuration::from_hours(24);

/// How long a topic with this value of `delete.retention.ms` keeps its tombstones.
pub fn retention(value: Option<&str>) -> SignedDuration {
    let milliseconds = value.and_then(|value| value.parse().ok());
    milliseconds.map_or(DEFAULT_RETENTION, SignedDuration::from_millis)
}

/// How long a topic keeps its tombstones. `None` unless it is compacted.
pub fn retention_of(config: &TopicConfig) -> Option<SignedDuration> {
    let is_compacted = CleanupPolicy::new(config.get(CLEANUP_POLICY)?).compacts();
    is_compacted.then(|| retention(config.get(DELETE_RETENTION_MS)))
}

/// Whether a topic with this retention may have removed tombstones that were written after `followed_until`.
pub fn is_late(followed_until: Timestamp, now: Timestamp, retention: Option<SignedDuration>) -> bool {
    retention.is_some_and(|retention| now.duration_since(followed_until) > retention)
}

/// Whether compaction has removed a record of the fetched batches, or between the offset `from` and them.
pub fn lacks_records(fetched: &FetchedPartition, from: i64, largest_record: usize) -> bool {
    let mut next = from;
    for batch in CommittedBatches::of(fetched).map_while(Result::ok) {
        let end = batch.end().offset;
        let records = batch.count_from(next, largest_record);
        if records.is_ok_and(|records| records < end.saturating_sub(next)) {
            return true;
        }
        next = next.max(end);
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::records::Batch;

    /// Batches of two records that begin at these offsets.
    fn fetched(first_offsets: &[i64]) -> FetchedPartition {
        let entries = [("a".to_owned(), Some("1")), ("b".to_owned(), None)];
        let batch = Batch::of_entries(&entries, 0).encode(None);

        let mut records = Vec::new();
        for first in first_offsets {
            records.extend_from_slice(&first.to_be_bytes());
            records.extend_from_slice(&batch[8..]);
        }
        FetchedPartition {
            start: 0,
            end: 20,
            stable: 20,
            diverges: None,
            aborted: Vec::new(),
            records: records.into(),
        }
    }

    #[test]
    fn only_an_offset_without_a_record_shows_compaction() {
        let cases: [(&[i64], i64, bool); 5] = [
            (&[], 10, false),
            (&[10, 12], 10, false),
            (&[10, 12], 11, false),
            (&[11, 13], 10, true),
            (&[10, 13], 10, true),
        ];
        for (batches, from, expected) in cases {
            assert_eq!(
                lacks_records(&fetched(batches), from, 1024),
                expected,
                "{batches:?} {from}"
            );
        }
    }
}
