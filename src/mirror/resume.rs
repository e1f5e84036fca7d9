//! Where copying continues in a partition that has a position, and what was lost since it was stored. Pure.

use super::offset_map::OffsetMap;
use super::position::StoredPosition;
use crate::api::SkippedRecords;
use crate::kafka::log_client::LogRange;
use crate::kafka::{LogPosition, TopicId, TopicPartition};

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
    pub theirs: LogRange,
    pub ours: LogRange,
    pub restart: Option<Restart>,
    /// The entries of `spec.skip` for this partition, in order.
    pub skip: Vec<&'a SkippedRecords>,
}

/// Changes the position where necessary, and returns a message for each loss.
pub fn resume(stored: &mut StoredPosition, facts: &Facts<'_>) -> Vec<String> {
    if stored.map.end().is_none() {
        stored.continue_at(facts.ours.end);
    }
    let mut losses = Vec::from_iter(shortened(stored, facts));
    // Kafka 2.8 may have no ids, and then gets them with an upgrade.
    let has_ids = ![stored.topic, facts.topic].contains(&TopicId::default());
    if std::mem::replace(&mut stored.topic, facts.topic) != facts.topic && has_ids {
        let end = stored.copy_end();
        (stored.next, stored.map) = (LogPosition::at(facts.theirs.start), OffsetMap::default());
        stored.continue_at(end);
        losses.push(format!(
            "{}: the topic was deleted and created again on the other cluster; its new records follow the old ones here, from \
             offset {end} on: to have only the new ones, delete the topic here",
            facts.id
        ));
        return losses;
    }
    losses.extend(out_of_range(stored, facts));
    for skip in &facts.skip {
        let (first, last) = (stored.next.offset, skip.to.min(facts.theirs.end - 1));
        if (skip.from..=last).contains(&first) {
            stored.jump(LogPosition::at(last + 1));
            losses.push(format!(
                "{}: what the other cluster has at offsets {first} to {last} was left out, as spec.skip says",
                facts.id
            ));
        }
    }
    losses
}

fn shortened(stored: &mut StoredPosition, facts: &Facts<'_>) -> Option<String> {
    let end = match facts.restart {
        Some(Restart::Shortened(end)) => end.min(facts.ours.end),
        _ => facts.ours.end,
    };
    let copied = stored.copy_end();
    (end < copied).then(|| {
        stored.continue_at(end);
        format!(
            "{}: this cluster has lost the records at its offsets {end} to {}, which the other one has: to have them copied \
             again, delete the topic here",
            facts.id,
            copied - 1
        )
    })
}

fn out_of_range(stored: &mut StoredPosition, facts: &Facts<'_>) -> Option<String> {
    let (id, next, LogRange { start, end }) = (facts.id, stored.next.offset, facts.theirs);
    if next < start {
        stored.jump(LogPosition::at(start));
        return Some(format!(
            "{id}: {} records were deleted on the other cluster before they were copied (offsets {next} to {})",
            start - next,
            start - 1
        ));
    }
    // Otherwise the next fetch finds out where the logs diverge.
    if facts.restart != Some(Restart::OutOfRange) {
        return None;
    }
    stored.jump(LogPosition::at(next.min(end)));
    let lost = if next > end {
        truncated(id, end, next)
    } else {
        format!("{id}: the other cluster doesn't have the log that was copied up to offset {next} any more")
    };
    Some(format!(
        "{lost}; it was restored or truncated, and earlier records may differ, too: to have an exact copy, delete the topic here"
    ))
}

/// The source's log was cut off at `end`, after it was copied up to `copied`.
pub fn truncated(id: &TopicPartition, end: i64, copied: i64) -> String {
    let last = copied - 1;
    format!("{id}: the other cluster has lost its records at offsets {end} to {last}, which exist only here")
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    /// Offsets 0 to 99 were copied. Returns where the source is read next, where the copy ends, and the losses.
    fn resumed(change: impl FnOnce(&mut Facts<'_>), skip: &[SkippedRecords]) -> (i64, i64, String) {
        let topic = TopicId(Uuid::from_u128(1));
        let mut stored = StoredPosition {
            next: LogPosition::at(100),
            primary_epoch: 0,
            topic,
            map: OffsetMap::parse("0 0 100").unwrap(),
        };
        let mut facts = Facts {
            id: &TopicPartition::new("orders", 0),
            topic,
            theirs: LogRange { start: 0, end: 200 },
            ours: LogRange { start: 0, end: 101 },
            restart: None,
            skip: skip.iter().collect(),
        };
        change(&mut facts);
        let losses = resume(&mut stored, &facts);
        (stored.next.offset, stored.copy_end(), losses.join("\n"))
    }

    #[test]
    fn each_change_of_a_position_is_a_loss_with_its_offsets() {
        type Change = fn(&mut Facts<'_>);
        let cases: [(Change, i64, i64, &str); 8] = [
            (|_| (), 100, 100, ""),
            (|it| it.theirs.start = 120, 120, 100, "(offsets 100 to 119)"),
            (|it| it.theirs.end = 90, 100, 100, ""),
            (
                |it| (it.theirs.end, it.restart) = (90, Some(Restart::OutOfRange)),
                90,
                100,
                "offsets 90 to 99",
            ),
            (|it| it.restart = Some(Restart::OutOfRange), 100, 100, "was restored"),
            (|it| it.ours.end = 80, 100, 80, "its offsets 80 to 99"),
            (|it| it.topic = TopicId(Uuid::from_u128(2)), 0, 100, "created again"),
            (|it| it.topic = TopicId::default(), 100, 100, ""),
        ];
        for (change, next, end, text) in cases {
            let found = resumed(change, &[]);
            assert_eq!((found.0, found.1), (next, end), "{found:?}");
            assert!(
                found.2.contains(text) && found.2.is_empty() == text.is_empty(),
                "{found:?}"
            );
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
        assert_eq!(resumed(|_| (), &[skip(90, 99), skip(101, 110)]).0, 100);
        assert_eq!(resumed(|_| (), &[skip(100, 100), skip(101, 110)]).0, 111);
        assert_eq!(resumed(|_| (), &[skip(0, i64::MAX)]).0, 200);
    }
}
