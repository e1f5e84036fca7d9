//! Moves replicas as the planner decides: off brokers that are being decommissioned, to spread them on request, or to
//! change a replication factor. Only the status is remembered. Each reconciliation reads Kafka's state again, so it
//! also continues correctly after a crash.
//!
//! | Step                                                       | If it's repeated            |
//! |------------------------------------------------------------|-----------------------------|
//! | record the start in the status                             | the status is the same      |
//! | cordon the brokers that are being decommissioned           | observed, not set again     |
//! | set throttles for the ongoing moves and the next batch     | observed, not set again     |
//! | request the batch                                          | in progress, not planned    |
//! | remove throttles that aren't needed                        | observed, not removed again |
//! | if all replicas are in place, record the end in the status | the status is the same      |
//!
//! If nothing is requested and nothing is in progress, Kafka isn't queried.

use super::action::{Action, BUSY_INTERVAL, Plan, ReplicaMoves};
use super::input::ClusterInput;
use super::snapshot::live::{Read, ReplicaSnapshot};
use crate::api::{REBALANCE, REBALANCE_THROTTLE, RebalanceGoal, RebalancePhase};
use crate::kafka::internal_topics::is_internal;
use crate::kafka::views::{PartitionState, PartitionsView};
use crate::model::validate;
use crate::model::version::METADATA;
use crate::planner::reassignment::status::{self, Step};
use crate::planner::reassignment::{
    self, Goal, Limits, Rules, config_changes, goal, needed_throttle, next_batch, throttle_changes, under_way,
};
use std::collections::BTreeMap;

/// Throttle of each broker for sending and for receiving moved replicas, in bytes per second, unless the resource sets
/// another one.
const RATE: u64 = 50 << 20;

/// Maximum that is copied at the same time.
const AT_ONCE: Limits = Limits {
    partitions: 20,
    bytes: 100 << 30,
};

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let last = input.status().and_then(|status| status.rebalance.as_ref());
    plan.report.rebalance = last.cloned();
    let Some(view) = input.partitions() else { return };
    let factors = replication_factors(input, view);
    let request = input.annotation(REBALANCE).and_then(|text| text.parse().ok());
    let Some(mut goal) = goal::requested_goal(request, !factors.is_empty(), &input.state, last, input.now) else {
        return;
    };
    // No broker can be drained while a topic has more replicas than there will be brokers. A partition also has more while it is
    // moved, so this counts only once the moves can't go on.
    let is_blocked =
        last.is_some_and(|last| last.phase == RebalancePhase::Waiting || last.goal == RebalanceGoal::ReplicationFactor);
    let mut resized = view.partitions.iter().filter(|one| factors.contains_key(&one.topic));
    if is_blocked && resized.any(|one| has_too_many_replicas(input, one)) {
        goal.goal = Some(RebalanceGoal::ReplicationFactor);
    }
    plan.again_in(BUSY_INTERVAL);
    if !goal.is_begun(last) {
        plan.report.rebalance = Some(status::begun(&goal, last, input.now));
        return;
    }
    let mut moves = ReplicaMoves {
        goal,
        progress: Step::default(),
        settings: Vec::new(),
        batch: Vec::new(),
        remaining: Vec::new(),
    };
    moves
        .progress
        .leaving
        .extend(last.iter().flat_map(|last| &last.leaving));
    match plan.read(Read::Replicas, input.live.replicas.as_ref()) {
        Some(Ok(replicas)) => {
            cordon(input, replicas, &mut moves);
            if moves.settings.is_empty() && moves.progress.blocked.is_empty() {
                choose_batch(input, replicas, factors, &mut moves);
            }
        }
        Some(Err(error)) => moves.progress.blocked.push(error.clone()),
        None => return,
    }
    if moves.progress.over && moves.goal.goal == Some(RebalanceGoal::Drain) {
        // It isn't finished until the cluster state says so, too. Otherwise it would start again.
        moves.progress.over = false;
        // A node with both roles must also lose its vote before it's removed.
        let empty = &input.state.leaving - &input.state.retiring;
        plan.actions
            .extend((!empty.is_empty()).then_some(Action::ReleaseBrokers(empty)));
    }
    plan.report.rebalance = Some(status::stands(&moves.goal, &moves.progress, last, input.now));
    if !moves.settings.is_empty() || !moves.batch.is_empty() {
        plan.push(Action::MoveReplicas(Box::new(moves)));
    }
}

