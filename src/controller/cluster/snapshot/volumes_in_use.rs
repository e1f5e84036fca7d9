//! Follows which volumes have a node's data. The cluster state assigns new volumes to a broker before it restarts. Until a pod
//! has run with them, its records are on the previous ones.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::request;
use crate::model::names::cluster_key;
use crate::model::{Cluster, ClusterState, Node, NodeVolume};
use crate::render::ObjectKind;
use std::collections::BTreeSet;

/// Records the volumes that pods run with. A broker whose StatefulSet is gone gets these volumes back: a new StatefulSet
/// would start it on empty ones, without the checks of a rolling update.
pub async fn follow(context: &Context, cluster: &Cluster, state: &mut ClusterState) -> Result<(), ReconcileError> {
    if !state.bootstrapped {
        return Ok(());
    }
    let pods = context.stores.pods_of(&cluster_key(&cluster.names));
    let (mut running, mut taken_back) = (Vec::new(), Vec::new());
    for node in cluster.nodes(state) {
        let assigned = || node.disks.iter().map(|disk| &disk.claim);
        if pods
            .iter()
            .any(|pod| pod.name == node.names.pod && pod.running && pod.claims.iter().eq(assigned()))
        {
            running.push(node.id);
        } else if let Some(in_use) = state.observed.volumes_in_use.get(&node.id)
            && !node.roles.controller
            && claims(&node, in_use).any(|claim| assigned().all(|other| *other != claim))
            && is_to_be_created(context, cluster, &node, in_use).await?
        {
            taken_back.push((node.id, in_use.clone()));
        }
    }
    for (id, in_use) in taken_back {
        tracing::info!(cluster = %cluster.names.cluster, node = id, "its StatefulSet is gone; it keeps its previous volumes for now");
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
    Ok(())
}

fn claims<'a>(node: &'a Node<'_>, volumes: &'a [NodeVolume]) -> impl Iterator<Item = String> + 'a {
    volumes
        .iter()
        .enumerate()
        .map(|(index, volume)| node.names.claim(index, volume.generation))
}

/// Whether the node has no StatefulSet, and all of these volumes still exist.
async fn is_to_be_created(
    context: &Context,
    cluster: &Cluster,
    node: &Node<'_>,
    volumes: &[NodeVolume],
) -> Result<bool, ReconcileError> {
    let key = |kind, name: &str| ObjectKey::new(kind, &cluster.names.namespace, name);
    if exists(context, &key(ObjectKind::StatefulSet, &node.names.stateful_set)).await? {
        return Ok(false);
    }
    for claim in claims(node, volumes) {
        if !exists(context, &key(ObjectKind::PersistentVolumeClaim, &claim)).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// A restored object may not have the label that the watches select.
async fn exists(context: &Context, key: &ObjectKey) -> Result<bool, ReconcileError> {
    Ok(context.objects.has_child(key) || request::get(context, key).await?.is_some())
}

/// PVCs that nodes have run with and that don't exist any more.
pub async fn lost(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
) -> Result<BTreeSet<String>, ReconcileError> {
    let key = |kind, name: &str| ObjectKey::new(kind, &cluster.names.namespace, name);
    let mut lost = BTreeSet::new();
    for node in cluster.nodes(state) {
        let used: Vec<String> = match state.observed.volumes_in_use.get(&node.id) {
            Some(in_use) => claims(&node, in_use).collect(),
            // An earlier version of the operator has stopped the node.
            None if state.bootstrapped
                && state.observed.volumes_in_use.is_empty()
                && context
                    .objects
                    .has_child(&key(ObjectKind::StatefulSet, &node.names.stateful_set)) =>
            {
                node.disks.iter().map(|disk| disk.claim.clone()).collect()
            }
            None => Vec::new(),
        };
        for claim in used {
            if !exists(context, &key(ObjectKind::PersistentVolumeClaim, &claim)).await? {
                lost.insert(claim);
            }
        }
    }
    Ok(lost)
}
