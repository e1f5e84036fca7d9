//! Reconciles all `KafkaTopic`s of a cluster together. Kafka is observed once, and many topics are created in one
//! request. If Kafka rejects one topic, the others aren't affected.
//!
//! This module must not delete a topic that another resource asks for, nor one to which the deleted resource was never
//! applied.

use super::cache::{CachedTopic, TopicsCache};
use super::reconciliation::{CHUNK, FINALIZER_WATCH_DELAY, Reconciliation};
use super::snapshot::Interest;
use super::{budget, deletion, execute, status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::finalizers::{self, DueFinalizer};
use crate::controller::queue::requeue::Requeue;
use crate::controller::resource;
use crate::error::ReconcileError;
use crate::k8s::finalizers::Finalizer;
use crate::k8s::resource_cache::Selection;
use kube::ResourceExt;
use productionkafka_api::{KafkaResource, KafkaTopic, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::teams::in_turns;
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
    let (leaving, staying): (Vec<_>, Vec<_>) = in_turns(topics).into_iter().partition(|topic| is_deleted(topic));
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
    let due = missing_finalizers(reconciliation);
    let (attempts, result) = futures::join!(
        finalizers::write_next(context, FINALIZER, due, CHUNK),
        run_steps(reconciliation)
    );

    let attempts = attempts?;
    for (topic, failed_at) in attempts.failure_times() {
        let cached = reconciliation.cache.of(topic);
        cached.finalizer_failed_at = failed_at;
        if failed_at.is_none() {
            cached.finalizer = Some((is_deleted_with_resource(topic), context.now()));
        }
    }
    let failed = attempts.follow_up(&mut reconciliation.requeue);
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
        prefixes: &budget::counted_prefixes(&handle.cluster),
        pending: reconciliation.cache.pending || is_deleting,
        // Otherwise the restart of each broker would rewrite the status of nearly every topic twice.
        planned_missing: reconciliation.context.stores.is_restarting(&handle.key).into(),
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
    let mut steps = execute::steps(reconciliation, handle, &owners, learnt, &mut ready_states)?;
    let statuses = status::changed_statuses(reconciliation, ready_states);

    // The API server and Kafka don't wait for each other.
    let (status_results, sent) = futures::join!(
        status::write_all(reconciliation.context, statuses),
        steps.carry_out(handle.admin.as_ref()),
    );

    let written = status::note_statuses(reconciliation.cache, status_results);
    let reverts = execute::reverts(reconciliation.cache, &steps);
    status::report_reverts(reconciliation.context, reverts).await;
    let ready_states = execute::note_changes(reconciliation, steps, handle.cluster.version);
    sent?;
    status::write_statuses(reconciliation, ready_states).await.and(written)
}

/// Forgets resources that don't exist any more, or that were deleted and created again. Also forgets finalizer
/// changes that the watch has delivered.
fn prune_resource_cache(reconciliation: &mut Reconciliation<'_>) {
    let all = reconciliation.staying.iter().chain(&reconciliation.leaving);
    let identities: HashMap<String, (String, String)> = all
        .map(|topic| (topic.full_name(), (topic.uid().unwrap_or_default(), name_of(topic))))
        .collect();

    // What a resource has done to one topic must not let it change or delete another.
    let resources = &mut reconciliation.cache.resources;
    resources.retain(|name, cached| {
        let identity = identities.get(name);
        identity.is_some_and(|(uid, topic_name)| *uid == cached.uid && *topic_name == cached.topic_name)
    });
    for (name, (uid, topic_name)) in identities {
        resources.entry(name).or_insert_with(|| CachedTopic {
            uid,
            topic_name,
            ..CachedTopic::default()
        });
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

/// A resource has a finalizer only if its topic is deleted with it: the resource must not disappear first.
fn missing_finalizers(reconciliation: &Reconciliation<'_>) -> Vec<DueFinalizer<KafkaTopic>> {
    let due = |topic: &Arc<KafkaTopic>| {
        let cached = reconciliation.cache.resources.get(&topic.full_name());
        DueFinalizer {
            resource: Arc::clone(topic),
            change: if is_deleted_with_resource(topic) {
                Finalizer::Add
            } else {
                Finalizer::Remove
            },
            failed_at: cached.and_then(|cached| cached.finalizer_failed_at),
        }
    };
    let wrong = reconciliation
        .staying
        .iter()
        .filter(|topic| !reconciliation.is_held(topic));
    wrong.map(due).collect()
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
        .filter_map(|topic| Some((topic.full_name(), absence.stored(reconciliation.key, topic.is_ready())?)))
        .collect();
    let written = status::write_statuses(reconciliation, ready_states).await;

    for cached in reconciliation.cache.resources.values_mut() {
        cached.settled = None;
    }
    written
}
