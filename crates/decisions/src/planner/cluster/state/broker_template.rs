//! Follows the pod template that mirrors, backups, restores, workers and ACL Jobs inherit from the brokers. Kubernetes
//! gives these pods a new template at once, so they get it only after a broker has proven that it works.

use super::state_change::StateChange;
use crate::model::{Cluster, ClusterState};
use crate::planner::cluster::action::{Action, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::render::pods::helper_pod;

/// Until a broker has run, there is no better template than that of the spec.
pub fn begin(cluster: &Cluster, state: &mut ClusterState) {
    if !state.bootstrapped || state.observed.broker_template.is_none() {
        state.observed.broker_template = Some(helper_pod::of_spec(cluster));
    }
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let wanted = helper_pod::of_spec(&input.cluster);
    if wanted == helper_pod::inherited(&input.cluster, &input.state) {
        return;
    }

    let is_proven = input.nodes().iter().any(|node| {
        node.roles.broker && helper_pod::inheritable(&node.pool.template) == wanted && input.is_current(node)
    });
    if is_proven {
        let change = StateChange::BrokerTemplate(Box::new(wanted));
        plan.actions.push(Action::SaveState(change));
    }
}
