//! The status of a cluster that is hibernated or on its way there. A hibernated cluster is as the resource asks, so
//! it's `Ready`: Flux, Argo CD and `helm --wait` would report a failure otherwise. The reason says that nothing runs.

use super::verdict::Verdict;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::hibernation::Stage;
use productionkafka_api::{
    ConditionStatus, ConditionType, NodePhase, NodeStatus, ProductionKafka, ProductionKafkaStatus,
};

/// Conditions that stay as they were when Kafka ran.
const KEPT_CONDITIONS: [ConditionType; 2] = [ConditionType::CapacitySufficient, ConditionType::Upgradeable];

/// `now`: what could be observed without Kafka. What only Kafka knows, such as its feature levels, is taken from the
/// last status.
pub fn status(
    input: &ClusterInput,
    mut now: ProductionKafkaStatus,
    notices: &mut Vec<Notice>,
) -> ProductionKafkaStatus {
    let old = input.status().cloned().unwrap_or_default();
    let notice = match input.snapshot.hibernation {
        Stage::Hibernated => Cause::Hibernated.with("set spec.maintenance.hibernated to false to start Kafka"),
        Stage::StoppingControllers => Cause::Hibernating.with("the controllers are stopping"),
        _ => Cause::Hibernating.with("the brokers are stopping, then the controllers"),
    };

    let reason = notice.cause.reason();
    Verdict::yes(reason, "no Kafka pod runs, as the resource asks; all data is kept")
        .set(&mut now, ConditionType::Ready);
    for kind in [ConditionType::QuorumHealthy, ConditionType::FullyReplicated] {
        Verdict::new(ConditionStatus::Unknown, reason, &notice.message).set(&mut now, kind);
    }
    for condition in now
        .conditions
        .iter_mut()
        .filter(|condition| condition.is_any(&KEPT_CONDITIONS))
    {
        if let Some(old) = old.conditions.iter().find(|old| old.kind == condition.kind) {
            condition.clone_from(old);
        }
    }

    notices.push(notice);
    let lost = &input.snapshot.volumes.lost;
    if !lost.is_empty() {
        let names: Vec<&str> = lost.iter().take(5).map(String::as_str).collect();
        notices.push(Cause::VolumesLost.with(format!(
            "PVCs were deleted while the cluster is hibernated ({} in all): {}; restore them under these names before \
             you start the cluster, or their nodes start with empty volumes",
            lost.len(),
            names.join(", ")
        )));
    }

    ProductionKafkaStatus {
        observed_generation: now.observed_generation,
        cluster_id: now.cluster_id,
        brokers: now.brokers,
        nodes: now.nodes.into_iter().map(|node| resting(node, &old.nodes)).collect(),
        listeners: now.listeners,
        certificate_problems: now.certificate_problems,
        conditions: now.conditions,
        quorum: None,
        replication: None,
        // The other nodes keep their revision while one of them tries a new one.
        rollout: old.rollout.filter(|rollout| rollout.canary),
        broker_load: None,
        probe: None,
        lagging_groups: Vec::new(),
        not_ready: None,
        ..old
    }
}

/// `Hibernating` or `Hibernated`, also if `status.cause` names something more urgent, such as an invalid spec.
pub fn hibernation_notice(resource: &ProductionKafka, status: &ProductionKafkaStatus) -> Option<Notice> {
    if !resource.spec.maintenance.hibernated {
        return None;
    }

    let mut conditions = status.conditions.iter();
    let quorum = conditions.find(|condition| condition.is(ConditionType::QuorumHealthy))?;
    let cause: Cause = quorum.reason.parse().ok()?;
    matches!(cause, Cause::Hibernating | Cause::Hibernated).then(|| cause.with(&quorum.message))
}

fn resting(mut node: NodeStatus, before: &[NodeStatus]) -> NodeStatus {
    if node.phase == NodePhase::Missing {
        node.phase = NodePhase::Hibernated;
        node.message = None;
    }
    if let Some(before) = before.iter().find(|before| before.id == node.id) {
        node.volumes.clone_from(&before.volumes);
    }
    node
}
