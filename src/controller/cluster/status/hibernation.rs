//! The status of a cluster that is hibernated or on its way there. A hibernated cluster is as the resource asks, so it's
//! `Ready`: Flux, Argo CD and `helm --wait` would report a failure otherwise. The reason says that nothing runs.

use crate::api::conditions::{condition, merge};
use crate::api::{Condition, ConditionStatus, ConditionType, NodeStatus, ProductionKafkaStatus};
use crate::planner::hibernation::Stage;
use std::collections::BTreeSet;

/// Reason of the conditions while pods stop.
pub const HIBERNATING: &str = "Hibernating";
/// Reason of the conditions, and phase of the nodes, once all pods have stopped.
pub const HIBERNATED: &str = "Hibernated";
/// Conditions that can't be determined while Kafka doesn't run.
const UNKNOWN: [ConditionType; 2] = [ConditionType::QuorumHealthy, ConditionType::FullyReplicated];
/// Conditions that stay as they were when Kafka ran.
const KEPT: [ConditionType; 2] = [ConditionType::CapacitySufficient, ConditionType::Upgradeable];

/// Returns the status. `now`: what could be observed without Kafka; `old`: the last status. What only Kafka knows, such as
/// its feature levels, is taken from there.
pub fn hibernated(
    stage: &Stage,
    generation: i64,
    now: ProductionKafkaStatus,
    old: Option<&ProductionKafkaStatus>,
    at: jiff::Timestamp,
) -> ProductionKafkaStatus {
    let old = old.cloned().unwrap_or_default();
    let is_done = *stage == Stage::Hibernated;
    let (reason, message) = match stage {
        Stage::Hibernated => (HIBERNATED, "no Kafka pod runs, as the resource asks; all data is kept"),
        Stage::StoppingControllers => (HIBERNATING, "the controllers are stopping"),
        _ => (HIBERNATING, "the brokers are stopping, then the controllers"),
    };
    let (yes, no) = (ConditionStatus::True, ConditionStatus::False);
    let (ready, reconciling) = if is_done { (yes, no) } else { (no, yes) };
    let of = |kind, status| condition(kind, status, reason, message, Some(generation));
    let mut new = vec![
        of(ConditionType::Ready, ready),
        of(ConditionType::Reconciling, reconciling),
    ];
    new.extend(UNKNOWN.map(|kind| of(kind, ConditionStatus::Unknown)));
    let mut conditions = merge(Some(&old.conditions), new, at);
    let kept = old.conditions.iter().filter(|condition| condition.is_any(&KEPT));
    conditions.extend(kept.cloned());
    let is_missing = |all: &[Condition], kind: &str| all.iter().all(|condition| condition.kind != kind);
    for condition in now.conditions {
        if is_missing(&conditions, &condition.kind) {
            conditions.push(condition);
        }
    }
    let next = if is_done {
        "hibernated: set spec.maintenance.hibernated to false to start Kafka".to_owned()
    } else {
        format!("wait: {message}")
    };
    ProductionKafkaStatus {
        observed_generation: now.observed_generation,
        cluster_id: now.cluster_id,
        brokers: now.brokers,
        nodes: now.nodes.into_iter().map(|node| resting(node, &old.nodes)).collect(),
        listeners: now.listeners,
        conditions,
        next_action: Some(next),
        quorum: None,
        replication: None,
        // The other nodes keep their revision while one of them tries a new one.
        rollout: old.rollout.filter(|rollout| rollout.canary),
        ..old
    }
}

/// When the pods began to stop, if that is the status of a cluster that hibernates.
pub fn stopped_since(status: &ProductionKafkaStatus) -> Option<jiff::Timestamp> {
    let quorum = status
        .conditions
        .iter()
        .find(|one| one.is(ConditionType::QuorumHealthy))?;
    let is_resting = [HIBERNATING, HIBERNATED].contains(&quorum.reason.as_str());
    quorum.last_transition_time.parse().ok().filter(|_| is_resting)
}

/// Adds to the status of a hibernated cluster that these PVCs were deleted.
pub fn with_lost_volumes(
    mut status: ProductionKafkaStatus,
    lost: &BTreeSet<String>,
    old: Option<&ProductionKafkaStatus>,
    at: jiff::Timestamp,
) -> ProductionKafkaStatus {
    if lost.is_empty() {
        return status;
    }
    let names: Vec<&str> = lost.iter().take(5).map(String::as_str).collect();
    let message = format!(
        "PVCs were deleted while the cluster is hibernated ({} in all): {}; restore them under these names before you start \
         the cluster, or their nodes start with empty volumes",
        lost.len(),
        names.join(", ")
    );
    let of = |kind, value| condition(kind, value, "VolumesLost", &message, status.observed_generation);
    let new = vec![
        of(ConditionType::Ready, ConditionStatus::False),
        of(ConditionType::Reconciling, ConditionStatus::False),
        of(ConditionType::Stalled, ConditionStatus::True),
    ];
    let mut conditions = merge(old.map(|old| old.conditions.as_slice()), new, at);
    status
        .conditions
        .retain(|one| conditions.iter().all(|new| new.kind != one.kind));
    conditions.append(&mut status.conditions);
    ProductionKafkaStatus {
        conditions,
        next_action: Some(format!("fix: {message}")),
        ..status
    }
}

fn resting(mut node: NodeStatus, before: &[NodeStatus]) -> NodeStatus {
    if node.phase == "Missing" {
        (node.phase, node.message) = (HIBERNATED.to_owned(), None);
    }
    if let Some(before) = before.iter().find(|before| before.id == node.id) {
        node.volumes.clone_from(&before.volumes);
    }
    node
}
