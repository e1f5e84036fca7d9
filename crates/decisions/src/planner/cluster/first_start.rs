//! Lets a cluster whose quorum has never had a leader follow any edit of its pools.
//!
//! Nodes usually leave with the help of Kafka, which needs a majority of the initial voters. If those can't start, for
//! example because there are too few Kubernetes nodes, no edit could correct them. Such a cluster has no records, so it
//! starts over: all nodes are removed, and those of the spec are created with a new list of initial voters. It keeps its
//! cluster id, its CAs and its PVCs.

use super::snapshot::objects::WatchedObjects;
use crate::model::listeners::ports;
use crate::model::state::next_state::StateInput;
use crate::model::{Cluster, ClusterState, Pool};
use crate::render::ObjectKind;
use std::collections::BTreeSet;

/// `state` has the ids and volumes of all pools of the spec.
pub fn follow_spec(
    cluster: &Cluster,
    state: ClusterState,
    watched: &WatchedObjects,
    random: &mut dyn FnMut() -> [u8; 16],
) -> ClusterState {
    if state.has_never_started() && needs_kafka(cluster, &state, watched) {
        start_over(cluster, state, watched, random)
    } else {
        state
    }
}

/// Whether the spec takes away an initial voter, a pool with nodes, or a node's role Broker.
fn needs_kafka(cluster: &Cluster, state: &ClusterState, watched: &WatchedObjects) -> bool {
    let pool_of = |id: i32| {
        let name = state.pool_of(id)?;
        cluster.pools.iter().find(|pool| pool.name == name)
    };
    let is_controller = |id: &i32| {
        let pool = pool_of(*id).filter(|pool| pool.roles.controller);
        let ids = pool.and_then(|pool| Some(pool.ids(*state.pools.get(&pool.name)?)));
        ids.into_iter().flatten().any(|wanted| wanted == *id)
    };

    let existing = &existing_nodes(watched) - &state.drained;
    let brokers = &running_as_brokers(watched) - &state.drained;
    !state.directory_ids.keys().all(is_controller)
        || existing
            .into_iter()
            .any(|id| state.pool_of(id).is_some() && pool_of(id).is_none())
        || brokers.into_iter().filter_map(pool_of).any(|pool| !pool.roles.broker)
}

fn start_over(
    cluster: &Cluster,
    mut state: ClusterState,
    watched: &WatchedObjects,
    random: &mut dyn FnMut() -> [u8; 16],
) -> ClusterState {
    let with_its_ids = |pool: &Pool| Pool {
        first_node_id: state.pools.get(&pool.name).copied(),
        ..pool.clone()
    };
    let pools: Vec<Pool> = cluster.pools.iter().map(with_its_ids).collect();
    let input = StateInput {
        names: &cluster.names,
        pools: &pools,
        zones: &[],
    };
    let new = input.complete(None, random);

    // A volume that is formatted already would keep the former list of voters, or have none. Only initial voters wait
    // for a permission before they format.
    let existing = existing_nodes(watched);
    for (id, volumes) in &mut state.disks {
        let was_voter = state.directory_ids.contains_key(id);
        let has_former_voters = was_voter && state.volumes.contains_key(id);
        let has_no_voters = !was_voter && existing.contains(id) && new.directory_ids.contains_key(id);
        if has_former_voters || has_no_voters {
            *volumes = std::mem::take(volumes).abandoned();
        }
    }

    // A node in `drained` isn't rendered and gets no permission to format. So no pod with the former list can become a
    // voter, and no new node starts before the former ones have ended.
    state.drained.extend(state.disks.keys());
    state.directory_ids = new.directory_ids;
    state.initial_voters = new.initial_voters;
    state.volumes.clear();
    state.formats.clear();
    state.controllers.clear();
    state.retiring.clear();
    state.leaving.clear();
    state
}

/// The nodes that have a StatefulSet.
fn existing_nodes(watched: &WatchedObjects) -> BTreeSet<i32> {
    let sets = watched.of_kind(ObjectKind::StatefulSet);
    sets.filter_map(|set| set.name.rsplit_once('-')?.1.parse().ok())
        .collect()
}

fn running_as_brokers(watched: &WatchedObjects) -> BTreeSet<i32> {
    let pods = watched.pods.iter();
    let brokers = pods.filter(|pod| pod.ports.iter().any(|(_, port)| *port == ports::REPLICATION));
    brokers.filter_map(|pod| pod.node_id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;

    /// The state before and after an edit from three controllers to one, of which these were permitted to format.
    fn scaled_to_one(permitted: &[i32]) -> (ClusterState, ClusterState) {
        let mut drawn = 0;
        let mut random = || {
            drawn += 1;
            [drawn; 16]
        };
        let mut cluster = valid_cluster();
        let input = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };
        let mut before = input.complete(None, &mut random);
        before.volumes = permitted.iter().map(|id| (*id, format!("uid-{id}"))).collect();

        cluster.pools[0].replicas = 1;
        let after = follow_spec(&cluster, before.clone(), &WatchedObjects::default(), &mut random);
        (before, after)
    }

    #[test]
    fn a_voter_that_may_have_formatted_its_volume_starts_over_with_a_new_one() {
        let (before, after) = scaled_to_one(&[0]);

        assert_eq!(after.cluster_id, before.cluster_id);
        assert!(after.directory_ids.keys().eq(&[0]));
        assert_ne!(after.directory_ids[&0], before.directory_ids[&0]);
        assert_ne!(after.disks[&0], before.disks[&0]);
        assert_eq!(after.disks[&100], before.disks[&100]);
        assert!(after.drained.iter().eq(before.disks.keys()));
    }

    #[test]
    fn a_quorum_that_may_have_had_a_leader_keeps_its_voters() {
        let (before, after) = scaled_to_one(&[0, 2]);
        assert_eq!(after, before);
    }
}
