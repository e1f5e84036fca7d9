//! Reconciles all backups and restores of a cluster. A failure of one doesn't affect the others.

use super::workload::{Observation, Workload};
use super::{backup_status, finished_restores, permissions, rejected_edit, restore_status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::internal_acls::{Grant, GrantCache};
use crate::controller::queue::requeue::{RECHECK_INTERVAL, Requeue};
use crate::controller::resource::{Absence, ClusterMissing};
use crate::controller::workload::{WorkloadCache, delete, exists, hibernate, must_stop};
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::resource_cache::Completeness;
use kube::ResourceExt;
use productionkafka_api::{KafkaBackup, KafkaRestore, KafkaRestoreStatus, RestorePhase};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::principals::{BACKUP, RESTORE};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_kafka_client::{ErrorCode, TopicId};
use productionkafka_transfer::backup::settings::{BACKUP_PREFIX, RESTORE_PREFIX};
use serde::de::DeserializeOwned;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Time between two checks of the reports.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);

/// All of it can be lost.
#[derive(Default)]
pub struct BackupsCache {
    /// By uid of the resource.
    workloads: HashMap<String, WorkloadCache>,
    /// The last valid specs of rejected backups, by uid.
    last_valid: HashMap<String, KafkaBackup>,
    granted: GrantCache,
    deleted_topics: BTreeSet<TopicId>,
    cluster_missing: ClusterMissing,
}

impl BackupsCache {
    fn is_created(&self, context: &Context, group: &Group) -> bool {
        let cached = self.workloads.get(&group.owner.uid);
        exists(context, group) || cached.is_some_and(|cached| cached.is_applied)
    }
}

struct Resources {
    backups: Vec<Arc<KafkaBackup>>,
    restores: Vec<Arc<KafkaRestore>>,
    /// No resource of the namespace is unreadable.
    is_complete: bool,
}

/// Returns `None` if there is neither a cluster, nor a backup or restore. `cluster` is `None` while no broker
/// answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut BackupsCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let resources = Resources::of(context, key);
    let mut requeue = Requeue::after(IDLE_INTERVAL);
    let active = resources.active();
    let is_empty = resources.backups.is_empty() && resources.restores.is_empty();

    let is_active = |uid: &String| active.iter().any(|workload| workload.settings.uid == *uid);
    cache.workloads.retain(|uid, _| is_active(uid));
    cache.last_valid.retain(|uid, _| is_active(uid));

    let cluster = cluster.filter(|_| !context.stores.is_hibernated(key));
    let Some(handle) = cluster else {
        cache.granted = GrantCache::default();
        if is_empty {
            return (Absence::of(context, key) != Absence::NotFound).then_some(Ok(requeue));
        }
        return Some(match cache.cluster_missing.note(context, key, &mut requeue) {
            Some(absence) => resources
                .reconcile_each(context, &Err(absence.waiting(key)), cache)
                .await
                .map(|_| requeue),
            None => Ok(requeue),
        });
    };

    cache.cluster_missing.ended();
    let unused = resources.unused_topics(handle);
    // Also without any resource: one that was deleted before this process started may have left its ACLs.
    let granted = grant(context, handle, &active, cache).await;

    let cluster = granted.as_ref().map(|()| handle).map_err(ReadyState::from);
    let written = resources.reconcile_each(context, &cluster, cache).await;
    Some(match granted {
        Ok(()) => delete_topics(handle, unused, cache).await.and(written),
        Err(error) => Err(error),
    })
}

/// That is final: its pod and its ACLs are removed.
fn has_succeeded(restore: &KafkaRestore) -> bool {
    restore
        .status
        .as_ref()
        .is_some_and(|status| status.phase == Some(RestorePhase::Succeeded))
}

