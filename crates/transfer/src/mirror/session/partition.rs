//! A partition that is being copied.

use crate::mirror::position::StoredPosition;
use crate::mirror::progress::Progress;
use crate::mirror::resume::Restart;
use jiff::Timestamp;
use productionkafka_kafka_client::LogPosition;
use productionkafka_kafka_client::log::log_client::{Log, LogRange};
use productionkafka_kafka_client::records::Batch;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

/// Pauses after a failure: the first one, the longest for an error that usually ends by itself, and for any other.
const FIRST_BACKOFF: Duration = Duration::from_millis(20);
const MAX_TRANSIENT_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(10);

pub struct Partition {
    /// Changes when the offsets of the source no longer mean the same records.
    pub serial: u64,
    pub source: Side,
    pub target: Side,
    /// The copy has enough in-sync replicas.
    pub is_writable: bool,
    pub stored: StoredPosition,
    pub storage: Storage,
    /// Where the next fetch begins. The records before it are stored, being written, or in the queue.
    pub fetched: LogPosition,
    pub queue: VecDeque<QueuedBatch>,
    /// The fetch that is under way. The response to any other is ignored.
    pub ticket: Option<u64>,
    pub is_writing: bool,
    /// Nothing is read until the starter has dealt with this.
    pub restart: Option<Restart>,
    pub failure: Option<Failure>,
    pub batch_limit: Option<BatchLimit>,
    pub last_read: Instant,
    pub progress: Progress,
    /// When the copy began, or was last known to be complete before the partition started.
    pub followed_since: Timestamp,
    pub audited: AuditPosition,
    /// Deletions in the source have followed up to this offset.
    pub deleted_until: i64,
}

/// The original or the copy.
#[derive(Clone, Debug)]
pub struct Side {
    /// With its last leader.
    pub log: Log,
    pub has_leader: bool,
    /// The first offset that it still has.
    pub start: i64,
}

impl Side {
    pub const fn new(log: Log, start: i64) -> Self {
        Self {
            log,
            has_leader: true,
            start,
        }
    }

    pub fn reachable(&self) -> Option<&Log> {
        self.has_leader.then_some(&self.log)
    }
}

/// Whether Kafka has the partition's position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Storage {
    /// Not yet. Nothing is read before, so that the copy never has records without a position.
    Missing,
    Outdated,
    Current,
}

/// A batch, with its share of the memory for records.
pub struct QueuedBatch {
    pub batch: Batch,
    pub _memory: Arc<OwnedSemaphorePermit>,
}

/// After the copy has rejected a batch, smaller ones find the record that causes it.
#[derive(Clone, Copy, Debug)]
pub struct BatchLimit {
    pub bytes: usize,
    /// The offset after the rejected batch.
    pub until: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Read,
    Write,
}

pub struct Failure {
    pub step: Step,
    pub cause: Arc<str>,
    /// Since when the partition has failed, and since when for this cause.
    pub since: Instant,
    pub cause_since: Instant,
    backoff: Duration,
    retry_at: Instant,
}

/// How far it is known that the copy has only what the mirror wrote.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditPosition {
    pub until: i64,
    /// The marker of the mirror's last transaction comes after it.
    pub has_marker: bool,
    /// Earlier offsets that the mirror didn't write in a committed transaction.
    pub gaps: Vec<LogRange>,
}

impl AuditPosition {
    /// The offsets up to `end` that aren't accounted for, if there are any.
    pub fn gap_before(&self, end: i64) -> Option<LogRange> {
        let start = self.until;
        (end - start > i64::from(self.has_marker)).then_some(LogRange { start, end })
    }

    /// The mirror has written these offsets.
    pub fn note(&mut self, written: LogRange) {
        self.gaps.extend(self.gap_before(written.start));
        self.until = written.end;
        self.has_marker = false;
    }
}

impl Partition {
    /// `high_watermark` is that of the source.
    pub fn new(serial: u64, source: Side, target: Side, stored: StoredPosition, high_watermark: i64) -> Self {
        Self {
            serial,
            source,
            target,
            is_writable: true,
            storage: Storage::Missing,
            fetched: stored.next,
            queue: VecDeque::new(),
            ticket: None,
            is_writing: false,
            restart: None,
            failure: None,
            batch_limit: None,
            last_read: Instant::now(),
            progress: Progress::at(stored.next.offset, high_watermark),
            followed_since: Timestamp::now(),
            audited: AuditPosition {
                until: stored.copy_end(),
                ..AuditPosition::default()
            },
            deleted_until: stored.map.start().unwrap_or(0),
            stored,
        }
    }

    /// The copy lacks no tombstone that was written before this time, unless its position says so.
    pub fn followed_until(&self) -> Timestamp {
        self.progress.complete_until().unwrap_or(self.followed_since)
    }

    pub fn is_readable(&self, now: Instant) -> bool {
        let is_paused = self.failure.as_ref().is_some_and(|failure| failure.retry_at > now);
        let is_available = self.source.has_leader && self.target.has_leader && self.is_writable;
        let has_position = self.restart.is_none() && self.storage != Storage::Missing;

        is_available && has_position && !is_paused && self.ticket.is_none()
    }

    /// Whether something has to be committed.
    pub fn has_work(&self) -> bool {
        self.fetched != self.stored.next || self.storage != Storage::Current
    }

    /// Whether everything that was read is committed. Only then may the position be changed.
    pub fn is_idle(&self) -> bool {
        !self.is_writing && !self.has_work()
    }

    /// Forgets what was read and isn't committed. It is read again.
    pub fn rewind(&mut self) {
        self.queue.clear();
        self.fetched = self.stored.next;
        self.ticket = None;
    }

    /// Pauses the partition, a little longer after each failure.
    pub fn fail(&mut self, step: Step, cause: Arc<str>, is_transient: bool) {
        let now = Instant::now();
        let mut since = now;
        let mut cause_since = now;
        let mut backoff = FIRST_BACKOFF;

        if let Some(earlier) = &self.failure {
            let max_backoff = if is_transient {
                MAX_TRANSIENT_BACKOFF
            } else {
                MAX_BACKOFF
            };
            backoff = (earlier.backoff * 2).min(max_backoff);
            since = earlier.since;
            if earlier.cause == cause {
                cause_since = earlier.cause_since;
            }
        }

        self.failure = Some(Failure {
            step,
            cause,
            since,
            cause_since,
            backoff,
            retry_at: now + backoff,
        });
    }

    /// Extends the pause after a failure.
    pub fn pause_for(&mut self, pause: Duration) {
        if let Some(failure) = &mut self.failure {
            failure.retry_at = Instant::now() + pause;
        }
    }

    /// Lets a paused partition try again at once, because the cause may be gone.
    pub fn retry_now(&mut self) {
        if let Some(failure) = &mut self.failure {
            failure.backoff = FIRST_BACKOFF;
            failure.retry_at = Instant::now();
        }
    }

    /// Ends a failure of this step only: a partition whose writes are rejected can still be read.
    pub fn succeed(&mut self, step: Step) {
        self.failure.take_if(|failure| failure.step == step);
    }

    /// How to leave out the records from the stored position up to this offset of the source.
    pub fn skip_hint(&self, last: i64) -> String {
        let original = &self.source.log.partition;
        format!(
            "to leave these records out, add {{topic: {}, partition: {}, from: {}, to: {last}}} to spec.skip",
            original.topic, original.partition, self.fetched.offset
        )
    }
}
