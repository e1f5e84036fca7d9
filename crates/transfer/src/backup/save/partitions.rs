//! Fetches the new records of partitions, and writes them as segments. Nothing is decompressed.

use super::compaction;
use super::draft::{Draft, FETCH_BYTES, SEGMENT_BYTES, SpooledDraft};
use super::follower::Follower;
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Checkpoint, Loss, Partition, is_repartition_topic};
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::segment::{LARGEST_BATCH, Segment};
use crate::mirror::tombstones;
use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use object_store::PutPayload;
use productionkafka_kafka_client::log::log_client::{Edge, Log};
use productionkafka_kafka_client::{ErrorCode, FetchedPartition, KafkaClient, KafkaError, LogPosition};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a round waits for the transactions that were open when it began.
const TRANSACTION_WAIT: Duration = Duration::from_secs(15);
/// Wait after a fetch that has returned nothing new.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A log end offset, and a time before it was read.
#[derive(Clone, Copy)]
pub struct LogEnd {
    time: Timestamp,
    offset: i64,
}

/// By directory, a log end offset that an earlier round hasn't reached. With it, `complete_until` advances even if the
/// backup never reaches the current log end offset.
pub type PendingLogEnds = BTreeMap<String, LogEnd>;

pub struct Job<'a> {
    pub clients: &'a Clients,
    pub bucket: &'a Bucket,
    /// The log end offsets were read after this time.
    pub round_start: Timestamp,
    /// After this duration, the remaining records are left to the next round.
    pub time_limit: Duration,
}

/// One partition during a round.
struct Task {
    log: Log,
    partition: Partition,
    /// The topic's `delete.retention.ms`.
    tombstone_retention: SignedDuration,
    /// What was fetched since the last round.
    fetched: Option<SpooledDraft>,
    error: Option<BackupError>,
    /// Kafka has confirmed that its log continues where the backup ends.
    is_checked: bool,
    is_replacement: bool,
    reads: Reads,
}

/// What the fetches of a round have returned.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reads {
    Nothing,
    /// Nothing, although the log has committed records.
    Withheld,
    Records,
    /// Records that must not be saved, because tombstones before them may be gone.
    AfterMissedTombstones,
}

