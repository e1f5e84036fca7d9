//! Applies the objects of a workload. Kubernetes deletes a pod before it finds out that it can't create the next one, so
//! a new pod template is rehearsed first. An unchanged workload causes no write.

use super::cache::WorkloadCache;
use super::kept_template::{self, Changes};
use super::objects::{delete_watched, live_set, set_key};
use super::pods::check_first;
use super::rehearsal::{Purpose, Trial};
use super::secrets::REREAD_INTERVAL;
use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::ReconcileError;
use crate::k8s::apply as objects;
use crate::k8s::apply::HashedObject;
use crate::k8s::apply::applied_cache::content_hash;
use crate::k8s::pods::eviction::{self, PodReference, RemovalMethod};
use kube::core::DynamicObject;
use productionkafka_decisions::planner::cluster::rolling_update::pod_templates::revision;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_decisions::render::pods::workload::{Group, WorkloadKind, WorkloadObjects};
use productionkafka_decisions::render::{ObjectKind, labels};

/// Fails with the reason `Rejected` if the new pods couldn't start. All objects stay as they are then.
pub async fn apply(context: &Context, wanted: &WorkloadObjects, cache: &mut WorkloadCache) -> Result<(), ReadyState> {
    let group = &wanted.group;
    if !objects::is_settled(context, &set_key(group), content_hash(&wanted.stateful_set.body)) {
        Box::pin(check_new_template(context, wanted, cache)).await?;
    }

    for object in &wanted.others {
        objects::child(context, &group.namespace, object).await?;
    }
    let has_policy = wanted
        .others
        .iter()
        .any(|other| other.kind == ObjectKind::NetworkPolicy);
    if !has_policy {
        delete_watched(context, group, ObjectKind::NetworkPolicy).await?;
    }

    apply_secret_settings(context, wanted, cache).await?;
    objects::child(context, &group.namespace, &wanted.settings).await?;
    objects::child(context, &group.namespace, &wanted.stateful_set).await?;
    cache.is_applied = true;

    if wanted.kind == WorkloadKind::Mirror {
        delete_stuck_pod(context, group, &wanted.revision).await?;
    }
    Ok(())
}

/// Secrets aren't watched, so an unchanged one is compared again after a while.
async fn apply_secret_settings(
    context: &Context,
    wanted: &WorkloadObjects,
    cache: &mut WorkloadCache,
) -> Result<(), ReconcileError> {
    let Some(secret) = wanted.secret_settings.clone().map(HashedObject::from) else {
        return Ok(());
    };
    let namespace = &wanted.group.namespace;
    let is_due = is_older(cache.secret_settings_read, REREAD_INTERVAL, context.now());
    if is_due || !objects::is_written(context, namespace, &secret) {
        objects::unwatched(context, namespace, &secret).await?;
        cache.secret_settings_read = Some(context.now());
    }
    Ok(())
}

/// Succeeds if the pod template may be written. Otherwise, the pods only get new credentials.
async fn check_new_template(
    context: &Context,
    wanted: &WorkloadObjects,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let group = &wanted.group;
    let Some(live) = live_set(context, group).await? else {
        return Ok(());
    };
    if wanted.replicas == 0 || revision(&live.data) == Some(wanted.revision.as_str()) {
        return Ok(());
    }

    let trial = |tried| Trial {
        workload: wanted,
        live: &live,
        tried,
        purpose: Purpose::Replacement,
    };
    let rehearsals = &mut cache.rehearsals;
    let Some(obstacle) = rehearsals.obstacle(context, trial(&wanted.stateful_set.body)).await? else {
        return Ok(());
    };

    // Certificates and passwords expire, so the pods restart for new ones if Kubernetes still admits their template.
    let restarts = credentials(&live) != Some(wanted.credentials.as_str())
        && rehearsals.obstacle(context, trial(&live.data)).await?.is_none();
    let replicas = kept_template::kept_replicas(&live, wanted.replicas);
    let changes = Changes {
        replicas: Some(replicas),
        credentials: restarts.then_some(wanted.credentials.as_str()),
    };
    kept_template::change(context, group, &live, changes, &cache.secrets).await?;

    // That nothing runs is more urgent than the edit.
    let kept = format!("StatefulSet {} keeps its pod template: {obstacle}", group.name);
    let message = match check_first(context, wanted, replicas, cache).await {
        Ok(()) => kept,
        Err(missing) => format!("{}; {kept}", missing.message()),
    };
    Err(ReadyState::refused(CommonReason::Rejected, &message))
}

/// The mark of the credentials that the pods of this StatefulSet have read.
fn credentials(set: &DynamicObject) -> Option<&str> {
    let annotations = set.data.pointer("/spec/template/metadata/annotations")?;
    annotations.get(labels::CERTIFICATE)?.as_str()
}

/// A StatefulSet with the policy `OrderedReady` replaces no pod that isn't ready, not even to correct it.
async fn delete_stuck_pod(context: &Context, group: &Group, revision: &str) -> Result<(), ReconcileError> {
    let Some(pod) = context.stores.pod(&group.namespace, &group.pod(0)) else {
        return Ok(());
    };
    if pod.ready || pod.terminating || pod.revision.as_deref() == Some(revision) || pod.cluster.is_some() {
        return Ok(());
    }

    let reference = PodReference {
        namespace: &pod.namespace,
        name: &pod.name,
        uid: &pod.uid,
    };
    eviction::evict_or_delete(context, reference, RemovalMethod::Delete, None)
        .await
        .map(drop)
}
