//! Decides on the next step of a rolling update. A pod restarts only after the pods were listed live, Kafka was asked
//! after that, and Kubernetes has accepted the next pod in a dry run. Nothing is read while all pods are up to date.

use super::{events, halt, restart_input};
use crate::planner::cluster::action::{Action, BUSY_INTERVAL, Disruption, Plan};
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::cluster::state::state_change::StateChange;
use crate::planner::cluster::tiered_storage::guards;
use crate::planner::rolling_update::{self, BlockedReason, Decision, PlannerInput, Restart, State};
use productionkafka_api::RolloutPhase;
use std::time::Duration;

/// Interval after a restart or an election.
const INTERVAL_AFTER_DISRUPTION: Duration = Duration::from_millis(500);

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let last = halt::last_rollout(&input.cluster, &input.state, input.status());
    let last = last.as_ref();
    plan.report.rollout = None;
    plan.report.restarts = None;
    plan.report.is_rollout_stale = false;

    let is_outdated = |node| restart_input::is_outdated(input, &node, last);
    if last.is_none_or(|last| last.phase == RolloutPhase::Settled && !last.restore_leaders)
        && !input.nodes().into_iter().any(is_outdated)
    {
        return;
    }

    // These stay unless there is a new decision.
    plan.report.rollout = input.status().and_then(|status| status.rollout.clone());
    let halt = last.filter(|last| last.phase == RolloutPhase::Halted);
    plan.report.restarts =
        halt.map(|last| halted(last.blocked_by.first().map_or("restarts are halted", String::as_str)));
    plan.report.is_rollout_stale = true;

    plan.reads.extend([Read::Pods, Read::Kafka]);
    if input.live.pods.is_none() {
        return;
    }

    let mut nodes = restart_input::nodes(input, plan);
    guards::add(input, last, &mut nodes, plan);
    let (decision, state) = ask(input, &nodes, rolling_update::plan);
    let rollout = state.status();
    let current: Vec<i32> = rollout
        .iter()
        .flat_map(|rollout| &rollout.current)
        .map(|pod| pod.node)
        .collect();

    let (disruption, again) = match &decision {
        Decision::Restart(restart) if !is_checked(input, restart, plan) => return,
        Decision::Restart(restart) => {
            let is_first = |node: &&rolling_update::Node| restart.pods.first().is_some_and(|pod| pod.node == node.id);
            let evict_first = current.len() <= restart.pods.len()
                && nodes
                    .iter()
                    .filter(is_first)
                    .any(|node| is_in_sync(input, node) && !is_budget_closed(input, &nodes, node));
            let restart = restart.clone();
            (
                Some(Disruption::RestartPods { restart, evict_first }),
                INTERVAL_AFTER_DISRUPTION,
            )
        }
        Decision::ElectPreferredLeaders { partitions } => (
            Some(Disruption::ElectPreferredLeaders(partitions.clone())),
            INTERVAL_AFTER_DISRUPTION,
        ),
        Decision::Hold { again, .. } | Decision::Halted { again, .. } => (None, again.unsigned_abs()),
        Decision::Settled => (None, BUSY_INTERVAL),
    };

    plan.report.is_rollout_stale = false;
    let halt = halt::after(&input.cluster, &input.state, &decision, &current);
    if halt != input.state.observed.halt {
        plan.actions.push(Action::SaveState(StateChange::RolloutHalt(halt)));
    }

    if disruption.is_some() && (plan.blocks_restarts || input.expects_addresses()) {
        plan.again_in(BUSY_INTERVAL);
        return;
    }

    let refusal = plan.report.refused_restart.take().filter(|refusal| match &decision {
        Decision::Restart(restart) => restart.pods.iter().map(|pod| &pod.node).eq(&refusal.request),
        _ => disruption.is_some() && refusal.request.is_empty(),
    });
    plan.report.restarts = notice(&decision, state.phase);

    let backoff = refusal.as_ref().and_then(|refusal| refusal.backoff(input.now));
    plan.again_in(backoff.unwrap_or(again));
    if backoff.is_none() {
        plan.restart_events = events::events(&decision, &state, &mut plan.report.blocked_by, input.now);
        plan.report.rollout = rollout;
        plan.disruption = plan.disruption.take().or(disruption);
    }

    if let Some(refusal) = refusal {
        let message = format!("{decision}: {}", refusal.message);
        plan.report.restarts = Some(Cause::EvictionBlocked.with(&message));
        let rollout = plan.report.rollout.get_or_insert_default();
        rollout.blocked_by = vec![message];
        rollout.blocked_reasons.clear();
        plan.report.refused_restart = Some(refusal);
    }
}

