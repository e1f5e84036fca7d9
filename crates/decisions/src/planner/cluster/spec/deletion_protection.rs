//! The finalizer that protects a cluster from deletion. Admission policies reject the deletion first. If one gets past
//! them, this finalizer blocks it and Kafka keeps running. That happens if the policies were uninstalled or if the CRD
//! itself is deleted, which they don't see.
//! It must not block the deletion of a namespace.

use kube::ResourceExt;
use productionkafka_api::{DELETION_PROTECTION as FINALIZER, ProductionKafka};

/// Set by `kubectl delete --cascade=foreground`. While it's there, the garbage collector deletes what the resource
/// owns, even if other finalizers block the resource itself.
const FOREGROUND: &str = "foregroundDeletion";

/// The next change of the resource's finalizers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FinalizerAction {
    Add,
    Remove(&'static str),
    Nothing,
}

/// Whether the resource was deleted and the deletion is blocked.
pub fn is_deletion_blocked(resource: &ProductionKafka) -> bool {
    is_deleted(resource) && has(resource, FINALIZER) && is_protected(resource)
}

/// Whether the operator reconciles the resource: it wasn't deleted, or the deletion is blocked.
pub fn is_managed(resource: &ProductionKafka) -> bool {
    !is_deleted(resource) || is_deletion_blocked(resource)
}

fn is_deleted(resource: &ProductionKafka) -> bool {
    resource.metadata.deletion_timestamp.is_some()
}

fn has(resource: &ProductionKafka, finalizer: &str) -> bool {
    resource.finalizers().iter().any(|name| name == finalizer)
}

/// Read from the spec itself, so that it also counts if the resource is invalid.
fn is_protected(resource: &ProductionKafka) -> bool {
    resource.spec.maintenance.deletion_protection
}

/// `ends`: the namespace is being deleted.
pub fn plan_finalizer(resource: &ProductionKafka, ends: bool) -> FinalizerAction {
    match (
        is_deleted(resource),
        has(resource, FINALIZER),
        is_protected(resource) && !ends,
    ) {
        // Kubernetes accepts no new finalizers on a deleted object.
        (false, false, true) => FinalizerAction::Add,
        (_, true, false) => FinalizerAction::Remove(FINALIZER),
        (true, true, true) if has(resource, FOREGROUND) => FinalizerAction::Remove(FOREGROUND),
        _ => FinalizerAction::Nothing,
    }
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
        let own = FinalizerAction::Remove(FINALIZER);
        let foreign = FinalizerAction::Remove(FOREGROUND);

        for (deleted, finalizers, protected, ends, expected, served) in [
            (false, &[][..], false, false, FinalizerAction::Nothing, true),
            (false, OTHERS, true, false, FinalizerAction::Add, true),
            (false, &[FINALIZER], true, false, FinalizerAction::Nothing, true),
            (false, &[FINALIZER], false, false, own.clone(), true),
            (true, &[FINALIZER], true, false, FinalizerAction::Nothing, true),
            (true, &[FINALIZER], false, false, own.clone(), false),
            (true, &[FINALIZER], true, true, own.clone(), true),
            (true, BOTH, true, false, foreign, true),
            (true, BOTH, false, false, own.clone(), false),
            (true, BOTH, true, true, own, true),
            (true, OTHERS, true, false, FinalizerAction::Nothing, false),
            (true, &[FOREGROUND], true, false, FinalizerAction::Nothing, false),
        ] {
            let cluster = cluster(deleted, finalizers, protected);
            let case = format!("deleted {deleted}, {finalizers:?}, protected {protected}, its namespace ends {ends}");
            assert_eq!(plan_finalizer(&cluster, ends), expected, "{case}");
            assert_eq!(is_managed(&cluster), served, "{case}");
        }
    }
}
