//! The edits that commands send.

use jiff::Timestamp;
use productionkafka_api::{OutOfService, REBALANCE};
use productionkafka_decisions::planner::cluster::certificates::annotations::RENEW;
use productionkafka_decisions::planner::cluster::snapshot::pod_phase::{FORCE, RESTART};
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum Request {
    #[strum(to_string = "restart all nodes")]
    Restart,
    #[strum(to_string = "restart node {0}")]
    RestartNode(i32),
    #[strum(to_string = "restart node {0}, even if partitions become unavailable")]
    ForceRestart(i32),
    #[strum(to_string = "pause restarts until `resume`; a pod that is being replaced still starts")]
    Pause,
    #[strum(to_string = "resume restarts")]
    Resume,
    #[strum(to_string = "stop Kafka until `wake`")]
    Hibernate,
    #[strum(to_string = "start Kafka")]
    Wake,
    #[strum(to_string = "spread the replicas evenly")]
    Rebalance,
    #[strum(to_string = "cancel the rebalance; replicas that have moved stay where they are")]
    CancelRebalance,
    #[strum(to_string = "renew the certificates of client listeners, of the operator and of ACL Jobs")]
    Renew,
    #[strum(to_string = "demote broker {0} until `bring-back`")]
    Demote(i32),
    #[strum(to_string = "stop node {0} until `bring-back`")]
    Stop(i32),
    #[strum(to_string = "stop node {0} until `bring-back`, even if partitions become unavailable")]
    ForceStop(i32),
    #[strum(to_string = "bring node {0} back into service")]
    BringBack(i32),
}

impl Request {
    /// The node whose pod gets the patch instead of the ProductionKafka.
    pub const fn node(self) -> Option<i32> {
        if let Self::RestartNode(id) | Self::ForceRestart(id) = self {
            Some(id)
        } else {
            None
        }
    }

    pub fn patch(self, now: Timestamp) -> Value {
        let annotation = |name: &str| json!({"metadata": {"annotations": {name: now}}});
        let maintenance = |field: &str, value: bool| json!({"spec": {"maintenance": {field: value}}});
        let service = |node: i32, level: Option<OutOfService>| json!({"spec": {"maintenance": {"outOfService": {node.to_string(): level}}}});
        match self {
            Self::Demote(node) => service(node, Some(OutOfService::Demoted)),
            Self::Stop(node) => service(node, Some(OutOfService::Stopped)),
            Self::ForceStop(node) => service(node, Some(OutOfService::ForceStopped)),
            Self::BringBack(node) => service(node, None),
            Self::Restart | Self::RestartNode(_) => annotation(RESTART),
            Self::ForceRestart(_) => json!({"metadata": {"annotations": {RESTART: FORCE}}}),
            Self::Rebalance => annotation(REBALANCE),
            Self::CancelRebalance => json!({"metadata": {"annotations": {REBALANCE: null}}}),
            Self::Renew => annotation(RENEW),
            Self::Pause | Self::Resume => maintenance("paused", self == Self::Pause),
            Self::Hibernate | Self::Wake => maintenance("hibernated", self == Self::Hibernate),
        }
    }
}
