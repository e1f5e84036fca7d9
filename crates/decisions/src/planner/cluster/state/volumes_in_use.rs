//! Follows which volumes have a node's data. The cluster state assigns new volumes to a broker before it restarts.
//! Until a pod has run with them, its records are on the previous ones.

use crate::model::{Cluster, ClusterState, Node, NodeVolume};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided, WatchedObjects};
use crate::render::ObjectKind;
use std::collections::BTreeSet;

/// Records the volumes that pods run with. A broker whose StatefulSet is gone gets these volumes back: a new
/// StatefulSet would start it on empty ones, without the checks of a rolling update. Returns what to log.
pub fn follow(
    cluster: &Cluster,
    state: &mut ClusterState,
    watched: &WatchedObjects,
    live: &ObjectReads,
) -> Result<Vec<String>, Undecided> {
    let mut notes = Vec::new();
    if !state.bootstrapped {
        return Ok(notes);
    }

    let mut running = Vec::new();
    let mut taken_back = Vec::new();
    for node in cluster.nodes(state) {
        let assigned = || node.disks.iter().map(|disk| &disk.claim);
        if watched
            .pod(&node)
            .is_some_and(|pod| pod.running && pod.claims.iter().eq(assigned()))
        {
            running.push(node.id);
        } else if let Some(in_use) = state.observed.volumes_in_use.get(&node.id)
            && !node.roles.controller
            && claims(&node, in_use).any(|claim| assigned().all(|other| *other != claim))
            && is_to_be_created(&node, in_use, watched, live)?
        {
            taken_back.push((node.id, in_use.clone()));
        }
    }

    for (id, in_use) in taken_back {
        notes.push(format!(
            "the StatefulSet of node {id} is gone; it keeps its previous volumes for now"
        ));
        state.disks.entry(id).or_default().disks = in_use;
    }

    let current = running
        .into_iter()
        .filter_map(|id| Some((id, state.disks.get(&id)?.disks.clone())));
    state.observed.volumes_in_use.extend(current);
    state
        .observed
        .volumes_in_use
        .retain(|id, _| !state.drained.contains(id));

    Ok(notes)
}

fn claims<'a>(node: &'a Node<'_>, volumes: &'a [NodeVolume]) -> impl Iterator<Item = String> + 'a {
    volumes
        .iter()
        .enumerate()
        .map(|(index, volume)| node.names.claim(index, volume.generation))
}

/// Whether the node has no StatefulSet, and all of these volumes still exist.
fn is_to_be_created(
    node: &Node<'_>,
    volumes: &[NodeVolume],
    watched: &WatchedObjects,
    live: &ObjectReads,
) -> Result<bool, Undecided> {
    if exists(ObjectKind::StatefulSet, &node.names.stateful_set, watched, live)? {
        return Ok(false);
    }

    for claim in claims(node, volumes) {
        if !exists(ObjectKind::PersistentVolumeClaim, &claim, watched, live)? {
            return Ok(false);
        }
    }

    Ok(true)
}

/// A restored object may not have the label that the watches select.
fn exists(kind: ObjectKind, name: &str, watched: &WatchedObjects, live: &ObjectReads) -> Result<bool, Undecided> {
    Ok(watched.has(kind, name) || live.get(kind, name)?.is_some())
}

/// PVCs that nodes have run with and that don't exist any more.
pub fn lost(view: KubernetesView<'_>, live: &ObjectReads) -> Result<BTreeSet<String>, Undecided> {
    let cluster = view.cluster;
    let state = view.state;
    let watched = view.watched;

    let mut lost = BTreeSet::new();
    for node in cluster.nodes(state) {
        let used: Vec<String> = match state.observed.volumes_in_use.get(&node.id) {
            Some(in_use) => claims(&node, in_use).collect(),
            // The observed state is missing, and the node hasn't run since. It may have data on the volumes that it has now.
            None if state.bootstrapped
                && state.observed.volumes_in_use.is_empty()
                && watched.has(ObjectKind::StatefulSet, &node.names.stateful_set) =>
            {
                node.disks.iter().map(|disk| disk.claim.clone()).collect()
            }
            None => Vec::new(),
        };

        for claim in used {
            if !exists(ObjectKind::PersistentVolumeClaim, &claim, watched, live)? {
                lost.insert(claim);
            }
        }
    }

    Ok(lost)
}
