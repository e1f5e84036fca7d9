//! Watches the nodes that have a new revision. Many bad edits, such as too little memory, only fail under load.

use super::blocked::BlockedReason;
use super::guards;
use super::input::{LeaderVerdict, Phase, PlannerInput};
use super::restart_reasons::OutdatedPod;
use super::state::State;

pub(crate) struct Crash {
    pub node: i32,
    pub why: String,
}

/// A node that has crashed, or fails the probe, with the revision that this rolling update gave it, while others
/// still wait for theirs.
pub(crate) fn crashed(input: &PlannerInput<'_>, state: &State, due: &[OutdatedPod<'_>]) -> Option<Crash> {
    if !due.iter().any(OutdatedPod::changes_revision) {
        return None;
    }

    input
        .nodes
        .iter()
        .filter(|node| state.updated.contains(&node.id) && !node.leaving)
        .find_map(|node| {
            let pod = node
                .pod
                .as_ref()
                .filter(|pod| pod.runs.revision == node.wants.revision)?;

            let why = match (&pod.phase, &node.as_leader) {
                (Phase::Failing { why }, _) => guards::bounded(why),
                (Phase::Ready { restarts: 1.., .. }, _) => format!(
                    "its process has crashed (if the edit isn't the cause, continue with `restart --node {}`)",
                    node.id
                ),
                (_, LeaderVerdict::Fails(why)) if state.soaking == Some(node.id) => why.clone(),
                _ => return None,
            };
            Some(Crash { node: node.id, why })
        })
}

/// Call this once the canary has its partitions back. Returns the reason to wait, until it has led them for long
/// enough.
pub(crate) fn soak(input: &PlannerInput<'_>, state: &mut State, due: &[OutdatedPod<'_>]) -> Option<BlockedReason> {
    let node = state.soaking?;
    let since = *state.soaking_since.get_or_insert(input.now);
    let is_over = input.now.duration_since(since).abs() >= input.policy.canary_soak;
    let is_unconfirmed = input
        .node(node)
        .is_some_and(|node| node.as_leader == LeaderVerdict::Pending);
    if is_over && !is_unconfirmed {
        state.soaking = None;
        state.soaking_since = None;
        return None;
    }

    let reason = if is_over {
        BlockedReason::WriteUnconfirmed { node }
    } else {
        let seconds = input.policy.canary_soak.as_secs();
        BlockedReason::Soaking { node, seconds }
    };
    let is_pressing = due.iter().any(|due| due.node.urgent || due.node.pod_request.is_some());
    (!is_pressing).then_some(reason)
}
