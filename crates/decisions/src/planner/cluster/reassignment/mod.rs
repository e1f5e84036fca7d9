//! Moves replicas as the planner decides: off brokers that are being decommissioned, to spread them on request, or to
//! change a replication factor. Each reconciliation reads Kafka's state again, so it also
//! continues correctly after a crash.
//!
//! | Step                                                       | If it's repeated            |
//! |------------------------------------------------------------|-----------------------------|
//! | record the start in the status                             | the status is the same      |
//! | cordon the brokers that are being decommissioned           | observed, not set again     |
//! | cancel moves that are futile or not wanted any more        | observed, not sent again    |
//! | set throttles for the ongoing moves and the next batch     | observed, not set again     |
//! | request the batch                                          | in progress, not planned    |
//! | remove throttles that aren't needed                        | observed, not removed again |
//! | if all replicas are in place, record the end in the status | the status is the same      |
//!
//! If nothing is requested and nothing is in progress, Kafka isn't queried.

pub mod adoption;
mod automatic_rebalance;
mod batch;
pub mod decommission;
mod spread;
mod throttle;

use super::action::{Action, BUSY_INTERVAL, IDLE_INTERVAL, Plan, ReplicaMoves};
use super::input::ClusterInput;
use super::snapshot::live::{Read, ReplicaSnapshot};
use super::state::state_change::StateChange;
use crate::model::version::METADATA;
use crate::planner::reassignment::adaptive_throttle::AdaptiveThrottle;
use crate::planner::reassignment::cancellation::{self, CancellationPolicy};
use crate::planner::reassignment::goal::RequestedGoal;
use crate::planner::reassignment::log_dirs::{self, LogDirMove};
use crate::planner::reassignment::status::{self, Step};
use crate::planner::reassignment::{config_changes, goal};
use productionkafka_api::{RebalanceGoal, RebalancePhase};
use productionkafka_kafka_client::configs::ConfigChange;
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use productionkafka_kafka_client::views::{PartitionState, PartitionsView};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The request for a rebalance, unless the cluster state says that it was carried out. It gets that from the status.
fn open_request(input: &ClusterInput, plan: &mut Plan) -> Option<jiff::Timestamp> {
    let saved = input.state.observed.answered_rebalance;
    let reported = plan
        .report
        .rebalance
        .as_ref()
        .and_then(|last| last.answered.as_ref()?.parse().ok());
    if let Some(answered) = reported
        && reported > saved
    {
        plan.save(StateChange::RebalanceAnswered(answered));
    }

    automatic_rebalance::last_request(input).filter(|request| Some(*request) > saved)
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let last = input.status().and_then(|status| status.rebalance.as_ref());
    plan.report.rebalance = last.cloned();

    let Some(view) = input.partitions() else { return };
    let factors = replication_factors(input, view);
    let request = open_request(input, plan);
    let Some(mut goal) = goal::requested_goal(request, !factors.is_empty(), &input.state, last, input.now) else {
        plan.report.spread = None;
        plan.report.throttle = AdaptiveThrottle::default();
        plan.report.moving_within_brokers.clear();
        return automatic_rebalance::plan(input, view, plan);
    };

    // Moves that nobody asks for any more are cancelled before another goal begins.
    let own = last.map_or_default(|last| last.partitions.clone());
    let is_withdrawn = !own.is_empty()
        && input.state.leaving.is_empty()
        && last.is_some_and(|last| match last.goal {
            RebalanceGoal::Spread => goal.request.is_none(),
            RebalanceGoal::Drain => true,
            RebalanceGoal::ReplicationFactor => false,
        });
    if is_withdrawn {
        goal.goal = None;
    }

    // No broker can be drained while a topic has more replicas than there will be brokers. A partition also has more
    // while it is moved, so this counts only once the moves can't go on.
    let is_blocked =
        last.is_some_and(|last| last.phase == RebalancePhase::Waiting || last.goal == RebalanceGoal::ReplicationFactor);
    let mut resized = view
        .partitions
        .iter()
        .filter(|partition| factors.contains_key(&partition.topic));
    if is_blocked && resized.any(|partition| has_too_many_replicas(input, partition)) {
        goal.goal = Some(RebalanceGoal::ReplicationFactor);
    }

    plan.again_in(poll_interval(view.partitions.len()));
    if !goal.is_begun(last) {
        plan.again_in(BUSY_INTERVAL);
        plan.report.rebalance = Some(status::begun(&goal, last, input.now));
        return;
    }

    let last_step = Step {
        partitions: own,
        leaving: last.iter().flat_map(|last| &last.leaving).copied().collect(),
        ..Step::default()
    };
    let mut moves = match plan.read(Read::Replicas, input.live.replicas.as_ref()) {
        Some(Ok(replicas)) => {
            let mut moves = corrections(input, replicas, goal, last_step, is_withdrawn);
            if !moves.has_requests() && moves.progress.blocked.is_empty() {
                batch::choose(input, replicas, factors, &mut moves, plan);
            }
            moves
        }
        Some(Err(error)) => {
            let blocked = vec![error.clone()];
            without_requests(goal, Step { blocked, ..last_step })
        }
        None => return,
    };

    if moves.progress.over && moves.goal.goal == Some(RebalanceGoal::Drain) {
        // It isn't finished until the cluster state says so, too. Otherwise it would start again.
        moves.progress.over = false;
        // A node with both roles must also lose its vote before it's removed.
        let empty = &input.state.leaving - &input.state.retiring;
        if !empty.is_empty() {
            plan.push(Action::ReleaseBrokers(empty));
        }
    }

    plan.report.rebalance = Some(status::stands(&moves.goal, &moves.progress, last, input.now));
    if moves.has_requests() {
        plan.push(Action::MoveReplicas(Box::new(moves)));
    }
}

