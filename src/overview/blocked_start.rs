//! The runbook for a broker whose own check doesn't let it start. It counts before that of the problems which follow.

use super::runbook::Runbook;
use productionkafka_api::{NodeReason, NodeStatus, ProductionKafkaStatus};
use productionkafka_decisions::planner::cluster::cause::Cause;

/// The runbook of the first of these nodes that is blocked.
pub fn runbook<'a>(nodes: impl IntoIterator<Item = &'a NodeStatus>) -> Option<Runbook> {
    nodes.into_iter().find_map(|node| match node.reason? {
        NodeReason::VolumeFull => Some(Runbook::DiskFull),
        NodeReason::RecordsAtRisk => Some(Runbook::LostReplicas),
        NodeReason::BrokerAbsent => Some(Runbook::PowerCut),
        NodeReason::QuorumRecovering => Some(Runbook::QuorumLoss),
        NodeReason::Unschedulable | NodeReason::KubernetesNodeLost | NodeReason::Unknown => None,
    })
}

/// `None` unless the cause may follow from a blocked node.
pub fn runbook_behind(cause: Cause, status: &ProductionKafkaStatus) -> Option<Runbook> {
    match cause {
        Cause::StartBlocked | Cause::NodesFailing => runbook(&status.nodes),
        Cause::NoLeader => runbook(status.nodes.iter().filter(|node| node.is_controller())),
        _ => None,
    }
}
