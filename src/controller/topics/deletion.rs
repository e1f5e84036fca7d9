//! Handles resources that are being deleted. A topic is deleted with its resource only if the resource asks for that
//! and was applied to this very topic, and if no other resource asks for the topic. The deletion waits while a group
//! reads it. All other resources are released at once, and their topics stay.

use super::cache::TopicsCache;
use super::reconciliation::{FINALIZER_WATCH_DELAY, MAX_TOPICS_PER_RECONCILIATION, Reconciliation};
use super::{readers, remote_records};
use crate::controller::cluster::deletion_protection;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::{PENDING_REQUEST_INTERVAL, RECHECK_INTERVAL};
use crate::controller::resource;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::request::{allowed, bounded};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::core::{ApiResource, DynamicObject};
use productionkafka_api::{KafkaTopic, ProductionKafka, Team, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::TopicReason;
use productionkafka_decisions::planner::teams;
use productionkafka_decisions::planner::topics::{self, FINALIZER, has_finalizer, name_of};
use productionkafka_kafka_client::TopicId;
use productionkafka_kafka_client::errors::ErrorCode;
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

/// Resources in one response of the API server.
const PAGE_SIZE: u32 = 500;

/// What happens to the topic of a deleted resource.
enum End {
    Stays,
    Delete(TopicId),
    /// Kafka is still creating or deleting the topic.
    Wait,
}

/// Releases resources while the cluster can't be reached. If the cluster doesn't exist, that's all of them,
/// otherwise only those whose topics stay.
pub(crate) async fn release_without_cluster(reconciliation: &mut Reconciliation<'_>) -> Result<(), ReconcileError> {
    let mut with_finalizer = with_finalizer(&reconciliation.leaving);
    if with_finalizer.is_empty() {
        return Ok(());
    }

    if deletion_protection::cluster_exists(reconciliation.context, reconciliation.key).await? {
        with_finalizer.retain(|topic| !topics::is_deleted_with_resource(topic));
    }
    remove_finalizers(reconciliation.context, with_finalizer).await
}

/// Resources that are being deleted and still have the finalizer.
fn with_finalizer(leaving: &[Arc<KafkaTopic>]) -> Vec<Arc<KafkaTopic>> {
    leaving.iter().filter(|topic| has_finalizer(topic)).cloned().collect()
}

/// Removes the finalizers. Each is tried, even if others fail.
async fn remove_finalizers(context: &Context, topics: Vec<Arc<KafkaTopic>>) -> Result<(), ReconcileError> {
    let removals = topics.into_iter().map(|topic| (topic, Finalizer::Remove)).collect();
    let results = finalizers::of_each(context, FINALIZER, removals).await?;
    results.into_iter().try_for_each(|(_, result)| result)
}

/// Deletes topics, and releases the resources that have nothing left to delete.
pub(crate) async fn delete_topics(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<(), ReconcileError> {
    forget_deleted(reconciliation.cache);

    let claimed: HashSet<String> = reconciliation.staying.iter().map(|topic| name_of(topic)).collect();
    let mut to_delete = BTreeMap::new();
    let mut releasable = Vec::new();
    for topic in with_finalizer(&reconciliation.leaving) {
        match end_of(reconciliation, &topic, &claimed) {
            End::Stays => releasable.push(topic),
            End::Wait => reconciliation.requeue.wait(PENDING_REQUEST_INTERVAL),
            End::Delete(id) if is_being_emptied(reconciliation, id) => reconciliation.requeue.wait(RECHECK_INTERVAL),
            End::Delete(_) if readers::is_still_read(reconciliation, &topic) => {}
            End::Delete(_) if to_delete.len() == MAX_TOPICS_PER_RECONCILIATION => {
                reconciliation.cache.pending = true;
                reconciliation.requeue.sooner(Duration::ZERO);
            }
            End::Delete(id) => {
                to_delete.insert(id, topic);
            }
        }
    }

    remove_finalizers(reconciliation.context, releasable).await?;
    readers::keep_read_topics(reconciliation, handle, &mut to_delete).await?;
    if to_delete.is_empty() {
        return Ok(());
    }

    // A deletion can't be undone, and the cache may be behind, so the API server has to confirm it.
    let mut live = Live::default();
    live.read(
        reconciliation.context,
        reconciliation.key,
        &reconciliation.key.namespace,
    )
    .await?;

    let is_owner = |team: &&Team| {
        to_delete
            .values()
            .any(|topic| teams::is_within(&name_of(topic), &team.topic_prefixes))
    };
    for team in handle.cluster.teams.iter().filter(is_owner).collect::<Vec<_>>() {
        let mut of_team = Live::default();
        allowed(
            of_team
                .read(reconciliation.context, reconciliation.key, &team.namespace)
                .await,
        )?;
        live.claimed.extend(
            of_team
                .claimed
                .into_iter()
                .filter(|name| teams::is_within(name, &team.topic_prefixes)),
        );
        live.doomed.extend(of_team.doomed);
    }

    // One commit may remove a team together with its namespace.
    if to_delete.values().any(|topic| topic.team().is_some()) {
        let key = reconciliation.key;
        let api = Api::<ProductionKafka>::namespaced(reconciliation.context.client.clone(), &key.namespace);
        let cluster = bounded("get", "ProductionKafka", &key.namespace, &key.name, api.get(&key.name)).await?;
        to_delete.retain(|_, topic| teams::topic_rejection(topic, &cluster.spec.teams).is_none());
    }

    to_delete.retain(|_, topic| live.allows(topic));
    reconciliation.cache.pending = true;
    reconciliation.requeue.wait(PENDING_REQUEST_INTERVAL);
    Box::pin(remote_records::delete_first(reconciliation, handle, &mut to_delete)).await?;
    delete_from_kafka(reconciliation, handle, to_delete).await
}

fn is_being_emptied(reconciliation: &Reconciliation<'_>, id: TopicId) -> bool {
    let emptying = reconciliation.cache.emptying.get(&id);
    emptying.is_some_and(|emptying| !remote_records::is_due(emptying, reconciliation.context.now()))
}

fn end_of(reconciliation: &Reconciliation<'_>, topic: &KafkaTopic, claimed: &HashSet<String>) -> End {
    let name = name_of(topic);
    if !topics::is_deleted_with_resource(topic) || claimed.contains(&name) || is_internal(&name) {
        return End::Stays;
    }

    let cached = reconciliation.cache.resources.get(&topic.full_name());
    let created = cached.and_then(|cached| cached.created);
    match reconciliation.cache.snapshot.topics.get(&name) {
        // Kafka has just created the topic, and brokers may not know it yet.
        None if created
            .is_some_and(|at| !resource::is_older(Some(at), FINALIZER_WATCH_DELAY, reconciliation.context.now())) =>
        {
            End::Wait
        }
        Some(found) if reconciliation.cache.deleted.contains(&found.id) => End::Wait,
        Some(found) if created.is_some() || reconciliation.cache.applied(topic).topic == Some(found.id) => {
            End::Delete(found.id)
        }
        None | Some(_) => End::Stays,
    }
}

/// Forgets deleted topics that Kafka doesn't list any more.
fn forget_deleted(cache: &mut TopicsCache) {
    if cache.deleted.is_empty() && cache.emptying.is_empty() {
        return;
    }

    let listed: HashSet<TopicId> = cache.snapshot.topics.values().map(|found| found.id).collect();
    cache.deleted.retain(|id| listed.contains(id));
    cache.emptying.retain(|id, _| listed.contains(id));
}

async fn delete_from_kafka(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    doomed: BTreeMap<TopicId, Arc<KafkaTopic>>,
) -> Result<(), ReconcileError> {
    if doomed.is_empty() {
        return Ok(());
    }

    let names: Vec<String> = doomed.values().map(|topic| name_of(topic)).collect();
    tracing::info!(
        topics = names.join(", "),
        "deleting topics whose KafkaTopics are deleted"
    );

    let outcomes = handle.admin.delete_topics(doomed.keys().copied().collect()).await;
    for (id, outcome) in outcomes.map_err(in_kafka("delete topics"))? {
        match outcome {
            Ok(()) => {
                reconciliation.cache.deleted.insert(id);
            }
            Err(error) if error.code == ErrorCode::UNKNOWN_TOPIC_ID => {}
            Err(error) => {
                let Some(topic) = doomed.get(&id) else { continue };
                let message = format!(
                    "Kafka doesn't delete topic {}: {error}; to delete this resource and keep the topic, set \
                     spec.deletionPolicy to Orphan",
                    name_of(topic)
                );
                let ready_state = ReadyState::refused(TopicReason::KafkaRefused, &message);
                super::status::write(
                    reconciliation.context,
                    topic,
                    &ready_state,
                    &reconciliation.cache.applied(topic),
                )
                .await?;
                reconciliation.requeue.wait(RECHECK_INTERVAL);
            }
        }
    }

    Ok(())
}

/// The cluster's `KafkaTopic`s, read from the API server instead of the cache. This includes resources that this
/// version can't parse.
#[derive(Default)]
struct Live {
    /// Names of the topics that a resource asks for.
    claimed: HashSet<String>,
    /// UIDs of the resources that are being deleted together with their topics.
    doomed: HashSet<String>,
}

impl Live {
    async fn read(&mut self, context: &Context, cluster: &ClusterKey, namespace: &str) -> Result<(), ReconcileError> {
        let resource = ApiResource::erase::<KafkaTopic>(&());
        let api: Api<DynamicObject> = Api::namespaced_with(context.client.clone(), namespace, &resource);
        let mut page = ListParams::default().limit(PAGE_SIZE);

        loop {
            let listed = bounded("list", "KafkaTopic", namespace, "", api.list(&page)).await?;
            for topic in &listed.items {
                self.note(topic, cluster);
            }

            match listed.metadata.continue_.filter(|next| !next.is_empty()) {
                Some(next) => page.continue_token = Some(next),
                None => return Ok(()),
            }
        }
    }

    fn note(&mut self, topic: &DynamicObject, cluster: &ClusterKey) {
        let text = |field: &str| topic.data.pointer(field).and_then(serde_json::Value::as_str);
        let namespace = text("/spec/clusterNamespace").or(topic.metadata.namespace.as_deref());
        if text("/spec/cluster") != Some(cluster.name.as_str()) || namespace != Some(&cluster.namespace) {
            return;
        }

        if topic.metadata.deletion_timestamp.is_none() {
            let name = text("/spec/topicName").map_or_else(|| topic.name_any(), str::to_owned);
            self.claimed.insert(name);
        } else if text("/spec/deletionPolicy") == Some("Delete") {
            self.doomed.extend(topic.uid());
        }
    }

    fn allows(&self, topic: &KafkaTopic) -> bool {
        topic.uid().is_some_and(|uid| self.doomed.contains(&uid)) && !self.claimed.contains(&name_of(topic))
    }
}
