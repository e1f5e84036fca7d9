//! Replaces PVCs that are known to be empty, because Kubernetes doesn't allow a change of an unbound PVC's StorageClass
//! or size, and drops those that the spec no longer has. The old PVC is left for a person to delete.
//!
//! An unbound PVC isn't always empty: one that is restored from a snapshot gets its volume only when a pod uses it.
//! This module must replace only PVCs that the operator has created itself.

use crate::model::validate::facts::Claim;
use crate::model::{Cluster, ClusterState, VolumeClaim};
use crate::planner::cluster::snapshot::objects::{ObjectReads, Undecided};
use crate::render::labels::MANAGER;
use crate::render::{ObjectKind, labels};
use kube::ResourceExt;
use kube::core::DynamicObject;

/// Fields by which a PVC asks for existing data. The operator sets none of them.
const SOURCES: [&str; 3] = ["/spec/dataSource", "/spec/dataSourceRef", "/spec/selector"];

/// A volume that needs a new PVC.
struct OutdatedClaim {
    node: i32,
    index: usize,
    /// `None`: the spec no longer has this volume.
    wanted: Option<VolumeClaim>,
    claim: String,
}

/// Gives such nodes new PVCs, and returns what to log. `claims` are the PVCs as observed for this version of the
/// resource.
pub fn replace(
    cluster: &Cluster,
    state: &mut ClusterState,
    claims: &[Claim],
    live: &ObjectReads,
) -> Result<Vec<String>, Undecided> {
    let mut notes = Vec::new();
    for volume in outdated(cluster, state, claims) {
        let claim = live.get(ObjectKind::PersistentVolumeClaim, &volume.claim)?;
        if claim.is_some_and(may_have_data) {
            continue;
        }

        let Some(volumes) = state.disks.get_mut(&volume.node) else {
            continue;
        };
        if let Some(wanted) = volume.wanted {
            notes.push(format!("PVC {} was never bound; creating another one", volume.claim));
            volumes.renew(volume.index, wanted.storage_class);
        } else if volume.index + 1 == volumes.disks.len() {
            // Volumes are identified by their position, so one stays as long as a later one does.
            notes.push(format!(
                "PVC {} was never bound; its node no longer uses it",
                volume.claim
            ));
            volumes.disks.pop();
        }
    }

    Ok(notes)
}

/// Whether the PVC has a volume, says where its data comes from, or was created by somebody else.
pub fn may_have_data(claim: &DynamicObject) -> bool {
    is_bound(claim) || may_be_restored(claim)
}

/// Whether the PVC may have had data from the start.
pub fn may_be_restored(claim: &DynamicObject) -> bool {
    let is_set = |field: &str| claim.data.pointer(field).is_some_and(|value| !value.is_null());
    SOURCES.into_iter().any(is_set) || is_foreign(claim)
}

/// The operator adds its annotation to every PVC that it uses. But whoever created the PVC stays a manager of its spec.
fn is_foreign(claim: &DynamicObject) -> bool {
    let others = claim
        .managed_fields()
        .iter()
        .filter(|entry| entry.manager.as_deref() != Some(MANAGER));
    let mut fields = others.filter_map(|entry| entry.fields_v1.as_ref());

    !claim.annotations().contains_key(labels::SIZE)
        || fields.any(|fields| fields.0.pointer("/f:spec/f:accessModes").is_some())
}

/// Whether the PVC has a volume.
fn is_bound(claim: &DynamicObject) -> bool {
    let volume = claim.data.pointer("/spec/volumeName").and_then(|name| name.as_str());
    volume.is_some_and(|name| !name.is_empty())
}

/// The volumes that differ from the spec, and that Kubernetes hasn't provided. A node's last one comes first.
fn outdated(cluster: &Cluster, state: &ClusterState, claims: &[Claim]) -> Vec<OutdatedClaim> {
    let mut found = Vec::new();
    for node in cluster.nodes(state) {
        for (index, disk) in node.disks.iter().enumerate().rev() {
            let is_outdated = match claims.iter().find(|claim| claim.name == disk.claim) {
                Some(claim) => claim.volume.is_none() && disk.size.as_ref() != Some(&claim.size),
                // Kubernetes has rejected the PVC, for example because of a quota for its StorageClass.
                None => disk.size.is_none() && !state.may_have_run(node.id),
            };
            if is_outdated {
                found.push(OutdatedClaim {
                    node: node.id,
                    index,
                    wanted: node.pool.volumes.get(index).cloned(),
                    claim: disk.claim.clone(),
                });
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pvc_that_somebody_else_created_may_have_data_also_after_the_operator_applied_it() {
        let claim = |manager: &str, field: &str| {
            let managed = json!([
                {"manager": MANAGER, "fieldsV1": {"f:spec": {"f:accessModes": {}}}},
                {"manager": manager, "fieldsV1": {"f:spec": {field: {}}}},
            ]);
            let metadata = json!({"annotations": {labels::SIZE: "2Gi"}, "managedFields": managed});
            serde_json::from_value(json!({"metadata": metadata, "spec": {}})).unwrap()
        };

        assert!(may_have_data(&claim("kubectl-create", "f:accessModes")));
        assert!(!may_have_data(&claim("kubectl-patch", "f:resources")));
    }
}
