//! The part of the cluster state that the operator has observed, and that safety depends on. A status or a cache can be
//! lost after one failed request, and neither outlives the resource.
//!
//! It has a key of its own in the ConfigMap, so that an earlier version of the operator can still read the rest.

use super::NodeVolume;
use super::listener_changes::ListenerRecords;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Key in the ConfigMap of the cluster state.
pub const KEY: &str = "observed.json";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ObservedState {
    /// The highest `metadata.version` that Kafka has reported, or was asked to finalize.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata_version: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// The volumes with which each node has run last. They have its data, also while others are assigned to it.
    pub volumes_in_use: BTreeMap<i32, Vec<NodeVolume>>,
    /// The listeners that clients may use.
    pub listeners: ListenerRecords,
    /// The PVCs with which each broker was last ready.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub served_claims: BTreeMap<i32, Vec<ServedClaim>>,
    /// Brokers with a PVC that was created again since then, empty or from a snapshot.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub recreated_claims: BTreeSet<i32>,
    /// Brokers that a user has allowed to start although other replicas may lose records.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub loss_accepted: BTreeSet<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServedClaim {
    pub generation: u32,
    /// Only the end of the uid, so that the ConfigMap has room for thousands.
    pub uid: String,
}

/// A rolling update that has halted, until its node is healthy again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Halt {
    /// Uid of the resource. A new resource starts all nodes from its own spec.
    pub resource: String,
    pub node: i32,
}
