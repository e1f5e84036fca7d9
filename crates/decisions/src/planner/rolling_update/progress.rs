//! Progress of the pods that are being replaced: ready again, starting, or not deleted yet because the operator was
//! interrupted.
//!
//! | the pod of a batch member            | result                                                              |
//! |--------------------------------------|---------------------------------------------------------------------|
//! | same uid, running, restart still due | not deleted yet: checked again, then deleted                        |
//! | same uid, restart not due            | dropped from the batch, because the resource changed                |
//! | terminating, or missing              | the planner waits                                                   |
//! | new uid                              | the planner waits until it is ready, in sync, and a caught-up voter |

use super::blocked::{BlockedReason, ShortList};
use super::guards;
use super::index::Index;
use super::input::{Node, Phase, PlannerInput};
use super::restart_reasons;
use super::restart_reasons::is_stuck;
use super::state::{Batch, State};
use productionkafka_api::RolloutPod;

/// The state of the last reconciliation, updated with what has happened since.
pub(crate) fn carried(index: &Index<'_>) -> State {
    let input = index.input;
    let mut state = input.state.clone();

    let target = restart_reasons::target(input.nodes);
    if state.target != target {
        state.proven.clear();
        state.soaking = None;
        state.target = target;
    }

    forget_answered(input, &mut state);

    let Some(batch) = state.batch.take() else {
        return state;
    };

    let mut pending = Vec::new();
    for member in &batch.members {
        if let Some(node) = input.node(member.node).filter(|node| !node.leaving) {
            record_answered_request(input, &batch, node, member, &mut state);
            if settle_batch_member(index, &batch, node, member, &mut state) {
                pending.push(member.clone());
            }
        }
    }

    state.batch = (!pending.is_empty()).then_some(Batch {
        members: pending,
        ..batch
    });
    state
}

/// Whether a member still has to be deleted or waited for.
fn settle_batch_member(index: &Index<'_>, batch: &Batch, node: &Node, member: &RolloutPod, state: &mut State) -> bool {
    // It won't come back by itself. But a new revision stays unproven until it has.
    if node.is_stopped {
        return state.updated.contains(&node.id);
    }
    let Some(pod) = &node.pod else {
        return true;
    };

    let is_due = !restart_reasons::reasons(index.input.now, node, pod, state).is_empty();
    if pod.uid == member.uid {
        return is_due || matches!(pod.phase, Phase::Terminating { .. });
    }

    // A pod that runs but doesn't get healthy must not block the edit or the request that repairs it.
    let is_overdue = index.input.now.duration_since(batch.since) > restart_reasons::POD_START_TIMEOUT;
    let is_repairable = match pod.phase {
        Phase::Ready { restarts, .. } => {
            is_overdue || restarts > 0 || node.pod_request.is_some() || halting_read(node).is_some()
        }
        Phase::Starting { .. } => node.pod_request.is_some(),
        _ => false,
    };
    if is_due && is_repairable {
        return false;
    }

    if !awaited(index, node).is_empty() {
        return true;
    }
    if !is_due {
        state.proven.insert(node.pool.clone());
    }
    false
}

/// Why a replaced node isn't healthy yet; empty if it is.
pub(crate) fn awaited(index: &Index<'_>, node: &Node) -> Vec<BlockedReason> {
    let input = index.input;
    let Some(Phase::Ready { since, restarts }) = node.phase() else {
        return vec![guards::not_ready(node)];
    };

    let kafka = match guards::view(input) {
        Ok(kafka) => kafka,
        Err(reason) => return vec![reason],
    };

    let mut reasons: Vec<BlockedReason> = index.health.get(&node.id).cloned().into_iter().collect();
    reasons.extend(node.remote_read.iter().map(|problem| BlockedReason::RemoteRead {
        node: node.id,
        message: problem.message.clone(),
    }));

    let caught_up = |id: i32| {
        kafka
            .quorum
            .voters
            .iter()
            .any(|voter| voter.id == id && voter.caught_up)
    };
    if node.roles.controller && !caught_up(node.id) {
        reasons.push(BlockedReason::NotCaughtUp { node: node.id });
    }
    // The clock of the pod's Kubernetes node may be ahead.
    let ready_for = input.now.duration_since(*since).max(jiff::SignedDuration::ZERO);
    if *restarts > 0 && ready_for < input.policy.min_ready_after_restart {
        reasons.push(BlockedReason::Unstable {
            node: node.id,
            restarts: *restarts,
        });
    }

    reasons
}

/// The first member that doesn't become ready by itself, and why.
pub(crate) fn lost(input: &PlannerInput<'_>, batch: &Batch) -> Option<(i32, String)> {
    batch.members.iter().find_map(|member| {
        let node = input.node(member.node).filter(|node| !node.is_stopped)?;
        let gone_for_long = || input.now.duration_since(batch.since) > restart_reasons::POD_START_TIMEOUT;
        match node.phase() {
            Some(Phase::Failing { why }) => Some((node.id, guards::bounded(why))),
            Some(phase) if is_stuck(input.now, phase) => Some((node.id, stuck_reason(node))),
            None if gone_for_long() => Some((node.id, "its pod isn't created".to_owned())),
            _ => Some((node.id, format!("it {}", halting_read(node)?))),
        }
    })
}

fn halting_read(node: &Node) -> Option<&str> {
    let problem = node.remote_read.as_ref().filter(|problem| problem.halts)?;
    Some(&problem.message)
}

fn stuck_reason(node: &Node) -> String {
    match node.phase() {
        Some(Phase::Pending { why, .. }) => format!("pending: {}", guards::bounded(why)),
        _ => format!(
            "it has been starting for more than {} minutes, see its log",
            restart_reasons::POD_START_TIMEOUT.as_mins()
        ),
    }
}

/// Records the restart request as answered by the new pod. Because clocks differ, the pod may look older than the
/// request.
fn record_answered_request(
    input: &PlannerInput<'_>,
    batch: &Batch,
    node: &Node,
    member: &RolloutPod,
    state: &mut State,
) {
    let (Some(pod), Some(asked)) = (&node.pod, node.restart_asked) else {
        return;
    };

    // A request on the pod itself ends with that pod. And a member without a uid, which only stands for a halt, doesn't
    // show that the pod was replaced.
    let is_replaced = node.pod_request.is_none() && !member.uid.is_empty() && pod.uid != member.uid;
    if is_replaced && pod.created < asked && asked <= batch.since.min(input.now) {
        state.answered.insert(node.id, asked);
    }
}

/// Keeps only requests that would otherwise be taken for new ones.
fn forget_answered(input: &PlannerInput<'_>, state: &mut State) {
    state.answered.retain(|id, answered| {
        let node = input.node(*id);
        node.is_some_and(|node| {
            let created = node.pod.as_ref().map(|pod| pod.created);
            node.restart_asked == Some(*answered) && created.is_none_or(|created| created < *answered)
        })
    });
}

/// The ids of the nodes, for a reason.
pub(crate) fn few<'n>(nodes: impl Iterator<Item = &'n Node>) -> ShortList {
    let mut ids = ShortList::default();
    for node in nodes {
        ids.push(|| node.id.to_string());
    }
    ids
}
