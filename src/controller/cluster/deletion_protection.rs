//! The finalizer that protects a cluster from deletion. Admission policies reject the deletion first. If one gets past
//! them, this finalizer blocks it and Kafka keeps running. That happens if the policies were uninstalled or if the CRD
//! itself is deleted, which they don't see.
//!
//! It must not block the deletion of a namespace, and the finalizer must not be removed without a live read.

use super::deletion_protection;
use crate::api::{DELETION_PROTECTION as FINALIZER, ProductionKafka};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::finalizers;
use crate::k8s::request::bounded;
use crate::model::names::ClusterKey;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt;
use kube::api::Api;

/// Set by `kubectl delete --cascade=foreground`. While it's there, the garbage collector deletes what the resource owns,
/// even if other finalizers block the resource itself.
const FOREGROUND: &str = "foregroundDeletion";

/// The next change of the resource's finalizers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Hold,
    TakeOff(&'static str),
    Nothing,
}

/// Whether the resource was deleted and the deletion is blocked.
pub fn is_deletion_blocked(resource: &ProductionKafka) -> bool {
    is_deleted(resource) && has(resource) && asks(resource)
}

/// Whether the operator reconciles the resource: it wasn't deleted, or the deletion is blocked.
pub fn is_managed(resource: &ProductionKafka) -> bool {
    !is_deleted(resource) || is_deletion_blocked(resource)
}

fn is_deleted(resource: &ProductionKafka) -> bool {
    resource.metadata.deletion_timestamp.is_some()
}

fn has(resource: &ProductionKafka) -> bool {
    finalizers::has(resource, FINALIZER)
}

/// Read from the spec itself, so that it also counts if the resource is invalid.
fn asks(resource: &ProductionKafka) -> bool {
    resource.spec.maintenance.deletion_protection
}

/// `ends`: the namespace is being deleted.
pub fn step(resource: &ProductionKafka, ends: bool) -> Step {
    match (is_deleted(resource), has(resource), asks(resource) && !ends) {
        // Kubernetes accepts no new finalizers on a deleted object.
        (false, false, true) => Step::Hold,
        (_, true, false) => Step::TakeOff(FINALIZER),
        (true, true, true) if finalizers::has(resource, FOREGROUND) => Step::TakeOff(FOREGROUND),
        _ => Step::Nothing,
    }
}

/// Adds or removes the finalizer. Returns whether the operator reconciles the cluster.
pub async fn reconcile_finalizer(context: &Context, resource: &ProductionKafka) -> Result<bool, ReconcileError> {
    let namespace = resource.namespace().unwrap_or_default();
    let ends = is_deletion_blocked(resource) && namespace_ends(context, &namespace).await?;
    match step(resource, ends) {
        Step::Nothing => return Ok(is_managed(resource)),
        Step::Hold => {
            finalizers::add(context, resource, FINALIZER).await?;
            return Ok(true);
        }
        Step::TakeOff(_) => {}
    }
    let name = resource.name_any();
    let api: Api<ProductionKafka> = Api::namespaced(context.client.clone(), &namespace);
    let live = bounded("get", "ProductionKafka", &namespace, &name, api.get_opt(&name)).await?;
    let Some(live) = live.filter(|live| live.uid() == resource.uid()) else {
        return Ok(false);
    };
    if let Step::TakeOff(finalizer) = step(&live, ends) {
        finalizers::remove(context, &live, finalizer).await?;
    }
    Ok(is_managed(&live) && !ends)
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
    Ok(found.as_ref().is_some_and(deletion_protection::is_managed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn cluster(deleted: bool, finalizers: &[&str], protected: bool) -> ProductionKafka {
        let mut object = json!({
            "apiVersion": "productionkafka.dev/v1alpha1", "kind": "ProductionKafka",
            "metadata": {"name": "orders", "namespace": "kafka", "finalizers": finalizers},
            "spec": {"nodePools": [], "listeners": [], "maintenance": {"deletionProtection": protected}},
        });
        if deleted {
            object["metadata"]["deletionTimestamp"] = json!("2026-01-31T12:00:00Z");
        }
        serde_json::from_value(object).unwrap()
    }

    #[test]
    fn finalizers_are_added_and_removed_as_the_resource_and_its_namespace_require() {
        const BOTH: &[&str] = &[FOREGROUND, FINALIZER];
        const OTHERS: &[&str] = &["example.com/backup"];
        let (own, foreign) = (Step::TakeOff(FINALIZER), Step::TakeOff(FOREGROUND));
        for (deleted, finalizers, protected, ends, expected, served) in [
            (false, &[][..], false, false, Step::Nothing, true),
            (false, OTHERS, true, false, Step::Hold, true),
            (false, &[FINALIZER], true, false, Step::Nothing, true),
            (false, &[FINALIZER], false, false, own.clone(), true),
            (true, &[FINALIZER], true, false, Step::Nothing, true),
            (true, &[FINALIZER], false, false, own.clone(), false),
            (true, &[FINALIZER], true, true, own.clone(), true),
            (true, BOTH, true, false, foreign, true),
            (true, BOTH, false, false, own.clone(), false),
            (true, BOTH, true, true, own, true),
            (true, OTHERS, true, false, Step::Nothing, false),
            (true, &[FOREGROUND], true, false, Step::Nothing, false),
        ] {
            let cluster = cluster(deleted, finalizers, protected);
            let case = format!("deleted {deleted}, {finalizers:?}, protected {protected}, its namespace ends {ends}");
            assert_eq!(step(&cluster, ends), expected, "{case}");
            assert_eq!(is_managed(&cluster), served, "{case}");
        }
    }
}
