//! Switches an existing cluster to principal names that no client can log in under (`model::principals`), one step at a
//! time and only if a user requests it. Each step restarts every node once in a normal rolling update.

use super::state_change::{StateChange, StateReason};
use crate::api::{ProductionKafka, RESERVE_PRINCIPALS};
use crate::model::ClusterState;
use kube::ResourceExt;

/// Returns the next step, if there is one. `settled`: every node is ready and runs what the resource asks for.
pub fn plan(resource: &ProductionKafka, state: &ClusterState, settled: bool) -> Option<StateChange> {
    let is_asked_for = resource
        .annotations()
        .get(RESERVE_PRINCIPALS)
        .is_some_and(|value| value == "true");
    let principals = state.principals.next().filter(|_| is_asked_for && settled)?;
    let next = ClusterState {
        principals,
        ..state.clone()
    };
    let why = StateReason::PrincipalsReserved;
    Some(StateChange::new(next, why))
}
