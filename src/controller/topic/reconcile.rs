//! Reconciles all `KafkaTopic`s of a cluster together. Kafka is observed once, and many topics are created in one
//! request. If Kafka rejects one topic, the others aren't affected.
//!
//! This module must not delete a topic that another resource asks for, nor one to which the deleted resource was never
//! applied.

use super::cache::TopicsCache;
use super::snapshot::Interest;
use super::{CHUNK, HELD, Reconciliation, status};
use crate::api::KafkaTopic;
use crate::api::TeamResource;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::controller::resource;
use crate::error::ReconcileError;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::resource_cache::Selection;
use crate::model::names::ClusterKey;
use crate::planner::ready_state::ReadyState;
use crate::planner::topic::{self, FINALIZER, has_finalizer, is_deleted, is_deleted_with_resource, name_of};
use kube::ResourceExt;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Time between reconciliations while nothing changes.
const CALM: Duration = Duration::from_secs(20);

/// Runs one reconciliation. Returns `None` if there are no topics. `cluster` is `None` while no broker answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    known: &mut TopicsCache,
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
        known,
        staying,
        leaving,
        completeness,
        requeue: Requeue::after(CALM),
    };
    let result = reconciliation.run().await;
    let reported = rejected.report(context, &mut reconciliation.requeue).await;
    Some(result.and(reported).map(|()| reconciliation.requeue))
}

impl Reconciliation<'_> {
    async fn run(&mut self) -> Result<(), ReconcileError> {
        self.forget();
        // Resources whose finalizer changes here are reported by the next reconciliation.
        let (context, work) = (self.context, self.missing_finalizers());
        let (ended, result) = futures::join!(finalizers::of_each(context, FINALIZER, work), self.run_steps());
        let failed = self.note_finalizers(&ended?);
        self.write_statuses(failed).await.and(result)
    }

    /// Carries out all steps except adding and removing finalizers of topics that stay.
    async fn run_steps(&mut self) -> Result<(), ReconcileError> {
        let Some(handle) = self.cluster else {
            self.release_without_cluster().await?;
            return self.report_missing_cluster().await;
        };
        self.known.cluster_missing.ended();
        let managed: Vec<String> = self.staying.iter().map(|topic| name_of(topic)).collect();
        let is_deleting = self.leaving.iter().any(|topic| has_finalizer(topic));
        let interest = Interest {
            managed: &managed[..],
            pending: self.known.pending || is_deleting,
        };
        let facts = Some(handle.kafka.as_ref());
        let learnt = self
            .known
            .snapshot
            .refresh(handle.admin.as_ref(), facts, interest, self.context.now())
            .await?;
        let owners = topic::owners(&self.staying);
        self.known.pending = false;
        self.leave(handle).await?;
        let mut ready_states: BTreeMap<String, ReadyState> = BTreeMap::new();
        let steps = self.steps(handle, &owners, learnt, &mut ready_states)?;
        let statuses = self.changed_statuses(ready_states);
        // The API server and Kafka don't wait for each other.
        let (said, taken) = futures::join!(
            status::write_all(self.context, statuses),
            steps.carry_out(handle.admin.as_ref()),
        );
        let unsaid = self.note_statuses(said);
        let ready_states = self.note_changes(taken)?;
        self.write_statuses(ready_states).await.and(unsaid)
    }

    /// Forgets resources that don't exist any more, or that were deleted and created again. Also forgets finalizer
    /// changes that the watch has delivered.
    fn forget(&mut self) {
        let all = self.staying.iter().chain(&self.leaving);
        let uids = all.map(|topic| (topic.full_name(), topic.uid()));
        let uids: HashMap<String, String> = uids.map(|(name, uid)| (name, uid.unwrap_or_default())).collect();
        let known = &mut self.known.resources;
        known.retain(|name, known| uids.get(name) == Some(&known.uid));
        for (name, uid) in uids {
            known.entry(name).or_default().uid = uid;
        }
        let now = self.context.now();
        for topic in &self.staying {
            let (wanted, has) = (is_deleted_with_resource(topic), has_finalizer(topic));
            let finalizer = &mut self.known.of(topic).finalizer;
            *finalizer = finalizer
                .filter(|(is, at)| *is == wanted && has != wanted && !resource::is_older(Some(*at), HELD, now));
        }
    }

    /// Resources whose finalizer has to be added or removed, a limited number of them. A resource has a finalizer only
    /// if its topic is deleted with it: the resource must not disappear first.
    fn missing_finalizers(&self) -> Vec<(Arc<KafkaTopic>, Finalizer)> {
        let wrong = self.staying.iter().filter(|topic| !self.is_held(topic));
        let failed = |topic: &KafkaTopic| self.known.resources.get(&topic.full_name())?.finalizer_failed_at;
        let some = finalizers::next(wrong.map(|topic| (failed(topic), Arc::clone(topic))), CHUNK);
        let with = |topic: Arc<KafkaTopic>| {
            let change = if is_deleted_with_resource(&topic) {
                Finalizer::Add
            } else {
                Finalizer::Remove
            };
            (topic, change)
        };
        some.into_iter().map(with).collect()
    }

    /// Whether the finalizer is as it should be, according to the watch or because it was just written.
    pub(super) fn is_held(&self, topic: &KafkaTopic) -> bool {
        let known = self.known.resources.get(&topic.full_name());
        is_deleted_with_resource(topic) == has_finalizer(topic) || known.is_some_and(|known| known.finalizer.is_some())
    }

    /// Notes which finalizers were written. Returns the states of resources for which that failed.
    fn note_finalizers(
        &mut self,
        ended: &[(Arc<KafkaTopic>, Result<(), ReconcileError>)],
    ) -> BTreeMap<String, ReadyState> {
        let now = self.context.now();
        let mut ready_states = BTreeMap::new();
        for (topic, result) in ended {
            self.known.of(topic).finalizer_failed_at = result.is_err().then_some(now);
            if result.is_ok() {
                self.known.of(topic).finalizer = Some((is_deleted_with_resource(topic), now));
            }
            ready_states
                .extend(resource::after_finalizer(result, &mut self.requeue).map(|state| (topic.full_name(), state)));
        }
        ready_states
    }

    /// Reports topics whose cluster doesn't exist or can't be reached. Topics that are ready aren't reported while the
    /// cluster exists, because they stay as they are.
    async fn report_missing_cluster(&mut self) -> Result<(), ReconcileError> {
        let Some(absence) = self
            .known
            .cluster_missing
            .note(self.context, self.key, &mut self.requeue)
        else {
            return Ok(());
        };
        let topics = self.staying.iter().filter(|topic| self.is_held(topic));
        let all = topics
            .filter_map(|topic| Some((topic.full_name(), absence.stored(self.key, status::is_ready(topic))?)))
            .collect();
        let written = self.write_statuses(all).await;
        for known in self.known.resources.values_mut() {
            known.settled = None;
        }
        written
    }
}