/// Topics that need another replication factor. Kafka's own keep more replicas than the cluster's factor as long as the resource
/// has the brokers for them.
fn replication_factors(input: &ClusterInput, view: &PartitionsView) -> BTreeMap<String, usize> {
    let wanted = usize::try_from(input.cluster.replication_factor).unwrap_or_default();
    let internal = view.partitions.iter().filter(|one| is_internal(&one.topic));
    let differing = internal.filter(|one| one.replicas.len() < wanted || has_too_many_replicas(input, one));
    let mut factors = input.snapshot.replication_factors.clone();
    factors.extend(differing.map(|one| (one.topic.clone(), wanted)));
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

/// Cordons the brokers that leave, if Kafka supports that, and uncordons those that stay after all.
fn cordon(input: &ClusterInput, replicas: &ReplicaSnapshot, moves: &mut ReplicaMoves) {
    let former = std::mem::replace(&mut moves.progress.leaving, moves.goal.leaving.clone());
    let may_be_cordoned =
        |id: &i32| former.contains(id) && (!replicas.up.contains(id) || replicas.cordoned.contains(id));
    moves.progress.leaving.extend(staying(input).filter(may_be_cordoned));
    moves.progress.moving = !replicas.input.ongoing.is_empty();
    moves.progress.blocked.clone_from(&replicas.unknown);
    let mut wanted = moves.goal.leaving.clone();
    wanted.retain(|_| input.level(METADATA) >= Some(config_changes::CORDON_SINCE));
    let changes = config_changes::cordons(&replicas.cordoned, &wanted, &former, &replicas.up);
    moves.settings.extend((!changes.is_empty()).then_some(changes));
}

fn choose_batch(
    input: &ClusterInput,
    replicas: &ReplicaSnapshot,
    factors: BTreeMap<String, usize>,
    moves: &mut ReplicaMoves,
) {
    let goal = moves.goal.goal.map(|goal| match goal {
        RebalanceGoal::Spread => Goal::Spread,
        RebalanceGoal::Drain => Goal::Drain(moves.goal.leaving.clone()),
        RebalanceGoal::ReplicationFactor => Goal::ReplicationFactors(factors),
    });
    let (progress, placement) = (&mut moves.progress, &replicas.input);
    let blocked = &mut progress.blocked;
    let planned = goal.map(|goal| reassignment::plan(placement, &goal, Rules::default()));
    let planned = planned
        .transpose()
        .inspect_err(|findings| blocked.extend(findings.iter().map(ToString::to_string)));
    let planned = planned.ok().flatten().unwrap_or_default();
    progress.left = blocked
        .is_empty()
        .then(|| [planned.work(), under_way(placement)].into_iter().sum());
    // Such a broker may be back soon, and its partitions already have one in-sync replica fewer.
    let absent = staying(input).filter(|id| !replicas.up.contains(id));
    blocked.extend(absent.map(|id| format!("broker {id} doesn't serve")));
    let mut batch = next_batch(&planned, placement, AT_ONCE);
    batch.retain(|_| blocked.is_empty());
    let rate = input.annotation(REBALANCE_THROTTLE).and_then(validate::throttle);
    let mut throttle = needed_throttle(placement, &batch, rate.unwrap_or(RATE));
    throttle.brokers.retain(|id, _| replicas.up.contains(id));
    let changes = throttle_changes(&replicas.throttle, &throttle);
    let without_source = planned.held.iter();
    blocked.extend(without_source.map(|id| format!("no in-sync replica of {id} is available")));
    let is_done = planned.is_empty() && placement.ongoing.is_empty();
    if is_done && replicas.left > 0 {
        blocked.push(format!(
            "{} replicas are still on the disks of brokers that are being decommissioned",
            replicas.left
        ));
    }
    progress.moving |= !batch.is_empty();
    progress.over = is_done && changes.is_empty() && blocked.is_empty();
    moves.settings = config_changes::requests(&changes);
    moves.batch = batch.into_iter().cloned().collect();
    moves.remaining = planned.moves;
}