/// How often Kafka is asked while copies run. Each time, it sends all partitions, the settings of all topics and the
/// size of every replica, and copies can take days. So a large cluster is asked less often.
fn poll_interval(partitions: usize) -> Duration {
    const PER_PARTITION: Duration = Duration::from_millis(1);

    let partitions = u32::try_from(partitions).unwrap_or(u32::MAX);
    PER_PARTITION
        .saturating_mul(partitions)
        .clamp(BUSY_INTERVAL, IDLE_INTERVAL)
}

/// Topics that need another replication factor. Kafka's own keep more replicas than the cluster's factor as long as the
/// resource has the brokers for them.
fn replication_factors(input: &ClusterInput, view: &PartitionsView) -> BTreeMap<String, usize> {
    let wanted = usize::try_from(input.cluster.replication_factor).unwrap_or_default();
    let internal = view.partitions.iter().filter(|partition| is_internal(&partition.topic));
    let differing =
        internal.filter(|partition| partition.replicas.len() < wanted || has_too_many_replicas(input, partition));

    let mut factors = input.snapshot.replication_factors.clone();
    factors.extend(differing.map(|partition| (partition.topic.clone(), wanted)));
    factors
}

fn has_too_many_replicas(input: &ClusterInput, partition: &PartitionState) -> bool {
    !input.state.leaving.is_empty()
        && partition.replicas.len() > usize::try_from(input.cluster.brokers()).unwrap_or_default()
}

/// Brokers that aren't being decommissioned.
fn staying(input: &ClusterInput) -> impl Iterator<Item = i32> {
    let nodes = input.nodes().into_iter();
    nodes.filter_map(|node| (node.roles.broker && !node.leaving).then_some(node.id))
}

fn without_requests(goal: RequestedGoal, progress: Step) -> ReplicaMoves {
    ReplicaMoves {
        goal,
        progress,
        cancellations: Vec::new(),
        log_dirs: BTreeMap::new(),
        settings: Vec::new(),
        batch: Vec::new(),
        remaining: Vec::new(),
        within_brokers: Vec::new(),
        elections: Vec::new(),
    }
}