impl Resources {
    fn of(context: &Context, key: &ClusterKey) -> Self {
        let backups = context.stores.backups.select(&key.namespace, |backup| {
            backup.spec.cluster == key.name && backup.metadata.deletion_timestamp.is_none()
        });
        let restores = context.stores.restores.select(&key.namespace, |restore| {
            restore.spec.cluster == key.name && restore.metadata.deletion_timestamp.is_none()
        });

        let is_complete = [backups.completeness, restores.completeness] == [Completeness::Complete; 2];
        Self {
            backups: backups.objects,
            restores: restores.objects,
            is_complete,
        }
    }

    fn active(&self) -> Vec<Workload<'_>> {
        let restores = self
            .restores
            .iter()
            .filter(|restore| !has_succeeded(restore))
            .map(|restore| Workload::of_restore(restore));
        self.backups
            .iter()
            .map(|backup| Workload::of_backup(backup))
            .chain(restores)
            .collect()
    }

    /// The topics with the reports of deleted resources.
    fn unused_topics(&self, handle: &ClusterHandle) -> BTreeSet<TopicId> {
        let uids: BTreeSet<String> = self
            .backups
            .iter()
            .map(|backup| backup.uid())
            .chain(self.restores.iter().map(|restore| restore.uid()))
            .flatten()
            .collect();

        // While a resource can't be read, its topics would look unused, so none is deleted.
        let is_unused = |topic: &str| {
            let rest = [BACKUP_PREFIX, RESTORE_PREFIX]
                .iter()
                .find_map(|prefix| topic.strip_prefix(prefix)?.split_once('_'));
            rest.is_some_and(|(uid, _)| self.is_complete && !uids.contains(uid))
        };

        let partitions = handle.kafka.partitions.iter().flat_map(|view| &view.partitions);
        partitions
            .filter(|partition| is_unused(&partition.topic))
            .map(|partition| partition.topic_id)
            .collect()
    }

    async fn reconcile_each(
        &self,
        context: &Context,
        cluster: &Result<&ClusterHandle, ReadyState>,
        cache: &mut BackupsCache,
    ) -> Result<Requeue, ReconcileError> {
        let mut states = Vec::new();
        for backup in &self.backups {
            let workload = Workload::of_backup(backup);
            let mut observation = reconcile_workload(context, cluster, &workload, cache).await;

            match (&mut observation.running, cluster) {
                (Err(why), Ok(handle)) if why.rejects_spec() => {
                    let waiting = keep_last_valid(context, handle, backup, cache).await;
                    *why = why.clone().with_waiting_changes(&waiting);
                }
                (Ok(()), _) => drop(cache.last_valid.remove(&workload.settings.uid)),
                _ => {}
            }
            let is_created = cache.is_created(context, &workload.group);
            states.push(backup_status::write(context, backup, &workload, observation, is_created).await);
        }

        for restore in &self.restores {
            states.push(reconcile_restore(context, cluster, restore, cache).await);
        }

        let mut requeue = Requeue::after(IDLE_INTERVAL);
        for state in states {
            if !state?.is_ready() {
                requeue.wait(RECHECK_INTERVAL);
            }
        }
        Ok(requeue)
    }
}

/// Returns the fields that wait. A failure is only logged, because the status has the cause to correct.
async fn keep_last_valid(
    context: &Context,
    handle: &ClusterHandle,
    backup: &KafkaBackup,
    cache: &mut BackupsCache,
) -> Vec<String> {
    let warn = |why: &str| tracing::warn!(backup = backup.name_any(), "can't apply the last valid spec: {why}");
    let stored = rejected_edit::last_valid(context, backup).await;
    let Ok(Some(valid)) = stored.inspect_err(|error| warn(&error.chain())) else {
        return Vec::new();
    };

    let uid = backup.uid().unwrap_or_default();
    let pods = cache.workloads.entry(uid.clone()).or_default();
    if let Err(state) = rejected_edit::apply(context, handle, &valid, &backup.spec, pods).await {
        warn(state.message());
    }

    let waiting = rejected_edit::waiting_fields(&valid.spec, &backup.spec);
    cache.last_valid.insert(uid, valid);
    waiting
}

