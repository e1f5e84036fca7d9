//! What a broker's pod and the operator tell each other about the check before each start of Kafka.

use super::cluster::Cluster;
use super::state::cluster_state::ClusterState;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// Key in the ConfigMap that all brokers mount.
pub const FILE: &str = "start-check.json";

/// The container ends once with this code (`EX_TEMPFAIL`), so that the pod's status says why Kafka doesn't start.
pub const BLOCKED_EXIT_CODE: u8 = 75;
/// The last line of its termination message has the [`StartBlock`] as JSON after this text.
pub const BLOCK_PREFIX: &str = "blocked by: ";

/// Annotation of a pod that lets its broker start once although other replicas may lose records. Its value is `true` or a
/// time, and a new value counts again.
pub const ACCEPT_DATA_LOSS: &str = "productionkafka.dev/accept-data-loss";

/// Why the check doesn't let Kafka start. A pod outlives the operator that has created it, so the JSON must stay readable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StartBlock {
    /// With the log directory.
    VolumeFull(PathBuf),
    /// Other replicas could lose records.
    RecordsAtRisk,
    /// After a crash, another broker may have more records, and doesn't answer.
    BrokerAbsent,
    QuorumRecovering,
}

impl StartBlock {
    /// The text with which the container ends: the message for people, and then the reason for the operator.
    pub fn report(&self, message: &str) -> String {
        format!("{message}\n{BLOCK_PREFIX}{}", serde_json::json!(self))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct StartCheck {
    pub cluster: String,
    pub namespace: String,
    /// Host names of all brokers.
    pub brokers: BTreeMap<i32, String>,
    /// For brokers with added volumes, the index of the first one. Those are empty without a loss.
    pub added_volumes: BTreeMap<i32, usize>,
    pub recreated_claims: BTreeSet<i32>,
    pub loss_accepted: BTreeSet<i32>,
    /// Brokers whose records were abandoned in a recovery of the quorum.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub abandoned: BTreeSet<i32>,
}

impl StartCheck {
    /// `None` until a broker has been ready: before that, there are no records to protect.
    pub fn of(cluster: &Cluster, state: &ClusterState) -> Option<Self> {
        let observed = &state.observed;
        if observed.served_claims.is_empty() {
            return None;
        }

        let mut check = Self {
            cluster: cluster.names.cluster.clone(),
            namespace: cluster.names.namespace.clone(),
            recreated_claims: observed.recreated_claims.clone(),
            loss_accepted: observed.loss_accepted.clone(),
            abandoned: observed.abandoned_brokers.clone(),
            ..Self::default()
        };
        for node in cluster.nodes(state).into_iter().filter(|node| node.roles.broker) {
            let served = observed.served_claims.get(&node.id).map_or(0, Vec::len);
            if served < node.disks.len() {
                check.added_volumes.insert(node.id, served);
            }
            check.brokers.insert(node.id, node.names.host);
        }
        Some(check)
    }

    /// Whether the broker has another one to compare its logs with, and must do so.
    pub fn applies_to(&self, broker: i32) -> bool {
        self.brokers.contains_key(&broker) && self.brokers.len() > 1 && !self.loss_accepted.contains(&broker)
    }

    /// Leaves out new and abandoned brokers, whose pods may not even have a Kubernetes node yet.
    pub fn brokers_with_records(&self) -> BTreeSet<i32> {
        let ids = self.brokers.keys().copied();
        ids.filter(|broker| self.has_used(*broker, 0) && !self.abandoned.contains(broker))
            .collect()
    }

    /// Whether the broker has served with a volume at this index.
    pub fn has_used(&self, broker: i32, volume: usize) -> bool {
        self.added_volumes.get(&broker).is_none_or(|first| volume < *first)
    }
}
