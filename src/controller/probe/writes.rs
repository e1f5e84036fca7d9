//! Writes to the partition of one broker, and reads the record back. Like a client, it follows a leader that moves.

use super::counters::{Attempts, Span};
use super::state::{Moment, Shared, State, failure_of};
use super::wake_ups;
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
/// A record that is written and read within this time, retries included, causes no bad second.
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
        let since = waiting_since.unwrap_or(began.elapsed);
        waiting_since = took.is_none().then_some(since);
        let waited = ended.elapsed.saturating_sub(since);

        let wait = Span {
            from: since,
            to: ended.elapsed,
            is_bad: took.is_none(),
        };
        let spans = spans_of(&mut attempts, wait, began.elapsed);
        count(&mut shared.state(), broker, partition.leader, &spans, took);
        record(&mut shared.state(), &partition, attempt, began, ended);

        if took.is_none() || partition.leader != Some(broker) {
            shared.refresh.notify_one();
        }
        if took.is_some() {
            wake_ups::during_pause(&shared, &partition, INTERVAL).await;
        } else {
            // Brokers log each write that they reject, so retries get rarer.
            tokio::time::sleep((waited / 4).clamp(FIRST_RETRY, INTERVAL)).await;
        }
    }
}

/// `wait`: from the record's first attempt to the end of this one, and bad if that has failed.
fn spans_of(attempts: &mut Attempts, wait: Span, began: Duration) -> Vec<Span> {
    let overdue = wait.from + PATIENCE;
    if wait.is_bad {
        // A retry that succeeds in time, as after a change of the leader, costs nothing.
        return if wait.to > overdue {
            attempts.add(wait).into()
        } else {
            Vec::new()
        };
    }

    // A slow success says nothing against the seconds between the attempts, so only its own delay counts.
    let mut spans = Vec::from(attempts.add(Span { from: began, ..wait }));
    if wait.to > began + PATIENCE {
        spans.push(Span {
            from: overdue,
            to: wait.to,
            is_bad: true,
        });
    }
    spans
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

/// Whether applications fail, too, if a write to the partition of this broker does.
fn stands_for_clients(state: &State, broker: i32, leader: Option<i32>) -> bool {
    let targets = &state.targets;
    // A restarted broker gets the probe's partition before any other.
    let is_on_trial = leader == Some(broker) && targets.topic.displaced_brokers.contains(&broker);
    !is_on_trial && !targets.idle_brokers.contains(&broker) && !state.results.is_out_of_reach(broker, None)
}

fn count(state: &mut State, broker: i32, leader: Option<i32>, spans: &[Span], took: Option<Duration>) {
    let fails_clients = stands_for_clients(state, broker, leader);
    let own = state.counters.writes.entry(broker).or_default();
    if let Some(took) = took {
        own.latencies.observe(took);
    }

    for &span in spans {
        own.seconds.mark(span);
        let is_bad = span.is_bad && fails_clients || state.targets.denies_writes;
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
        followers: partition.isr.iter().copied().filter(|id| *id != broker).collect(),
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Each attempt has the milliseconds of the record's first attempt, of its own start and end, and whether it failed.
    fn bad_milliseconds(all: &[([u64; 3], bool)]) -> Vec<[u128; 2]> {
        let mut attempts = Attempts::default();
        let mut spans = Vec::new();
        for &(times, is_bad) in all {
            let [from, began, to] = times.map(Duration::from_millis);
            spans.extend(spans_of(&mut attempts, Span { from, to, is_bad }, began));
        }

        let bad = spans.iter().filter(|span| span.is_bad);
        bad.map(|span| [span.from.as_millis(), span.to.as_millis()]).collect()
    }

    #[test]
    fn a_failure_counts_from_the_middle_of_the_gap_and_a_slow_success_only_with_its_delay() {
        let first = ([0, 0, 0], false);

        let moved = [first, ([3000, 3000, 3010], true), ([3000, 3200, 3210], false)];
        assert_eq!(bad_milliseconds(&moved), [] as [[u128; 2]; 0]);

        let slow = [first, ([3000, 3000, 4500], false), ([7500, 7500, 7510], false)];
        assert_eq!(bad_milliseconds(&slow), [[4000, 4500]]);

        let failed = [first, ([3000, 3000, 7000], true), ([3000, 8000, 8010], false)];
        assert_eq!(bad_milliseconds(&failed), [[1500, 7000], [7000, 7500]]);
    }
}
