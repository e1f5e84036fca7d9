//! Notices PVCs that were created again. A broker can see that a volume is empty, but not that it is an older snapshot.

use crate::model::state::observed_state::ServedClaim;
use crate::model::{Cluster, ClusterState, Node};
use crate::planner::cluster::snapshot::objects::WatchedObjects;
use crate::render::ObjectKind;
use std::collections::{BTreeMap, BTreeSet};

const UID_CHARACTERS: usize = 12;

pub fn follow(cluster: &Cluster, state: &mut ClusterState, watched: &WatchedObjects) {
    let claims = watched.of_kind(ObjectKind::PersistentVolumeClaim);
    let uids: BTreeMap<&str, &str> = claims.map(|claim| (claim.name.as_str(), claim.uid.as_str())).collect();

    let mut served = BTreeMap::new();
    let mut recreated = BTreeMap::new();
    let mut with_new_claims = BTreeSet::new();
    let mut loss_accepted = BTreeSet::new();
    let mut used_consents = BTreeMap::new();
    let mut abandoned = state.observed.abandoned_brokers.clone();
    for node in cluster.nodes(state).iter().filter(|node| node.roles.broker) {
        let pod = watched.pod(node).filter(|pod| !pod.terminating);
        if let Some(pod) = pod
            && let Some(consent) = &pod.loss_consent
        {
            if pod.ready || state.observed.used_consents.get(&node.id) == Some(consent) {
                used_consents.insert(node.id, consent.clone());
            } else if pod.start_blocked.is_some() {
                loss_accepted.insert(node.id);
            }
        }

        let current = current_claims(node, state, &uids);
        let before = state.observed.served_claims.get(&node.id);
        if let (Some(before), Some(current)) = (before, &current)
            && is_recreated(before, current)
        {
            with_new_claims.insert(node.id);
        }

        let assigned = node.disks.iter().map(|disk| &disk.claim);
        if pod.is_some_and(|pod| pod.ready && pod.claims.iter().eq(assigned))
            && let Some(current) = current
        {
            served.insert(node.id, current);
            abandoned.remove(&node.id);
        } else if let Some(before) = before {
            if let Some(current) = current
                && with_new_claims.contains(&node.id)
            {
                recreated.insert(node.id, current);
            }
            served.insert(node.id, before.clone());
        }
    }

    // After a restore of all brokers, none has newer records that the others could wait for.
    if recreated.len() == served.len() {
        served = std::mem::take(&mut recreated);
    }

    // New PVCs for all brokers at once are the restore of a whole cluster. A check would report a possible loss for
    // each partition that has one replica or no leader yet.
    let unchecked = &mut state.observed.unchecked_brokers;
    if with_new_claims.len() == served.len() {
        unchecked.clear();
    } else {
        unchecked.extend(with_new_claims);
    }

    abandoned.retain(|id| served.contains_key(id));
    state.observed.abandoned_brokers = abandoned;
    state.observed.served_claims = served;
    state.observed.recreated_claims = recreated.into_keys().collect();
    state.observed.loss_accepted = loss_accepted;
    state.observed.used_consents = used_consents;
}

/// The nodes with both roles for which none of the PVCs exists that they were last ready with.
pub fn all_gone(cluster: &Cluster, state: &ClusterState, watched: &WatchedObjects) -> BTreeSet<i32> {
    let are_gone = |node: &Node<'_>| {
        let exists = |(index, served): (usize, &ServedClaim)| {
            let name = node.names.claim(index, served.generation);
            let mut claims = watched.of_kind(ObjectKind::PersistentVolumeClaim);
            claims.any(|claim| claim.name == name && claim.uid.ends_with(&served.uid))
        };
        let served = state.observed.served_claims.get(&node.id);
        node.roles.broker && served.is_some_and(|served| !served.iter().enumerate().any(exists))
    };
    let controllers = cluster.controller_nodes(state).into_iter();
    controllers.filter(are_gone).map(|node| node.id).collect()
}

/// `None` while one of them is missing.
fn current_claims(node: &Node<'_>, state: &ClusterState, uids: &BTreeMap<&str, &str>) -> Option<Vec<ServedClaim>> {
    let mut claims = Vec::new();
    for (mounted, volume) in node.disks.iter().zip(&state.disks.get(&node.id)?.disks) {
        let uid = uids.get(mounted.claim.as_str())?;
        let uid = uid.get(uid.len().saturating_sub(UID_CHARACTERS)..)?.to_owned();
        claims.push(ServedClaim {
            generation: volume.generation,
            uid,
        });
    }
    Some(claims)
}

/// A PVC of another generation is one that the operator has created, and is empty.
fn is_recreated(before: &[ServedClaim], current: &[ServedClaim]) -> bool {
    before
        .iter()
        .zip(current)
        .any(|(before, current)| before.generation == current.generation && before.uid != current.uid)
}
