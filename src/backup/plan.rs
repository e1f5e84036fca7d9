//! Which records belong to a moment.
//!
//! The last checkpoint before it gives the topics, their settings, the groups and all records up to its ends. Then each partition
//! continues up to its first record with a later time, and at most to its end in the next checkpoint.

use super::bucket::Bucket;
use super::checkpoint::{Checkpoint, FormerTopic, Partition, Topic};
use super::error::BackupError;
use super::segment::{Content, Piece, Segment, pieces};
use crate::api::Pattern;
use crate::kafka::TopicPartition;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::ops::Range;

pub struct Plan {
    /// The time of the checkpoint before the moment, and of the last one that exists.
    pub checkpoint: Timestamp,
    pub last_checkpoint: Timestamp,
    pub topics: BTreeMap<String, Topic>,
    pub partitions: BTreeMap<TopicPartition, Selection>,
    /// What the backup doesn't have of that moment.
    pub gaps: Vec<String>,
    /// Other topics of the same names that can be restored.
    pub notes: Vec<String>,
}

/// The records of one partition.
#[derive(Clone, Debug)]
pub struct Selection {
    pub directory: String,
    generation: i64,
    offsets: Range<i64>,
    /// Records before this offset belong to the moment, whatever their times.
    certain: i64,
    /// The backup has the records before this offset.
    saved: i64,
    /// The end is that of this time, so a later checkpoint has to give it.
    stale_since: Option<Timestamp>,
    until: Timestamp,
}

impl Plan {
    /// Checkpoints after `last` are ignored, so that a plan can be made again.
    pub async fn new(
        bucket: &Bucket,
        topics: &[Pattern],
        until: Option<Timestamp>,
        last: Option<Timestamp>,
    ) -> Result<Self, BackupError> {
        bucket.owner().await?;
        let mut times = bucket.checkpoints().await?;
        times.retain(|time| last.is_none_or(|last| *time <= last));
        let Some((first, &newest)) = times.first().zip(times.last()) else {
            return Err(BackupError::Invalid(format!(
                "there is no checkpoint in {}: check the url",
                bucket.url_of("")
            )));
        };
        let moment = until.unwrap_or(newest);
        let (earlier, later) = times.split_at(times.partition_point(|time| *time <= moment));
        let base = earlier
            .last()
            .ok_or_else(|| BackupError::Invalid(format!("the backup begins at {first}: choose a later moment")))?;
        let is_named = |name: &str| topics.iter().any(|pattern| pattern.matches(name));
        let read = async |time: Timestamp| {
            let mut checkpoint = bucket.checkpoint(time).await?;
            checkpoint.topics.retain(|name, _| is_named(name));
            Ok::<_, BackupError>(checkpoint)
        };
        let mut plan = Self::of(read(*base).await?, moment, newest);
        for (index, time) in later.iter().enumerate() {
            let is_exact = |it: &Selection| it.saved >= it.offsets.end && it.stale_since.is_none();
            if moment == *base && plan.partitions.values().all(is_exact) {
                break;
            }
            let checkpoint = read(*time).await?;
            if index == 0 && moment > *base {
                plan.extend(&checkpoint, moment);
            }
            if !plan.fill(&checkpoint) {
                break;
            }
        }
        if moment > newest {
            plan.gaps.push(format!(
                "the backup ends at {newest}, so what was written after that is missing"
            ));
        }
        // It only gives hints, so it must not keep an earlier moment from being restored.
        let former = match read(last.unwrap_or(newest)).await {
            Err(BackupError::Damaged(_)) => Vec::new(),
            checkpoint => checkpoint?.former,
        };
        let former = former
            .into_iter()
            .filter(|topic| is_named(&topic.name) && topic.until >= *first);
        plan.finish(topics, &former.collect::<Vec<_>>())
    }

    fn of(base: Checkpoint, until: Timestamp, last_checkpoint: Timestamp) -> Self {
        let mut partitions = BTreeMap::new();
        for (id, it) in base.partitions() {
            let selection = Selection {
                directory: it.directory(&id),
                generation: it.generation,
                offsets: it.start..it.end,
                certain: it.end,
                saved: it.next,
                stale_since: base.stale_since(it),
                until,
            };
            partitions.insert(id, selection);
        }
        Self {
            checkpoint: base.time,
            last_checkpoint,
            topics: base.topics,
            partitions,
            gaps: base.problems,
            notes: Vec::new(),
        }
    }

