//! Decides whether the nodes that the cluster state lists in `drained` are removed. That can't be undone, so Kafka is asked again:
//! a broker that was empty earlier may have a replica by now.

use super::action::{Action, BUSY_INTERVAL, Plan};
use super::cause::Cause;
use super::input::ClusterInput;
use super::state_change::StateChange;
use std::collections::BTreeSet;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let drained = &input.state.drained;
    plan.report.decommission = None;
    if drained.is_empty() || input.partitions().is_none() {
        return;
    }
    let Some(kafka) = plan.read_kafka(input) else {
        plan.report.decommission = Some(Cause::NodesLeaving.with(input.live.kafka_problem()));
        return plan.again_in(BUSY_INTERVAL);
    };
    let has_replicas = |id: &i32| kafka.partitions.iter().any(|one| one.replicas.contains(id));
    let refilled: BTreeSet<i32> = drained.iter().copied().filter(has_replicas).collect();
    if refilled.is_empty() {
        plan.push(Action::RemoveNodes(drained.clone()));
    } else {
        plan.save(StateChange::BrokersRefilled(refilled));
    }
}
