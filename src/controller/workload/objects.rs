//! Finds, stops and deletes the objects of a workload.

use crate::controller::context::Context;
use crate::controller::resource::Absence;
use crate::error::ReconcileError;
use crate::k8s::apply as objects;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_api::MOST_WORKERS;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::pods::workload::Group;
use serde_json::json;

pub fn set_key(group: &Group) -> ObjectKey {
    ObjectKey::new(ObjectKind::StatefulSet, &group.namespace, &group.name)
}

/// Whether the watch has delivered a StatefulSet of the workload.
pub fn exists(context: &Context, group: &Group) -> bool {
    let seen = context.objects.child(&set_key(group));
    seen.is_some_and(|set| set.owner_uid.as_ref() == Some(&group.owner.uid))
}

/// Reads the StatefulSet. `None` also if it belongs to something else.
pub async fn live_set(context: &Context, group: &Group) -> Result<Option<DynamicObject>, ReconcileError> {
    let live = request::get(context, &set_key(group)).await?;
    Ok(live.filter(|live| live.owner_references().iter().any(|owner| owner.uid == group.owner.uid)))
}

/// Whether the workloads of this cluster have to stop: it hibernates, or it was deleted. Kafka outlives a resource that
/// was deleted without its dependents, and a backup must go on then.
pub fn must_stop(context: &Context, cluster: &ClusterKey) -> bool {
    match Absence::of(context, cluster) {
        Absence::Hibernated => true,
        Absence::NotFound => context.stores.pods_of(cluster).is_empty(),
        Absence::Unreachable => false,
    }
}

/// Stops the pods. Applying the workload starts them again.
pub async fn hibernate(context: &Context, group: &Group) -> Result<(), ReconcileError> {
    let mut pods = (0..MOST_WORKERS).filter_map(|number| context.stores.pod(&group.namespace, &group.pod(number)));
    if !exists(context, group) || pods.all(|pod| pod.terminating) {
        return Ok(());
    }

    match live_set(context, group).await? {
        Some(live) if live.data.pointer("/spec/replicas") != Some(&json!(0)) => {
            objects::correct(context, &set_key(group), &live, json!({"spec": {"replicas": 0}})).await
        }
        _ => Ok(()),
    }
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

pub async fn delete_watched(context: &Context, group: &Group, kind: ObjectKind) -> Result<(), ReconcileError> {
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
