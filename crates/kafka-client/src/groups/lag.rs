//! How far a group is behind, in records and in time. The operator and the command line use the same rules. This module
//! does no I/O.

use super::expiry::Expiry;
use crate::partition::TopicPartition;
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// A reader of a transactional topic always waits a moment for the newest transaction.
const MIN_WAIT_SECONDS: i64 = 10;

/// Tells what doesn't exist from what wasn't measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding<T> {
    Unknown,
    Absent,
    Found(T),
}

impl<T> Finding<T> {
    pub fn found(self) -> Option<T> {
        match self {
            Self::Found(value) => Some(value),
            Self::Unknown | Self::Absent => None,
        }
    }
}

/// Why a lag is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    /// A partition has records, and the group has no offset for it. Its consumer may fail on the first record.
    NoCommit,
    /// Kafka doesn't report an offset of the group or the end of a log, or the first unread record isn't found yet.
    Unreadable,
}

/// What a group gets next in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// A record, nothing, or nobody has checked.
    Ordinary,
    /// The first record of an open transaction.
    Transaction,
    /// The last record of the log, which is at the committed offset.
    LastRecord,
    /// So far, the search has only found markers and aborted records.
    Undecided,
}

/// The partitions of each group.
pub type PartitionsByGroup = BTreeMap<String, Vec<PartitionLag>>;

/// A group's place in one partition.
#[derive(Clone, Debug)]
pub struct PartitionLag {
    pub id: TopicPartition,
    pub offset: Finding<i64>,
    /// The records that a share group hasn't finished. It finishes them in any order, and its offset can be far behind.
    pub unfinished: Option<i64>,
    pub start: Option<i64>,
    pub end: Option<i64>,
    /// Records after the offset that the log no longer has. `None` if the group may have handled all of them.
    pub deleted: Option<i64>,
    /// A member has this partition.
    pub(crate) is_assigned: bool,
    /// Kafka or Kafka Streams sets the offset, so it is never that of a record which the group has handled.
    pub(crate) is_exact: bool,
    /// Before this offset, the group has nothing left to handle.
    pub(crate) first_unread: Option<i64>,
    pub(crate) oldest: Finding<Timestamp>,
    pub(crate) expiry: Finding<Expiry>,
    pub(crate) next: Next,
}

impl PartitionLag {
    pub fn new(id: TopicPartition, offset: Finding<i64>) -> Self {
        Self {
            id,
            offset,
            unfinished: None,
            start: None,
            end: None,
            deleted: Some(0),
            is_assigned: false,
            is_exact: false,
            first_unread: None,
            oldest: Finding::Unknown,
            expiry: Finding::Unknown,
            next: Next::Ordinary,
        }
    }

    /// The offset that the group reads next. For a share group, where a consumer group with its lag would be.
    pub(crate) fn position(&self) -> Option<i64> {
        let offset = self.offset.found()?;
        let by_count = self.end.zip(self.unfinished).map(|(end, lag)| end.saturating_sub(lag));
        Some(offset.max(by_count.unwrap_or(offset)))
    }

    /// Where the search for the oldest unread record begins. Without a commit, it tells whether the log has any record.
    pub(crate) fn searched_from(&self) -> Option<i64> {
        let without_commit = self.start.filter(|_| self.offset == Finding::Absent);
        self.position().or(without_commit)
    }

    /// Whether the application may have committed this offset after it had handled the record there.
    pub(crate) fn may_have_handled(&self, offset: i64) -> bool {
        !self.is_exact && self.offset == Finding::Found(offset)
    }

    /// Then that record counts as read, although Kafka would deliver it again.
    pub fn is_at_last_record(&self) -> bool {
        self.next == Next::LastRecord
    }

    /// The offsets from the first unread record on.
    pub fn records(&self) -> Result<i64, Gap> {
        let is_readable = self.offset != Finding::Unknown && self.next != Next::Undecided;
        let end = self.end.filter(|_| is_readable).ok_or(Gap::Unreadable)?;
        let start = self.start.max(self.first_unread).unwrap_or(0);

        // Without an offset, the lag depends on the consumer's `auto.offset.reset`, which Kafka doesn't know. But
        // nobody has anything to commit in a partition without records.
        match self.position() {
            Some(position) => Ok(end.saturating_sub(position.max(start)).max(0)),
            None if start >= end => Ok(0),
            None => Err(Gap::NoCommit),
        }
    }

