//! The status of a `KafkaTopic`: its state, and what the topic has in Kafka. It's written only if it has changed.

use super::cache::TopicsCache;
use super::reconciliation::{CHUNK, Reconciliation};
use crate::controller::context::Context;
use crate::controller::events::{SETTING_REVERTED, publish_warning};
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::controller::status::finish_status;
use crate::error::ReconcileError;
use crate::k8s::{bulk, resource_status};
use kube::Resource as _;
use productionkafka_api::{KafkaTopic, KafkaTopicStatus, TeamResource};
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::topics::applied::AppliedConfig;
use productionkafka_decisions::planner::topics::{ExistingTopic, name_of, topic_config, was_applied};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A status to write, and its hash.
pub struct StatusUpdate {
    topic: Arc<KafkaTopic>,
    status: KafkaTopicStatus,
    hash: u64,
}

/// Writes the statuses in parallel. A failure of one doesn't affect the others.
pub async fn write_all(
    context: &Context,
    statuses: Vec<StatusUpdate>,
) -> Vec<(StatusUpdate, Result<(), ReconcileError>)> {
    let tasks = statuses.into_iter().map(|status| async move {
        let written = finish_status(context, status.topic.as_ref(), status.status.clone())
            .await
            .map(drop);
        if written.is_ok() {
            report_lost_topic(context, &status).await;
        }
        (status, written)
    });
    bulk::send(tasks.collect()).await
}

/// The operator creates a missing topic again, and the resource is ready within seconds. Only the id shows the loss.
async fn report_lost_topic(context: &Context, update: &StatusUpdate) {
    let before = update.topic.status.as_ref().and_then(|status| status.topic_id.as_ref());
    if let Some(id) = before
        && before != update.status.topic_id.as_ref()
    {
        let note = format!(
            "topic {} with the id {id} was deleted or lost, with all its records",
            name_of(&update.topic)
        );
        publish_warning(context, &update.topic.object_ref(&()), "TopicLost", &note).await;
    }
}

/// Publishes an event for each setting that was put back, so that whoever has changed it can see why it's gone.
pub(crate) async fn report_reverts(context: &Context, mut reverts: Vec<(Arc<KafkaTopic>, String)>) {
    for (topic, note) in &reverts {
        tracing::warn!(topic = name_of(topic), note, "reverted a change of a topic in Kafka");
    }

    reverts.truncate(CHUNK);
    let events = reverts.into_iter().map(|(topic, note)| async move {
        let resource = topic.object_ref(&());
        publish_warning(context, &resource, SETTING_REVERTED, &note).await;
    });
    bulk::send(events.collect()).await;
}

/// Writes the statuses that have changed, a limited number of them.
pub(crate) async fn write_statuses(
    reconciliation: &mut Reconciliation<'_>,
    ready_states: BTreeMap<String, ReadyState>,
) -> Result<(), ReconcileError> {
    let statuses = changed_statuses(reconciliation, ready_states);
    let results = write_all(reconciliation.context, statuses).await;
    note_statuses(reconciliation.cache, results)
}

/// Returns the statuses that have changed, a limited number of them.
pub(crate) fn changed_statuses(
    reconciliation: &mut Reconciliation<'_>,
    mut ready_states: BTreeMap<String, ReadyState>,
) -> Vec<StatusUpdate> {
    let mut statuses = Vec::new();
    for topic in reconciliation.staying.clone() {
        let Some(ready_state) = ready_states.remove(&topic.full_name()) else {
            continue;
        };
        let ready_state = ready_state::of_stub(topic.as_ref()).unwrap_or(ready_state);
        settle(reconciliation, &topic, &ready_state);

        let found = reconciliation.cache.snapshot.topics.get(&name_of(&topic));
        let status = topic_status(
            reconciliation.context,
            &topic,
            &ready_state,
            found,
            &reconciliation.cache.applied(&topic),
        );
        if topic.status.as_ref() == Some(&status) {
            reconciliation.cache.of(&topic).said = None;
            continue;
        }

        let hash = resource_status::hash_of(&status);
        if reconciliation.cache.of(&topic).said == Some(hash) {
            continue;
        }
        if statuses.len() == CHUNK {
            reconciliation.cache.of(&topic).settled = None;
            reconciliation.requeue.sooner(Duration::ZERO);
            continue;
        }

        statuses.push(StatusUpdate { topic, status, hash });
    }

    statuses
}

/// Notes whether the topic has to be checked again although neither its resource nor Kafka changes.
fn settle(reconciliation: &mut Reconciliation<'_>, topic: &KafkaTopic, ready_state: &ReadyState) {
    let cached = reconciliation.cache.of(topic);
    if ready_state.is_ready() {
        cached.settled = topic.metadata.generation;
        cached.asked = false;
    } else {
        cached.settled = None;
    }

    if !ready_state.is_ready() && !ready_state.is_refused() {
        reconciliation.cache.pending = true;
        reconciliation.requeue.wait(RECHECK_INTERVAL);
    }
}

/// Notes which statuses were written. The others are written again later.
pub(crate) fn note_statuses(
    cache: &mut TopicsCache,
    results: Vec<(StatusUpdate, Result<(), ReconcileError>)>,
) -> Result<(), ReconcileError> {
    let mut problem = None;
    for (status, written) in results {
        let cached = cache.of(&status.topic);
        match written {
            Ok(()) => cached.said = Some(status.hash),
            Err(error) => {
                cached.settled = None;
                problem = Some(error);
            }
        }
    }

    problem.map_or(Ok(()), Err)
}

/// Writes one status if it has changed.
pub async fn write(
    context: &Context,
    topic: &KafkaTopic,
    ready_state: &ReadyState,
    applied: &AppliedConfig,
) -> Result<(), ReconcileError> {
    let wanted = topic_status(context, topic, ready_state, None, applied);
    finish_status(context, topic, wanted).await.map(drop)
}

fn topic_status(
    context: &Context,
    topic: &KafkaTopic,
    ready_state: &ReadyState,
    found: Option<&ExistingTopic>,
    applied: &AppliedConfig,
) -> KafkaTopicStatus {
    let old = topic.status.clone().unwrap_or_default();
    let conditions = ready_state.conditions(&old.conditions, topic.metadata.generation, context.now());

    // Until the resource has a topic, its name can be edited, so what the status has said may be about another one.
    let has_topic = was_applied(topic) || applied.topic.is_some();
    let old = if has_topic { old } else { KafkaTopicStatus::default() };
    let mut wanted = KafkaTopicStatus {
        observed_generation: topic.metadata.generation,
        topic_name: (has_topic || found.is_some()).then(|| name_of(topic)),
        topic_id: applied.topic.map(|id| id.to_string()),
        applied_config: applied.config.iter().cloned().collect(),
        conditions,
        ..old
    };

    if let Some(found) = found {
        wanted.partitions = Some(found.partitions);
        wanted.replication_factor = Some(found.replicas.0);
        wanted.under_replicated = Some(found.under_replicated);
        if let Some(config) = &found.config {
            let others = topic_config::others(&topic.spec.config, config);
            wanted.other_config = others.map(|(name, value)| (name.clone(), value.clone())).collect();
        }
    }

    wanted
}
