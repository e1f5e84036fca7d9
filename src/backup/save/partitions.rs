//! Fetches the new records of partitions, and writes them as segments. Nothing is decompressed.

use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Checkpoint, Loss, Partition};
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::segment::{LARGEST_BATCH, Segment};
use crate::kafka::log_client::{Edge, Log};
use crate::kafka::records::{CommittedBatches, Unreadable};
use crate::kafka::{ErrorCode, FetchedPartition, KafkaClient, KafkaError, LogPosition};
use futures::future::join_all;
use jiff::Timestamp;
use object_store::{PutPayload, PutPayloadMut};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Bytes of one fetch. A segment ends once it has this many.
const FETCH: usize = 1 << 20;
const SEGMENT: usize = 8 << 20;
/// Time for the transactions that were open when the round began.
const TRANSACTIONS: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(250);

/// An end that an earlier round hasn't reached, and when it was read. By directory.
pub type PendingLogEnds = BTreeMap<String, (Timestamp, i64)>;

pub struct Job<'a> {
    pub clients: &'a Clients,
    pub bucket: &'a Bucket,
    /// The ends were read after this time.
    pub asked: Timestamp,
    /// After this time, the rest is left to the next round.
    pub limit: Duration,
}

struct Work {
    log: Log,
    partition: Partition,
    error: Option<BackupError>,
    /// Kafka has confirmed that its log continues where the backup ends.
    is_checked: bool,
}

/// A segment that isn't written yet.
struct Draft {
    content: PutPayloadMut,
    checksum: u32,
    records: i64,
    next: LogPosition,
}

impl Job<'_> {
    /// Returns the problems. Partitions take turns, so that a large one keeps no other from being saved.
    pub async fn save(&self, logs: Vec<Log>, state: &mut Checkpoint, pending: &mut PendingLogEnds) -> Vec<String> {
        let work = |log: Log| {
            Some(Work {
                partition: state.partition_mut(&log.partition)?.clone(),
                log,
                error: None,
                is_checked: false,
            })
        };
        let mut all: Vec<Work> = logs.into_iter().filter_map(work).collect();
        all.sort_by_key(|work| (work.partition.complete_until, work.partition.bytes));
        let (queue, begun) = (
            RefCell::new(all.iter_mut().filter(|work| work.is_due()).collect()),
            Instant::now(),
        );
        join_all(self.clients.lanes.iter().map(|client| self.lane(client, &queue, begun))).await;
        drop(queue);
        let (mut earlier, mut problems) = (std::mem::take(pending), Vec::new());
        for work in all {
            let is_known = work.is_checked || !work.is_due();
            let Work {
                log,
                mut partition,
                error,
                ..
            } = work;
            let (id, directory) = (&log.partition, partition.directory(&log.partition));
            for (time, end) in earlier
                .remove(&directory)
                .into_iter()
                .chain([(self.asked, partition.end)])
            {
                if partition.next >= end && is_known && error.is_none() {
                    partition.complete_until = Some(time);
                } else {
                    pending.entry(directory.clone()).or_insert((time, end));
                }
            }
            problems.extend(error.map(|error| format!("{id} isn't saved: {error}")));
            if let Some(stored) = state.partition_mut(id) {
                *stored = partition;
            }
        }
        problems
    }

    async fn lane(&self, client: &KafkaClient, queue: &RefCell<VecDeque<&mut Work>>, begun: Instant) {
        let next = || queue.borrow_mut().pop_front().filter(|_| begun.elapsed() < self.limit);
        while let Some(work) = next() {
            let before = work.partition.next;
            work.error = self.step(client, &work.log, &mut work.partition).await.err();
            let is_waiting = work.partition.next == before;
            work.is_checked = !is_waiting || before <= work.partition.end;
            if work.error.is_some()
                || work.partition.next >= work.partition.end
                || (is_waiting && begun.elapsed() > TRANSACTIONS)
            {
                continue;
            }
            if is_waiting {
                let waiting = u32::try_from(queue.borrow().len() + 1).unwrap_or(u32::MAX);
                sleep(PAUSE / waiting).await;
            }
            queue.borrow_mut().push_back(work);
        }
    }

    /// Writes at most one segment.
    async fn step(&self, client: &KafkaClient, log: &Log, partition: &mut Partition) -> Result<(), BackupError> {
        let next = LogPosition {
            offset: partition.next,
            epoch: partition.epoch,
        };
        let mut draft = Draft {
            content: PutPayloadMut::new().with_block_size(FETCH / 4),
            checksum: 0,
            records: 0,
            next,
        };
        let stopped = loop {
            let before = draft.next;
            let added = match fetch(client, log, before).await {
                Ok(Some(part)) => draft
                    .add(&part)
                    .map_err(|error| BackupError::Invalid(error.to_string())),
                Ok(None) if before == next => return self.reposition(client, log, partition).await,
                Ok(None) => break Ok(()),
                Err(error) => Err(error.into()),
            };
            if added.is_err()
                || draft.next == before
                || draft.next.offset >= partition.end
                || draft.content.content_length() >= SEGMENT
            {
                break added;
            }
        };
        if draft.next.offset > partition.next {
            let bytes = i64::try_from(draft.content.content_length()).unwrap_or_default();
            let segment = Segment {
                first: partition.next,
                next: draft.next.offset,
                records: draft.records,
                checksum: Some(draft.checksum),
                bytes,
            };
            self.bucket
                .put(
                    &segment.path(&partition.directory(&log.partition)),
                    draft.content.freeze(),
                )
                .await?;
            (partition.next, partition.epoch, partition.bytes) =
                (segment.next, draft.next.epoch, partition.bytes + bytes);
        }
        stopped
    }

    /// The log doesn't continue where the backup ends.
    async fn reposition(&self, client: &KafkaClient, log: &Log, partition: &mut Partition) -> Result<(), BackupError> {
        let (id, first, at) = (&log.partition, partition.next, Timestamp::now());
        let start = client.log_offset(Edge::Start, log).await?;
        if start <= first {
            let text = format!(
                "{id}: Kafka has lost records before offset {first} that were saved; a restore to an earlier moment has them"
            );
            partition.begin_again(Some(text), at);
            return Ok(());
        }
        let gap = Segment {
            first,
            next: start,
            records: 0,
            checksum: None,
            bytes: 0,
        };
        self.bucket
            .put(&gap.path(&partition.directory(id)), PutPayload::new())
            .await?;
        let text = format!(
            "{id}: Kafka has deleted the offsets {first} to {} before they were saved; raise the topic's retention, or lower spec.interval",
            start - 1
        );
        (partition.next, partition.epoch, partition.loss) = (start, None, Some(Loss { at, text }));
        Ok(())
    }
}