/// The cordons and cancellations that have to come before any new move. `is_withdrawn`: nobody asks for the operator's
/// moves any more.
fn corrections(
    input: &ClusterInput,
    replicas: &ReplicaSnapshot,
    goal: RequestedGoal,
    last_step: Step,
    is_withdrawn: bool,
) -> ReplicaMoves {
    let cordons = cordon_changes(input, replicas, &goal.leaving, &last_step.leaving);
    let progress = Step {
        leaving: &goal.leaving | &to_uncordon(input, replicas, &last_step.leaving),
        moving: !replicas.input.ongoing.is_empty(),
        blocked: replicas.unknown.clone(),
        partitions: still_moving(replicas, last_step.partitions),
        ..Step::default()
    };

    let policy = CancellationPolicy {
        leaving: &goal.leaving,
        own: &progress.partitions,
        is_withdrawn,
    };
    ReplicaMoves {
        settings: if cordons.is_empty() { Vec::new() } else { vec![cordons] },
        cancellations: cancellation::to_cancel(&replicas.input, &policy),
        within_brokers: cancellations_within_brokers(replicas, &progress.partitions, is_withdrawn),
        ..without_requests(goal, progress)
    }
}

/// Cordons the brokers that leave, if Kafka supports that, and uncordons those that stay after all.
///
/// Kafka rejects every list of replicas with a cordoned broker, even the present one in another order. So no broker is
/// cordoned while one is out of service or returning. Replicas of new topics then have to be moved, too.
fn cordon_changes(
    input: &ClusterInput,
    replicas: &ReplicaSnapshot,
    leaving: &BTreeSet<i32>,
    were_leaving: &BTreeSet<i32>,
) -> Vec<ConfigChange> {
    let reorders_replicas =
        !input.cluster.maintenance.out_of_service.is_empty() || !input.state.observed.former_places.is_empty();
    let wanted = if input.level(METADATA) >= Some(config_changes::CORDON_SINCE) && !reorders_replicas {
        leaving
    } else {
        &BTreeSet::new()
    };
    config_changes::cordons(&replicas.cordoned, wanted, were_leaving, &replicas.up)
}

/// The brokers that stay after all, and may still be cordoned. The status lists them as leaving until they aren't.
fn to_uncordon(input: &ClusterInput, replicas: &ReplicaSnapshot, were_leaving: &BTreeSet<i32>) -> BTreeSet<i32> {
    let may_be_cordoned = |id: &i32| !replicas.up.contains(id) || replicas.cordoned.contains(id);
    staying(input)
        .filter(|id| were_leaving.contains(id) && may_be_cordoned(id))
        .collect()
}

/// Those of the partitions that Kafka is still copying, between brokers or within one.
fn still_moving(replicas: &ReplicaSnapshot, partitions: Vec<String>) -> Vec<String> {
    let within_brokers = log_dirs::ongoing(&replicas.input);
    let between_brokers = replicas.input.ongoing.keys();
    let ongoing = between_brokers.chain(within_brokers.iter().map(|copy| &copy.id));
    let ongoing: BTreeSet<String> = ongoing.map(ToString::to_string).collect();
    partitions.into_iter().filter(|name| ongoing.contains(name)).collect()
}

/// Cancels the operator's `own` copies between the directories of a broker if they are withdrawn or have no room.
fn cancellations_within_brokers(replicas: &ReplicaSnapshot, own: &[String], is_withdrawn: bool) -> Vec<LogDirMove> {
    let is_unwanted =
        |copy: &&LogDirMove| own.contains(&copy.id.to_string()) && (is_withdrawn || copy.lacks_room(&replicas.input));
    let ongoing = log_dirs::ongoing(&replicas.input);
    ongoing
        .iter()
        .filter(is_unwanted)
        .map(LogDirMove::cancellation)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_cluster_is_polled_less_often_during_moves() {
        for (partitions, seconds) in [(0, 2), (2_000, 2), (10_000, 10), (100_000, 30), (usize::MAX, 30)] {
            assert_eq!(poll_interval(partitions), Duration::from_secs(seconds), "{partitions}");
        }
    }
}
