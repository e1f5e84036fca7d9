//! Decides which checkpoints, segments, directories and former topics no restore point within the retention needs.
//!
//! Segments and directories are compared with the oldest checkpoint that exists, not with the clock, so they stay if
//! that checkpoint can't be deleted. This module reads no clock and does no I/O.

use crate::backup::checkpoint::{Checkpoint, FormerTopic, Partition};
use crate::backup::deletion::Deletion;
use crate::backup::segment::Segment;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::TopicPartition;
use std::collections::BTreeSet;

/// The most former topics that a checkpoint lists. Unlisted ones can still be restored.
const MAX_FORMER_TOPICS: usize = 1_000;
/// Rounds that may pass between the beginning of a directory and the first checkpoint that names it.
const GRACE_ROUNDS: i32 = 3;

/// The earliest point in time that must stay restorable.
pub fn cutoff(now: Timestamp, retention: SignedDuration) -> Timestamp {
    now.checked_sub(retention).unwrap_or(Timestamp::MIN)
}

/// How many checkpoints can be deleted from the beginning of `times`, which is sorted.
pub fn expired_checkpoints(times: &[Timestamp], cutoff: Timestamp) -> usize {
    let up_to_cutoff = times.partition_point(|time| *time <= cutoff);

    // A restore to `cutoff` needs the last checkpoint before it, so that checkpoint stays however old it is.
    up_to_cutoff.saturating_sub(1)
}

/// The first offset that the directory of a partition has to keep.
pub fn first_needed_offset(id: &TopicPartition, partition: &Partition, oldest: &Checkpoint) -> i64 {
    let keep_from = match oldest.find_partition(id, partition.generation) {
        // The oldest checkpoint must stay restorable, so keep all that Kafka had at its time.
        Some(at_oldest) => {
            let start = oldest
                .cut(id)
                .map_or(at_oldest.start, |cut| cut.start.min(at_oldest.start));
            start.min(partition.start).min(partition.next)
        }
        // The directory was begun later, so the checkpoint that needs its first offset still exists.
        None => 0,
    };

    partition.first.max(keep_from)
}

/// The segments of one directory.
pub struct SegmentExpiry {
    pub expired: Vec<Segment>,
    pub kept: Vec<Segment>,
}

/// A segment is kept as long as one of its offsets is needed.
pub fn split_segments(segments: Vec<Segment>, first_needed: i64) -> SegmentExpiry {
    let (expired, kept) = segments.into_iter().partition(|segment| segment.next <= first_needed);
    SegmentExpiry { expired, kept }
}

/// Recognises the directories of former topics and generations that no checkpoint names.
pub struct DirectoryExpiry {
    in_use: BTreeSet<String>,
    oldest_checkpoint: Timestamp,
    interval: SignedDuration,
}

impl DirectoryExpiry {
    pub fn new(oldest: &Checkpoint, current: &Checkpoint, interval: SignedDuration) -> Self {
        let mut in_use = BTreeSet::new();
        for (id, partition) in oldest.partitions().chain(current.partitions()) {
            in_use.insert(partition.directory(&id));
            in_use.extend(
                partition
                    .replacement
                    .iter()
                    .map(|replacement| replacement.directory(&id)),
            );
        }

        Self {
            in_use,
            oldest_checkpoint: oldest.time,
            interval,
        }
    }

    pub fn is_expired(&self, directory: &str) -> bool {
        if self.in_use.contains(directory) {
            return false;
        }

        // A directory with another kind of name wasn't written by a backup.
        let Some(begun) = generation_time(directory) else {
            return false;
        };

        // A directory that is well older than the oldest checkpoint, and isn't in it, is in no later one either.
        self.oldest_checkpoint.duration_since(begun) > self.interval * GRACE_ROUNDS
    }
}

/// A restore only uses a deletion that was noticed after its checkpoint was begun.
pub fn is_expired_deletion(deletion: &Deletion, oldest: &Checkpoint) -> bool {
    deletion.noticed_at < oldest.begun
}

fn generation_time(directory: &str) -> Option<Timestamp> {
    let (_, generation) = directory.rsplit_once('-')?;
    Timestamp::from_millisecond(generation.parse().ok()?).ok()
}

/// The topics that `current` doesn't have, but a checkpoint from `oldest` to `last` does. The newest come first.
pub fn former_topics(last: Checkpoint, current: &Checkpoint, oldest: Option<Timestamp>) -> Vec<FormerTopic> {
    let mut former = Vec::new();
    for (name, old) in last.topics {
        let still_exists = current.topics.get(&name).is_some_and(|new| new.id == old.id);
        if !still_exists {
            former.push(FormerTopic {
                name,
                id: old.id,
                until: last.time,
            });
        }
    }
    former.extend(last.former);

    if let Some(oldest) = oldest {
        former.retain(|topic| topic.until >= oldest);
    }
    former.truncate(MAX_FORMER_TOPICS);
    former
}
