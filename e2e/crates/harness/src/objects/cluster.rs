//! The status of a ProductionKafka.

use super::resource::Resource;
use serde::Deserialize;

pub type Cluster = Resource<ClusterStatus>;

impl Cluster {
    /// What "settled" means in all suites: the status is of the current generation, no restart or other change is pending,
    /// and the conditions Ready and FullyReplicated are true.
    pub fn is_settled(&self) -> bool {
        self.is_rolled_out() && self.holds("FullyReplicated")
    }

    /// Also checks that the spec is the one that the test has written.
    pub fn is_settled_at(&self, generation: i64) -> bool {
        self.metadata.generation == Some(generation) && self.is_settled()
    }

    /// Like [`Cluster::is_settled`], but replicas may still be catching up.
    pub fn is_rolled_out(&self) -> bool {
        self.is_current() && self.status.rollout.is_none() && self.holds("Ready") && !self.holds("Reconciling")
    }

    /// Whether the operator itself reports that it has nothing to do for the current generation.
    pub fn has_nothing_to_do(&self) -> bool {
        self.is_current() && self.status.cause.as_deref() == Some("Settled")
    }
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ClusterStatus {
    /// Ready and desired brokers, for example `2/3`.
    pub brokers: Option<String>,
    pub capacity: Option<Capacity>,
    pub cause: Option<String>,
    pub cluster_id: Option<String>,
    pub exceptions: Option<Vec<Exception>>,
    pub kafka_version: Option<String>,
    pub listeners: Vec<Listener>,
    pub metadata_version: Option<i64>,
    pub nodes: Vec<Node>,
    pub quorum: Option<Quorum>,
    pub rebalance: Option<Rebalance>,
    pub replication: Option<Replication>,
    pub rollout: Option<Rollout>,
}

impl ClusterStatus {
    pub fn node(&self, id: i64) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Whether the message of any node contains `text`.
    pub fn has_node_message(&self, text: &str) -> bool {
        let mut messages = self.nodes.iter().filter_map(|node| node.message.as_deref());
        messages.any(|message| message.contains(text))
    }

    pub fn active_controller(&self) -> Option<i64> {
        self.quorum.as_ref()?.leader_id
    }

    /// Empty if no quorum is reported.
    pub fn voters(&self) -> &[Voter] {
        self.quorum.as_ref().map_or_default(|quorum| quorum.voters.as_slice())
    }

    /// Empty if no quorum is reported.
    pub fn survivors(&self) -> &[Survivor] {
        self.quorum
            .as_ref()
            .map_or_default(|quorum| quorum.survivors.as_slice())
    }

    pub fn rollout_phase(&self) -> Option<&str> {
        self.rollout.as_ref().map(|rollout| rollout.phase.as_str())
    }

    /// Empty without a rollout.
    pub fn rollout_blocked_by(&self) -> &[String] {
        self.rollout
            .as_ref()
            .map_or_default(|rollout| rollout.blocked_by.as_slice())
    }

    /// Empty without a rebalance.
    pub fn rebalance_blocked_by(&self) -> &[String] {
        self.rebalance
            .as_ref()
            .map_or_default(|rebalance| rebalance.blocked_by.as_slice())
    }

    pub fn finished_rebalance(&self) -> Option<&Rebalance> {
        self.rebalance
            .as_ref()
            .filter(|rebalance| rebalance.phase == "Finished")
    }
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Capacity {
    pub fullest_percent: Option<i64>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Exception {
    pub connections: Option<i64>,
    pub last_used: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Listener {
    pub name: String,
    pub bootstrap_servers: String,
    pub certificate_authority: String,
}

#[derive(Debug, Deserialize)]
pub struct Node {
    pub id: i64,
    pub pod: String,
    pub roles: String,
    pub rack: Option<String>,
    pub message: Option<String>,
    #[serde(default)]
    pub volumes: Vec<NodeVolume>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeVolume {
    pub used_percent: Option<i64>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Quorum {
    pub leader_id: Option<i64>,
    #[serde(default)]
    pub voters: Vec<Voter>,
    #[serde(default)]
    pub survivors: Vec<Survivor>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Voter {
    pub id: i64,
    pub directory_id: String,
}

/// The metadata log of a controller, while there is no active controller.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Survivor {
    pub id: i64,
    pub epoch: i64,
    pub log_end_offset: i64,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rebalance {
    pub phase: String,
    #[serde(default)]
    pub blocked_by: Vec<String>,
    pub leaving: Option<Vec<i64>>,
}

#[derive(Debug, Deserialize)]
pub struct Replication {
    pub partitions: i64,
    pub offline: i64,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rollout {
    pub phase: String,
    #[serde(default)]
    pub blocked_by: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn cluster(true_conditions: &[&str], patch: &Value) -> Cluster {
        let conditions = true_conditions
            .iter()
            .map(|kind| json!({"type": kind, "status": "True"}));
        let mut status = json!({"observedGeneration": 2, "conditions": conditions.collect::<Value>()});
        json_patch::merge(&mut status, patch);

        let metadata = json!({"name": "a", "uid": "1", "generation": 2, "creationTimestamp": "2026-01-01T00:00:00Z"});
        serde_json::from_value(json!({"kind": "ProductionKafka", "metadata": metadata, "status": status})).unwrap()
    }

    #[test]
    fn a_settled_cluster_is_current_ready_and_replicated_and_has_nothing_pending() {
        let healthy = ["Ready", "FullyReplicated"];
        assert!(cluster(&healthy, &json!({})).is_settled_at(2));
        assert!(!cluster(&healthy, &json!({})).is_settled_at(1));

        for unsettled in [
            cluster(&healthy, &json!({"observedGeneration": 1})),
            cluster(&healthy, &json!({"rollout": {"phase": "Paused"}})),
            cluster(&["Ready", "FullyReplicated", "Reconciling"], &json!({})),
            cluster(&["Ready"], &json!({})),
            cluster(&["FullyReplicated"], &json!({})),
        ] {
            assert!(!unsettled.is_settled(), "{unsettled}");
        }
    }
}
