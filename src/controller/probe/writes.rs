//! Writes to the partition of one broker, and reads the record back. Like a client, it follows a leader that moves.

use super::counters::{Attempts, Span};
use super::state::{Moment, Shared, State, failure_of};
use productionkafka_decisions::planner::cluster::probe::results::{Failure, SLOW, Write};
use productionkafka_kafka_client::PartitionState;
use productionkafka_kafka_client::probe::client::WriteAttempt;
use productionkafka_kafka_client::probe::fault::{Fault, FaultKind};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// A write also costs the followers a few fetches, so more writes would show in the CPU time of idle brokers.
const INTERVAL: Duration = Duration::from_secs(3);
const FIRST_RETRY: Duration = Duration::from_millis(100);
/// The seconds of a record that isn't written and read within this time, retries included, are bad.
const PATIENCE: Duration = Duration::from_secs(1);

pub async fn run(shared: Arc<Shared>, broker: i32) {
    let mut attempts = Attempts::default();
    let mut waiting_since: Option<Duration> = None;

    loop {
        let Some(partition) = partition_of(&shared, broker) else {
            waiting_since = None;
            tokio::time::sleep(PATIENCE).await;
            continue;
        };

        let began = shared.now();
        let access = shared.access();
        let attempt = match partition.leader {
            Some(leader) => Some(access.client.write(&partition, leader, SLOW).await),
            None => None,
        };
        let ended = shared.now();

        let took = attempt
            .as_ref()
            .and_then(|attempt| attempt.result.as_ref().ok().copied());
        let since = waiting_since.filter(|_| took.is_none()).unwrap_or(began.elapsed);
        waiting_since = took.is_none().then_some(since);
        let waited = ended.elapsed.saturating_sub(since);
        let span = Span {
            from: since,
            to: ended.elapsed,
            is_bad: waited > PATIENCE,
        };

        if took.is_some() || span.is_bad {
            count(&mut shared.state(), broker, attempts.add(span), took);
        }
        record(&mut shared.state(), &partition, attempt, began, ended);

        if took.is_none() || partition.leader != Some(broker) {
            shared.refresh.notify_one();
        }
        // Brokers log each write that they reject, so retries get rarer.
        let retry = (waited / 4).clamp(FIRST_RETRY, INTERVAL);
        tokio::time::sleep(if took.is_some() { INTERVAL } else { retry }).await;
    }
}

fn partition_of(shared: &Shared, broker: i32) -> Option<PartitionState> {
    let mut state = shared.state();
    let mut partitions = state.partitions.iter();
    let own = partitions.find(|partition| partition.replicas.first() == Some(&broker));
    let own = own.cloned();

    if own.is_none() {
        state.results.skip_write(broker);
        state.working.remove(&broker);
    }
    own
}

fn count(state: &mut State, broker: i32, spans: [Span; 2], took: Option<Duration>) {
    let own = state.counters.writes.entry(broker).or_default();
    if let Some(took) = took {
        own.latencies.observe(took);
    }

    for span in spans {
        own.seconds.mark(span);
        let is_bad = span.is_bad || state.targets.denies_writes;
        state.counters.cluster.mark(Span { is_bad, ..span });
    }
}

/// The attempt only says something about the partition's own broker if that leads it.
fn record(state: &mut State, partition: &PartitionState, attempt: Option<WriteAttempt>, began: Moment, ended: Moment) {
    let Some(&broker) = partition.replicas.first() else {
        return;
    };
    state.results.at = Some(ended.at);
    state.working.remove(&broker);

    let is_checked = partition.leader == Some(broker) && state.targets.process(broker).is_some();
    let has_moved =
        |attempt: &WriteAttempt| matches!(&attempt.result, Err(fault) if fault.kind == FaultKind::NotLeader);
    let Some(attempt) = attempt.filter(|attempt| is_checked && !has_moved(attempt)) else {
        state.results.skip_write(broker);
        return;
    };

    let failure = attempt.result.as_ref().err();
    let write = Write {
        failure: failure.map(|fault| with_followers(fault, partition, &attempt.late_followers)),
        late_followers: attempt.late_followers,
        is_leader_late: attempt.is_leader_late,
    };
    if write.failure.is_none() {
        state.working.insert(broker);
    }
    state.results.record_write(broker, write, began.at, ended.at);
}

/// The followers that don't have the record, or all if none stands out. Kafka lists fenced brokers as offline.
fn with_followers(fault: &Fault, partition: &PartitionState, late: &BTreeSet<i32>) -> Failure {
    let mut failure = failure_of(fault);
    if fault.kind != FaultKind::NotReplicated {
        return failure;
    }

    let followers = partition.replicas.iter().skip(1).copied();
    let behind = followers
        .clone()
        .filter(|id| late.contains(id) || !partition.isr.contains(id));
    failure.followers = behind.collect();
    if failure.followers.is_empty() {
        failure.followers = followers.collect();
    }
    failure.followers.retain(|id| !partition.offline.contains(id));
    failure
}
