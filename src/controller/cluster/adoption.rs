//! Adopts brokers that are registered in Kafka and unknown to the resource. They belong to an earlier resource of this name
//! that had more brokers. They may have the only copy of their data, so they get their StatefulSets back and are
//! decommissioned like any other broker.

use super::execute::state_change::{StateChange, StateReason};
use super::snapshot::kafka::KafkaSnapshot;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::KafkaAdmin;
use crate::model::{Cluster, ClusterState, Pool};
use std::collections::BTreeSet;

/// What to do about such brokers.
#[derive(Default)]
pub struct Adoption {
    /// Makes them nodes again. `None` if they are.
    pub change: Option<StateChange>,
    /// Why some of them can't be adopted.
    pub problem: Option<String>,
}

/// Finds such brokers. Sends no request if there are none.
pub async fn plan(
    cluster: &Cluster,
    state: &ClusterState,
    admin: &dyn KafkaAdmin,
    kafka: &KafkaSnapshot,
) -> Result<Adoption, ReconcileError> {
    let seen = kafka.brokers.iter().flat_map(|view| &view.brokers);
    let seen = unknown(cluster, state, seen.map(|broker| broker.id));
    if seen.is_empty() {
        return Ok(Adoption::default());
    }
    // The last observation may be older than the removal of a broker.
    let live = admin
        .describe_cluster(true)
        .await
        .map_err(in_kafka("look for registered brokers"))?;
    let live = live.brokers.iter().map(|broker| broker.id);
    let both = unknown(cluster, state, live).intersection(&seen).copied().collect();
    Ok(adopted(cluster, state, &both))
}

/// Registered brokers that aren't nodes of the cluster and aren't being removed.
fn unknown(cluster: &Cluster, state: &ClusterState, registered: impl Iterator<Item = i32>) -> BTreeSet<i32> {
    let nodes: BTreeSet<i32> = cluster.nodes(state).iter().map(|node| node.id).collect();
    registered
        .filter(|id| !nodes.contains(id) && !state.drained.contains(id))
        .collect()
}

fn adopted(cluster: &Cluster, state: &ClusterState, brokers: &BTreeSet<i32>) -> Adoption {
    let mut next = state.clone();
    let mut homeless = Vec::new();
    for id in brokers {
        match pool_of(cluster, state, *id) {
            Some(pool) => {
                next.leaving.insert(*id);
                let disks = next.disks.entry(*id).or_default();
                if disks.disks.is_empty() {
                    disks.extend(&pool.volumes);
                }
            }
            None => homeless.push(*id),
        }
    }
    let problem = homeless.first().map(|id| {
        let pool = state.pool_of(*id).unwrap_or("of its own");
        let all: Vec<String> = homeless.iter().map(ToString::to_string).collect();
        format!(
            "brokers {} are registered in Kafka and belong to no pool of the resource: add pool {pool} with the role Broker \
             and replicas: 0, so that the operator decommissions them",
            all.join(", ")
        )
    });
    let why = StateReason::BrokersAdopted(next.leaving.difference(&state.leaving).copied().collect());
    Adoption {
        change: (next != *state).then_some(StateChange::new(next, why)),
        problem,
    }
}

fn pool_of<'a>(cluster: &'a Cluster, state: &ClusterState, id: i32) -> Option<&'a Pool> {
    let name = state.pool_of(id)?;
    cluster.pools.iter().find(|pool| pool.name == name && pool.roles.broker)
}
