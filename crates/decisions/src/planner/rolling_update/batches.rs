//! Chooses the pods to restart next: the first pod that passes all guards. If its pool has a proven broker, more
//! brokers of the same rack restart with it.

use super::blocked::{BlockedReason, BlockedReasons};
use super::guards::{self, Proposal};
use super::index::Index;
use super::input::{Node, Partition, Phase, PodRequest, Recovery};
use super::restart_reasons::{OutdatedPod, POD_START_TIMEOUT, is_stuck};
use super::state::{Batch, State};
use productionkafka_api::RolloutPod;

/// Nodes that have to restart together because their certificates have expired. Such nodes only communicate over
/// connections from before the expiry, so one that restarted alone could connect to none of the others.
pub(crate) fn ended<'p, 'a>(index: &Index<'_>, state: &State, due: &'p [OutdatedPod<'a>]) -> Vec<&'p OutdatedPod<'a>> {
    let input = index.input;
    let is_running = |phase: &Phase| matches!(phase, Phase::Ready { .. } | Phase::Starting { .. });
    let have_all_expired = |has_role: fn(&Node) -> bool| {
        let mut running = input
            .nodes
            .iter()
            .filter(|node| has_role(node) && node.phase().is_some_and(is_running))
            .peekable();
        running.peek().is_some() && running.all(|node| node.ended)
    };

    // As long as Kafka answers completely, the guards decide.
    let brokers_expired = input.kafka.is_none_or(|kafka| !kafka.complete) && have_all_expired(|node| node.roles.broker);

    // If no node answers although some broker has a valid certificate, the cause is another one.
    let is_view_missing = match input.kafka {
        Some(kafka) => !kafka.complete,
        None => brokers_expired,
    };
    let controllers_expired = is_view_missing && have_all_expired(|node| node.roles.controller);

    // The operator may have been interrupted after the first pod of such a batch.
    let begun = state.batch.as_ref().filter(|batch| batch.members.len() > 1);
    let must_restart = |due: &&OutdatedPod<'_>| {
        let is_begun = begun.is_some_and(|batch| batch.members.iter().any(|member| member.uid == due.pod.uid));
        let is_due = (brokers_expired && due.node.roles.broker)
            || (controllers_expired && due.node.roles.controller)
            || is_begun;
        is_due && due.node.ended && is_running(&due.pod.phase) && due.node.refused.is_none()
    };

    due.iter().filter(must_restart).collect()
}

/// Returns the next batch with its warnings, or the reasons why there is none.
pub(crate) fn next<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
) -> Result<(Vec<&'p OutdatedPod<'a>>, Vec<BlockedReason>), BlockedReasons> {
    let mut against = BlockedReasons::default();
    for reason in due.iter().filter_map(|due| guards::refusal(due.node)) {
        against.push(reason);
    }
    if let Err(reason) = guards::view(index.input) {
        against.push(reason);
        return Err(against);
    }

    let candidates: Vec<&OutdatedPod<'_>> = due.iter().filter(|due| due.may_begin(index.input)).collect();
    let controllers_due = candidates.iter().any(|due| due.node.roles.controller);
    for first in candidates {
        let node = first.node;
        let is_healthy = node.is_ready() && !index.behind(node.id);
        if !is_restartable(index, first) {
            against.push(guards::not_ready(node));
            continue;
        }

        // Healthy brokers restart after the controllers, even while the guards block those.
        if controllers_due && !node.roles.controller && is_healthy {
            continue;
        }

        match guards::judge(index, due, &alone(first)) {
            Ok(warnings) => return Ok(grow_batch(index, state, due, first, warnings)),
            Err(reasons) => against.add(reasons),
        }
    }

    Err(against)
}

