//! Removes empty brokers from the cluster: those that the cluster state lists in `drained`. This can't be undone, and
//! each step is repeated until it's observed to be complete.
//!
//! Kafka only changes the configuration of a broker that is registered, and a running broker registers again. So the
//! pod is deleted first, then the broker's configuration, then its registration. Its volumes are deleted last, if the
//! pool had `storage.reclaim: Delete`.

use super::executor::Executor;
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use crate::kafka::configs::{ConfigChange, ConfigOp, ConfigResource, ConfigSource};
use crate::kafka::{ErrorCode, KafkaAdmin, KafkaError};
use crate::model::version::METADATA;
use crate::planner::cluster::state_change::StateChange;
use crate::planner::cluster::volume_reclaim;
use crate::planner::cluster::volume_reclaim::may_reclaim;
use crate::planner::reassignment::config_changes;
use crate::render::ObjectKind;
use kube::ResourceExt;
use kube::core::DynamicObject;
use std::collections::BTreeSet;

/// Takes one step for each node.
pub async fn remove(executor: &mut Executor<'_>, nodes: BTreeSet<i32>) -> Result<(), ReconcileError> {
    let mut removed = BTreeSet::new();
    for id in nodes {
        executor.context.ensure_leader()?;
        if is_removed(executor, id).await? {
            removed.insert(id);
        }
    }
    executor.save(StateChange::NodesRemoved(removed)).await
}

async fn is_removed(executor: &Executor<'_>, id: i32) -> Result<bool, ReconcileError> {
    let (context, input) = (executor.context, &executor.input);
    let (Some(pool), Some(kafka)) = (input.state.pool_of(id), &input.live.kafka) else {
        return Ok(false);
    };
    let (names, registration) = (input.cluster.names.node(pool, id), kafka.brokers.get(&id));
    let is_owned = |live: &DynamicObject| live.owner_references().iter().any(|one| one.uid == input.cluster.uid);
    let set = executor.key(ObjectKind::StatefulSet, &names.stateful_set);
    if delete(context, &set, is_owned).await?
        || input.snapshot.pods.iter().any(|pod| pod.name == names.pod)
        || request::pod_exists(context, names.namespace(), &names.pod).await?
        || registration.is_some_and(|broker| !broker.fenced)
    {
        return Ok(false);
    }
    if registration.is_some() {
        unregister(id, input.level(METADATA), &*executor.admin()?).await?;
        return Ok(false);
    }
    for secret in [&names.tls_secret, &names.server_tls_secret] {
        if delete(context, &executor.key(ObjectKind::Secret, secret), is_owned).await? {
            return Ok(false);
        }
    }
    // As long as the watch cache has the StatefulSet, the node would count as an existing one and be decommissioned again.
    let mut exists = context.objects.has_child(&set);
    for claim in volume_reclaim::of_removed(input, id, &names) {
        exists |= delete_volume(executor, &claim, id).await?;
    }
    Ok(!exists)
}

/// Returns true while a PVC exists that may be deleted.
pub async fn delete_volume(executor: &Executor<'_>, claim: &str, node: i32) -> Result<bool, ReconcileError> {
    let (context, key) = (executor.context, executor.key(ObjectKind::PersistentVolumeClaim, claim));
    Ok(context.settings.may_delete_volumes && delete(context, &key, |live| may_reclaim(live, node)).await?)
}

/// Returns true while the object exists and `may_delete` accepts it.
async fn delete(
    context: &Context,
    key: &ObjectKey,
    may_delete: impl Fn(&DynamicObject) -> bool,
) -> Result<bool, ReconcileError> {
    let Some(live) = request::get(context, key).await?.filter(may_delete) else {
        return Ok(false);
    };
    if live.metadata.deletion_timestamp.is_none() {
        tracing::info!(kind = key.kind.as_str(), name = %key.name, "deleting an object that no node uses");
        apply::delete(context, key, &live.uid().unwrap_or_default()).await?;
    }
    Ok(true)
}

pub async fn unregister_controllers(executor: &mut Executor<'_>, ids: BTreeSet<i32>) -> Result<(), ReconcileError> {
    for id in &ids {
        match executor.admin()?.unregister_controller(*id).await {
            Err(error) if error.code() == Some(ErrorCode::CONTROLLER_ID_NOT_REGISTERED) => {}
            result => result.map_err(in_kafka("unregister a controller that has left"))?,
        }
    }
    executor.save(StateChange::ControllersUnregistered(ids)).await
}

/// Deletes the configuration of each of these brokers, except for cordons, which stay until the broker is removed. This
/// happens while the brokers run, because only a running broker reports its configuration. If it can't be read, it
/// stays in Kafka, which is harmless: no broker with data has this id.
pub async fn release(executor: &mut Executor<'_>, brokers: BTreeSet<i32>) -> Result<(), ReconcileError> {
    for &id in &brokers {
        if let Err(error) = forget(id, &*executor.admin()?).await {
            tracing::warn!(broker = id, %error, "can't read the settings of a broker that is being decommissioned");
        }
    }
    executor.save(StateChange::BrokersDrained(brokers)).await
}

async fn forget(id: i32, admin: &dyn KafkaAdmin) -> Result<(), KafkaError> {
    let resource = ConfigResource::Broker(id);
    let described = admin.describe_configs(vec![resource.clone()]).await?;
    let entries = described.into_values().find_map(Result::ok).unwrap_or_default();
    let own = entries
        .into_iter()
        .filter(|entry| entry.source == ConfigSource::DynamicBroker && entry.name != config_changes::CORDONED);
    let ops: Vec<ConfigOp> = own.map(|entry| ConfigOp::Delete { name: entry.name }).collect();
    if ops.is_empty() {
        return Ok(());
    }
    let outcomes = admin
        .incremental_alter_configs(vec![ConfigChange { resource, ops }], false)
        .await?;
    for error in outcomes.into_values().filter_map(Result::err) {
        tracing::warn!(broker = id, %error, "can't remove the settings of a broker that is being decommissioned");
    }
    Ok(())
}

/// Deletes the settings that the operator may have left for the broker, then its registration.
async fn unregister(id: i32, metadata_version: Option<i16>, admin: &dyn KafkaAdmin) -> Result<(), ReconcileError> {
    let outcomes = admin.incremental_alter_configs(vec![config_changes::forgotten(id, metadata_version)], false);
    let refusal = outcomes
        .await
        .map_err(in_kafka("remove a broker"))?
        .into_values()
        .find_map(Result::err);
    if let Some(error) = refusal {
        tracing::warn!(broker = id, %error, "can't remove the settings of a decommissioned broker");
    }
    tracing::info!(broker = id, "unregistering a removed broker");
    admin.unregister_broker(id).await.map_err(in_kafka("remove a broker"))
}
