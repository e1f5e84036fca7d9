//! Writes the finalizer for deletion protection. It must not be removed without a live read.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::finalizers;
use crate::k8s::request::bounded;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt;
use kube::api::Api;
use productionkafka_api::{DELETION_PROTECTION as FINALIZER, ProductionKafka};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::spec::deletion_protection::{
    FinalizerAction, is_deletion_blocked, is_managed, plan_finalizer,
};

/// Adds or removes the finalizer. Returns whether the operator reconciles the cluster.
pub async fn reconcile_finalizer(context: &Context, resource: &ProductionKafka) -> Result<bool, ReconcileError> {
    let namespace = resource.namespace().unwrap_or_default();
    let is_namespace_deleted = is_deletion_blocked(resource) && namespace_ends(context, &namespace).await?;
    match plan_finalizer(resource, is_namespace_deleted) {
        FinalizerAction::Nothing => return Ok(is_managed(resource)),
        FinalizerAction::Add => {
            finalizers::add(context, resource, FINALIZER).await?;
            return Ok(true);
        }
        FinalizerAction::Remove(_) => {}
    }

    let name = resource.name_any();
    let api: Api<ProductionKafka> = Api::namespaced(context.client.clone(), &namespace);
    let live = bounded("get", "ProductionKafka", &namespace, &name, api.get_opt(&name)).await?;
    let Some(live) = live.filter(|live| live.uid() == resource.uid()) else {
        return Ok(false);
    };

    if let FinalizerAction::Remove(finalizer) = plan_finalizer(&live, is_namespace_deleted) {
        finalizers::remove(context, &live, finalizer).await?;
    }
    Ok(is_managed(&live) && !is_namespace_deleted)
}

/// Reads live whether the namespace is being deleted. Nothing may block that.
async fn namespace_ends(context: &Context, name: &str) -> Result<bool, ReconcileError> {
    let api: Api<Namespace> = Api::all(context.client.clone());
    let found = bounded("get", "Namespace", "", name, api.get_opt(name)).await?;
    Ok(found.is_none_or(|namespace| namespace.metadata.deletion_timestamp.is_some()))
}

/// Reads live whether a cluster of this name exists.
pub async fn cluster_exists(context: &Context, key: &ClusterKey) -> Result<bool, ReconcileError> {
    let api: Api<ProductionKafka> = Api::namespaced(context.client.clone(), &key.namespace);
    let found = bounded(
        "get",
        "ProductionKafka",
        &key.namespace,
        &key.name,
        api.get_opt(&key.name),
    )
    .await?;
    Ok(found.as_ref().is_some_and(is_managed))
}
