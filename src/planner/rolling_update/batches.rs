//! Chooses the pods to restart next: the first pod that passes all guards. If its pool has a proven broker, more
//! brokers of the same rack restart with it.

use super::blocked::{BlockedReason, BlockedReasons};
use super::guards::{self, Proposal};
use super::index::Index;
use super::input::Phase;
use super::restart_reasons::{OutdatedPod, is_stuck};
use super::state::State;

/// All running nodes, if their certificates have all expired and Kafka can't be reached. Such nodes only communicate
/// over connections from before the expiry, and a broken connection can't be replaced. A node that restarted alone
/// could connect to no other node, so all restart together, with valid certificates.
pub(crate) fn ended<'p, 'a>(index: &Index<'_>, due: &'p [OutdatedPod<'a>]) -> Vec<&'p OutdatedPod<'a>> {
    let runs = |phase: &Phase| matches!(phase, Phase::Ready { .. } | Phase::Starting { .. });
    let input = index.input;
    let mut running = input
        .nodes
        .iter()
        .filter(|node| node.phase().is_some_and(runs))
        .peekable();
    let cut_off = input.kafka.is_none() && running.peek().is_some() && running.all(|node| node.ended);
    let goes = |due: &&OutdatedPod<'_>| cut_off && due.node.ended && runs(&due.pod.phase) && due.node.refused.is_none();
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
        phase @ Phase::Starting { .. } => is_stuck(index.input.now, phase),
        _ => false,
    }
}
