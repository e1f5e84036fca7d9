//! What producers and their coordinators have written during a short time, and how far the logs were at moments of it.

use super::error::CutError;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::{OffsetCommit, TransactionChange, TransactionPart, TransactionStep};
use std::collections::{BTreeMap, BTreeSet};

/// An offset for each of some partitions.
pub type Offsets = BTreeMap<TopicPartition, i64>;

/// High watermarks from three requests, of which each was sent after the previous one was answered.
#[derive(Clone, Debug, Default)]
pub struct Scan {
    /// Of `__transaction_state`.
    pub before: Offsets,
    /// Of the partitions that producers write to.
    pub ends: Offsets,
    /// Of `__transaction_state` again.
    pub after: Offsets,
}

/// A commit, with the offsets of its records in `__transaction_state`.
pub struct Commit {
    pub prepared: i64,
    pub completed: Option<i64>,
    pub partitions: BTreeSet<TopicPartition>,
}

/// What `__transaction_state` has about one producer.
pub struct ProducerLog {
    pub partition: TopicPartition,
    /// The `CompleteCommit` of a commit that was prepared before the window.
    pub earlier_commit_completed: Option<i64>,
    pub commits: Vec<Commit>,
}

/// The offsets of what one producer has written to one partition. Aborts don't count, because their batches aren't saved.
#[derive(Default)]
pub struct Writes {
    pub batches: Vec<i64>,
    pub commit_markers: Vec<i64>,
    /// A marker has no batch before it. A coordinator that retries writes such a one, which would be counted twice.
    pub has_empty_commit: bool,
}

/// A record of `__consumer_offsets`.
pub struct LoggedOffsetCommit {
    pub offset: i64,
    /// `None` outside of a transaction.
    pub producer: Option<i64>,
    pub commit: OffsetCommit,
}

#[derive(Default)]
pub struct Window {
    pub scans: Vec<Scan>,
    /// The producers whose markers were being written at some time of the window. Only this shows a commit that was
    /// prepared before the window, and isn't completed in it.
    pub committing: BTreeSet<i64>,
    pub producers: BTreeMap<i64, ProducerLog>,
    /// By partition and producer.
    pub writes: BTreeMap<(TopicPartition, i64), Writes>,
    /// By the partition of `__consumer_offsets`, in its order.
    pub offset_commits: BTreeMap<TopicPartition, Vec<LoggedOffsetCommit>>,
}

/// Whether the partition had the record at `offset` when `ends` were read.
pub fn has(ends: &Offsets, partition: &TopicPartition, offset: i64) -> bool {
    ends.get(partition).is_some_and(|end| offset < *end)
}

impl Window {
    /// Adds the next record of a partition of `__transaction_state`.
    pub fn add_change(
        &mut self,
        partition: &TopicPartition,
        offset: i64,
        change: TransactionChange,
    ) -> Result<(), CutError> {
        let is_first = !self.producers.contains_key(&change.producer);
        let log = self.producers.entry(change.producer).or_insert_with(|| ProducerLog {
            partition: partition.clone(),
            earlier_commit_completed: None,
            commits: Vec::new(),
        });

        let unfinished = log.commits.last_mut().filter(|commit| commit.completed.is_none());
        match (change.step, unfinished) {
            (TransactionStep::CompleteCommit, Some(commit)) => commit.completed = Some(offset),
            (TransactionStep::CompleteCommit, None) if is_first => log.earlier_commit_completed = Some(offset),
            // A coordinator whose write has timed out writes the record again.
            (TransactionStep::CompleteCommit, None) | (_, Some(_)) => return Err(CutError::Irregular(change.producer)),
            (TransactionStep::PrepareCommit(partitions), None) => log.commits.push(Commit {
                prepared: offset,
                completed: None,
                partitions,
            }),
            (TransactionStep::Other, None) => {}
        }
        Ok(())
    }

    /// Adds the next transactional batch of a partition.
    pub fn add_batch(&mut self, partition: &TopicPartition, offset: i64, producer: i64, part: TransactionPart) {
        let writes = self.writes.entry((partition.clone(), producer)).or_default();
        let last_marker = writes.commit_markers.last().copied();

        match part {
            TransactionPart::Records => writes.batches.push(offset),
            TransactionPart::Commit => {
                writes.has_empty_commit |= last_marker > writes.batches.last().copied();
                writes.commit_markers.push(offset);
            }
            TransactionPart::Abort => {
                if let Some(commits) = self.offset_commits.get_mut(partition) {
                    commits.retain(|logged| logged.producer != Some(producer) || Some(logged.offset) < last_marker);
                }
            }
        }
    }

    /// The commits of a producer that write a marker to this partition.
    pub fn commits_in(&self, partition: &TopicPartition, producer: i64) -> Vec<&Commit> {
        let commits = self.producers.get(&producer).into_iter().flat_map(|log| &log.commits);
        commits.filter(|commit| commit.partitions.contains(partition)).collect()
    }

    /// Whether `__transaction_state` had this record about a producer when `ends` were read.
    pub fn has_logged(&self, ends: &Offsets, producer: i64, offset: i64) -> bool {
        let log = self.producers.get(&producer);
        log.is_some_and(|log| has(ends, &log.partition, offset))
    }
}
