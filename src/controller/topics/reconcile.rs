//! Reconciles all `KafkaTopic`s of a cluster together. Kafka is observed once, and many topics are created in one
//! request. If Kafka rejects one topic, the others aren't affected.
//!
//! This module must not delete a topic that another resource asks for, nor one to which the deleted resource was never
//! applied.

use super::cache::TopicsCache;
use super::reconciliation::{CHUNK, FINALIZER_WATCH_DELAY, Reconciliation};
use super::snapshot::Interest;
use super::{deletion, execute, status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::controller::resource;
use crate::error::ReconcileError;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::resource_cache::Selection;
use kube::ResourceExt;
use productionkafka_api::{KafkaTopic, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::topics::{
    self, FINALIZER, has_finalizer, is_deleted, is_deleted_with_resource, name_of,
};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Time between reconciliations while nothing changes.
const IDLE_INTERVAL: Duration = Duration::from_secs(20);

/// Runs one reconciliation. Returns `None` if there are no topics. `cluster` is `None` while no broker answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut TopicsCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let teams = cluster.map_or_else(
        || context.stores.requested_teams(key),
        |handle| handle.cluster.teams.clone(),
    );
    let Selection {
        objects: mut topics,
        completeness,
    } = context.stores.topics.naming(key);
    if topics.is_empty() {
        return None;
    }

    let rejected = super::teams::RejectedTopics::extract(&mut topics, &teams, context.now());
    let (leaving, staying): (Vec<_>, Vec<_>) = topics.into_iter().partition(|topic| is_deleted(topic));
    let mut reconciliation = Reconciliation {
        context,
        key,
        cluster,
        cache,
        staying,
        leaving,
        completeness,
        requeue: Requeue::after(IDLE_INTERVAL),
    };

    let result = run(&mut reconciliation).await;
    let reported = rejected.report(context, &mut reconciliation.requeue).await;
    Some(result.and(reported).map(|()| reconciliation.requeue))
}

async fn run(reconciliation: &mut Reconciliation<'_>) -> Result<(), ReconcileError> {
    prune_resource_cache(reconciliation);

    // Resources whose finalizer changes here are reported by the next reconciliation.
    let context = reconciliation.context;
    let work = missing_finalizers(reconciliation);
    let (finalizer_results, result) =
        futures::join!(finalizers::of_each(context, FINALIZER, work), run_steps(reconciliation));

    let failed = note_finalizers(reconciliation, &finalizer_results?);
    status::write_statuses(reconciliation, failed).await.and(result)
}

/// Carries out all steps except adding and removing finalizers of topics that stay.
async fn run_steps(reconciliation: &mut Reconciliation<'_>) -> Result<(), ReconcileError> {
    let Some(handle) = reconciliation.cluster else {
        deletion::release_without_cluster(reconciliation).await?;
        return report_missing_cluster(reconciliation).await;
    };

    reconciliation.cache.cluster_missing.ended();
    let managed: Vec<String> = reconciliation.staying.iter().map(|topic| name_of(topic)).collect();
    let is_deleting = reconciliation.leaving.iter().any(|topic| has_finalizer(topic));
    let interest = Interest {
        managed: &managed[..],
        pending: reconciliation.cache.pending || is_deleting,
    };
    let kafka = Some(handle.kafka.as_ref());
    let learnt = reconciliation
        .cache
        .snapshot
        .refresh(handle.admin.as_ref(), kafka, interest, reconciliation.context.now())
        .await?;

    let owners = topics::owners(&reconciliation.staying);
    reconciliation.cache.pending = false;
    deletion::delete_topics(reconciliation, handle).await?;

    let edited = execute::with_other_retention(reconciliation);
    let snapshot = &mut reconciliation.cache.snapshot;
    snapshot.read_retention(handle.admin.as_ref(), edited).await?;

    let mut ready_states: BTreeMap<String, ReadyState> = BTreeMap::new();
    let steps = execute::steps(reconciliation, handle, &owners, learnt, &mut ready_states)?;
    let statuses = status::changed_statuses(reconciliation, ready_states);

    // The API server and Kafka don't wait for each other.
    let (status_results, change_results) = futures::join!(
        status::write_all(reconciliation.context, statuses),
        steps.carry_out(handle.admin.as_ref()),
    );

    let written = status::note_statuses(reconciliation.cache, status_results);
    let ready_states = execute::note_changes(reconciliation, change_results, handle.cluster.version)?;
    status::write_statuses(reconciliation, ready_states).await.and(written)
}

