//! Finds volumes that a restart would delete. A PVC that is being deleted exists for as long as a pod uses it
//! (`kubernetes.io/pvc-protection`). When the pod ends, the volume and its data are deleted.

use super::unbound_volumes;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::request;
use crate::model::Node;
use crate::planner::rolling_update::Disks;
use crate::render::ObjectKind;
use k8s_openapi::api::core::v1::Pod;

/// Returns why a volume would be lost if this pod ended. Reads the PVCs live.
pub async fn lost_by_restart(
    context: &Context,
    namespace: &str,
    node: &Node<'_>,
    pod: &Pod,
) -> Result<Option<String>, ReconcileError> {
    let used = node.disks.iter().filter(|disk| uses(pod, &disk.claim));
    for disk in used {
        let key = ObjectKey::new(ObjectKind::PersistentVolumeClaim, namespace, &disk.claim);
        let live = request::get(context, &key).await?;
        if live.is_some_and(|live| live.metadata.deletion_timestamp.is_some()) {
            return Ok(Some(why(&disk.claim)));
        }
    }
    Ok(None)
}

/// Whether a restart replaces a volume that the pod uses. This only depends on the pod's spec: the volume may be lost
/// already, see `are_lost`.
pub fn disks(node: &Node<'_>, pod: &Pod) -> Disks {
    if replaced(node, pod).next().is_some() {
        Disks::Replaced
    } else {
        Disks::Kept
    }
}

/// Whether none of the volumes that the pod would lose has data: its PVC doesn't exist or was never bound. Reads the PVCs
/// live.
pub async fn are_lost(context: &Context, namespace: &str, node: &Node<'_>, pod: &Pod) -> Result<bool, ReconcileError> {
    for claim in replaced(node, pod) {
        let key = ObjectKey::new(ObjectKind::PersistentVolumeClaim, namespace, claim);
        if request::get(context, &key)
            .await?
            .is_some_and(|live| unbound_volumes::may_have_data(&live))
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Names of the PVCs that this pod uses and the node's next pod doesn't.
fn replaced<'p>(node: &'p Node<'_>, pod: &'p Pod) -> impl Iterator<Item = &'p str> {
    let is_kept = |claim: &&str| node.disks.iter().any(|disk| disk.claim == *claim);
    claims(pod).filter(move |claim| !is_kept(claim))
}

pub fn why(claim: &str) -> String {
    format!(
        "PVC {claim} is being deleted: its data is lost when the pod ends. To start this node with an empty disk, delete the pod"
    )
}

fn uses(pod: &Pod, claim: &str) -> bool {
    claims(pod).any(|used| used == claim)
}

fn claims(pod: &Pod) -> impl Iterator<Item = &str> {
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
    claims.map(|claim| claim.claim_name.as_str())
}
