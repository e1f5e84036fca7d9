//! Where copying continues in a partition that has a position, and what was lost since it was stored. Pure.

use super::offset_map::OffsetMap;
use super::position::StoredPosition;
use productionkafka_api::SkippedRecords;
use productionkafka_kafka_client::log::log_client::LogRange;
use productionkafka_kafka_client::{LogPosition, TopicId, TopicPartition};

/// Why a partition that was being copied starts again from its stored position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    /// One of the two topics was deleted, or has another id.
    Replaced,
    /// The source doesn't know the position.
    OutOfRange,
    /// The copy ended at this offset, before the last record that was copied.
    Shortened(i64),
}

/// The partition, as both clusters have it now.
pub struct Facts<'a> {
    pub id: &'a TopicPartition,
    /// The topic in the source.
    pub topic: TopicId,
    /// The offsets that the source has.
    pub source: LogRange,
    /// The offsets that the target has.
    pub target: LogRange,
    pub restart: Option<Restart>,
    /// The entries of `spec.skip` for this partition, in order.
    pub skip: Vec<&'a SkippedRecords>,
}

/// Changes the position where necessary, and returns a message for each loss.
pub fn resume(stored: &mut StoredPosition, facts: &Facts<'_>) -> Vec<String> {
    if stored.map.end().is_none() {
        stored.continue_at(facts.target.end);
    }

    // This comes first, because all other steps continue at the end of the copy.
    let mut losses = Vec::new();
    losses.extend(follow_shortened_copy(stored, facts));

    // Kafka 2.8 may have no ids, and then gets them with an upgrade.
    let has_ids = stored.topic != TopicId::default() && facts.topic != TopicId::default();
    let is_recreated = has_ids && stored.topic != facts.topic;
    stored.topic = facts.topic;
    if is_recreated {
        losses.push(start_over(stored, facts));
        return losses;
    }

    losses.extend(move_into_range(stored, facts));
    for skip in &facts.skip {
        losses.extend(apply_skip(stored, facts, skip));
    }
    losses
}

/// Reads a recreated topic from its beginning. The stored offsets belong to the records of the deleted one.
fn start_over(stored: &mut StoredPosition, facts: &Facts<'_>) -> String {
    let end = stored.copy_end();
    stored.next = LogPosition::at(facts.source.start);
    stored.map = OffsetMap::default();
    stored.continue_at(end);

    format!(
        "{}: the topic was deleted and created again on the source cluster; its new records follow the old ones here, \
         from offset {end} on: to have only the new ones, delete the topic here",
        facts.id
    )
}

/// Moves past an entry of `spec.skip` if the position is inside of it.
fn apply_skip(stored: &mut StoredPosition, facts: &Facts<'_>, skip: &SkippedRecords) -> Option<String> {
    let first = stored.next.offset;
    // A position after the end of the source's log would be out of range.
    let last = skip.to.min(facts.source.end - 1);
    if !(skip.from..=last).contains(&first) {
        return None;
    }

    stored.jump(LogPosition::at(last + 1));
    Some(format!(
        "{}: what the source cluster has at offsets {first} to {last} was left out, as spec.skip says",
        facts.id
    ))
}

/// Continues at the end of a copy that has lost records. Those aren't copied again.
fn follow_shortened_copy(stored: &mut StoredPosition, facts: &Facts<'_>) -> Option<String> {
    let end = match facts.restart {
        // The copy may have grown again since it was found too short.
        Some(Restart::Shortened(end)) => end.min(facts.target.end),
        _ => facts.target.end,
    };
    let expected_end = stored.copy_end();
    if end >= expected_end {
        return None;
    }

    stored.continue_at(end);
    Some(format!(
        "{}: this cluster has lost the records at its offsets {end} to {}, which the other one has: to have them \
         copied again, delete the topic here",
        facts.id,
        expected_end - 1
    ))
}