    /// `None` unless the group is known to be behind.
    pub(crate) fn unread_from(&self) -> Option<i64> {
        let records = self.records().ok().filter(|records| *records > 0)?;
        Some(self.end?.saturating_sub(records))
    }

    /// The timestamp of the oldest record that the group can still read.
    pub fn oldest(&self) -> Finding<Timestamp> {
        if self.records() == Ok(0) {
            return Finding::Absent;
        }
        self.oldest
    }

    /// When retention may delete that record.
    pub fn expiry(&self) -> Finding<Expiry> {
        if self.oldest() == Finding::Absent {
            return Finding::Absent;
        }
        self.expiry
    }

    pub fn waits_for_transaction(&self, now: Timestamp) -> bool {
        let is_new = |since| seconds_between(since, now) < MIN_WAIT_SECONDS;
        self.next == Next::Transaction && !self.oldest.found().is_some_and(is_new)
    }

    /// Whether the log doesn't have the offset, so that `auto.offset.reset` applies.
    pub fn is_out_of_range(&self) -> bool {
        match (self.offset, self.start, self.end) {
            (Finding::Found(offset), Some(start), Some(end)) => !(start..=end).contains(&offset),
            _ => false,
        }
    }
}

/// The place of each of a group's partitions among those of its topic, from 0 for the one that is furthest behind. If not
/// all can be measured, the oldest record of a group is most likely in the first ones.
pub(crate) fn ranks(partitions: &[PartitionLag]) -> Vec<usize> {
    let mut order: Vec<(usize, &PartitionLag)> = partitions.iter().enumerate().collect();
    order.sort_by_key(|&(_, lag)| (&lag.id.topic, Reverse(lag.records().unwrap_or(i64::MAX))));

    let of_topics = order.chunk_by(|(_, left), (_, right)| left.id.topic == right.id.topic);
    let ranked = of_topics.flat_map(|of_topic| of_topic.iter().enumerate().map(|(rank, (index, _))| (*index, rank)));
    let mut ranked: Vec<(usize, usize)> = ranked.collect();

    ranked.sort_unstable();
    ranked.into_iter().map(|(_, rank)| rank).collect()
}

/// The sum over a group's partitions. Each value covers those for which it is known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupLag {
    pub records: i64,
    /// Why `records` may be too low.
    pub gap: Option<Gap>,
    pub deleted: i64,
    /// A partition may have had more.
    pub lacks_deleted: bool,
    pub oldest: Option<Timestamp>,
    /// A partition may have an older record.
    pub lacks_age: bool,
    /// The earliest one, with the highest percentage.
    pub expiry: Option<Expiry>,
    /// A partition may have an earlier one.
    pub lacks_expiry: bool,
    /// The timestamp of the oldest record in an open transaction that the group waits for.
    pub waits_since: Option<Timestamp>,
}

impl GroupLag {
    pub fn unknown(gap: Gap) -> Self {
        Self {
            gap: Some(gap),
            lacks_age: true,
            lacks_expiry: true,
            ..Self::default()
        }
    }

