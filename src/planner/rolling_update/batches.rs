//! Chooses the pods to restart next: the first pod that passes all guards. If its pool has a proven broker, more
//! brokers of the same rack restart with it.

use super::blocked::{BlockedReason, BlockedReasons};
use super::guards::{self, Proposal};
use super::index::Index;
use super::input::Node;
use super::input::{Phase, PodRequest, Recovery};
use super::restart_reasons::{OutdatedPod, STUCK, is_stuck};
use super::state::State;

/// Nodes that have to restart together because their certificates have expired. Such nodes only communicate over connections
/// from before the expiry, so one that restarted alone could connect to none of the others.
pub(crate) fn ended<'p, 'a>(index: &Index<'_>, state: &State, due: &'p [OutdatedPod<'a>]) -> Vec<&'p OutdatedPod<'a>> {
    let input = index.input;
    let runs = |phase: &Phase| matches!(phase, Phase::Ready { .. } | Phase::Starting { .. });
    let have_ended = |has_role: fn(&Node) -> bool| {
        let mut running = input
            .nodes
            .iter()
            .filter(|node| has_role(node) && node.phase().is_some_and(runs))
            .peekable();
        running.peek().is_some() && running.all(|node| node.ended)
    };
    // As long as Kafka answers completely, the guards decide.
    let brokers = input.kafka.is_none_or(|kafka| !kafka.complete) && have_ended(|node| node.roles.broker);
    // If no node answers although some broker has a valid certificate, the cause is another one.
    let controllers = input.kafka.map_or(brokers, |kafka| !kafka.complete) && have_ended(|node| node.roles.controller);
    // The operator may have been interrupted after the first pod of such a batch.
    let begun = state.batch.as_ref().filter(|batch| batch.members.len() > 1);
    let goes = |due: &&OutdatedPod<'_>| {
        let is_begun = begun.is_some_and(|batch| batch.members.iter().any(|member| member.uid == due.pod.uid));
        let is_due = (brokers && due.node.roles.broker) || (controllers && due.node.roles.controller) || is_begun;
        is_due && due.node.ended && runs(&due.pod.phase) && due.node.refused.is_none()
    };
    due.iter().filter(goes).collect()
}

/// Returns the next batch with its warnings, or the reasons why there is none.
pub(crate) fn next<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
) -> Result<(Vec<&'p OutdatedPod<'a>>, Vec<BlockedReason>), BlockedReasons> {
    let mut against = BlockedReasons::default();
    due.iter()
        .filter_map(|due| guards::refusal(due.node))
        .for_each(|reason| against.push(reason));
    if let Err(reason) = guards::view(index.input) {
        against.push(reason);
        return Err(against);
    }
    let now: Vec<&OutdatedPod<'_>> = due.iter().filter(|due| due.may_begin(index.input)).collect();
    let controllers = now.iter().any(|due| due.node.roles.controller);
    for first in now {
        let node = first.node;
        let well = node.is_ready() && !index.behind(node.id);
        if !can_go(index, first) {
            against.push(guards::not_ready(node));
            continue;
        }
        if controllers && !node.roles.controller && well {
            continue;
        }
        match guards::judge(index, due, &alone(first)) {
            Ok(warnings) => return Ok(grown(index, state, due, first, warnings)),
            Err(reasons) => against.add(reasons),
        }
    }
    Err(against)
}

/// A restart that doesn't wait for a rolling update that is halted or stuck: a user has requested it for this pod, or its
/// certificate is about to expire.
pub(crate) fn out_of_turn<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
    is_halted: bool,
) -> Option<&'p OutdatedPod<'a>> {
    due.iter().find(|candidate| {
        let node = candidate.node;
        let of_others = state.batch.as_ref().filter(|batch| batch.ids() != [node.id]);
        let is_due = match (of_others, node.pod_request) {
            (Some(_), Some(PodRequest::Force)) => true,
            (Some(batch), request) => request.is_some() && index.input.now.duration_since(batch.since) > STUCK,
            (None, request) => is_halted && (request.is_some() || node.urgent),
        };
        is_due && can_go(index, candidate) && guards::judge(index, due, &alone(candidate)).is_ok()
    })
}

fn alone<'p, 'a>(first: &'p OutdatedPod<'a>) -> Proposal<'p, 'a> {
    Proposal {
        go: vec![first],
        down: Vec::new(),
    }
}

/// Adds brokers of the first one's rack, one at a time, as long as the whole batch passes the guards.
fn grown<'p, 'a>(
    index: &Index<'_>,
    state: &State,
    due: &'p [OutdatedPod<'a>],
    first: &'p OutdatedPod<'a>,
    mut warnings: Vec<BlockedReason>,
) -> (Vec<&'p OutdatedPod<'a>>, Vec<BlockedReason>) {
    let mut batch = alone(first);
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
            Ok(costs) => warnings = costs,
            Err(_) => {
                batch.go.pop();
            }
        }
    }
    (batch.go, warnings)
}

fn can_go(index: &Index<'_>, due: &OutdatedPod<'_>) -> bool {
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
