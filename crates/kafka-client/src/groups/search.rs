//! The search for the first record that a consumer gets from an offset on, and what the next measurement can reuse of it.
//! This module does no I/O.

use super::lag::{Finding, PartitionLag};
use crate::connection::sizes::LARGEST;
use crate::log::FetchedPartition;
use crate::records::CommittedBatches;
use crate::topics::topic_id::TopicId;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

/// Producers set timestamps. One before September 2001 is a mistake, such as 0, or seconds instead of milliseconds.
const EARLIEST_MILLIS: i64 = 1_000_000_000_000;
/// So is one that is further ahead than this.
const MAX_MILLIS_AHEAD: i64 = 60_000;
/// A small batch can be huge when it is decompressed.
const MAX_SCANNED_BYTES: usize = 2 * LARGEST;
/// What a consumer that has handled everything often leaves after its commit: its last record, and the marker after it.
const USUAL_GAP: i64 = 2;
const LONGEST_REUSE: SignedDuration = SignedDuration::from_hours(1);

/// An offset in a log. A topic that is created again has another id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place {
    pub topic: TopicId,
    pub partition: i32,
    pub offset: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hit {
    Nothing,
    /// Nothing so far: there are more markers and aborted records than one search reads.
    Undecided,
    Record,
    /// The first record of the oldest open transaction.
    OpenTransaction,
    /// A later record, which only a consumer with `read_uncommitted` gets to.
    Uncommitted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Search {
    /// The offset of the hit. Without one, the offset before which there are only markers and aborted records.
    pub next: i64,
    pub hit: Hit,
    /// Of the hit, or of the next record with a credible one.
    pub time: Option<Timestamp>,
    /// The hit is the only record before this offset. Many applications commit the offset of the last record that they
    /// have handled, instead of the next one.
    pub alone_before: Option<i64>,
    pub read_at: Timestamp,
}

/// What one measurement leaves to the next. With it, a group that doesn't move causes no more reads of records.
#[derive(Clone, Debug, Default)]
pub struct LagMemory {
    pub(crate) read_at: Timestamp,
    /// By topic and partition.
    pub(crate) ends: BTreeMap<(TopicId, i32), i64>,
    /// The groups whose age was known. They had read everything of the logs that aren't in `ends`.
    pub(crate) groups: BTreeSet<String>,
    pub(crate) searches: BTreeMap<Place, Search>,
    /// The size of the records at some offsets of the logs with `retention.bytes`.
    pub(crate) samples: BTreeMap<Place, i64>,
}

impl LagMemory {
    /// The time of the last measurement, if the log had nothing to read at this offset then.
    pub(crate) fn written_after(&self, group: &str, place: Place) -> Option<Timestamp> {
        let was_last = |end| self.searches.get(&place).is_some_and(|search| search.is_last(end));
        let is_new = match self.ends.get(&(place.topic, place.partition)) {
            Some(end) => place.offset >= *end || was_last(*end),
            None => self.groups.contains(group),
        };
        is_new.then_some(self.read_at)
    }
}

impl Search {
    pub fn at(offset: i64) -> Self {
        Self {
            next: offset,
            hit: Hit::Nothing,
            time: None,
            alone_before: None,
            read_at: Timestamp::UNIX_EPOCH,
        }
    }

    /// Where the next read begins.
    pub fn resumes_at(&self) -> i64 {
        self.alone_before.unwrap_or(self.next)
    }

    /// Whether the hit is the last record of a log that ends at `end`.
    pub fn is_last(&self, end: i64) -> bool {
        self.alone_before.is_some_and(|before| before >= end)
    }

    /// Continues in a part of the log that begins at [`Self::resumes_at`]. Returns the number of bytes that it has handled.
    pub fn scan(&mut self, part: &FetchedPartition, now: Timestamp) -> usize {
        let mut bytes = part.records.len();
        let mut scanned = self.resumes_at();
        let mut first = self.alone_before.map(|_| self.next);
        let mut is_alone = true;
        self.read_at = now;

        for batch in CommittedBatches::of(part) {
            let outcome = batch.and_then(|batch| {
                let mut flow = ControlFlow::Continue(());
                if batch.is_visible {
                    flow = batch.each_record(0, LARGEST, |record| {
                        bytes += record.content.len();
                        if record.offset >= scanned {
                            is_alone &= first.is_none();
                            first.get_or_insert(record.offset);
                            self.time = self.time.or(credible(record.time, now));
                        }
                        if (self.time.is_some() && !is_alone) || bytes > MAX_SCANNED_BYTES {
                            return ControlFlow::Break(());
                        }
                        ControlFlow::Continue(())
                    })?;
                }
                Ok(flow.is_continue().then_some(batch.end().offset))
            });

            // What can't be read counts as a record without a time, so that it isn't fetched again.
            let Ok(Some(end)) = outcome else {
                first.get_or_insert(scanned);
                is_alone = false;
                break;
            };
            scanned = scanned.max(end);
        }

        self.next = first.unwrap_or(scanned);
        if first.is_some() {
            self.hit = match self.next.cmp(&part.stable) {
                std::cmp::Ordering::Less => Hit::Record,
                std::cmp::Ordering::Equal => Hit::OpenTransaction,
                std::cmp::Ordering::Greater => Hit::Uncommitted,
            };
        }
        self.alone_before = (is_alone && self.hit == Hit::Record).then_some(scanned);
        bytes
    }

    /// Whether the log must be read, now that it ends at `end`.
    pub fn is_due(&self, end: i64, compacts: bool, now: Timestamp) -> bool {
        match self.hit {
            Hit::Nothing | Hit::Undecided => self.next < end,
            Hit::Record if self.alone_before.is_some() => !self.is_last(end),
            // The transaction may have ended.
            Hit::OpenTransaction | Hit::Uncommitted => true,
            // Compaction may have removed the record. An old one is on a cold disk, and is read less often.
            Hit::Record => {
                let reuse = self.time.map_or(LONGEST_REUSE, |time| now.duration_since(time) / 10);
                compacts && now.duration_since(self.read_at) > reuse.min(LONGEST_REUSE)
            }
        }
    }

    /// The timestamp of the oldest record, in a log that ends at `end`.
    pub fn oldest(&self, end: i64) -> Finding<Timestamp> {
        match self.time {
            Some(time) => Finding::Found(time),
            None if self.hit == Hit::Nothing && self.next >= end => Finding::Absent,
            None => Finding::Unknown,
        }
    }

    /// The offsets that were deleted unread, if this is the search at the group's position. `None` if they may have had
    /// nothing to read, which no request can tell after the deletion.
    pub fn deleted(&self, partition: &PartitionLag, start: i64) -> Option<i64> {
        let after_handled = self.alone_before.filter(|_| partition.may_have_handled(self.next));
        let offsets = start.saturating_sub(after_handled.unwrap_or(self.next)).max(0);

        let has_seen_record = !matches!(self.hit, Hit::Nothing | Hit::Undecided) && after_handled.is_none();
        // A member that has waited at the end of the log commits nothing for markers and aborted records.
        let may_have_waited = partition.is_assigned && partition.records() == Ok(0);
        let is_usual = offsets <= USUAL_GAP || may_have_waited;

        (offsets == 0 || has_seen_record || !is_usual).then_some(offsets)
    }
}

fn credible(millis: i64, now: Timestamp) -> Option<Timestamp> {
    let range = EARLIEST_MILLIS..=now.as_millisecond() + MAX_MILLIS_AHEAD;
    Timestamp::from_millisecond(millis)
        .ok()
        .filter(|_| range.contains(&millis))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(1_700_000_000 + second).unwrap()
    }

    fn found(hit: Hit, read_at: i64) -> Search {
        Search {
            next: 20,
            hit,
            time: (hit != Hit::Nothing).then_some(at(0)),
            alone_before: None,
            read_at: at(read_at),
        }
    }

    #[test]
    fn a_record_is_read_again_only_if_it_may_have_changed() {
        for (hit, end, compacts, read_at, is_due) in [
            (Hit::Record, 90, false, 10, false),
            (Hit::Record, 90, true, 950, false),
            (Hit::Record, 90, true, 850, true),
            (Hit::OpenTransaction, 90, false, 999, true),
            (Hit::Nothing, 20, false, 10, false),
            (Hit::Nothing, 21, false, 999, true),
        ] {
            let search = found(hit, read_at);
            assert_eq!(search.is_due(end, compacts, at(1000)), is_due, "{search:?}");
        }
    }

    #[test]
    fn many_deleted_offsets_are_no_loss_only_if_a_member_has_nothing_left_to_read() {
        for (hit, is_assigned, end, deleted) in [
            (Hit::Nothing, true, 500, None),
            (Hit::Nothing, true, 501, Some(480)),
            (Hit::Nothing, false, 500, Some(480)),
            (Hit::Record, true, 500, Some(480)),
        ] {
            let partition = PartitionLag {
                start: Some(500),
                end: Some(end),
                is_assigned,
                ..PartitionLag::new(crate::TopicPartition::new("a", 0), Finding::Found(20))
            };
            assert_eq!(found(hit, 0).deleted(&partition, 500), deleted, "{hit:?} {partition:?}");
        }
    }
}