/// Calls `planner::rolling_update` with the live state.
pub fn ask<T>(input: &ClusterInput, nodes: &[rolling_update::Node], planner: fn(&PlannerInput<'_>) -> T) -> T {
    planner(&PlannerInput {
        now: input.now,
        pods_at: input.live.pods_at,
        kafka: input.live.kafka.as_ref(),
        nodes,
        policy: &restart_input::policy(input),
        state: &State::read(halt::last_rollout(&input.cluster, &input.state, input.status()).as_ref()),
    })
}

/// Whether it's known that Kubernetes accepts the next pods, and that no volume is deleted when the present ones end. A
/// node for which that fails isn't chosen again, but another one may be.
fn is_checked(input: &ClusterInput, restart: &Restart, plan: &mut Plan) -> bool {
    let as_before = restart.as_before;
    let mut is_checked = true;
    for node in restart.pods.iter().filter_map(|pod| input.node(pod.node)) {
        // Kubernetes keeps a deleted PVC only while a pod uses it, so the restart would complete the deletion.
        for claim in restart_input::kept_claims(input, &node) {
            is_checked &= plan.read_claim(input, claim).is_some();
        }

        let node = node.id;
        plan.reads.insert(Read::Replacement { node, as_before });
        is_checked &= input.live.replacements.contains_key(&node);
    }

    is_checked
}

/// The PodDisruptionBudgets allow no eviction unless this is known.
fn is_in_sync(input: &ClusterInput, node: &rolling_update::Node) -> bool {
    let lags = |partition: &rolling_update::Partition| partition.lagging().any(|id| id == node.id);
    let kafka = input.live.kafka.as_ref();
    node.is_ready()
        && kafka.is_some_and(|kafka| {
            kafka.complete && !kafka.quorum.stale_brokers.contains(&node.id) && !kafka.partitions.iter().any(lags)
        })
}

/// The operator's own budget allows no eviction while a broker is unhealthy or fills up, so no drain can interfere either.
fn is_budget_closed(input: &ClusterInput, nodes: &[rolling_update::Node], node: &rolling_update::Node) -> bool {
    let is_unhealthy = |other: &rolling_update::Node| other.roles.broker && !is_in_sync(input, other);
    let is_repair = node.pod_request.is_some() && nodes.iter().any(is_unhealthy);
    node.roles.broker && (is_repair || nodes.iter().any(|other| other.fills_up))
}

fn halted(why: &str) -> Notice {
    Cause::RolloutHalted.with(format!(
        "{why}; correct or revert the spec; no other node restarts until then"
    ))
}

pub fn notice(decision: &Decision, phase: RolloutPhase) -> Option<Notice> {
    let reasons = match decision {
        Decision::Settled => return None,
        Decision::Restart(_) => return Some(Cause::Restarting.with(decision.to_string())),
        Decision::ElectPreferredLeaders { .. } => return Some(Cause::ElectingLeaders.with(decision.to_string())),
        Decision::Halted { .. } => return Some(halted(&decision.to_string())),
        Decision::Hold { reasons, .. } => reasons,
    };

    let is_window = |reason: &BlockedReason| matches!(reason, BlockedReason::WindowClosed { .. });
    let cause = match phase {
        RolloutPhase::Paused => Cause::Paused,
        RolloutPhase::Waiting if reasons.shown.iter().all(is_window) => Cause::MaintenanceWindowClosed,
        RolloutPhase::Waiting => Cause::RolloutWaiting,
        RolloutPhase::RestoringLeaders => Cause::RestoringLeaders,
        RolloutPhase::Rolling | RolloutPhase::Halted | RolloutPhase::Settled => Cause::Rolling,
    };

    Some(cause.with(reasons.lines().join("; ")))
}
