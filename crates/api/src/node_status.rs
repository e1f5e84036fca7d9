//! One Kafka node in the status of a cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NodeStatus {
    /// Node id.
    pub id: i32,
    /// Pool of the node.
    pub pool: String,
    /// `Controller`, `Broker` or `Controller,Broker`.
    pub roles: String,
    /// Failure domain of the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rack: Option<String>,
    /// Name of the pod.
    pub pod: String,
    /// `Missing`, `Pending`, `Starting`, `Running`, `Fenced`, `Failing`, `Stopped` or `Hibernated`.
    #[schemars(with = "String")]
    pub phase: NodePhase,
    /// Why the phase isn't `Running`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// For programs, if the node doesn't start: `Unschedulable`, `KubernetesNodeLost`, `VolumeFull`, `RecordsAtRisk`,
    /// `BrokerAbsent` or `QuorumRecovering`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub reason: Option<NodeReason>,
    /// The broker is being decommissioned.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leaving: bool,
    /// Hash of the configuration that the pod runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// Why the pod must restart. Empty if it runs what the resource asks for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending_reasons: Vec<String>,
    /// Volumes of the node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<VolumeStatus>,
    /// The load of a broker. 100 is its fair share.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub load: Option<LoadPercent>,
}

/// Percent of a fair share, in steps of 5. A load is absent while it is unknown, or too small to balance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoadPercent {
    /// Bytes of replicas. A broker's share follows from the size of its volumes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<i32>,
    /// Bytes from producers and from other brokers, in the last hour.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_in: Option<i32>,
    /// Bytes to consumers and to other brokers, in the last hour.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_out: Option<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeStatus {
    /// Name of the volume.
    pub name: String,
    /// How full it is, in percent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub used_percent: Option<i32>,
    /// Its present size, as Kubernetes reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
pub enum NodePhase {
    Missing,
    Pending,
    Starting,
    Running,
    Fenced,
    Failing,
    Stopped,
    Hibernated,
    /// A phase of another version of the operator.
    #[default]
    #[serde(other)]
    Unknown,
}

/// Why a node doesn't start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeReason {
    /// No Kubernetes node can take the pod.
    Unschedulable,
    /// The pod's Kubernetes node doesn't answer.
    KubernetesNodeLost,
    VolumeFull,
    /// Other replicas could lose records.
    RecordsAtRisk,
    /// After a crash, another broker may have more records, and doesn't answer.
    BrokerAbsent,
    QuorumRecovering,
    /// A reason of another version of the operator.
    #[serde(other)]
    Unknown,
}

impl NodeStatus {
    pub fn is_broker(&self) -> bool {
        self.roles.contains("Broker")
    }

    pub fn is_controller(&self) -> bool {
        self.roles.contains("Controller")
    }
}
