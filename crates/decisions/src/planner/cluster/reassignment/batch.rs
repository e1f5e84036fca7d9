//! Chooses the moves that begin now and their throttles, and says what the others wait for.

use super::{automatic_rebalance, spread, throttle};
use crate::model::Node;
use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Plan as ClusterPlan, ReplicaMoves};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::out_of_service::fitness::{self, Unfit};
use crate::planner::cluster::report::Report;
use crate::planner::cluster::snapshot::live::ReplicaSnapshot;
use crate::planner::cluster::tiered_storage::guards::known_problem;
use crate::planner::reassignment::log_dirs::{self, LogDirMove};
use crate::planner::reassignment::{
    self, BrokerState, Goal, Limits, Move, Plan, PlannerInput, Rules, admission, next_batch, under_way,
};
use crate::planner::rolling_update::{BlockedReason, POD_START_TIMEOUT};
use jiff::SignedDuration;
use productionkafka_api::RebalanceGoal;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

const BROKER_LIMITS: Limits = Limits {
    partitions: 20,
    bytes: 100 << 30,
};
/// Bounds the size of the status and of the throttles' lists.
const CLUSTER_LIMITS: Limits = Limits {
    partitions: 200,
    bytes: u64::MAX,
};
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

pub fn choose(
    input: &ClusterInput,
    replicas: &ReplicaSnapshot,
    factors: BTreeMap<String, usize>,
    moves: &mut ReplicaMoves,
    plan: &mut ClusterPlan,
) {
    let placement = &replicas.input;
    let planned = remaining_moves(input, placement, factors, moves, plan);
    let report = &mut plan.report;

    let awaited = input
        .nodes()
        .into_iter()
        .filter(|node| is_awaited(input, replicas, node));
    moves
        .progress
        .blocked
        .extend(awaited.map(|node| format!("broker {} doesn't serve", node.id)));

    let within_brokers = moves_within_brokers(placement, &planned, moves);
    if moves.goal.goal == Some(RebalanceGoal::Spread) && !(planned.is_empty() && within_brokers.is_empty()) {
        moves
            .progress
            .blocked
            .extend(automatic_rebalance::hold(input).map(str::to_owned));
    }

    // Otherwise a rolling update would wait for the whole rebalance.
    let restart_waits = report.restarts.is_some() && report.blocked_by.contains(&BlockedReason::REASSIGNING);
    if moves.progress.blocked.is_empty() && !restart_waits {
        report
            .rejected_moves
            .retain(|_, rejected| is_recent(rejected.at, RETRY_INTERVAL, input.now));
        begin_next_batch(input, &planned, placement, moves, report);
        begin_within_brokers(&within_brokers, placement, moves, report);

        // Another plan may find a way.
        if !planned.is_empty() && moves.batch.is_empty() && placement.ongoing.is_empty() {
            report.spread = None;
        }
    }

    let mut copies = log_dirs::ongoing(placement);
    copies.extend(moves.within_brokers.iter().cloned());
    report.moving_within_brokers = copies.iter().map(|next| next.id.clone()).collect();
    throttle::set(input, replicas, &copies, moves, report);

    let progress = &mut moves.progress;
    let held = planned.held.iter();
    progress
        .blocked
        .extend(held.map(|id| format!("no in-sync replica of {id} is available")));

    let is_done = planned.is_empty() && placement.ongoing.is_empty() && within_brokers.is_empty() && copies.is_empty();
    if is_done && replicas.left > 0 {
        progress.blocked.push(format!(
            "{} replicas are still on the disks of brokers that are being decommissioned",
            replicas.left
        ));
    }

    progress.moving |= !moves.batch.is_empty() || !copies.is_empty();
    progress.over = is_done && moves.settings.is_empty() && progress.blocked.is_empty();
    moves.remaining = planned.moves;
}

/// A rebalance evens out the volumes of each broker once all replicas are on their brokers.
fn moves_within_brokers(placement: &PlannerInput, planned: &Plan, moves: &mut ReplicaMoves) -> Vec<LogDirMove> {
    let is_due = moves.goal.goal == Some(RebalanceGoal::Spread) && planned.is_empty() && placement.ongoing.is_empty();
    if !is_due {
        return Vec::new();
    }
    let Some(left) = &mut moves.progress.left else {
        return Vec::new();
    };

    let within_brokers = log_dirs::plan(placement);
    let ongoing = log_dirs::ongoing(placement);
    *left = within_brokers.iter().chain(&ongoing).map(LogDirMove::work).sum();
    within_brokers
}

