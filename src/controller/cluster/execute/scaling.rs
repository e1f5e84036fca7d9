//! Plans what happens to replicas and brokers: a broker that is being decommissioned is drained first, then removed from the
//! cluster. The steps are in `reassignment` and `decommission`.

use super::action::{Action, Progress};
use super::decommission::{Decommission, DecommissionPlan};
use super::reassignment::{ReassignmentPlan, ReassignmentRun};
use crate::api::{KafkaTopic, RebalanceGoal, RebalancePhase, RebalanceStatus};
use crate::controller::cluster::adoption;
use crate::controller::cluster::cache::ScalingCache;
use crate::controller::cluster::reconcile_kafka::KafkaReconcile;
use crate::controller::cluster::snapshot::Snapshot;
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::controller::topic::snapshot::TopicsSnapshot;
use crate::error::ReconcileError;
use crate::k8s::resource_cache::Completeness;
use crate::kafka::internal_topics::is_internal;
use crate::model::version::METADATA;
use crate::model::{Cluster, ClusterState, names};
use crate::planner::topic;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl KafkaReconcile<'_> {
    /// Removes brokers that have no replicas left.
    pub(crate) async fn plan_decommission(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
    ) -> Result<Option<Action>, ReconcileError> {
        let Some((admin, kafka)) = snapshot
            .with_partitions()
            .filter(|_| !progress.state.drained.is_empty())
        else {
            return Ok(None);
        };
        progress.open = true;
        Ok(match self.decommission(&progress.state, kafka).plan(admin).await? {
            DecommissionPlan::Wait => None,
            DecommissionPlan::Refilled(change) => Some(Action::SaveState(change)),
            DecommissionPlan::Remove(brokers) => Some(Action::RemoveBrokers(brokers)),
        })
    }

    pub(super) fn decommission<'s>(&'s self, state: &'s ClusterState, kafka: &KafkaSnapshot) -> Decommission<'s> {
        Decommission {
            context: self.context,
            cluster: self.cluster,
            state,
            pods: self.pods,
            metadata_version: metadata_version(kafka),
        }
    }

    /// Moves replicas off brokers that are being decommissioned, to spread them, or to change a replication factor.
    pub(crate) async fn plan_reassignment(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        last: Option<RebalanceStatus>,
        cache: &mut ScalingCache,
    ) -> Result<Option<Action>, ReconcileError> {
        let Some((admin, kafka)) = snapshot.with_partitions() else {
            return Ok(None);
        };
        let adoption = adoption::plan(self.cluster, &progress.state, admin, kafka).await?;
        cache.adoption_blocked = adoption.problem;
        if let Some(change) = adoption.change {
            return Ok(Some(Action::SaveState(change)));
        }

        let mut resized = changed_replication_factors(self, kafka);
        let is_shrinking = !progress.state.leaving.is_empty();
        resized.extend(internal_factors(self.cluster, kafka, is_shrinking));
        // A partition also has more replicas while it is moved, so this counts only once the moves can't go on.
        let is_held = last
            .as_ref()
            .is_some_and(|last| last.phase == RebalancePhase::Waiting || last.goal == RebalanceGoal::ReplicationFactor);
        let brokers = usize::try_from(self.cluster.brokers()).unwrap_or_default();
        let mut partitions = kafka.partitions.iter().flat_map(|view| &view.partitions);
        let blocks_drain = is_shrinking
            && is_held
            && partitions.any(|one| one.replicas.len() > brokers && resized.contains_key(&one.topic));
        let run = ReassignmentRun {
            context: self.context,
            resource: self.resource,
            cluster: self.cluster,
            state: &progress.state,
            resized,
            blocks_drain,
            metadata_version: metadata_version(kafka),
        };
        let (status, action) = match run.plan(admin, last.as_ref()).await {
            ReassignmentPlan::Nothing => (last, None),
            ReassignmentPlan::Wait(status) => {
                progress.open = true;
                (Some(status), None)
            }
            ReassignmentPlan::Move(moves) => (last, Some(Action::MoveReplicas(Box::new(moves)))),
            ReassignmentPlan::Finished(status) => (Some(status), None),
            ReassignmentPlan::Drained(status) => {
                // A node with both roles must also lose its vote before it's removed.
                let free = progress.state.leaving.difference(&progress.state.retiring);
                let free: BTreeSet<i32> = free.copied().collect();
                (Some(status), (!free.is_empty()).then_some(Action::ReleaseBrokers(free)))
            }
        };
        cache.rebalance = status;
        Ok(action)
    }
}

fn metadata_version(kafka: &KafkaSnapshot) -> Option<i16> {
    kafka.features.as_ref()?.finalized.get(METADATA).copied()
}

/// Kafka's own topics that need the cluster's replication factor. They keep more replicas than that as long as the resource has
/// the brokers for them.
fn internal_factors(cluster: &Cluster, kafka: &KafkaSnapshot, is_shrinking: bool) -> BTreeMap<String, usize> {
    let (Ok(wanted), Ok(brokers)) = (
        usize::try_from(cluster.replication_factor),
        usize::try_from(cluster.brokers()),
    ) else {
        return BTreeMap::new();
    };
    let partitions = kafka.partitions.iter().flat_map(|view| &view.partitions);
    let differing = partitions.filter(|one| {
        is_internal(&one.topic) && (one.replicas.len() < wanted || (is_shrinking && one.replicas.len() > brokers))
    });
    differing.map(|one| (one.topic.clone(), wanted)).collect()
}

/// Topics whose replication factor differs from their KafkaTopic, with the wanted factor. KafkaTopics that are invalid
/// or being deleted are left out.
fn changed_replication_factors(reconcile: &KafkaReconcile<'_>, kafka: &KafkaSnapshot) -> BTreeMap<String, usize> {
    let key = names::cluster_key(&reconcile.cluster.names);
    let selection = reconcile.context.stores.select_topics(&key);
    let topics = selection.objects;
    let named = |topic: &Arc<KafkaTopic>| {
        topic.spec.replication_factor.is_some()
            && !topic::is_deleted(topic)
            && (selection.completeness != Completeness::Unknown || topic::was_applied(topic))
    };
    if !topics.iter().any(named) {
        return BTreeMap::new();
    }
    let owners = topic::owners(&topics);
    let mut snapshot = TopicsSnapshot::default();
    snapshot.take_in(kafka.partitions.iter().flat_map(|view| &view.partitions), kafka.at);
    let wanted = topics.iter().filter(|topic| named(topic)).filter_map(|topic| {
        topic::rejection(topic, reconcile.cluster, &owners)
            .is_none()
            .then_some(())?;
        let name = topic::name_of(topic);
        let found = snapshot.topics.get(&name)?;
        if topic::fewer_partitions(topic, found).is_some() {
            return None;
        }
        let factor = topic::other_factor(topic, found)?;
        Some((name, usize::try_from(factor).ok()?))
    });
    wanted.collect()
}