/// A restart that doesn't wait for a rolling update that is halted or stuck: a user has requested it for this pod, or
/// its certificate is about to expire.
pub(crate) fn out_of_turn<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
    is_halted: bool,
) -> Option<&'p OutdatedPod<'a>> {
    due.iter().find(|candidate| {
        let node = candidate.node;
        let other_batch = state.batch.as_ref().filter(|batch| batch.ids() != [node.id]);
        let is_due = match (other_batch, node.pod_request) {
            (Some(_), Some(PodRequest::Force)) => true,
            (Some(batch), request) => {
                let is_overdue = index.input.now.duration_since(batch.since) > POD_START_TIMEOUT;
                request.is_some() && (is_overdue || waits_for_leader_on(index, batch, node))
            }
            (None, request) => is_halted && (request.is_some() || node.urgent),
        };

        is_due && is_restartable(index, candidate) && guards::judge(index, due, &alone(candidate)).is_ok()
    })
}

/// Whether the restarted brokers are back, but share a partition without a leader with this node. They can't catch up
/// with that partition, and the restart of this node may be what gives it a leader.
fn waits_for_leader_on(index: &Index<'_>, batch: &Batch, node: &Node) -> bool {
    let is_back = |member: &RolloutPod| {
        let restarted = index.input.node(member.node);
        restarted.is_some_and(|node| node.is_ready() && node.pod.as_ref().is_some_and(|pod| pod.uid != member.uid))
    };
    let needs_node = |partition: &Partition| partition.leader.is_none() && partition.replicas.contains(&node.id);

    batch.members.iter().all(is_back) && index.hosted_by(&batch.ids()).any(needs_node)
}

/// Says why the guards block a restart that a user has requested for one pod.
pub(crate) fn blocked_request(index: &Index<'_>, due: &[OutdatedPod<'_>]) -> Option<String> {
    let mut requested = due.iter().filter(|candidate| candidate.node.pod_request.is_some());
    requested.find_map(|candidate| {
        let reasons = guards::judge(index, due, &alone(candidate)).err()?;
        let first = reasons.lines().into_iter().next()?;
        Some(format!(
            "the requested restart of node {} is blocked: {first}",
            candidate.node.id
        ))
    })
}

fn alone<'p, 'a>(first: &'p OutdatedPod<'a>) -> Proposal<'p, 'a> {
    Proposal {
        go: vec![first],
        down: Vec::new(),
    }
}

/// Adds brokers of the first one's rack, one at a time, as long as the whole batch passes the guards.
fn grow_batch<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
    first: &'p OutdatedPod<'a>,
    mut warnings: Vec<BlockedReason>,
) -> (Vec<&'p OutdatedPod<'a>>, Vec<BlockedReason>) {
    let mut batch = alone(first);
    // Until a node of the pool is healthy with the new revision, a bad edit must not stop more than one broker.
    let may_join = |due: &OutdatedPod<'_>| {
        due.node.is_ready()
            && !due.node.roles.controller
            && state.proven.contains(&due.node.pool)
            && due.may_begin(index.input)
    };
    if first.node.rack.is_none() || !may_join(first) {
        return (batch.go, warnings);
    }

    for mate in due.iter().filter(|due| due.node.id != first.node.id && may_join(due)) {
        if batch.go.len() >= index.input.policy.max_unavailable {
            break;
        }
        if mate.node.rack != first.node.rack {
            continue;
        }

        batch.go.push(mate);
        match guards::judge(index, due, &batch) {
            Ok(batch_warnings) => warnings = batch_warnings,
            Err(_) => {
                batch.go.pop();
            }
        }
    }

    (batch.go, warnings)
}

fn is_restartable(index: &Index<'_>, due: &OutdatedPod<'_>) -> bool {
    match &due.pod.phase {
        Phase::Ready { .. } => true,
        Phase::Starting {
            recovery: Recovery::No, ..
        } if due.node.pod_request.is_some() => true,
        Phase::Starting { .. } if due.node.pod_request == Some(PodRequest::Force) => true,
        phase @ Phase::Starting { .. } => is_stuck(index.input.now, phase),
        _ => false,
    }
}