/// Moves a position that the source doesn't have to the nearest one that it has.
fn move_into_range(stored: &mut StoredPosition, facts: &Facts<'_>) -> Option<String> {
    let id = facts.id;
    let next = stored.next.offset;
    let LogRange { start, end } = facts.source;

    if next < start {
        stored.jump(LogPosition::at(start));
        return Some(format!(
            "{id}: {} records were deleted on the source cluster before they were copied (offsets {next} to {})",
            start - next,
            start - 1
        ));
    }

    // Unless the source has rejected the position, the next fetch finds out where the logs diverge.
    if facts.restart != Some(Restart::OutOfRange) {
        return None;
    }

    stored.jump(LogPosition::at(next.min(end)));
    let lost = if next > end {
        truncated(id, end, next)
    } else {
        format!("{id}: the source cluster doesn't have the log that was copied up to offset {next} any more")
    };
    Some(format!(
        "{lost}; it was restored or truncated, and earlier records may differ, too: to have an exact copy, delete \
         the topic here"
    ))
}

/// The source's log was cut off at `end`, after it was copied up to `copied`.
pub fn truncated(id: &TopicPartition, end: i64, copied: i64) -> String {
    let last = copied - 1;
    format!("{id}: the source cluster has lost its records at offsets {end} to {last}, which exist only here")
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[derive(Debug)]
    struct Outcome {
        next: i64,
        copy_end: i64,
        losses: String,
    }

    /// Resumes a partition whose offsets 0 to 99 were copied.
    fn resumed(change: impl FnOnce(&mut Facts<'_>), skip: &[SkippedRecords]) -> Outcome {
        let topic = TopicId(Uuid::from_u128(1));
        let mut stored = StoredPosition {
            next: LogPosition::at(100),
            primary_epoch: 0,
            topic,
            map: OffsetMap::parse("0 0 100").unwrap(),
            misses_tombstones: false,
        };
        let mut facts = Facts {
            id: &TopicPartition::new("orders", 0),
            topic,
            source: LogRange { start: 0, end: 200 },
            target: LogRange { start: 0, end: 101 },
            restart: None,
            skip: skip.iter().collect(),
        };

        change(&mut facts);
        let losses = resume(&mut stored, &facts);
        Outcome {
            next: stored.next.offset,
            copy_end: stored.copy_end(),
            losses: losses.join("\n"),
        }
    }

    #[test]
    fn each_change_of_a_position_is_a_loss_with_its_offsets() {
        type Change = fn(&mut Facts<'_>);
        let truncate_source: Change = |facts| {
            facts.source.end = 90;
            facts.restart = Some(Restart::OutOfRange);
        };
        let cases: [(Change, i64, i64, &str); 8] = [
            (|_| (), 100, 100, ""),
            (|facts| facts.source.start = 120, 120, 100, "(offsets 100 to 119)"),
            (|facts| facts.source.end = 90, 100, 100, ""),
            (truncate_source, 90, 100, "offsets 90 to 99"),
            (
                |facts| facts.restart = Some(Restart::OutOfRange),
                100,
                100,
                "was restored",
            ),
            (|facts| facts.target.end = 80, 100, 80, "its offsets 80 to 99"),
            (
                |facts| facts.topic = TopicId(Uuid::from_u128(2)),
                0,
                100,
                "created again",
            ),
            (|facts| facts.topic = TopicId::default(), 100, 100, ""),
        ];

        for (change, next, copy_end, loss) in cases {
            let outcome = resumed(change, &[]);

            assert_eq!(outcome.next, next, "{outcome:?}");
            assert_eq!(outcome.copy_end, copy_end, "{outcome:?}");
            assert!(outcome.losses.contains(loss), "{outcome:?}");
            assert_eq!(outcome.losses.is_empty(), loss.is_empty(), "{outcome:?}");
        }
    }

    #[test]
    fn only_records_at_which_the_partition_stands_are_skipped() {
        let skip = |from, to| SkippedRecords {
            topic: "orders".into(),
            partition: 0,
            from,
            to,
        };
        assert_eq!(resumed(|_| (), &[skip(90, 99), skip(101, 110)]).next, 100);
        assert_eq!(resumed(|_| (), &[skip(100, 100), skip(101, 110)]).next, 111);
        assert_eq!(resumed(|_| (), &[skip(0, i64::MAX)]).next, 200);
    }
}