impl Job<'_> {
    /// Saves the new records, and returns the problems. Partitions take turns, so that a large one starves no other.
    pub async fn save(
        &self,
        logs: Vec<Log>,
        state: &mut Checkpoint,
        pending: &mut PendingLogEnds,
        follower: &mut Follower,
    ) -> Vec<String> {
        let mut tasks = Vec::new();
        for log in logs {
            let topic = state.topics.get(&log.partition.topic);
            let value = topic.and_then(|topic| topic.config.get(tombstones::DELETE_RETENTION_MS));
            let tombstone_retention = tombstones::retention(value.map(String::as_str));
            let Some(partition) = state.partition_mut(&log.partition) else {
                continue;
            };

            if let Some(replacement) = &partition.replacement {
                let current = Partition {
                    start: partition.start,
                    end: partition.end,
                    end_read_at: partition.end_read_at,
                    ..Partition::clone(replacement)
                };
                tasks.push(Task {
                    is_replacement: true,
                    ..Task::new(log.clone(), current, tombstone_retention)
                });
            }
            tasks.push(Task {
                fetched: follower.take_draft(&log.partition, partition),
                ..Task::new(log, partition.clone(), tombstone_retention)
            });
        }

        // The time limit may end the round early, so the partitions that are furthest behind come first, replacements
        // last.
        tasks.sort_by_key(|task| (task.is_replacement, task.partition.complete_until, task.partition.bytes));
        self.run_lanes(&mut tasks).await;

        let mut earlier_ends = std::mem::take(pending);
        let mut problems = Vec::new();
        let mut frozen = BTreeSet::new();
        for mut task in tasks {
            let directory = task.partition.directory(&task.log.partition);
            let earlier_end = earlier_ends.remove(&directory);
            let current_end = LogEnd {
                time: self.round_start,
                offset: task.partition.end,
            };
            for end in earlier_end.into_iter().chain([current_end]) {
                if task.has_saved_up_to(end.offset) {
                    task.partition.complete_until = Some(end.time);
                } else {
                    pending.entry(directory.clone()).or_insert(end);
                }
            }

            let id = &task.log.partition;
            if let Some(error) = &task.error {
                problems.push(format!("{id} isn't saved: {error}"));
            } else if task.reads == Reads::Withheld {
                problems.push(format!(
                    "{id} isn't saved: Kafka sends none of its records from offset {} on; if the topic is tiered, check \
                     the cluster's condition TieredStorageHealthy",
                    task.partition.next
                ));
            } else if task.reads == Reads::AfterMissedTombstones {
                problems.push(format!(
                    "{id} is saved again from its beginning, because the backup was behind for longer than the topic's \
                     delete.retention.ms; until then, a restore ends at offset {}",
                    task.partition.next
                ));
                frozen.insert(id.clone());
            }

            match state.partition_mut(id) {
                Some(stored) if !task.is_replacement => *stored = task.partition,
                // A partition that was begun again has dropped its replacement.
                Some(stored) if stored.replacement.is_some() => {
                    // Up to the end of a frozen copy, the new one lacks the keys that were written again since.
                    let may_switch = !frozen.contains(id) || task.partition.complete_until.is_some();
                    stored.replacement = Some(Box::new(task.partition));
                    if may_switch {
                        stored.switch_to_complete_replacement();
                    }
                }
                _ => {}
            }
        }

        problems
    }

    async fn run_lanes(&self, tasks: &mut [Task]) {
        let queue = RefCell::new(tasks.iter_mut().filter(|task| task.needs_fetch()).collect());
        let begun = Instant::now();

        let lanes = self
            .clients
            .lanes
            .iter()
            .map(|client| self.run_lane(client, &queue, begun));
        join_all(lanes).await;
    }

    async fn run_lane(&self, client: &KafkaClient, queue: &RefCell<VecDeque<&mut Task>>, begun: Instant) {
        // The closure ends the borrow before this lane waits, and another one needs the queue.
        let next_task = || queue.borrow_mut().pop_front();
        while let Some(task) = next_task() {
            if begun.elapsed() >= self.time_limit {
                break;
            }

            let offset_before = task.partition.next;
            task.error = self.save_segment(client, task).await.err();

            // If the backup is ahead of the log's end, an empty response doesn't show that Kafka has those records.
            let is_waiting = task.partition.next == offset_before;
            task.is_checked = !is_waiting || offset_before <= task.partition.end;

            let is_at_end = task.partition.next >= task.partition.end;
            let has_waited_enough = is_waiting && begun.elapsed() > TRANSACTION_WAIT;
            let is_frozen = task.reads == Reads::AfterMissedTombstones;
            if task.error.is_some() || is_at_end || has_waited_enough || is_frozen {
                continue;
            }

            // The partitions share the wait, so that many open transactions don't delay the others any longer than one.
            if is_waiting {
                let queued = u32::try_from(queue.borrow().len() + 1).unwrap_or(u32::MAX);
                sleep(POLL_INTERVAL / queued).await;
            }
            queue.borrow_mut().push_back(task);
        }
    }

    /// Writes at most one segment.
    async fn save_segment(&self, client: &KafkaClient, task: &mut Task) -> Result<(), BackupError> {
        let mut draft = task.next_draft();
        let Task {
            log,
            partition,
            reads,
            tombstone_retention,
            ..
        } = task;
        let start = partition.position();

        let outcome = loop {
            let position = draft.next;
            let fetched = match fetch_at_position(client, log, position).await {
                Ok(Some(fetched)) => fetched,
                Ok(None) if position == start => return self.handle_log_discontinuity(client, log, partition).await,
                Ok(None) => break Ok(()),
                Err(error) => break Err(error),
            };

            if compaction::is_late_for_tombstones(partition, *tombstone_retention, Timestamp::now())
                && tombstones::lacks_records(&fetched, position.offset, LARGEST_BATCH)
            {
                task.give_up_copy();
                return Ok(());
            }
            if let Err(error) = draft.add(&fetched) {
                break Err(BackupError::Invalid(error.to_string()));
            }

            if !fetched.records.is_empty() {
                *reads = Reads::Records;
            } else if *reads == Reads::Nothing && fetched.withholds(position.offset) {
                *reads = Reads::Withheld;
            }

            let is_waiting = draft.next == position;
            let is_at_end = draft.next.offset >= partition.end;
            let is_full = draft.bytes() >= SEGMENT_BYTES;
            if is_waiting || is_at_end || is_full {
                break Ok(());
            }
        };

        // Upload even after a failed fetch, because Kafka may delete these records before the next round.
        if draft.next.offset > partition.next {
            draft.write(self.bucket, &log.partition, partition).await?;
        }
        outcome
    }

    /// Handles a log that doesn't continue where the backup ends.
    async fn handle_log_discontinuity(
        &self,
        client: &KafkaClient,
        log: &Log,
        partition: &mut Partition,
    ) -> Result<(), BackupError> {
        let id = &log.partition;
        let first = partition.next;
        let now = Timestamp::now();
        let log_start_offset = client.log_offset(Edge::Start, log).await?;

        // The log was truncated, so Kafka reuses saved offsets for other records. Those need a new directory.
        if log_start_offset <= first {
            let text = format!(
                "{id}: Kafka has lost records before offset {first} that were saved; a restore to an earlier time \
                 has them"
            );
            partition.begin_again(Some(text), now);
            return Ok(());
        }

        // Without an object for the gap, these offsets would look like a missing segment, which blocks a restore.
        let gap = Segment {
            first,
            next: log_start_offset,
            records: 0,
            checksum: None,
            bytes: 0,
        };
        let path = gap.path(&partition.directory(id));
        self.bucket.put(&path, PutPayload::new()).await?;

        partition.next = log_start_offset;
        partition.epoch = None;

        if !is_repartition_topic(&id.topic) {
            let text = format!(
                "{id}: Kafka has deleted the offsets {first} to {} before they were saved; raise the topic's \
                 retention, or leave it out with spec.excludeTopics",
                log_start_offset - 1
            );
            partition.loss = Some(Loss::new(now, text));
        }
        Ok(())
    }
}

