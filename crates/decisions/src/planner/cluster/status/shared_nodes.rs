//! Finds brokers that share a Kubernetes node, so that its loss would stop partitions which otherwise survive the loss of
//! a broker.

use crate::planner::cluster::input::{BaseInput, ClusterInput};
use crate::planner::cluster::snapshot::EligibleNodes;
use crate::planner::rolling_update::node_list;
use productionkafka_kafka_client::PartitionState;
use std::collections::{BTreeMap, BTreeSet};

/// The reason of the condition `FullyReplicated`.
pub const REASON: &str = "KubernetesNodeHoldsReplicas";

/// Where a broker runs.
struct Place<'a> {
    kubernetes_node: &'a str,
    pool: &'a str,
}

type Places<'a> = BTreeMap<i32, Place<'a>>;

/// Whether two brokers run on the same Kubernetes node.
pub fn any(input: &BaseInput<'_>) -> bool {
    let places = places(input);
    let used: BTreeSet<&str> = places.values().map(|place| place.kubernetes_node).collect();
    used.len() < places.len()
}

/// `None` if no partition depends on one Kubernetes node, or if there is no other one for its replicas.
pub(crate) fn warning(input: &ClusterInput) -> Option<String> {
    let eligible = input.snapshot.eligible_nodes.as_ref()?;
    let places = places(&input.base());
    let min_in_sync = usize::try_from(input.cluster.min_in_sync_replicas).ok()?;

    let mut at_risk: BTreeMap<&str, Vec<&PartitionState>> = BTreeMap::new();
    for partition in &input.partitions()?.partitions {
        let replicas: Vec<&Place<'_>> = partition.replicas.iter().filter_map(|id| places.get(id)).collect();
        // It doesn't survive the loss of a single broker either, so the placement isn't the cause.
        let spare = partition.replicas.len().saturating_sub(min_in_sync);
        if spare == 0 {
            continue;
        }

        let shared = replicas.iter().find(|place| {
            let together = replicas
                .iter()
                .filter(|other| other.kubernetes_node == place.kubernetes_node);
            together.count() > spare && has_alternative(place, &replicas, eligible)
        });
        if let Some(place) = shared {
            at_risk.entry(place.kubernetes_node).or_default().push(partition);
        }
    }

    let (name, partitions) = at_risk.into_iter().max_by_key(|(_, partitions)| partitions.len())?;
    let example = partitions.iter().map(|partition| partition.id()).min()?;
    let on_it = places.iter().filter(|(_, place)| place.kubernetes_node == name);
    let brokers: Vec<i32> = on_it.map(|(id, _)| *id).collect();
    let unknown = match eligible {
        EligibleNodes::ByPool(_) => String::new(),
        EligibleNodes::Unknown(why) => format!("; it's unknown whether there are others: {why}"),
    };

    Some(format!(
        "brokers {} share Kubernetes node {name}, so its loss would stop writes to {} of the partitions, such as \
         {example}; spread the brokers over Kubernetes nodes (docs/cluster.md#spreading){unknown}",
        node_list(&brokers),
        partitions.len()
    ))
}

fn places<'a>(input: &BaseInput<'a>) -> Places<'a> {
    let place = |node: &crate::model::Node<'_>| {
        let pool = input.cluster.pools.iter().find(|pool| pool.name == node.pool.name)?;
        let place = Place {
            kubernetes_node: input.pod(node)?.worker_node.as_deref()?,
            pool: &pool.name,
        };
        Some((node.id, place))
    };

    let nodes = input.nodes();
    nodes
        .iter()
        .filter(|node| node.roles.broker)
        .filter_map(place)
        .collect()
}

/// Whether the broker could run on a Kubernetes node that has none of these replicas.
fn has_alternative(broker: &Place<'_>, replicas: &[&Place<'_>], eligible: &EligibleNodes) -> bool {
    let EligibleNodes::ByPool(by_pool) = eligible else {
        return true;
    };

    let mut names = by_pool.get(broker.pool).into_iter().flatten();
    names.any(|name| replicas.iter().all(|place| place.kubernetes_node != name))
}
