//! Carries out `maintenance.outOfService` with the rules of `planner::out_of_service`. It waits neither for a maintenance
//! window nor for the end of a pause. Nothing is read while no node is out of service or returning.

mod demotion;
pub mod fitness;
mod returning;
pub mod status;
mod stop;

use super::action::{BUSY_INTERVAL, Plan};
use super::input::ClusterInput;
use super::state::state_change::StateChange;
use productionkafka_api::ServicePhase;
use status::Progress;
use std::collections::BTreeMap;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    plan.report.stopping = None;
    let stops = stop::plan(input, plan);

    let mut progress = BTreeMap::new();
    let went_back = returning::demoted_again(input, plan);
    // A pod ends directly after its checks, and a broker that shuts down hands its partitions over by itself.
    let mut may_act = plan.report.stopping.is_none();
    let demoted = demotion::plan(input, &went_back, &mut may_act, plan);
    progress.extend(demoted);
    progress.extend(stops);
    progress.extend(returning::plan(input, may_act, plan));

    forget_removed_brokers(input, plan);
    if progress.is_empty() {
        plan.report.refused_reordering = None;
    }
    let is_under_way = |node: &Progress| !matches!(node.phase, ServicePhase::Demoted | ServicePhase::Stopped);
    if progress.values().any(is_under_way) {
        plan.again_in(BUSY_INTERVAL);
    }

    let partitions = input.partitions().into_iter().flat_map(|view| &view.partitions);
    let leads = |id: &i32| partitions.clone().any(|partition| partition.leader == Some(*id));
    if input.partitions().is_some() || progress.is_empty() {
        plan.report.idle_brokers = progress.keys().copied().filter(|id| !leads(id)).collect();
    }
    plan.report.out_of_service = status::entries(input, progress);
}

fn forget_removed_brokers(input: &ClusterInput, plan: &mut Plan) {
    let saved = &input.state.observed.former_places;
    let is_removed = |id: &i32| input.node(*id).is_none_or(|node| !node.roles.broker);
    if plan.actions.is_empty() && saved.keys().any(is_removed) {
        let mut places = saved.clone();
        places.retain(|id, _| !is_removed(id));
        plan.save(StateChange::FormerPlaces(places));
    }
}