impl Task {
    const fn new(log: Log, partition: Partition, tombstone_retention: SignedDuration) -> Self {
        Self {
            log,
            partition,
            tombstone_retention,
            fetched: None,
            error: None,
            is_checked: false,
            is_replacement: false,
            reads: Reads::Nothing,
        }
    }

    /// The copy may have missed a tombstone. Checkpoints name it until its replacement has caught up, so it gets no more
    /// records: it's outdated then, but has no key that was deleted before its end.
    fn give_up_copy(&mut self) {
        let now = Timestamp::now();
        if self.is_replacement {
            self.partition.begin_again(None, now);
            return;
        }

        self.reads = Reads::AfterMissedTombstones;
        if self.partition.replacement.is_none() {
            self.partition.begin_replacement(now);
        }
    }

    fn next_draft(&mut self) -> Draft {
        match self.fetched.take().map(|fetched| fetched.load()) {
            Some(Ok(draft)) => return draft,
            Some(Err(error)) => tracing::warn!("{} is fetched again: {error}", self.log.partition),
            None => {}
        }
        Draft::new(self.partition.position())
    }

    fn needs_fetch(&self) -> bool {
        // After a leader change, only a fetch shows whether a log with the same end offset has diverged.
        let has_new_leader = self.partition.epoch.is_some() && self.partition.epoch != self.log.leader.epoch;
        self.partition.next != self.partition.end || has_new_leader
    }

    fn has_saved_up_to(&self, end_offset: i64) -> bool {
        let is_same_log = self.is_checked || !self.needs_fetch();
        self.partition.next >= end_offset && is_same_log && self.error.is_none()
    }
}

/// `None` if the offset is out of range, or if the log has diverged before it.
async fn fetch_at_position(
    client: &KafkaClient,
    log: &Log,
    position: LogPosition,
) -> Result<Option<FetchedPartition>, BackupError> {
    let mut from = log.from(position);
    // Volumes that were restored from snapshots have lower epochs than the backup has seen.
    from.leader_epoch = log.leader.epoch;

    let mut partitions = client
        .fetch(log.leader.id, vec![from], FETCH_BYTES, Duration::ZERO)
        .await?;
    let Some((_, outcome)) = partitions.pop() else {
        // A broker whose quota is used up answers without partitions.
        return Ok(Some(FetchedPartition {
            start: 0,
            end: 0,
            stable: 0,
            diverges: None,
            aborted: Vec::new(),
            records: bytes::Bytes::new(),
        }));
    };

    match outcome {
        Ok(fetched) if fetched.diverges.is_some() => Ok(None),
        Ok(fetched) => Ok(Some(fetched)),
        Err(error) if error.code != ErrorCode::OFFSET_OUT_OF_RANGE => {
            Err(KafkaError::rejected("Fetch", log.leader.id, error).into())
        }
        // Kafka also answers `OFFSET_OUT_OF_RANGE` if a remote segment has no metadata. That is no truncation.
        Err(_) if client.is_only_remote(log, position.offset).await? => Err(BackupError::Invalid(format!(
            "offset {} is only in tiered storage, and Kafka doesn't find its segment: see docs/runbooks/tiered-storage.md",
            position.offset
        ))),
        Err(_) => Ok(None),
    }
}
