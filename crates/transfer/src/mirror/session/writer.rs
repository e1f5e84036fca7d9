//! Commits what the readers have fetched, one transaction after the other.

use super::partition::{AuditPosition, BatchLimit, Partition, Step, Storage};
use super::state::{Part, SessionContext, pause};
use super::transaction::{Obstacle, Outcome, Transactions, Write};
use crate::mirror::position;
use crate::mirror::resume::Restart;
use crate::mirror::topic_config::Lift;
use productionkafka_kafka_client::groups::coordinators::{Coordinator, Transactional};
use productionkafka_kafka_client::records::Batch;
use productionkafka_kafka_client::{BrokerError, ErrorCode, KafkaError};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Time from one transaction to the next, at least. Each writes a marker to its partitions, and their positions.
const MIN_TRANSACTION_INTERVAL: Duration = Duration::from_millis(100);
const IDLE_INTERVAL: Duration = Duration::from_millis(250);
/// Pause of a partition that has made all others wait, unless it gets a new leader.
const PAUSE_AFTER_ABORT: Duration = Duration::from_mins(1);
/// Time until a lifted limit is in effect.
const LIFT_DELAY: Duration = Duration::from_secs(2);
/// Time until a failed renewal of the positions is repeated.
const RENEWAL_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Returns when the session stops, or the producer can't continue.
pub async fn run(shared: Arc<SessionContext>, producer: Transactional) -> Result<(), KafkaError> {
    let clients = &shared.clients;
    let group = clients.settings.own_name();
    let mut transactions = Transactions {
        client: clients.writer(),
        producer,
        group: Coordinator::of_group(&group),
    };

    let mut next_renewal = Instant::now();
    while !shared.state().is_stopping {
        let begun = Instant::now();

        // Between two transactions, so that a renewal can't overwrite a newer position.
        if begun >= next_renewal {
            let mut problems = Vec::new();
            match position::renew(&transactions.client, &group).await {
                Ok(()) => next_renewal = Instant::now() + clients.settings.renewal(),
                Err(error) => {
                    next_renewal = Instant::now() + RENEWAL_RETRY_INTERVAL;
                    problems.push(position::not_renewed(&error));
                }
            }
            shared.state().report(Part::Writer, problems);
        }

        let mut writes = take_writes(&shared);
        if writes.is_empty() {
            pause(&shared.wake.writer, Duration::ZERO, IDLE_INTERVAL).await;
            continue;
        }

        let outcome = transactions.write(&mut writes).await?;
        for write in writes {
            finish_write(&shared, write, outcome);
        }

        sleep_until(begun + MIN_TRANSACTION_INTERVAL).await;
    }
    Ok(())
}

/// Takes what the partitions have queued, for the next transaction.
fn take_writes(shared: &SessionContext) -> Vec<Write> {
    let mut state = shared.state();

    // No position may move past a loss that isn't stored, or the next process would know nothing of it.
    if !shared.clients.losses.are_saved() {
        return Vec::new();
    }

    let mut writes = Vec::new();
    for partition in state.partitions.values_mut() {
        if !partition.has_work() || partition.restart.is_some() {
            continue;
        }
        if !(partition.target.has_leader && partition.is_writable) {
            // Its records would take the memory of other partitions.
            partition.rewind();
            continue;
        }

        partition.is_writing = true;
        writes.push(Write {
            target: partition.target.log.clone(),
            stored: partition.stored.clone(),
            is_changed: partition.storage != Storage::Current,
            audited: AuditPosition {
                gaps: Vec::new(),
                ..partition.audited
            },
            batches: std::mem::take(&mut partition.queue),
            end: partition.fetched,
            sequence: 0,
            obstacle: None,
            is_uncertain: false,
        });
    }
    writes
}

