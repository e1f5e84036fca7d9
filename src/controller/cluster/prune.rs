//! Deletes objects that the resource doesn't need: only those that have the cluster's label and are owned by exactly this
//! resource. It must not delete StatefulSets, Secrets or volumes.

use super::pod_templates;
use super::render_cache::config_maps_of;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::owned_objects::CachedMeta;
use crate::k8s::request;
use crate::model::ClusterNames;
use crate::model::names::ClusterKey;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{ObjectKind, labels};
use kube::api::ListParams;
use std::collections::BTreeSet;

/// Deletes the objects that `leftovers` returns.
pub async fn run(
    context: &Context,
    key: &ClusterKey,
    owner_uid: &str,
    wanted: &[&HashedObject],
    pods: &[KafkaPod],
) -> Result<(), ReconcileError> {
    let children = context.objects.children_of(key);
    // A node without a pod may get one from the template of an earlier revision, which mounts earlier ConfigMaps.
    let all_run = pod_templates::all_have_pods(&children, pods);
    let mut leftovers = leftovers(&children, &key.name, owner_uid, wanted, pods);
    leftovers.retain(|(child, _)| all_run || child.kind != ObjectKind::ConfigMap);
    if leftovers.iter().any(|(child, _)| child.kind == ObjectKind::ConfigMap) {
        let named = named_by_templates(context, key).await?;
        leftovers.retain(|(child, _)| child.kind != ObjectKind::ConfigMap || !named.contains(&child.name));
    }
    for (child, meta) in leftovers {
        tracing::info!(kind = child.kind.as_str(), name = %child.name, "deleting an object that is no longer needed");
        apply::delete(context, child, &meta.uid).await?;
    }
    Ok(())
}

/// ConfigMaps that the next pods would mount. A template that waits for its restart may name another one than its pod does.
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

/// Returns the objects to delete. ConfigMaps of ACL Jobs are never among them. The reconciliation of users, which runs at
/// the same time, deletes them with their Job, and a new one may be visible here before that reconciliation reports it as
/// wanted.
pub fn leftovers<'a>(
    children: &'a [(ObjectKey, CachedMeta)],
    cluster: &str,
    owner_uid: &str,
    wanted: &[&HashedObject],
    pods: &[KafkaPod],
) -> Vec<(&'a ObjectKey, &'a CachedMeta)> {
    let names: BTreeSet<(ObjectKind, &str)> = wanted.iter().map(|child| (child.kind, child.name.as_str())).collect();
    let in_use: BTreeSet<&str> = pods
        .iter()
        .flat_map(|pod| &pod.config_maps)
        .map(String::as_str)
        .collect();
    children
        .iter()
        .filter(|(child, meta)| {
            matches!(
                child.kind,
                ObjectKind::ConfigMap
                    | ObjectKind::Service
                    | ObjectKind::NetworkPolicy
                    | ObjectKind::PodDisruptionBudget
            ) && meta.owner_uid.as_deref() == Some(owner_uid)
                && !names.contains(&(child.kind, child.name.as_str()))
                && !(child.kind == ObjectKind::ConfigMap && ClusterNames::is_acl_document(cluster, &child.name))
                && !in_use.contains(child.name.as_str())
        })
        .map(|(child, meta)| (child, meta))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn child(kind: ObjectKind, name: &str, owner: Option<&str>) -> (ObjectKey, CachedMeta) {
        let meta = CachedMeta {
            leaving: false,
            uid: format!("uid-{name}"),
            version: "1".into(),
            resource_version: "1".into(),
            owner_uid: owner.map(str::to_owned),
            cluster: Some("orders".into()),
            annotations: Vec::new(),
        };
        (
            ObjectKey {
                kind,
                namespace: "kafka".into(),
                name: name.into(),
            },
            meta,
        )
    }

    #[test]
    fn only_owned_unwanted_and_unused_objects_are_deleted() {
        let children = [
            child(ObjectKind::ConfigMap, "wanted", Some("me")),
            child(ObjectKind::ConfigMap, "old", Some("me")),
            child(ObjectKind::ConfigMap, "old-but-mounted", Some("me")),
            child(ObjectKind::ConfigMap, "identity", None),
            child(ObjectKind::ConfigMap, "sentinel", Some("a-secret")),
            child(ObjectKind::ConfigMap, "orders-acl-59804c272f-0", Some("me")),
            child(ObjectKind::Service, "old-service", Some("me")),
            child(ObjectKind::Service, "former-life", Some("former")),
            child(ObjectKind::StatefulSet, "node", Some("me")),
            child(ObjectKind::Secret, "secret", Some("me")),
            child(ObjectKind::Job, "job", Some("me")),
        ];
        let wanted = [&HashedObject::from(crate::render::DesiredObject {
            kind: ObjectKind::ConfigMap,
            name: "wanted".into(),
            body: serde_json::Value::Null,
        })];
        let pods = [KafkaPod {
            config_maps: vec!["old-but-mounted".into()],
            ..KafkaPod::default()
        }];
        let names: Vec<&str> = leftovers(&children, "orders", "me", &wanted, &pods)
            .iter()
            .map(|(child, _)| child.name.as_str())
            .collect();
        assert_eq!(names, ["old", "old-service"]);
    }
}