    /// Adds what was written and created up to the next checkpoint.
    fn extend(&mut self, next: &Checkpoint, until: Timestamp) {
        let ended = self
            .partitions
            .iter()
            .filter(|(id, it)| next.same(id, it.generation).is_none());
        let ended: std::collections::BTreeSet<&String> = ended.map(|(id, _)| &id.topic).collect();
        let time = self.checkpoint;
        self.gaps.extend(
            ended.iter().map(|name| {
                format!("topic {name} was last saved at {time}, so what was written after that is missing")
            }),
        );
        for (name, theirs) in &next.topics {
            let ours = self.topics.entry(name.clone()).or_insert_with(|| Topic {
                groups: BTreeMap::new(),
                ..theirs.clone()
            });
            if ours.id != theirs.id {
                continue;
            }
            ours.partition_count = ours.partition_count.max(theirs.partition_count);
            for (number, it) in &theirs.partitions {
                let (id, first) = (TopicPartition::new(name, *number), it.first);
                let new = Selection {
                    directory: it.directory(&id),
                    generation: it.generation,
                    offsets: first..first,
                    certain: first,
                    saved: first,
                    stale_since: None,
                    until,
                };
                let selection = self.partitions.entry(id).or_insert(new);
                if selection.generation == it.generation {
                    selection.extend(next, it);
                }
            }
        }
    }

    /// Notes what a later checkpoint has saved. Returns whether a still later one may have more.
    fn fill(&mut self, later: &Checkpoint) -> bool {
        let mut is_behind = false;
        for (id, selection) in &mut self.partitions {
            if let Some(it) = later.same(id, selection.generation) {
                selection.saved = it.next;
                if selection.stale_since.is_some() {
                    selection.extend(later, it);
                }
                is_behind |= it.next < selection.offsets.end || selection.stale_since.is_some();
            }
        }
        is_behind
    }

    fn finish(mut self, patterns: &[Pattern], former: &[FormerTopic]) -> Result<Self, BackupError> {
        let hint = |topic: &FormerTopic| {
            format!(
                "until: {} restores the former topic {} with id {}",
                topic.until, topic.name, topic.id
            )
        };
        if let Some(pattern) = patterns
            .iter()
            .find(|pattern| !self.topics.keys().any(|name| pattern.matches(name)))
        {
            let advice = former
                .iter()
                .find(|topic| pattern.matches(&topic.name))
                .map_or_else(|| "check the name".to_owned(), hint);
            return Err(BackupError::Invalid(format!(
                "{} matches no topic in the checkpoint of {}; {advice}",
                pattern.name, self.checkpoint
            )));
        }
        self.notes = former
            .iter()
            .filter(|old| self.topics.get(&old.name).is_none_or(|topic| topic.id != old.id))
            .map(hint)
            .collect();
        for (name, topic) in &self.topics {
            for id in (0..topic.partition_count).map(|number| TopicPartition::new(name, number)) {
                match self.partitions.get_mut(&id) {
                    None => self.gaps.push(format!("{id} wasn't saved yet")),
                    Some(it) if it.saved < it.offsets.end => {
                        self.gaps.push(format!(
                            "{id}: the offsets {} to {} weren't saved yet",
                            it.saved,
                            it.offsets.end - 1
                        ));
                        it.offsets.end = it.saved;
                    }
                    Some(it) => self.gaps.extend(
                        it.stale_since
                            .map(|time| format!("{id}: what was written after {time:.0} may be missing")),
                    ),
                }
            }
        }
        Ok(self)
    }
}

impl Selection {
    fn extend(&mut self, later: &Checkpoint, partition: &Partition) {
        self.offsets.end = self.offsets.end.max(partition.end);
        self.stale_since = later.stale_since(partition);
    }

    pub async fn pieces(&self, bucket: &Bucket) -> Result<Vec<Piece>, BackupError> {
        if self.offsets.is_empty() {
            return Ok(Vec::new());
        }
        pieces(
            &Segment::list(bucket, &self.directory).await?,
            self.offsets.clone(),
            &bucket.url_of(&self.directory),
        )
    }

    /// Whether the piece has all records of its segment, and all of them belong to the moment.
    pub fn takes_whole(&self, piece: &Piece) -> bool {
        piece.offsets == (piece.segment.first..piece.segment.next) && piece.offsets.end <= self.certain
    }

    /// The offset of the first record that is too late. The partition ends there.
    pub fn stop(&self, piece: &Piece, content: &Content) -> Result<Option<i64>, BackupError> {
        let uncertain = piece.offsets.start.max(self.certain)..piece.offsets.end;
        if uncertain.is_empty() {
            return Ok(None);
        }
        content.find(uncertain, |record| {
            (record.time > self.until.as_millisecond()).then_some(record.offset)
        })
    }
}
