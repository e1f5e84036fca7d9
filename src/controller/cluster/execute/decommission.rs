//! Removes empty brokers from the cluster: those that the cluster state lists in `drained`. This can't be undone, and
//! each step is repeated until it's observed to be complete.
//!
//! Kafka only changes the configuration of a broker that is registered, and a running broker registers again. So the
//! pod is deleted first, then the broker's configuration, then its registration. Its volumes are deleted last, if the
//! pool had `storage.reclaim: Delete`.

use super::state_change::{StateChange, StateReason};
use super::volume_reclaim;
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use crate::kafka::configs::{ConfigChange, ConfigOp, ConfigResource, ConfigSource};
use crate::kafka::errors::KafkaError;
use crate::kafka::{BrokerState, KafkaAdmin};
use crate::model::{Cluster, ClusterState, NodeNames, Roles};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::reassignment::config_changes;
use crate::render::ObjectKind;
use kube::ResourceExt;
use std::collections::BTreeSet;

/// Roles of a node whose pool isn't in the resource any more.
const BROKER: Roles = Roles {
    controller: false,
    broker: true,
};

/// Removes the drained brokers of one cluster.
pub struct Decommission<'a> {
    pub context: &'a Context,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub pods: &'a [KafkaPod],
    /// Finalized `metadata.version`.
    pub metadata_version: Option<i16>,
}

/// The next step for the drained brokers.
pub enum DecommissionPlan {
    /// Kafka doesn't report every topic, so it isn't known whether they have replicas.
    Wait,
    /// Drain these again.
    Refilled(StateChange),
    Remove(Vec<EmptyBroker>),
}

/// A broker without replicas.
pub struct EmptyBroker {
    id: i32,
    names: NodeNames,
    roles: Roles,
    /// Its registration in Kafka.
    registered: Option<BrokerState>,
}

