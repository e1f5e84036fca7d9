//! The planner of a cluster.

use super::action::Plan;
use super::input::ClusterInput;
use super::state_change::StateChange;
use super::{
    adoption, broker_config, certificate_reload, decommission, feature_levels, log_levels, observed_state,
    quorum_bootstrap, reassignment, restarts, unsafe_recovery, volume_reclaim, volumes, voters,
};
use crate::api::RESERVE_PRINCIPALS;

/// Decides what to do now. An idle cluster gets no action.
pub fn plan(input: &ClusterInput) -> Plan {
    let mut plan = Plan::after(input);
    if input.snapshot.hibernation.is_resting() {
        plan.report = input.report.without_pods();
        return plan;
    }
    observed_state::plan(input, &mut plan);
    quorum_bootstrap::plan(input, &mut plan);
    // What deletes data comes first, so that it follows its checks closely.
    volume_reclaim::plan(input, &mut plan);
    decommission::plan(input, &mut plan);
    if !unsafe_recovery::plan(input, &mut plan) {
        voters::plan(input, &mut plan);
    }
    if !adoption::plan(input, &mut plan) {
        reassignment::plan(input, &mut plan);
    }
    volumes::plan(input, &mut plan);
    certificate_reload::plan(input, &mut plan);
    log_levels::plan(input, &mut plan);
    broker_config::plan(input, &mut plan);
    feature_levels::plan(input, &mut plan);
    if input.annotation(RESERVE_PRINCIPALS) == Some("true")
        && let Some(next) = input.state.principals.next()
        && input.is_settled()
    {
        plan.save(StateChange::PrincipalsReserved(next));
    }
    restarts::plan(input, &mut plan);
    plan
}

/// Decides on a restart again, because the actions before it have changed the cluster.
pub fn confirm_restart(input: &ClusterInput) -> Plan {
    let mut plan = Plan::after(input);
    restarts::plan(input, &mut plan);
    plan
}
