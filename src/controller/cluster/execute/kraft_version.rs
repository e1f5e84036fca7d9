//! Turns a static quorum into a dynamic one when a user requests it. The voters of a static quorum are listed in the
//! configuration (`controller.quorum.voters`, `kraft.version` 0). Kafka 4.1 and later support this change, and it can't
//! be undone (KIP-853).
//!
//! | Step                                                             | If it's repeated             |
//! |------------------------------------------------------------------|------------------------------|
//! | raise `kraft.version` to 1, after Kafka has validated it         | rejected or observed as done |
//! | remove the list once Kafka knows the directory ids of all voters | not done again               |
//! | restart the nodes without the list, in a normal rolling update   |                              |
//!
//! While the quorum is static, its voters aren't changed. It must not raise the level while a controller is down, is
//! behind, or runs another configuration than it should.

use super::state_change::{StateChange, StateReason};
use super::voters::KRAFT;
use crate::api::ProductionKafka;
use crate::controller::cluster::snapshot::kafka::{FETCH_TIMEOUT_MS, KafkaSnapshot};
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::KafkaAdmin;
use crate::kafka::features::{FeatureChange, FeatureUpgrade};
use crate::kafka::views::QuorumView;
use crate::model::{Cluster, ClusterState};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use kube::ResourceExt;
use std::collections::BTreeMap;

/// Annotation that requests a dynamic quorum. Its value doesn't matter.
const ANNOTATION: &str = "productionkafka.dev/dynamic-quorum";
/// Directory id that Kafka reports for a voter whose volume it doesn't know: 16 zero bytes as base64url.
const UNKNOWN: &str = "AAAAAAAAAAAAAAAAAAAAAA";

/// Whether a user has requested a dynamic quorum.
pub fn is_requested(resource: &ProductionKafka) -> bool {
    resource.annotations().contains_key(ANNOTATION)
}

/// The quorum of one cluster, and what the next step depends on.
pub struct StaticQuorum<'a> {
    pub cluster: &'a Cluster,
    pub pods: &'a [KafkaPod],
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    pub kafka: &'a KafkaSnapshot,
    pub asked: bool,
}

/// The next step.
pub enum DynamicQuorumPlan {
    /// Nobody asks for a dynamic quorum.
    Nothing,
    Wait(String),
    /// Raise `kraft.version`.
    Raise,
    /// The quorum is dynamic, so the nodes need no list of voters.
    RemoveList(StateChange),
}

impl StaticQuorum<'_> {
    /// Returns what comes next or has to happen first.
    pub fn plan(&self, state: &ClusterState) -> DynamicQuorumPlan {
        let (Some(quorum), Some(features)) = (&self.kafka.quorum, &self.kafka.features) else {
            return if self.asked {
                DynamicQuorumPlan::Wait("wait: no controller answers".to_owned())
            } else {
                DynamicQuorumPlan::Nothing
            };
        };
        if features.finalized.get(KRAFT).is_some_and(|level| *level >= 1) {
            return ended(state, quorum);
        }
        if !self.asked {
            return DynamicQuorumPlan::Nothing;
        }
        match self.waits(state, quorum) {
            Some(why) => DynamicQuorumPlan::Wait(format!("wait: the quorum becomes dynamic once {why}")),
            None => DynamicQuorumPlan::Raise,
        }
    }

    /// Returns what has to happen before the level can be raised.
    fn waits(&self, state: &ClusterState, quorum: &QuorumView) -> Option<String> {
        for node in self.cluster.nodes(state) {
            let pod = self.pods.iter().find(|pod| pod.name == node.names.pod);
            let wanted = self.revisions.get(&node.names.stateful_set);
            if !pod.is_some_and(|pod| pod.runs(wanted)) {
                return Some(format!("node {} runs as the resource asks", node.id));
            }
        }
        let behind = |voter: &&crate::kafka::views::ReplicaState| {
            Some(voter.id) != quorum.leader_id && !quorum.is_caught_up(voter, FETCH_TIMEOUT_MS)
        };
        let behind = quorum.voters.iter().find(behind);
        behind.map(|voter| format!("controller {} is caught up", voter.id))
    }
}

/// Removes the static list of voters, unless Kafka doesn't know the volume of a voter yet.
fn ended(state: &ClusterState, quorum: &QuorumView) -> DynamicQuorumPlan {
    if let Some(voter) = quorum.voters.iter().find(|voter| voter.directory_id == UNKNOWN) {
        let why = format!("wait: Kafka doesn't know the disk of controller {} yet", voter.id);
        return DynamicQuorumPlan::Wait(why);
    }
    DynamicQuorumPlan::RemoveList(without_list(state))
}

/// The cluster state in which the nodes have no list of voters.
pub fn without_list(state: &ClusterState) -> StateChange {
    let mut next = state.clone();
    next.static_voters.clear();
    let why = StateReason::VoterListRemoved;
    StateChange::new(next, why)
}

/// Raises `kraft.version` to 1. Returns what comes next, for the status.
pub async fn raise(cluster: &Cluster, admin: &dyn KafkaAdmin) -> Result<String, ReconcileError> {
    let change = FeatureChange {
        feature: KRAFT.to_owned(),
        level: 1,
        upgrade: FeatureUpgrade::Upgrade,
    };
    for validate_only in [true, false] {
        let asked = admin.update_features(vec![change.clone()], validate_only).await;
        let outcomes = asked.map_err(in_kafka("make the quorum dynamic"))?;
        if let Some(words) = outcomes.into_values().find_map(Result::err) {
            return Ok(format!("retry: Kafka doesn't make the quorum dynamic: {words}"));
        }
    }
    tracing::info!(cluster = %cluster.names.cluster, "the quorum was made dynamic");
    Ok("go on: the quorum becomes dynamic".to_owned())
}