impl Decommission<'_> {
    /// Queries Kafka again, because a broker that was empty earlier may have a replica by now.
    pub async fn plan(&self, admin: &dyn KafkaAdmin) -> Result<DecommissionPlan, ReconcileError> {
        let asked = futures::future::try_join(admin.describe_cluster(true), admin.partitions());
        let (brokers, partitions) = asked.await.map_err(failed)?;
        if !partitions.errors.is_empty() {
            return Ok(DecommissionPlan::Wait);
        }
        let holds = |id: &i32| partitions.partitions.iter().any(|one| one.replicas.contains(id));
        let refilled: BTreeSet<i32> = self.state.drained.iter().copied().filter(holds).collect();
        if !refilled.is_empty() {
            let mut next = self.state.clone();
            next.drained.retain(|id| !refilled.contains(id));
            next.leaving.extend(&refilled);
            let why = StateReason::BrokersRefilled(refilled);
            return Ok(DecommissionPlan::Refilled(StateChange::new(next, why)));
        }
        let registered = |id: i32| brokers.brokers.iter().find(|broker| broker.id == id).cloned();
        let empty = |id: &i32| {
            let pool = self.state.pool_of(*id)?;
            let known = self.cluster.pools.iter().find(|known| known.name == *pool);
            Some(EmptyBroker {
                id: *id,
                names: self.cluster.names.node(pool, *id),
                roles: known.map_or(BROKER, |pool| pool.roles),
                registered: registered(*id),
            })
        };
        let brokers = self.state.drained.iter().filter_map(empty);
        Ok(DecommissionPlan::Remove(brokers.collect()))
    }

    /// Takes one step for each broker. Returns the cluster state without those whose objects are all deleted.
    pub async fn remove(
        &self,
        brokers: &[EmptyBroker],
        admin: &dyn KafkaAdmin,
    ) -> Result<Option<StateChange>, ReconcileError> {
        let mut removed = BTreeSet::new();
        for broker in brokers {
            self.context.ensure_leader()?;
            if self.is_removed(broker, admin).await? {
                removed.insert(broker.id);
            }
        }
        let mut next = self.state.clone();
        next.drained.retain(|id| !removed.contains(id));
        let why = StateReason::BrokersRemoved(removed);
        Ok((next != *self.state).then_some(StateChange::new(next, why)))
    }

    /// Takes the next step for a broker. Returns true once there is none left.
    async fn is_removed(&self, broker: &EmptyBroker, admin: &dyn KafkaAdmin) -> Result<bool, ReconcileError> {
        let (id, names) = (broker.id, &broker.names);
        let serves = broker.registered.as_ref().is_some_and(|broker| !broker.fenced);
        if self.delete(ObjectKind::StatefulSet, &names.stateful_set).await? || self.pod_exists(names).await? || serves {
            return Ok(false);
        }
        if broker.registered.is_some() {
            unregister(id, self.metadata_version, admin).await?;
            return Ok(false);
        }
        let left = self.delete(ObjectKind::Secret, &names.tls_secret).await?
            || self.delete(ObjectKind::Secret, &names.server_tls_secret).await?
            || volume_reclaim::of_removed(self.context, id, names, broker.roles, self.state).await?
            || self.is_cached(&names.stateful_set);
        Ok(!left)
    }

    /// Deletes an object if this cluster owns it. Returns false if there is no such object.
    async fn delete(&self, kind: ObjectKind, name: &str) -> Result<bool, ReconcileError> {
        let key = self.key(kind, name);
        let Some(live) = request::get(self.context, &key).await? else {
            return Ok(false);
        };
        let mine = |uid: &str| uid == self.cluster.uid;
        if !live.owner_references().iter().any(|owner| mine(&owner.uid)) {
            return Ok(false);
        }
        if live.metadata.deletion_timestamp.is_none() {
            tracing::info!(
                kind = kind.as_str(),
                name,
                "deleting the objects of a decommissioned node"
            );
            apply::delete(self.context, &key, &live.uid().unwrap_or_default()).await?;
        }
        Ok(true)
    }

    async fn pod_exists(&self, names: &NodeNames) -> Result<bool, ReconcileError> {
        let cached = self.pods.iter().any(|pod| pod.name == names.pod);
        Ok(cached || request::pod_exists(self.context, names.namespace(), &names.pod).await?)
    }

    /// Whether the watch cache still contains the StatefulSet. If the removal ended before the cache is up to date, the
    /// broker would count as an existing one and be decommissioned again.
    fn is_cached(&self, name: &str) -> bool {
        self.context
            .objects
            .child(&self.key(ObjectKind::StatefulSet, name))
            .is_some()
    }

    fn key(&self, kind: ObjectKind, name: &str) -> ObjectKey {
        ObjectKey::new(kind, &self.cluster.names.namespace, name)
    }
}

/// Deletes the configuration of each of these brokers, except for cordons, which stay until the broker is removed. This
/// happens while the brokers run, because only a running broker reports its configuration. If it can't be read, it
/// stays in Kafka, which is harmless: no broker with data has this id. Returns the cluster state in which they can be
/// removed.
pub async fn release(brokers: BTreeSet<i32>, state: &ClusterState, admin: &dyn KafkaAdmin) -> StateChange {
    for &id in &brokers {
        if let Err(error) = forget(id, admin).await {
            tracing::warn!(broker = id, %error, "can't read the settings of a broker that is being decommissioned");
        }
    }
    let mut next = state.clone();
    next.leaving.retain(|id| !brokers.contains(id));
    next.drained.extend(&brokers);
    let why = StateReason::BrokersDrained(brokers);
    StateChange::new(next, why)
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
    let refusal = outcomes.await.map_err(failed)?.into_values().find_map(Result::err);
    if let Some(error) = refusal {
        tracing::warn!(broker = id, %error, "can't remove the settings of a decommissioned broker");
    }
    tracing::info!(broker = id, "unregistering a removed broker");
    admin.unregister_broker(id).await.map_err(failed)
}

fn failed(source: KafkaError) -> ReconcileError {
    in_kafka("remove a broker")(source)
}
