//! Stops all Kafka pods of a cluster that should hibernate, and starts them again. A stopped node has a StatefulSet
//! without replicas, and keeps its volumes, Secrets and Services. While pods are stopped or stopping, the operator
//! sends Kafka no requests.

use super::cause::Cause;
use super::snapshot::objects::{KubernetesView, ObjectReads, Undecided};
use super::snapshot::pod::KafkaPod;
use super::state::volumes_in_use;
use crate::model::time::age::is_recent;
use crate::model::{Cluster, ClusterState};
use crate::planner::hibernation::{PlannerInput, Stage, stage};
use crate::planner::quorum::SETTLES_AFTER;
use jiff::Timestamp;
use productionkafka_api::{ConditionType, ProductionKafkaStatus};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Decides how far the cluster is on its way into hibernation.
pub(super) fn stage_of(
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
    let brokers = pods.iter().filter(is_broker).count();
    let voting = state.voting.as_ref().and_then(|at| at.parse::<Timestamp>().ok());

    stage(&PlannerInput {
        asked: cluster.maintenance.hibernated,
        brokers,
        controllers: pods.len() - brokers,
        leaving,
        voting: voting.is_some_and(|at| is_recent(at, SETTLES_AFTER, now)),
        recovering: state.recovery.is_some(),
        removing: state.drained.first().copied(),
    })
}

/// The cluster to render: as long as its pods must not stop, it isn't hibernated.
pub(super) fn rendered_as(cluster: Arc<Cluster>, stage: &Stage) -> Arc<Cluster> {
    if !matches!(stage, Stage::Blocked(_)) {
        return cluster;
    }

    let mut running = Cluster::clone(&cluster);
    running.maintenance.hibernated = false;
    Arc::new(running)
}

/// When the pods began to stop, if that is the status of a cluster that hibernates.
pub fn stopped_since(status: &ProductionKafkaStatus) -> Option<jiff::Timestamp> {
    let quorum = status
        .conditions
        .iter()
        .find(|condition| condition.is(ConditionType::QuorumHealthy))?;
    let is_resting = [Cause::Hibernating.reason(), Cause::Hibernated.reason()].contains(&quorum.reason.as_str());
    if !is_resting {
        return None;
    }

    quorum.last_transition_time.parse().ok()
}

/// While no pod needs them, deleted PVCs aren't created again, so that a person can restore them under their names.
pub fn lost_volumes(
    view: KubernetesView<'_>,
    stage: &Stage,
    live: &ObjectReads,
) -> Result<BTreeSet<String>, Undecided> {
    if !stage.is_resting() {
        return Ok(BTreeSet::new());
    }
    volumes_in_use::lost(view, live)
}