impl Work {
    /// After a change of the leader, only a fetch shows that a log of the same length is still the same.
    fn is_due(&self) -> bool {
        self.partition.next != self.partition.end
            || self
                .partition
                .epoch
                .is_some_and(|epoch| Some(epoch) != self.log.leader.epoch)
    }
}

impl Draft {
    fn add(&mut self, part: &FetchedPartition) -> Result<(), Unreadable> {
        for batch in CommittedBatches::of(part) {
            let batch = batch?;
            if batch.is_visible {
                self.records += batch.count_from(self.next.offset, LARGEST_BATCH)?;
                self.checksum = crc32c::crc32c_append(self.checksum, &batch.bytes);
                self.content.extend_from_slice(&batch.bytes);
            }
            self.next = batch.end();
        }
        Ok(())
    }
}

/// `None` if the log doesn't have the position.
async fn fetch(client: &KafkaClient, log: &Log, position: LogPosition) -> Result<Option<FetchedPartition>, KafkaError> {
    let mut from = log.from(position);
    // Volumes that were restored from snapshots have lower epochs than the backup has seen.
    from.leader_epoch = log.leader.epoch;
    match client
        .fetch(log.leader.id, vec![from], FETCH, Duration::ZERO)
        .await?
        .pop()
    {
        Some((_, Ok(part))) => Ok(part.diverges.is_none().then_some(part)),
        Some((_, Err(error))) if error.code == ErrorCode::OFFSET_OUT_OF_RANGE => Ok(None),
        Some((_, Err(error))) => Err(KafkaError::rejected("Fetch", log.leader.id, error)),
        // A broker whose quota is used up answers without partitions.
        None => Ok(Some(FetchedPartition {
            start: 0,
            end: 0,
            stable: 0,
            diverges: None,
            aborted: Vec::new(),
            records: bytes::Bytes::new(),
        })),
    }
}