fn begin_within_brokers(planned: &[LogDirMove], placement: &PlannerInput, moves: &mut ReplicaMoves, report: &Report) {
    for next in log_dirs::next_batch(planned, &log_dirs::ongoing(placement)) {
        let progress = &mut moves.progress;
        if let Some(rejected) = report.rejected_moves.get(&next.id) {
            progress.blocked.push(rejected.message.clone());
        } else if progress.partitions.len() < CLUSTER_LIMITS.partitions {
            progress.partitions.push(next.id.to_string());
            moves.within_brokers.push(next);
        }
    }
}

fn growing_brokers(input: &ClusterInput) -> BTreeSet<i32> {
    let volumes = input.disks().volumes();
    let growing = volumes.filter(|volume| crate::planner::cluster::disks::volume_growth::can_grow(input, volume));
    growing.map(|volume| volume.node).collect()
}

/// `None` if no volume can grow. Each move still waits for its room, and the earlier ones make the volumes grow.
fn with_grown_volumes(input: &ClusterInput, placement: &PlannerInput) -> Option<PlannerInput> {
    let mut reserves: BTreeMap<i32, u64> = BTreeMap::new();
    for volume in &input.snapshot.volumes.usage.as_ref()?.volumes {
        let usable = crate::planner::cluster::disks::volume_growth::reserve(input.disks(), volume) / 100
            * input.cluster.max_fill_percent();
        let sum = reserves.entry(volume.node).or_default();
        *sum = sum.saturating_add(usable);
    }
    if reserves.values().all(|reserve| *reserve == 0) {
        return None;
    }

    let mut grown = placement.clone();
    for broker in &mut grown.brokers {
        let reserve = reserves.get(&broker.id).copied().unwrap_or_default();
        broker.capacity_bytes = broker.capacity_bytes.map(|bytes| bytes.saturating_add(reserve));
    }
    Some(grown)
}

fn without_new_replicas_on<'a>(placement: &'a PlannerInput, unfit: &BTreeMap<i32, Unfit>) -> Cow<'a, PlannerInput> {
    // A broker that only waits for its leaders may be the one that a lost replica has to move to.
    let is_closed = |id| unfit.get(&id).is_some_and(|why| *why != Unfit::Returning);
    let mut placement = Cow::Borrowed(placement);
    if !unfit.is_empty() {
        for broker in &mut placement.to_mut().brokers {
            if broker.state == BrokerState::Serving && is_closed(broker.id) {
                broker.state = BrokerState::Cordoned;
            }
        }
    }
    placement
}

fn remaining_moves(
    input: &ClusterInput,
    placement: &PlannerInput,
    factors: BTreeMap<String, usize>,
    moves: &mut ReplicaMoves,
    plan: &mut ClusterPlan,
) -> Plan {
    let unfit = fitness::unfit_brokers(input);
    let planned_now = |goal: Goal| {
        let placement = &*without_new_replicas_on(placement, &unfit);
        let result = reassignment::plan(placement, &goal, Rules::default()).or_else(|findings| {
            let grown = with_grown_volumes(input, placement).ok_or(findings)?;
            reassignment::plan(&grown, &goal, Rules::default())
        });
        result.map_err(|findings| findings.iter().map(ToString::to_string).collect())
    };
    let result = match moves.goal.goal {
        // The fair shares would be those of a cluster without that broker.
        Some(RebalanceGoal::Spread) if !unfit.is_empty() => {
            // A broker may be slow for only a moment, and another plan would differ from the preview.
            if unfit.values().any(|why| *why != Unfit::Failing) {
                plan.report.spread = None;
            }
            Err(unfit.iter().map(|(id, why)| format!("broker {id} {why}")).collect())
        }
        Some(RebalanceGoal::Spread) => spread::remaining(input, placement, moves, plan),
        Some(RebalanceGoal::Drain) => planned_now(Goal::Drain(moves.goal.leaving.clone())),
        Some(RebalanceGoal::ReplicationFactor) => planned_now(Goal::ReplicationFactors(factors)),
        None => Ok(Plan::default()),
    };

    match result {
        Ok(planned) => {
            moves.progress.left = Some([planned.work(), under_way(placement)].into_iter().sum());
            planned
        }
        Err(reasons) => {
            moves.progress.blocked.extend(reasons);
            Plan::default()
        }
    }
}

