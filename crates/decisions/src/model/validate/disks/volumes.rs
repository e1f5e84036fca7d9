//! Validates changes to existing volumes. They can grow if their StorageClass allows it, and volumes can be added.
//! Brokers can also get volumes of another class, or fewer, one node at a time, since the other replicas restore the
//! data. Impossible changes are rejected before anything changes.

use crate::model::validate::facts::{Claim, ValidationFacts};
use crate::model::validate::findings::Findings;
use crate::model::{ClusterNames, ClusterState, NodeVolume, Pool, VolumeClaim, quantities};
use productionkafka_api::{NodePool, Quantity, Reclaim, Role, Volume};
use std::collections::BTreeSet;

pub fn check(
    pool: &Pool,
    names: &ClusterNames,
    state: &ClusterState,
    facts: &ValidationFacts,
    findings: &mut Findings,
) {
    let mut reported = BTreeSet::new();
    for node in facts.existing.iter().filter(|node| node.pool == pool.name) {
        let known = state.disks.get(&node.id).map(|known| known.disks.as_slice());
        for (index, disk) in known.unwrap_or_default().iter().enumerate() {
            let name = names.node(&pool.name, node.id).claim(index, disk.generation);
            let claim = facts.claims.iter().find(|claim| claim.name == name);
            if claim.map_or(!state.may_have_run(node.id), |claim| claim.volume.is_none()) {
                // An empty PVC is replaced, as is one that Kubernetes has never accepted,
                // and a restored one is used as it is.
                continue;
            }

            let problem = match pool.volumes.get(index) {
                Some(wanted) if wanted.storage_class == disk.class => {
                    let wanted = VolumeClaim {
                        size: state.observed.volume_size(pool, index).unwrap_or_default().to_owned(),
                        ..wanted.clone()
                    };
                    claim.and_then(|claim| resize_problem(claim, &wanted, node.id, facts))
                }
                Some(wanted) => other_class(pool, disk, wanted, claim, node.id),
                None => removed_volume(pool, node.id),
            };

            // Report each volume of the pool once, even if several nodes have the problem.
            if let Some((field, message)) = problem
                && reported.insert(index)
            {
                let path = format!("spec.nodePools[{}].storage.volumes[{index}]{field}", pool.name);
                findings.add(path, message);
            }
        }
    }
}

/// `Delete` needs a permission that the operator doesn't have by default.
pub fn reclaim(pool: &NodePool, path: &str, facts: &ValidationFacts, findings: &mut Findings) -> Reclaim {
    if pool.storage.reclaim == Reclaim::Delete && !facts.may_delete_volumes {
        findings.add(
            format!("{path}.storage.reclaim"),
            "this operator may not delete volumes: install its chart with rbac.deleteVolumes=true, or use Retain",
        );
    }
    pool.storage.reclaim
}

pub fn max_size(pool: &NodePool, volume: &Volume, path: &str, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(max_size) = &volume.max_size else { return };

    let mut classes = facts.storage_classes.iter().flatten();
    let class = match &volume.storage_class_name {
        Some(name) => classes.find(|class| class.name == *name),
        None => classes.find(|class| class.default),
    };

    let problem = if !pool.roles.contains(&Role::Broker) {
        "controllers don't report how full their volumes are, so these can't grow by themselves: remove it".to_owned()
    } else if quantities::bytes(max_size).is_none() {
        format!("{:?} isn't a size: write for example 1Ti", max_size.0)
    } else if quantities::bytes(max_size) < quantities::bytes(&volume.size) {
        format!(
            "{} is below the size, {}: raise it or remove it",
            max_size.0, volume.size.0
        )
    } else if let Some(class) = class.filter(|class| !class.expands) {
        format!(
            "StorageClass {} doesn't have allowVolumeExpansion: set it there, or remove maxSize",
            class.name
        )
    } else {
        return;
    };
    findings.add(format!("{path}.maxSize"), problem);
}

/// Before this minor version, Kubernetes drops the field from a PVC by default.
const ATTRIBUTES_CLASSES_SINCE: u32 = 34;

pub fn attributes_class(volume: &Volume, path: &str, facts: &ValidationFacts, findings: &mut Findings) {
    if volume.volume_attributes_class_name.is_some()
        && let Some(minor) = facts.kubernetes.filter(|minor| *minor < ATTRIBUTES_CLASSES_SINCE)
    {
        findings.add(
            format!("{path}.volumeAttributesClassName"),
            format!("needs Kubernetes 1.{ATTRIBUTES_CLASSES_SINCE}, and this is 1.{minor}: remove it"),
        );
    }
}

type Problem = Option<(&'static str, String)>;

fn removed_volume(pool: &Pool, node: i32) -> Problem {
    let message =
        format!("controller {node} has a disk there; restore it, or move the controllers to a pool without it");
    pool.roles.controller.then_some(("", message))
}

fn other_class(pool: &Pool, disk: &NodeVolume, wanted: &VolumeClaim, claim: Option<&Claim>, node: i32) -> Problem {
    // Naming the class that the volume already has changes nothing.
    if wanted.storage_class.is_some() && claim.is_some_and(|claim| claim.class == wanted.storage_class) {
        return None;
    }

    let is = disk.class.as_deref().unwrap_or("none by name");
    if pool.roles.controller {
        let message = format!(
            "the disk of controller {node} was made with class {is}; restore it, or move the controllers to a pool \
             that has another one"
        );
        return Some((".storageClassName", message));
    }

    let message = format!("the disk of node {node} was made with class {is}: name the class that you want");
    wanted.storage_class.is_none().then_some((".storageClassName", message))
}

fn resize_problem(claim: &Claim, wanted: &VolumeClaim, node: i32, facts: &ValidationFacts) -> Problem {
    let bytes = |size: &str| quantities::bytes(&Quantity(size.to_owned()));
    let current = bytes(&claim.size)?;
    let asked = bytes(&wanted.size)?;

    // If the provider rejected a larger size, the size may be lowered to the actual one.
    let has = claim
        .capacity
        .as_ref()
        .filter(|capacity| bytes(capacity).is_some_and(|actual| actual < current));
    let has = has.unwrap_or(&claim.size);
    // With `maxSize`, `size` is only the minimum.
    if asked < bytes(has)? && wanted.max_size.is_none() {
        let message = format!(
            "a volume can't shrink: node {node} has {has}; write at least that, or move the nodes to a new pool with smaller volumes"
        );
        return Some((".size", message));
    }

    let mut classes = facts.storage_classes.iter().flatten();
    let class = classes.find(|class| Some(&class.name) == claim.class.as_ref())?;
    let message = format!(
        "StorageClass {} of node {node} doesn't have allowVolumeExpansion: set it there, or restore {}",
        class.name, claim.size
    );

    // A restored PVC may be large enough already.
    let requested = claim.request.as_deref().and_then(bytes).unwrap_or(current);
    (asked > current.max(requested) && !class.expands).then_some((".size", message))
}
