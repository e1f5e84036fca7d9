//! Lists the PVCs of a cluster.

use crate::controller::cluster::snapshot::objects::{list_of, of_cluster};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::validate::facts::Claim;
use productionkafka_decisions::render::labels::SIZE;
use std::collections::BTreeMap;

/// The cluster's PVCs that aren't being deleted, including those of former nodes.
pub(crate) async fn claims_of(context: &Context, key: &ClusterKey) -> Result<Vec<Claim>, ReconcileError> {
    let all = list_of(context, &key.namespace, &of_cluster(&key.name)).await?;

    let claim = |claim: &PersistentVolumeClaim| {
        Some(Claim {
            name: claim.name_any(),
            size: claim.annotations().get(SIZE).cloned().or_else(|| request(claim))?,
            class: claim.spec.as_ref()?.storage_class_name.clone(),
            volume: claim.spec.as_ref()?.volume_name.clone().filter(|name| !name.is_empty()),
            capacity: capacity(claim),
            request: request(claim),
        })
    };
    let stays = |claim: &&PersistentVolumeClaim| claim.metadata.deletion_timestamp.is_none();
    Ok(all.iter().filter(stays).filter_map(claim).collect())
}

/// The size that the PVC itself requests. A restored PVC may lack the annotation with the size in the spec.
pub(crate) fn request(claim: &PersistentVolumeClaim) -> Option<String> {
    let requests = claim.spec.as_ref()?.resources.as_ref()?.requests.as_ref()?;
    requests.get("storage").map(|size| size.0.clone())
}

pub(crate) fn capacity(claim: &PersistentVolumeClaim) -> Option<String> {
    let capacity = claim.status.as_ref()?.capacity.as_ref()?;
    capacity.get("storage").map(|size| size.0.clone())
}

/// Uid of each PVC of the cluster, by name. Only needed until the quorum has formed.
pub async fn claims(context: &Context, key: &ClusterKey) -> Result<BTreeMap<String, String>, ReconcileError> {
    let all: Vec<PersistentVolumeClaim> = list_of(context, &key.namespace, &of_cluster(&key.name)).await?;
    let uids = all
        .iter()
        .map(|claim| (claim.name_any(), claim.uid().unwrap_or_default()));
    Ok(uids.collect())
}