/// A broker that is down may be back soon, and its partitions already have one in-sync replica fewer. But a new one
/// that doesn't start must not keep the replicas of a dead broker from moving.
fn is_awaited(input: &ClusterInput, replicas: &ReplicaSnapshot, node: &Node<'_>) -> bool {
    if !node.roles.broker || node.leaving || replicas.up.contains(&node.id) {
        return false;
    }

    let is_new = replicas.input.brokers.iter().all(|broker| broker.id != node.id);
    let created = input.pod(node).and_then(|pod| pod.created);
    let is_stuck = created.is_some_and(|created| input.now.duration_since(created) > POD_START_TIMEOUT);
    let replaces_dead_broker = !input.state.leaving.is_subset(&replicas.up);
    !(is_new && is_stuck && replaces_dead_broker)
}

fn begin_next_batch(
    input: &ClusterInput,
    planned: &Plan,
    placement: &PlannerInput,
    moves: &mut ReplicaMoves,
    report: &Report,
) {
    let rejection = |next: &Move| report.rejected_moves.get(&next.id);
    let rejections = planned.moves.iter().filter_map(rejection);
    moves
        .progress
        .blocked
        .extend(rejections.map(|rejected| rejected.message.clone()));

    let tiered = input.snapshot.tiered_storage.as_ref();
    let bucket_problem = |next: &Move| {
        let tiered = tiered.filter(|tiered| tiered.is_tiered(&next.id.topic))?;
        next.adding()
            .find_map(|id| tiered.obstacle_for_new_replica(id).or_else(|| known_problem(input)))
    };
    let problem = planned.moves.iter().find_map(bucket_problem);
    moves
        .progress
        .blocked
        .extend(problem.map(|problem| format!("tiered partitions wait, because {problem}")));

    let possible = planned
        .moves
        .iter()
        .filter(|next| rejection(next).is_none() && bucket_problem(next).is_none());
    let admitted = admission::admit(possible, placement, BROKER_LIMITS, &growing_brokers(input));
    moves.batch = next_batch(&admitted.plan, placement, CLUSTER_LIMITS)
        .into_iter()
        .cloned()
        .collect();
    throttle::limit_batch(input, placement, &mut moves.batch);

    moves.progress.blocked.extend(admitted.blocked);
    moves
        .progress
        .partitions
        .extend(moves.batch.iter().map(|next| next.id.to_string()));
    moves.progress.partitions.truncate(CLUSTER_LIMITS.partitions);

    moves.log_dirs = admitted.log_dirs;
    for paths in moves.log_dirs.values_mut() {
        paths.retain(|id, _| moves.batch.iter().any(|next| next.id == *id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::cluster::reassignment::without_requests;
    use crate::planner::cluster::report::RequestedSpread;
    use crate::planner::cluster::snapshot::pod::KafkaPod;
    use crate::planner::reassignment::goal::RequestedGoal;
    use crate::planner::reassignment::spread::Spread;
    use crate::planner::reassignment::status::Step;
    use crate::test_support::objects::identity_of;
    use crate::test_support::resource::valid_cluster;
    use crate::test_support::snapshot::input_of;
    use jiff::Timestamp;
    use productionkafka_api::OutOfService;
    use serde_json::json;

    #[test]
    fn a_rebalance_keeps_its_plan_while_a_broker_fails_but_not_after_a_demotion() {
        for (level, reason, keeps_plan) in [
            (None, "broker 100 is failing", true),
            (Some(OutOfService::Demoted), "broker 100 is out of service", false),
        ] {
            let mut cluster = valid_cluster();
            cluster
                .maintenance
                .out_of_service
                .extend(level.map(|level| (100, level)));
            let resource = json!({"metadata": {}, "spec": {"version": "4.3.1", "nodePools": [], "listeners": []}});
            let resource = serde_json::from_value(resource).unwrap();
            let state = identity_of(&cluster);
            let mut input = input_of(resource, cluster.into(), state, Timestamp::UNIX_EPOCH);
            let unready = KafkaPod {
                name: input.node(100).unwrap().names.pod,
                unready_since: Some(input.now),
                ..KafkaPod::default()
            };
            input.snapshot.pods.push(unready);

            let placement = PlannerInput::default();
            let mut plan = ClusterPlan::default();
            plan.report.spread = Some(RequestedSpread {
                request: None,
                plan: Spread::plan(&placement).unwrap().into(),
            });
            let goal = RequestedGoal {
                goal: Some(RebalanceGoal::Spread),
                leaving: BTreeSet::new(),
                request: None,
            };
            let mut moves = without_requests(goal, Step::default());

            remaining_moves(&input, &placement, BTreeMap::new(), &mut moves, &mut plan);

            assert_eq!(moves.progress.blocked, [reason]);
            assert_eq!(plan.report.spread.is_some(), keeps_plan, "{reason}");
        }
    }
}
