//! The part of the cluster state that the operator has observed, and that safety depends on. A status or a cache can be
//! lost after one failed request, and neither outlives the resource.
//!
//! It has a key of its own in the ConfigMap, so that an earlier version of the operator can still read the rest.

use super::former_places::FormerPlaces;
use crate::model::disks::throttled_writes::WriteLimit;
pub use crate::model::disks::volume_id::VolumeId;
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::quantities::parse_bytes;
use crate::model::{NodeVolume, Pool};
use jiff::Timestamp;
use productionkafka_api::PodTemplate;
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
    /// The revisions that pods have kept over an upgrade of the operator, by node.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub carried_revisions: BTreeMap<i32, CarriedRevision>,
    /// The listeners that clients may use.
    pub listeners: ListenerRecords,
    /// The PVCs with which each broker was last ready.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub served_claims: BTreeMap<i32, Vec<ServedClaim>>,
    /// Brokers with a PVC that was created again since then, empty or from a snapshot.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub recreated_claims: BTreeSet<i32>,
    /// Brokers that got such a PVC, until the status says whether their partitions have lost records.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unchecked_brokers: BTreeSet<i32>,
    /// Brokers that a recovery of the quorum has given empty volumes, until they are ready.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub abandoned_brokers: BTreeSet<i32>,
    /// The unclean leader elections before this offset of the metadata log were reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub elections_checked_until: Option<i64>,
    /// Brokers that a user has allowed to start although other replicas may lose records.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub loss_accepted: BTreeSet<i32>,
    /// Such consents whose broker has been ready since. The operator may not change pods, so their annotation stays.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub used_consents: BTreeMap<i32, String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub grown_volumes: GrownVolumes,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub daily_samples: DailySamples,
    #[serde(flatten)]
    pub writes: WriteLimit,
    /// Only with `capacity.rebalance`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub automatic_rebalance: Option<AutomaticRebalance>,
    /// The last request for a rebalance that was carried out. Its annotation may stay in Git for a new resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answered_rebalance: Option<Timestamp>,
    /// Nodes of `maintenance.outOfService` whose stop has passed the checks.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub stopped_nodes: BTreeSet<i32>,
    /// What brokers get back when they return to service.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub former_places: BTreeMap<i32, FormerPlaces>,
    /// The brokers' settings that keep more than Kafka's defaults. A resource that adopts the cluster must write them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub long_retention: BTreeMap<String, String>,
    /// Present once every node has started with tiered storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tiered_storage: Option<TieredStorageState>,
    /// What the pods beside Kafka inherit: that part of the last pod template with which a broker has run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broker_template: Option<PodTemplate>,
}

impl ObservedState {
    pub fn grown_volume(&self, pool: &Pool, index: usize) -> Option<&GrownVolume> {
        self.grown_volumes.get(&pool.name)?.get(&index)
    }

    /// The size that this volume of each node of the pool should have: that of the spec, unless it has grown beyond it.
    pub fn volume_size<'a>(&'a self, pool: &'a Pool, index: usize) -> Option<&'a str> {
        let in_spec = pool.volumes.get(index)?.size.as_str();
        let grown = self.grown_volume(pool, index).map(|grown| grown.size.as_str());
        Some(
            grown
                .filter(|grown| parse_bytes(grown) > parse_bytes(in_spec))
                .unwrap_or(in_spec),
        )
    }

    /// Bytes of all volumes of one node of the pool.
    pub fn size_of_volumes(&self, pool: &Pool) -> u64 {
        let sizes = (0..pool.volumes.len()).filter_map(|index| parse_bytes(self.volume_size(pool, index)?));
        sizes.fold(0, u64::saturating_add)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutomaticRebalance {
    /// The number of volumes of each broker that isn't new.
    pub volumes: BTreeMap<i32, usize>,
    /// When the operator last decided to rebalance. It counts like the time in the annotation.
    pub requested: Option<Timestamp>,
}

/// While there is a tiered topic, no broker starts without tiered storage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TieredStorageState {
    /// The first tiered topic by name.
    pub topic: Option<String>,
    /// `None` until the brokers have reported their segments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uploaded: Option<UploadedSegments>,
}

/// What the bucket of tiered storage has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum UploadedSegments {
    Nothing,
    /// The volumes have all of them, too. Kafka then never reads the bucket, so no read can test it.
    AlsoLocal,
    /// At least one of them is only in the bucket.
    OnlyRemote,
}

/// The size in bytes at which all topics would level off, by day since 1970.
pub type DailySamples = BTreeMap<i64, u64>;

/// By name of the pool and position of the volume.
pub type GrownVolumes = BTreeMap<String, BTreeMap<usize, GrownVolume>>;

/// The last size that the operator has chosen for a volume with `maxSize`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrownVolume {
    pub size: String,
    pub at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServedClaim {
    pub generation: u32,
    /// Only the end of the uid, so that the ConfigMap has room for thousands.
    pub uid: String,
}

/// The revision that another version of the operator gave to what this one renders with `hash`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CarriedRevision {
    pub hash: String,
    pub revision: String,
}

/// A rolling update that has halted, until its node is healthy again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Halt {
    /// Uid of the resource. A new resource starts all nodes from its own spec.
    pub resource: String,
    pub node: i32,
}
