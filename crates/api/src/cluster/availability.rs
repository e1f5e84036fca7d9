//! How available: replication, racks, what may be unavailable at once.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Replication and placement. With the defaults, no acknowledged write is lost when one broker is lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("self.minInSyncReplicas <= self.replicationFactor", "minInSyncReplicas can't be above replicationFactor: no write could ever be acknowledged")
)]
#[serde(rename_all = "camelCase")]
pub struct HighAvailability {
    /// `default.replication.factor`, and the replication factor of all internal topics.
    #[serde(default = "three")]
    #[schemars(range(min = 1, max = 7))]
    pub replication_factor: i32,
    /// `min.insync.replicas` of the cluster. Topics can have their own.
    #[serde(default = "two")]
    #[schemars(range(min = 1, max = 7))]
    pub min_in_sync_replicas: i32,
    /// Failure domains. If set, the operator spreads nodes over them, and each broker gets its `broker.rack`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rack: Option<Rack>,
    /// How many brokers of one rack may restart at the same time, if every partition keeps its minimum of in-sync replicas.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 100))]
    pub max_unavailable: i32,
    /// `unclean.leader.election.enable`. It can only be false, because it would lose acknowledged writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unclean_leader_election: bool,
}

impl Default for HighAvailability {
    fn default() -> Self {
        Self {
            replication_factor: three(),
            min_in_sync_replicas: two(),
            rack: None,
            max_unavailable: one(),
            unclean_leader_election: false,
        }
    }
}

/// Where nodes may run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Rack {
    /// Label of Kubernetes nodes that names the failure domain, for example `topology.kubernetes.io/zone`.
    #[schemars(length(min = 1, max = 253))]
    pub topology_key: String,
    /// Failure domains to use, in this order. Default: those of the Kubernetes nodes that exist when the cluster is created.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(min = 1, max = 63)))]
    pub zones: Vec<String>,
}

const fn one() -> i32 {
    1
}

const fn two() -> i32 {
    2
}

const fn three() -> i32 {
    3
}