fn finish_write(shared: &SessionContext, mut write: Write, outcome: Outcome) {
    let state = &mut *shared.state();
    let id = write.target.partition.clone();
    let Some(partition) = state.partitions.get_mut(&id) else {
        return;
    };
    partition.is_writing = false;

    if outcome == Outcome::Committed {
        note_committed(partition, &mut write);

        if write.obstacle.is_none() {
            // Batches for which the transaction had no time come before those that were fetched meanwhile.
            write.batches.append(&mut partition.queue);
            partition.queue = write.batches;
            partition.succeed(Step::Write);
            return;
        }
    }

    // The queue continues after batches that aren't written, so writing it would leave their records out.
    partition.rewind();

    match &write.obstacle {
        None => {}
        Some(Obstacle::NotSent(why) | Obstacle::Transient(why)) => {
            partition.fail(Step::Write, format!("it can't be written here: {why}").into(), true);
            if write.is_uncertain {
                partition.pause_for(PAUSE_AFTER_ABORT);
            }
            shared.wake.target.notify_one();
        }
        Some(Obstacle::Shortened(end)) => {
            partition.restart = Some(Restart::Shortened(*end));
            shared.wake.target.notify_one();
        }
        Some(Obstacle::Rejected(error)) => {
            let Some(rejected) = write.batches.front() else { return };
            pause_after_rejection(partition, &rejected.batch, error);

            if let Some(lift) = limit_in_the_way(&rejected.batch, error) {
                state.lift(&id.topic, lift);
                shared.wake.topics.notify_one();
            }
        }
    }
}

fn note_committed(partition: &mut Partition, write: &mut Write) {
    write.stored.map.forget_before(partition.target.start);
    // A reader may have found that out during the transaction.
    write.stored.misses_tombstones |= partition.stored.misses_tombstones;
    partition.stored = write.stored.clone();
    partition.storage = Storage::Current;
    partition.progress.copy(partition.stored.next.offset);

    partition.audited.gaps.append(&mut write.audited.gaps);
    partition.audited.until = write.audited.until;
    partition.audited.has_marker = write.audited.has_marker;
}

/// The limit of the copy that has made Kafka reject this batch, if the mirror can lift it.
fn limit_in_the_way(batch: &Batch, error: &BrokerError) -> Option<Lift> {
    match error.code {
        // A batch of several records is split instead.
        ErrorCode::MESSAGE_TOO_LARGE if batch.count == 1 => Some(Lift::Size),
        ErrorCode::INVALID_TIMESTAMP => Some(Lift::Times),
        ErrorCode::INVALID_RECORD => Some(Lift::Keys),
        _ => None,
    }
}

/// Pauses a partition whose next batch Kafka has rejected. If a record may be the cause, it continues with smaller
/// batches, which bring all records before that one here.
fn pause_after_rejection(partition: &mut Partition, batch: &Batch, error: &BrokerError) {
    let cause = format!("Kafka rejects its records here: {error}");
    let rejects_any_record = matches!(
        error.code,
        ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::TOPIC_AUTHORIZATION_FAILED
    );
    if rejects_any_record {
        partition.fail(Step::Write, cause.into(), error.code.is_transient());
        return;
    }

    let hint = partition.skip_hint(batch.end.offset - 1);
    partition.fail(Step::Write, format!("{cause}; {hint}").into(), false);

    let failed_for = partition.failure.as_ref().map(|failure| failure.since.elapsed());
    let awaits_lifted_limit = limit_in_the_way(batch, error).is_some() && failed_for <= Some(LIFT_DELAY);
    if batch.count > 1 && !awaits_lifted_limit {
        partition.batch_limit = Some(halved_limit(partition.batch_limit, batch));
        partition.retry_now();
    }
}

/// The limit for the records of a rejected batch: half of its size, or of the limit with which it was built.
fn halved_limit(present: Option<BatchLimit>, rejected: &Batch) -> BatchLimit {
    let bytes = match present {
        Some(limit) if limit.until >= rejected.end.offset => limit.bytes.min(rejected.size()),
        _ => rejected.size(),
    };
    BatchLimit {
        bytes: bytes / 2,
        until: rejected.end.offset,
    }
}