    #[must_use]
    pub fn with<'a>(mut self, partitions: impl IntoIterator<Item = &'a PartitionLag>, now: Timestamp) -> Self {
        let earlier = |left: Option<Timestamp>, right: Option<Timestamp>| left.into_iter().chain(right).min();

        for partition in partitions {
            self.records = self.records.saturating_add(partition.records().unwrap_or(0));
            self.gap = self.gap.max(partition.records().err());
            self.deleted = self.deleted.saturating_add(partition.deleted.unwrap_or(0));
            self.lacks_deleted |= partition.deleted.is_none();

            self.oldest = earlier(self.oldest, partition.oldest().found());
            self.lacks_age |= partition.oldest() == Finding::Unknown;
            self.expiry = Expiry::nearest(self.expiry, partition.expiry().found());
            self.lacks_expiry |= partition.expiry() == Finding::Unknown;

            if partition.waits_for_transaction(now) {
                self.waits_since = earlier(self.waits_since, partition.oldest().found());
            }
        }
        self
    }

    /// `None` if a partition is missing from the sum.
    pub fn total(&self) -> Option<i64> {
        self.gap.is_none().then_some(self.records)
    }

    /// Of the oldest unread record, or 0 if there is none.
    pub fn age_seconds(&self, now: Timestamp) -> Option<i64> {
        match self.oldest {
            Some(oldest) => Some(seconds_between(oldest, now)),
            None => (!self.lacks_age).then_some(0),
        }
    }

    pub fn seconds_left(&self, now: Timestamp) -> Option<i64> {
        self.expiry.map(|expiry| seconds_between(now, expiry.at))
    }
}

/// Never negative, because the clocks of producers differ.
pub fn seconds_between(earlier: Timestamp, later: Timestamp) -> i64 {
    later.duration_since(earlier).as_secs().max(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Finding::{Absent, Found, Unknown};

    fn lag(topic: &str, offset: Finding<i64>, start: i64) -> PartitionLag {
        PartitionLag {
            start: Some(start),
            end: Some(1000),
            ..PartitionLag::new(TopicPartition::new(topic, 0), offset)
        }
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn a_partition_without_a_commit_has_no_known_lag_unless_it_is_empty() {
        for (offset, start, records, is_out_of_range) in [
            (Found(10), 900, Ok(100), true),
            (Found(900), 900, Ok(100), false),
            (Found(1000), 900, Ok(0), false),
            (Found(1001), 900, Ok(0), true),
            (Absent, 900, Err(Gap::NoCommit), false),
            (Absent, 1000, Ok(0), false),
            (Unknown, 1000, Err(Gap::Unreadable), false),
        ] {
            let partition = lag("a", offset, start);
            assert_eq!(partition.records(), records, "{offset:?}");
            assert_eq!(partition.is_out_of_range(), is_out_of_range, "{offset:?}");
        }
    }

    #[test]
    fn a_share_group_is_as_far_behind_as_it_has_unfinished_records() {
        let mut partition = lag("a", Found(10), 0);
        partition.unfinished = Some(20);

        assert_eq!(partition.position(), Some(980));
        assert_eq!(partition.records(), Ok(20));
    }

    #[test]
    fn a_group_has_the_sum_and_the_oldest_record_of_the_partitions_that_are_known() {
        let behind = |offset, second| PartitionLag {
            oldest: Found(at(second)),
            ..lag("a", Found(offset), 0)
        };
        let known = GroupLag::default().with(&[behind(900, 70), behind(990, 40), behind(1000, 1)], at(100));
        assert_eq!((known.total(), known.age_seconds(at(100))), (Some(110), Some(60)));
        assert!(!known.lacks_age);

        let partly = known.with(&[lag("a", Absent, 0)], at(100));
        assert_eq!((partly.total(), partly.records), (None, 110));
        assert!(partly.lacks_age);

        assert_eq!(GroupLag::default().age_seconds(at(100)), Some(0));
        assert_eq!(GroupLag::unknown(Gap::NoCommit).age_seconds(at(100)), None);
    }

    #[test]
    fn only_a_transaction_that_stays_open_makes_a_group_wait() {
        let partition = PartitionLag {
            oldest: Found(at(100)),
            next: Next::Transaction,
            ..lag("a", Found(900), 0)
        };

        assert_eq!(GroupLag::default().with([&partition], at(102)).waits_since, None);
        assert_eq!(
            GroupLag::default().with([&partition], at(130)).waits_since,
            Some(at(100))
        );
    }

    #[test]
    fn a_quiet_topic_ranks_as_high_as_a_busy_one() {
        let partitions =
            [("busy", 500), ("quiet", 999), ("busy", 100)].map(|(topic, offset)| lag(topic, Found(offset), 0));
        assert_eq!(ranks(&partitions), [1, 0, 0]);
    }
}
