//! Applies and deletes the objects of a group of workers.

use super::certificate::Certificate;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::apply::{self as objects, HashedObject};
use crate::k8s::request;
use kube::ResourceExt;
use productionkafka_decisions::render::workers::{self, Group, Workers};
use productionkafka_decisions::render::{ObjectKind, hash_of};
use serde_json::json;

/// Returns the revision of the pods. `secrets`: a text that changes with the mounted Secrets.
pub async fn apply(
    context: &Context,
    workers: &Workers<'_>,
    certificate: &Certificate,
    secrets: &str,
) -> Result<String, ReconcileError> {
    let group = &workers.group;
    // With the private key in it, the revision doesn't help to guess a password.
    let secrets = hash_of(&[certificate.key.expose(), secrets.as_bytes()].concat());
    let rendered = workers::objects(workers, &context.settings.operator_image, &secrets);

    let prerequisites: Vec<HashedObject> = rendered.prerequisites.into_iter().map(HashedObject::from).collect();
    objects::all(context, &group.namespace, &prerequisites).await?;
    objects::child(context, &group.namespace, &rendered.stateful_set).await?;
    if !workers.cluster.security.network_policy {
        delete_watched(context, group, ObjectKind::NetworkPolicy).await?;
    }

    Ok(rendered.revision)
}

/// Whether the group has a StatefulSet.
pub fn exists(context: &Context, group: &Group) -> bool {
    let key = ObjectKey::new(ObjectKind::StatefulSet, &group.namespace, &group.name);
    let seen = context.objects.child(&key);
    seen.is_some_and(|set| set.owner_uid.as_ref() == Some(&group.owner.uid))
}

/// Applies only the group's NetworkPolicy.
pub async fn apply_network_policy(context: &Context, workers: &Workers<'_>) -> Result<(), ReconcileError> {
    let policies: Vec<HashedObject> = workers::network_policy(workers)
        .into_iter()
        .map(HashedObject::from)
        .collect();
    objects::all(context, &workers.group.namespace, &policies).await
}

/// Changes only the number of pods of a StatefulSet.
pub async fn scale(context: &Context, namespace: &str, name: &str, replicas: i32) -> Result<(), ReconcileError> {
    let key = ObjectKey::new(ObjectKind::StatefulSet, namespace, name);
    let live = request::get(context, &key).await?;
    match live.filter(|live| live.data.pointer("/spec/replicas") != Some(&json!(replicas))) {
        Some(live) => objects::correct(context, &key, &live, json!({"spec": {"replicas": replicas}})).await,
        None => Ok(()),
    }
}

/// Stops the pods of a StatefulSet that belongs to the resource with this uid. Applying it starts them again.
pub async fn hibernate(context: &Context, namespace: &str, name: &str, owner: &str) -> Result<(), ReconcileError> {
    let key = ObjectKey::new(ObjectKind::StatefulSet, namespace, name);
    let is_own = context
        .objects
        .child(&key)
        .is_some_and(|set| set.owner_uid.as_deref() == Some(owner));
    if !is_own {
        return Ok(());
    }

    let first_pod = context.stores.pod(namespace, &format!("{name}-0"));
    if first_pod.is_none_or(|pod| pod.terminating) {
        return Ok(());
    }

    scale(context, namespace, name, 0).await
}

/// Deletes a group whose resource stays, with these Secrets. The ConfigMap goes last, so that it shows whether anything
/// is left.
pub async fn delete(context: &Context, group: &Group, secrets: &[String]) -> Result<(), ReconcileError> {
    use ObjectKind::{ConfigMap, NetworkPolicy, PodDisruptionBudget, Secret, Service, StatefulSet};

    delete_watched(context, group, StatefulSet).await?;

    let has_config_map = context
        .objects
        .has_child(&ObjectKey::new(ConfigMap, &group.namespace, &group.name));
    if !has_config_map || context.stores.pod(&group.namespace, &group.pod(0)).is_some() {
        return Ok(());
    }

    for name in secrets {
        let key = ObjectKey::new(Secret, &group.namespace, name);
        let live = request::get(context, &key).await?;
        if let Some(live) = live.filter(|live| live.owner_references().contains(&group.owner)) {
            objects::delete(context, &key, &live.uid().unwrap_or_default()).await?;
        }
    }

    for kind in [Service, PodDisruptionBudget, NetworkPolicy, ConfigMap] {
        delete_watched(context, group, kind).await?;
    }
    Ok(())
}

async fn delete_watched(context: &Context, group: &Group, kind: ObjectKind) -> Result<(), ReconcileError> {
    let key = ObjectKey::new(kind, &group.namespace, &group.name);
    match context
        .objects
        .child(&key)
        .filter(|seen| !seen.leaving && seen.owner_uid.as_ref() == Some(&group.owner.uid))
    {
        Some(seen) => objects::delete(context, &key, &seen.uid).await,
        None => Ok(()),
    }
}