/// Forgets resources that don't exist any more, or that were deleted and created again. Also forgets finalizer
/// changes that the watch has delivered.
fn prune_resource_cache(reconciliation: &mut Reconciliation<'_>) {
    let uids: HashMap<String, String> = reconciliation
        .staying
        .iter()
        .chain(&reconciliation.leaving)
        .map(|topic| (topic.full_name(), topic.uid().unwrap_or_default()))
        .collect();
    let resources = &mut reconciliation.cache.resources;
    resources.retain(|name, cached| uids.get(name) == Some(&cached.uid));
    for (name, uid) in uids {
        resources.entry(name).or_default().uid = uid;
    }

    let now = reconciliation.context.now();
    for topic in &reconciliation.staying {
        let is_wanted = is_deleted_with_resource(topic);
        let is_delivered = has_finalizer(topic) == is_wanted;
        let finalizer = &mut reconciliation.cache.of(topic).finalizer;
        *finalizer = finalizer.filter(|(was_added, at)| {
            *was_added == is_wanted && !is_delivered && !resource::is_older(Some(*at), FINALIZER_WATCH_DELAY, now)
        });
    }
}

/// Resources whose finalizer has to be added or removed, a limited number of them. A resource has a finalizer only
/// if its topic is deleted with it: the resource must not disappear first.
fn missing_finalizers(reconciliation: &Reconciliation<'_>) -> Vec<(Arc<KafkaTopic>, Finalizer)> {
    let wrong = reconciliation
        .staying
        .iter()
        .filter(|topic| !reconciliation.is_held(topic));
    let failed_at = |topic: &KafkaTopic| {
        reconciliation
            .cache
            .resources
            .get(&topic.full_name())?
            .finalizer_failed_at
    };
    let batch = finalizers::next(wrong.map(|topic| (failed_at(topic), Arc::clone(topic))), CHUNK);

    let with_change = |topic: Arc<KafkaTopic>| {
        let change = if is_deleted_with_resource(&topic) {
            Finalizer::Add
        } else {
            Finalizer::Remove
        };
        (topic, change)
    };
    batch.into_iter().map(with_change).collect()
}

/// Notes which finalizers were written. Returns the states of resources for which that failed.
fn note_finalizers(
    reconciliation: &mut Reconciliation<'_>,
    results: &[(Arc<KafkaTopic>, Result<(), ReconcileError>)],
) -> BTreeMap<String, ReadyState> {
    let now = reconciliation.context.now();
    let mut ready_states = BTreeMap::new();
    for (topic, result) in results {
        reconciliation.cache.of(topic).finalizer_failed_at = result.is_err().then_some(now);
        if result.is_ok() {
            reconciliation.cache.of(topic).finalizer = Some((is_deleted_with_resource(topic), now));
        }
        if let Some(state) = resource::after_finalizer(result, &mut reconciliation.requeue) {
            ready_states.insert(topic.full_name(), state);
        }
    }

    ready_states
}

/// Reports topics whose cluster doesn't exist or can't be reached. Topics that are ready aren't reported while the
/// cluster exists, because they stay as they are.
async fn report_missing_cluster(reconciliation: &mut Reconciliation<'_>) -> Result<(), ReconcileError> {
    let Some(absence) = reconciliation.cache.cluster_missing.note(
        reconciliation.context,
        reconciliation.key,
        &mut reconciliation.requeue,
    ) else {
        return Ok(());
    };

    let topics = reconciliation
        .staying
        .iter()
        .filter(|topic| reconciliation.is_held(topic));
    let ready_states = topics
        .filter_map(|topic| {
            Some((
                topic.full_name(),
                absence.stored(reconciliation.key, status::is_ready(topic))?,
            ))
        })
        .collect();
    let written = status::write_statuses(reconciliation, ready_states).await;

    for cached in reconciliation.cache.resources.values_mut() {
        cached.settled = None;
    }
    written
}