async fn reconcile_restore(
    context: &Context,
    cluster: &Result<&ClusterHandle, ReadyState>,
    restore: &KafkaRestore,
    cache: &mut BackupsCache,
) -> Result<ReadyState, ReconcileError> {
    let workload = Workload::of_restore(restore);
    let handle = cluster.as_ref().ok().copied();
    let finished = match handle {
        _ if has_succeeded(restore) => Ok(restore.status.clone()),
        Some(handle) => finished_restores::earlier_result(context, handle, restore).await,
        None => Ok(None),
    };

    let observation = match finished {
        Ok(Some(status)) => {
            let deleted = delete(context, &workload.group, &[workload.group.client_secret()]).await;
            return deleted.and(restore_status::keep(context, restore, status).await);
        }
        Ok(None) => reconcile_workload(context, cluster, &workload, cache).await,
        Err(error) => ReadyState::from(error).into(),
    };
    let (status, state) = restore_status::of_observation(context, handle, restore, &workload, observation).await;

    // A report proves that a pod has run, also if somebody has deleted the StatefulSet since.
    let status = KafkaRestoreStatus {
        nothing_created: !cache.is_created(context, &workload.group) && status.checkpoint.is_none(),
        ..status
    };
    restore_status::write(context, restore, status, state).await
}

async fn reconcile_workload<R: DeserializeOwned>(
    context: &Context,
    cluster: &Result<&ClusterHandle, ReadyState>,
    workload: &Workload<'_>,
    cache: &mut BackupsCache,
) -> Observation<R> {
    let group = &workload.group;
    let key = ClusterKey {
        namespace: group.namespace.clone(),
        name: workload.cluster.to_owned(),
    };

    match cluster {
        Ok(handle) => {
            let cache = cache.workloads.entry(group.owner.uid.clone()).or_default();
            workload.reconcile(context, handle, cache).await
        }
        Err(state) if must_stop(context, &key) => {
            let stopped = hibernate(context, group).await;
            stopped.map_or_else(ReadyState::from, |()| state.clone()).into()
        }
        Err(state) => state.clone().into(),
    }
}

/// Gives the pods exactly the ACLs that they need.
async fn grant(
    context: &Context,
    handle: &ClusterHandle,
    active: &[Workload<'_>],
    cache: &mut BackupsCache,
) -> Result<(), ReconcileError> {
    let last_valid: Vec<Workload<'_>> = cache.last_valid.values().map(Workload::of_backup).collect();

    let mut wanted = Vec::new();
    for names in [BACKUP, RESTORE] {
        for principal in handle.state.principals.of(names) {
            let own = active
                .iter()
                .chain(&last_valid)
                .filter(|workload| workload.principal == names);
            let acls: BTreeSet<_> = own
                .flat_map(|workload| permissions::bindings(&workload.settings, &principal))
                .collect();
            wanted.push(Grant { principal, acls });
        }
    }

    cache.granted.keep(handle.admin.as_ref(), wanted, context.now()).await
}

/// The cluster's observation lists them for a while longer.
async fn delete_topics(
    handle: &ClusterHandle,
    unused: BTreeSet<TopicId>,
    cache: &mut BackupsCache,
) -> Result<(), ReconcileError> {
    let new: Vec<TopicId> = unused.difference(&cache.deleted_topics).copied().collect();
    if !new.is_empty() {
        let what = "delete the reports of a deleted backup or restore";
        let outcomes = handle.admin.delete_topics(new).await.map_err(in_kafka(what))?;
        for error in outcomes
            .into_values()
            .filter_map(Result::err)
            .filter(|error| error.code != ErrorCode::UNKNOWN_TOPIC_ID)
        {
            tracing::warn!(%error, "can't {what}");
        }
    }

    cache.deleted_topics = unused;
    Ok(())
}
