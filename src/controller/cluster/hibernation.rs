//! Stops all Kafka pods of a cluster that should hibernate, and starts them again. A stopped node has a StatefulSet without
//! replicas, and keeps its volumes, Secrets and Services. While pods are stopped or stopping, the operator sends Kafka no
//! requests.

use super::cache::ClusterCache;
use super::execute::feature_levels;
use super::notices::{last_status, with_notices, write};
use super::problems::{Problem, Problems};
use super::reconcile_kafka::{BUSY_INTERVAL, IDLE_INTERVAL, KafkaReconcile, ended};
use super::snapshot::Snapshot;
use super::snapshot::consumer_lag::ConsumerLag;
use super::{metrics, status};
use crate::api::ProductionKafka;
use crate::controller::queue::requeue::Requeue;
use crate::error::ReconcileError;
use crate::model::age::is_recent;
use crate::model::{Cluster, ClusterState};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::hibernation::{PlannerInput, Stage, stage};
use crate::planner::quorum::SETTLES_AFTER;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Decides how far the cluster is on its way into hibernation.
pub fn stage_of(
    cluster: &Cluster,
    state: &ClusterState,
    pods: &[KafkaPod],
    leaving: &BTreeSet<String>,
    now: Timestamp,
) -> Stage {
    let nodes = cluster.nodes(state);
    let is_broker = |pod: &&KafkaPod| {
        let node = nodes.iter().find(|node| node.names.pod == pod.name);
        node.is_some_and(|node| !node.roles.controller)
    };
    let all = pods.iter().filter(|pod| pod.node_id.is_some());
    let brokers = all.clone().filter(is_broker).count();
    let voting = state.voting.as_ref().and_then(|at| at.parse::<Timestamp>().ok());
    stage(&PlannerInput {
        asked: cluster.maintenance.hibernated,
        brokers,
        controllers: all.count() - brokers,
        leaving,
        voting: voting.is_some_and(|at| is_recent(at, SETTLES_AFTER, now)),
        recovering: state.recovery.is_some(),
        removing: state.drained.first().copied(),
    })
}

/// The cluster to render: as long as its pods must not stop, it isn't hibernated.
pub fn rendered_as(cluster: Arc<Cluster>, stage: &Stage) -> Arc<Cluster> {
    if !matches!(stage, Stage::Blocked(_)) {
        return cluster;
    }
    let mut running = Cluster::clone(&cluster);
    running.maintenance.hibernated = false;
    Arc::new(running)
}

/// StatefulSets of controllers that stay as they are until all brokers have stopped, and why.
pub fn held_back(cluster: &Cluster, state: &ClusterState, reached: &Stage) -> BTreeMap<String, String> {
    let nodes = cluster.nodes(state).into_iter();
    let controllers = nodes.filter(|node| *reached == Stage::StoppingBrokers && node.roles.controller);
    let why = || "it stops once all brokers have stopped".to_owned();
    controllers.map(|node| (node.names.stateful_set, why())).collect()
}

/// Takes the time without pods out of the soak of an upgrade, when the cluster starts again.
pub fn resume_soak(resource: &ProductionKafka, cache: &mut ClusterCache, now: Timestamp) {
    let Some(last) = last_status(cache, resource) else {
        return;
    };
    if let (Some(upgrade), Some(stopped)) = (&last.upgrade, status::stopped_since(last)) {
        cache.feature_levels.status = Some(feature_levels::after_hibernation(upgrade, stopped, now));
    }
}

impl KafkaReconcile<'_> {
    /// Ends the reconciliation of a cluster that hibernates, with its status.
    pub async fn rest(
        &self,
        reached: &Stage,
        state: &ClusterState,
        problems: Problems,
        cache: &mut ClusterCache,
    ) -> Result<Requeue, ReconcileError> {
        // Users and topics wait without these two.
        (cache.observed.client, cache.observed.kafka) = (None, None);
        (cache.broker_config, cache.volumes, cache.quorum.next) = (None, None, None);
        (cache.scaling.adoption_blocked, cache.quorum.recovery_refused) = (None, None);
        cache.observed.consumer_lag = ConsumerLag::default();
        metrics::lags(self.context, self.resource, &cache.observed.consumer_lag);
        cache.observed.certificates_until = self.certs.first_end(self.pods);
        let status = self.build_status(state, &Snapshot::default(), None, cache);
        let status = status::hibernated(
            reached,
            self.cluster.generation,
            status,
            last_status(cache, self.resource),
            self.context.now(),
        );
        let last = last_status(cache, self.resource);
        let status = status::with_lost_volumes(status, &cache.observed.lost_pvcs, last, self.context.now());
        cache.status.problem = problems.first().map(Problem::of);
        let status = with_notices(status, self.resource, cache, self.context.now());
        write(self.context, self.resource, cache, status).await?;
        let is_done = *reached == Stage::Hibernated;
        Ok(ended(
            &problems,
            is_done,
            if is_done { IDLE_INTERVAL } else { BUSY_INTERVAL },
            cache,
        ))
    }
}
