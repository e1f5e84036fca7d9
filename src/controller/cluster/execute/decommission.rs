//! Removes empty brokers from the cluster: those that the cluster state lists in `drained`. This can't be undone, and
//! each step is repeated until it's observed to be complete.

use super::executor::Executor;
use crate::controller::cluster::snapshot::objects::{ask_planner, watched};
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::{apply, request};
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::version::METADATA;
use productionkafka_decisions::planner::cluster::reassignment::decommission::{
    Deletion, RemovalAction, plan_removal, plan_volume_deletion,
};
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_decisions::planner::reassignment::config_changes;
use productionkafka_decisions::render::{ObjectKind, labels};
use productionkafka_kafka_client::configs::{ConfigChange, ConfigOp, ConfigResource, ConfigSource};
use productionkafka_kafka_client::{ErrorCode, KafkaAdmin, KafkaError};
use std::collections::BTreeSet;

/// Takes one step for each node.
pub async fn remove(executor: &mut Executor<'_>, nodes: BTreeSet<i32>) -> Result<(), ReconcileError> {
    let context = executor.context;
    let input = &executor.input;
    let watched = watched(context, &cluster_key(&input.cluster.names));

    let mut removed = BTreeSet::new();
    for id in nodes {
        context.ensure_leader()?;
        let action = ask_planner(context, &input.cluster, |live| plan_removal(input, id, &watched, live)).await?;
        if execute(executor, id, action).await? {
            removed.insert(id);
        }
    }

    executor.save(StateChange::NodesRemoved(removed)).await
}

pub async fn delete_volume(executor: &Executor<'_>, claim: String, node: i32) -> Result<(), ReconcileError> {
    let input = &executor.input;
    let claims = [claim];
    let action = ask_planner(executor.context, &input.cluster, |live| {
        plan_volume_deletion(input, node, &claims, live)
    })
    .await?;
    execute(executor, node, action).await.map(drop)
}

pub async fn mark_volume(executor: &Executor<'_>, claim: &str, is_unused: bool) -> Result<(), ReconcileError> {
    let key = executor.key(ObjectKind::PersistentVolumeClaim, claim);
    let Some(uid) = request::get(executor.context, &key)
        .await?
        .and_then(|live| live.metadata.uid)
    else {
        return Ok(());
    };

    // Each request replaces all annotations that were set in this way.
    let mut annotations = labels::kept_by_argo_cd();
    annotations.insert(labels::UNUSED.to_owned(), is_unused.to_string());
    apply::annotate(executor.context, &key, &uid, &annotations).await
}

/// Returns whether the removal is complete.
async fn execute(executor: &Executor<'_>, node: i32, action: RemovalAction) -> Result<bool, ReconcileError> {
    match action {
        RemovalAction::Delete(objects) => {
            for Deletion { kind, name, uid } in objects {
                tracing::info!(kind = kind.as_str(), name, "deleting an object that no node uses");
                apply::delete(executor.context, &executor.key(kind, &name), &uid).await?;
            }
        }
        RemovalAction::UnregisterBroker => {
            unregister(node, executor.input.level(METADATA), &*executor.admin()?).await?;
        }
        RemovalAction::Wait => {}
        RemovalAction::Finish => return Ok(true),
    }
    Ok(false)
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
        if let Err(error) = delete_settings(id, &*executor.admin()?).await {
            tracing::warn!(broker = id, %error, "can't read the settings of a broker that is being decommissioned");
        }
    }

    executor.save(StateChange::BrokersDrained(brokers)).await
}

async fn delete_settings(id: i32, admin: &dyn KafkaAdmin) -> Result<(), KafkaError> {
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
