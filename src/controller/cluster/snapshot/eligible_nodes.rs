//! Reads on which Kubernetes nodes the brokers may run, while two of them share one.

use super::zones::{list_nodes, worker_node};
use crate::controller::context::Context;
use jiff::{SignedDuration, Timestamp};
use kube::api::ListParams;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::zones::WorkerNode;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::EligibleNodes;
use productionkafka_decisions::planner::cluster::status::shared_nodes;

/// Kubernetes nodes aren't watched, because a large cluster has thousands.
const READ_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Default)]
pub struct EligibleNodesCache {
    read_at: Timestamp,
    nodes: Option<EligibleNodes>,
}

impl EligibleNodesCache {
    pub async fn observe(&mut self, context: &Context, input: &BaseInput<'_>) -> Option<EligibleNodes> {
        if !shared_nodes::any(input) {
            return None;
        }

        if self.nodes.is_none() || !is_recent(self.read_at, READ_INTERVAL, input.now) {
            self.read_at = input.now;
            self.nodes = Some(match list_nodes(context, ListParams::default(), worker_node).await {
                Ok(Some(all)) => by_pool(&all, input),
                Ok(None) => EligibleNodes::Unknown("the operator may not list them (rbac.readNodes)".to_owned()),
                Err(error) => EligibleNodes::Unknown(error.chain()),
            });
        }
        self.nodes.clone()
    }
}

fn by_pool(all: &[WorkerNode], input: &BaseInput<'_>) -> EligibleNodes {
    let brokers = input.nodes().iter().filter(|node| node.roles.broker).count();

    let pools = input.cluster.pools.iter().filter(|pool| pool.roles.broker);
    let by_pool = pools.map(|pool| {
        let eligible = all
            .iter()
            .filter(|node| node.takes(&pool.template) && !node.is_unreachable());
        let names = eligible.take(brokers + 1).map(|node| node.name.clone());
        (pool.name.clone(), names.collect())
    });
    EligibleNodes::ByPool(by_pool.collect())
}
