//! What follows from the response to a fetch, for each of its partitions. It follows `FetchCollector` of
//! Kafka's consumer.

use super::partition::{Partition, QueuedBatch, Step, Storage};
use super::state::{CopyLimits, SessionContext, State};
use crate::mirror::resume::{self, Restart};
use crate::mirror::tombstones;
use jiff::Timestamp;
use productionkafka_kafka_client::records::{Sizes, Unreadable, extract};
use productionkafka_kafka_client::{BrokerError, ErrorCode, FetchedPartition, LogPosition, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

/// If the leader doesn't know an epoch for this long, its metadata isn't late: the cluster was restored from a backup.
const UNKNOWN_EPOCH_TIMEOUT: Duration = Duration::from_secs(30);

pub struct Response {
    pub ticket: u64,
    /// The time before the request was sent.
    pub asked: Timestamp,
    pub leader: i32,
    pub memory: Arc<OwnedSemaphorePermit>,
}

#[derive(Default)]
pub struct FetchResult {
    /// Partitions that got records.
    pub served: BTreeSet<TopicPartition>,
    /// The response was full.
    pub has_more: bool,
}

/// `ids`: the partitions of the request, by the names of their copies.
pub fn take(
    shared: &SessionContext,
    response: &Response,
    ids: &BTreeSet<TopicPartition>,
    parts: Vec<(TopicPartition, Result<FetchedPartition, BrokerError>)>,
) -> FetchResult {
    let settings = &shared.clients.settings;
    let mut in_order = Vec::new();
    for (id, outcome) in parts {
        if let Some(topic) = settings.copy_of(&id.topic) {
            in_order.push((TopicPartition::new(topic, id.partition), outcome));
        }
    }

    let state = &mut *shared.state();
    let withheld = first_withheld(state, &in_order);
    let mut outcomes: BTreeMap<_, _> = in_order.into_iter().collect();
    let serial = state.next_serial();
    let mut taken = FetchResult::default();
    let mut is_behind = false;
    for id in ids {
        // After a rewind or a change of the leader, these records may not be the next ones.
        let partition = state.partitions.get_mut(id);
        let Some(partition) = partition.filter(|partition| partition.ticket == Some(response.ticket)) else {
            continue;
        };
        partition.ticket = None;

        match outcomes.remove(id) {
            // A broker whose quota is used up answers without partitions.
            None => {}
            Some(Err(error)) => rejected(shared, partition, response.leader, &error),
            Some(Ok(FetchedPartition { diverges: Some(at), .. })) => {
                continue_at_divergence(shared, id, partition, at, serial);
            }
            Some(Ok(part)) => {
                if part.end > partition.progress.end() {
                    state.last_growth = Timestamp::now();
                }

                let limits = state.limits.get(&id.topic);
                let sizes = Sizes {
                    batch: max_batch_bytes(partition, limits),
                    record: settings.largest_batch(),
                };

                let retention = limits.and_then(|limits| limits.tombstone_retention);
                let has_copied_some = partition.fetched.offset > part.start;
                if has_copied_some
                    && tombstones::is_late(partition.followed_until(), Timestamp::now(), retention)
                    && tombstones::lacks_records(&part, partition.fetched.offset, sizes.record)
                {
                    partition
                        .stored
                        .note_missed_tombstones(&id.topic, &shared.clients.losses);
                }

                if enqueue_batches(partition, &part, sizes, response) {
                    taken.served.insert(id.clone());
                }
                if withheld.as_ref() == Some(id) {
                    make_way(partition, response);
                }
                is_behind |= partition.fetched.offset < part.stable && partition.failure.is_none();
            }
        }
    }

    if !taken.served.is_empty() {
        taken.has_more = is_behind;
        shared.wake.writer.notify_one();
    }
    taken
}

/// The first partition that is behind always gets records, unless they have to come from remote storage.
fn first_withheld(
    state: &State,
    parts: &[(TopicPartition, Result<FetchedPartition, BrokerError>)],
) -> Option<TopicPartition> {
    let answered = parts
        .iter()
        .filter_map(|(id, outcome)| Some((id, outcome.as_ref().ok()?)));
    let mut empty = answered.take_while(|(_, part)| part.records.is_empty());
    let (id, _) = empty.find(|(id, part)| {
        let partition = state.partitions.get(*id);
        partition.is_some_and(|partition| part.withholds(partition.fetched.offset))
    })?;
    Some(id.clone())
}

/// Kafka counts a remote read as a full response, even if it times out. So the partition pauses for three times as long
/// as it has held up the others of its connection.
fn make_way(partition: &mut Partition, response: &Response) {
    let cause = format!(
        "broker {} of the source cluster sends none of its records from offset {} on: if the topic is tiered, check \
         the bucket there, and remote.fetch.max.wait.ms",
        response.leader, partition.fetched.offset
    );
    partition.fail(Step::Read, cause.into(), true);

    let waited = Timestamp::now().duration_since(response.asked).unsigned_abs();
    partition.pause_for(waited.saturating_mul(3));
}

/// What the copy accepts, or less until the records of a rejected batch are passed.
fn max_batch_bytes(partition: &Partition, limits: Option<&CopyLimits>) -> usize {
    let accepted = limits.map_or(usize::MAX, |limits| limits.largest_batch);
    match partition.batch_limit {
        Some(limit) if limit.until > partition.fetched.offset => limit.bytes.min(accepted),
        _ => accepted,
    }
}

/// Returns whether the partition has advanced.
fn enqueue_batches(partition: &mut Partition, part: &FetchedPartition, sizes: Sizes, response: &Response) -> bool {
    partition.progress.observe(response.asked, part.end);
    partition.source.start = part.start;
    partition.last_read = Instant::now();

    let extracted = extract(part, partition.fetched, sizes);
    for batch in extracted.batches {
        partition.queue.push_back(QueuedBatch {
            batch,
            _memory: Arc::clone(&response.memory),
        });
    }
    let next = extracted.next;
    let has_advanced = partition.fetched != next;
    partition.fetched = next;

    if let Some(unreadable) = extracted.unreadable {
        let memory = match unreadable {
            Unreadable::TooLarge { .. } => "raise the memory limit in spec.resources to eight times that; or ",
            Unreadable::Damaged { .. } => "",
        };
        let cause = format!("{unreadable}; {memory}{}", partition.skip_hint(unreadable.last()));
        partition.fail(Step::Read, cause.into(), false);
    } else if has_advanced || (part.records.is_empty() && next.offset >= part.stable) {
        partition.succeed(Step::Read);
    }

    // With nothing left to write, no write would end an earlier failure.
    if partition.is_idle() && next.offset >= part.end {
        partition.failure = None;
    }
    has_advanced
}

/// The source was truncated. Like Kafka's consumer, the mirror continues where the logs diverge.
fn continue_at_divergence(
    shared: &SessionContext,
    id: &TopicPartition,
    partition: &mut Partition,
    at: LogPosition,
    serial: u64,
) {
    // A commit would overwrite the new position. The next fetch reports the divergence again.
    if !partition.is_idle() {
        return;
    }

    let copied = partition.stored.next.offset;
    let loss = if at.offset < copied {
        resume::truncated(id, at.offset, copied)
    } else {
        format!(
            "{id}: the source cluster has replaced records before offset {copied} that were copied: to have an exact \
             copy, delete the topic here"
        )
    };
    shared.clients.losses.add(loss);

    let offset = at.offset.min(copied);
    partition.stored.jump(LogPosition { offset, ..at });
    partition.storage = Storage::Outdated;
    partition.serial = serial;
    partition.progress.copy(offset);
    partition.rewind();
    shared.wake.writer.notify_one();
}

/// Pauses a partition whose fetch the leader has rejected, and restarts it if the source doesn't know its position.
pub fn rejected(shared: &SessionContext, partition: &mut Partition, leader: i32, error: &BrokerError) {
    let is_transient = error.code.is_transient() || error.code == ErrorCode::OFFSET_OUT_OF_RANGE;
    let cause = format!("broker {leader} of the source cluster doesn't let the mirror read it: {error}");
    partition.fail(Step::Read, cause.into(), is_transient);

    let is_lasting = partition
        .failure
        .as_ref()
        .is_some_and(|failure| failure.cause_since.elapsed() > UNKNOWN_EPOCH_TIMEOUT);
    let is_restored = error.code == ErrorCode::UNKNOWN_LEADER_EPOCH
        && is_lasting
        && partition.source.log.leader.epoch < partition.fetched.epoch;
    if (error.code == ErrorCode::OFFSET_OUT_OF_RANGE || is_restored) && partition.is_idle() {
        partition.restart = Some(Restart::OutOfRange);
        shared.wake.starter.notify_one();
    }

    shared.wake.source.notify_one();
}
