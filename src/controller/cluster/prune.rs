//! Deletes or annotates the objects that the resource doesn't need.

use super::render_cache::config_maps_of;
use super::snapshot::objects::watched;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::HashedObject;
use crate::k8s::{apply, request};
use crate::model::Cluster;
use crate::model::names::{ClusterKey, cluster_key};
use crate::planner::cluster::prune::{PruneInput, plan_pruning};
use crate::planner::cluster::snapshot::objects::WatchedObject;
use crate::render::{ObjectKind, labels};
use kube::api::ListParams;
use std::collections::BTreeSet;

pub async fn run(context: &Context, cluster: &Cluster, desired: &[&HashedObject]) -> Result<(), ReconcileError> {
    let key = cluster_key(&cluster.names);
    let mut input = PruneInput {
        cluster,
        watched: &watched(context, &key),
        desired: desired
            .iter()
            .map(|object| (object.kind, object.name.as_str()))
            .collect(),
        in_templates: None,
    };
    let mut plan = plan_pruning(&input);
    if plan.needs_templates {
        input.in_templates = Some(named_by_templates(context, &key).await?);
        plan = plan_pruning(&input);
    }
    let key_of = |object: &WatchedObject| ObjectKey::new(object.kind, &key.namespace, &object.name);
    for claim in plan.annotate {
        if let Err(error) = apply::annotate(context, &key_of(claim), &claim.uid, &labels::kept_by_argo_cd()).await {
            tracing::warn!(claim = %claim.name, error = %error.chain(), "can't annotate a PersistentVolumeClaim");
        }
    }
    for object in plan.delete {
        tracing::info!(kind = object.kind.as_str(), name = %object.name, "deleting an object that is no longer needed");
        apply::delete(context, &key_of(object), &object.uid).await?;
    }
    Ok(())
}

async fn named_by_templates(context: &Context, key: &ClusterKey) -> Result<BTreeSet<String>, ReconcileError> {
    let api = request::api(context, ObjectKind::StatefulSet, &key.namespace);
    let parameters = ListParams::default().labels(&format!("{}={}", labels::CLUSTER, key.name));
    let sets = request::bounded("list", "StatefulSet", &key.namespace, "", api.list(&parameters)).await?;
    Ok(sets
        .items
        .iter()
        .flat_map(|set| config_maps_of(&set.data))
        .map(str::to_owned)
        .collect())
}
