//! What the operator has observed of a cluster. `controller::cluster::observe` reads it.

pub mod container_status;
pub mod kafka;
pub mod live;
pub mod objects;
pub mod pod;
pub mod pod_phase;
pub(crate) mod remote_read_turns;
pub(crate) mod tiered_operations;
pub mod tiered_storage;
pub mod tiered_work;
pub mod users;
pub mod watched_certificate;

use super::certificates::node_certificates::NodeCertificates;
use super::probe::results::ProbeResults;
use crate::model::ObservedListeners;
use crate::model::disks::encryption_at_rest::VolumeEncryption;
use crate::model::state::observed_state::VolumeId;
use crate::planner::capacity::Usage;
use crate::planner::capacity::rates::PartitionRates;
use crate::planner::connect::writers::WritingConnectors;
use crate::planner::reassignment::load::ClusterLoad;
use crate::planner::rolling_update::Recovery;
use crate::planner::{hibernation, security_controls};
use jiff::Timestamp;
use kafka::KafkaSnapshot;
use pod::KafkaPod;
use productionkafka_kafka_client::groups::lag::GroupLag;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tiered_storage::TieredStorageSnapshot;
use users::UsersReport;
use watched_certificate::WatchedCertificate;

/// What every reconciliation observes. It has no `Default`, so the compiler asks for each field. What wasn't read is
/// `None`: a dry run has neither the operator's earlier readings nor its other reconciliations.
#[derive(Clone)]
pub struct Snapshot {
    /// From the watch cache.
    pub pods: Vec<KafkaPod>,
    /// `None` if no pod has an address.
    pub kafka: Option<Arc<KafkaSnapshot>>,
    /// What the previous reconciliation has observed.
    pub kafka_before: Option<Arc<KafkaSnapshot>>,
    pub addresses: ObservedListeners,
    pub delays: StartupDelays,
    /// Only read while brokers share a Kubernetes node.
    pub eligible_nodes: Option<EligibleNodes>,
    /// How long DNS caches keep an address. Only measured while a pod has a new one.
    pub dns_cache_time: Duration,
    /// The controllers that have reported their log. They're asked while there is no active controller.
    pub log_ends: Option<Vec<ControllerLogEnd>>,
    pub certificates: CertificateSnapshot,
    pub volumes: VolumeSnapshot,
    pub users: Option<UsersReport>,
    /// Only read with `protectDisks`.
    pub writing_connectors: Option<WritingConnectors>,
    pub not_ready: Option<productionkafka_api::NotReadyStatus>,
    /// The names of the resources, by those of their topics.
    pub team_topics_without_spare: BTreeMap<String, String>,
    pub consumer_lag: Option<GroupLags>,
    pub losses: Option<LossCheck>,
    /// `None` while the probe is off, and in a dry run.
    pub probe: Option<Arc<ProbeResults>>,
    /// By ready broker.
    pub broker_load: Option<BTreeMap<i32, BrokerLoad>>,
    /// They say themselves whether they were measured for long enough.
    pub rates: Option<Arc<PartitionRates>>,
    pub tiered_storage: Option<TieredStorageSnapshot>,
    /// Times of `kubectl rollout restart`, by name of the StatefulSet.
    pub restart_requests: BTreeMap<String, Timestamp>,
    /// Topics whose replication factor differs from their KafkaTopic, with the wanted factor.
    pub replication_factors: BTreeMap<String, usize>,
    /// Listeners whose bootstrap Service has no ready endpoint.
    pub unreachable_listeners: Vec<String>,
    pub hibernation: hibernation::Stage,
    /// Security controls that the rendered objects violate.
    pub failed_controls: Vec<security_controls::Outcome>,
    /// StatefulSets that aren't applied yet, and why.
    pub postponed: BTreeMap<String, String>,
    /// What is wrong with annotations that are ignored for that reason.
    pub invalid_requests: Option<String>,
    /// The finalizer for deletion protection couldn't be added or removed.
    pub finalizer_failed: bool,
    /// Some object isn't as it was rendered.
    pub apply_failed: bool,
    /// The cluster runs with the last valid spec.
    pub is_spec_rejected: bool,
}

impl Snapshot {
    /// `None` until the status has what was found: if the operator ends now, its next process must find it again.
    pub fn elections_checked_until(&self) -> Option<i64> {
        let losses = self.losses.as_ref().filter(|losses| losses.unsaved.is_none())?;
        losses.elections.next_offset
    }

    /// The logs that controllers have reported.
    pub fn controller_logs(&self) -> impl Iterator<Item = &ControllerLogEnd> {
        self.log_ends.iter().flatten()
    }

    /// The brokers whose load is measured.
    pub fn broker_loads(&self) -> impl Iterator<Item = (&i32, &BrokerLoad)> {
        self.broker_load.iter().flatten()
    }

    pub fn connector_that_would_drop_records(&self) -> Option<&String> {
        self.writing_connectors.as_ref()?.would_drop_records.first()
    }
}

/// The lag of consumer groups.
#[derive(Clone)]
pub struct GroupLags {
    /// The worst by each measure.
    pub groups: Vec<(String, GroupLag)>,
    /// Why `groups` is incomplete or old.
    pub problem: Option<String>,
}

/// The result of the search for lost records.
#[derive(Clone)]
pub struct LossCheck {
    /// A loss that the status doesn't have yet.
    pub unsaved: Option<productionkafka_api::DataLossStatus>,
    /// Brokers with a new PVC whose partitions were checked.
    pub checked_brokers: BTreeSet<i32>,
    pub elections: ElectionCheck,
}

/// The Kubernetes nodes on which brokers may run.
#[derive(Clone)]
pub enum EligibleNodes {
    /// Their names. Of a large Kubernetes cluster, only one more than there are brokers.
    ByPool(BTreeMap<String, Vec<String>>),
    /// Why they can't be listed.
    Unknown(String),
}

/// How far the metadata log was searched for unclean leader elections.
#[derive(Clone, Default)]
pub struct ElectionCheck {
    pub next_offset: Option<i64>,
    /// Offset of the last one that this process has found.
    pub last_election: Option<i64>,
    /// Why the log can't be read, if that has lasted.
    pub problem: Option<String>,
}

#[derive(Clone)]
pub struct CertificateSnapshot {
    pub nodes: NodeCertificates,
    /// What each client listener serves, by uid of the pod and port.
    pub served: ServedCertificates,
    /// Listeners whose clients trust the CAs of their system.
    pub public_listeners: BTreeSet<String>,
    pub checks: Option<CertificateChecks>,
}

impl CertificateSnapshot {
    /// The certificates whose ends are known, the first to expire first.
    pub fn watched(&self) -> &[WatchedCertificate] {
        self.checks.as_ref().map_or(&[], |checks| &checks.watched)
    }
}

/// What the status says about the CAs and certificates that the cluster depends on.
#[derive(Clone)]
pub struct CertificateChecks {
    /// The first to expire first.
    pub watched: Vec<WatchedCertificate>,
    /// A message for each listener whose certificate is missing a host.
    pub missing_names: Vec<String>,
    /// Why a Secret with certificates couldn't be read.
    pub problem: Option<String>,
    /// What CA rotations wait for.
    pub rotations: Vec<String>,
    pub ca_problems: Vec<String>,
    pub external_ca_problems: Vec<String>,
    /// Warnings of CAs that expire soon, and that the operator doesn't renew.
    pub expiring_cas: Vec<String>,
    /// One CA has signed the other, or they share a key.
    pub are_stacked: bool,
}

pub type ServedCertificates = BTreeMap<(String, i32), ServedCertificate>;

/// Whether a client listener of a broker serves the certificate that it should.
#[derive(Clone, Debug, Default)]
pub struct ServedCertificate {
    pub node: i32,
    pub pod_created: Option<Timestamp>,
    pub serial: String,
    pub issued: Option<Timestamp>,
    /// Since when the listener should serve it.
    pub since: Timestamp,
    pub is_served: bool,
    pub answers: bool,
    /// When the broker was last asked to reload it.
    pub reloaded: Option<Timestamp>,
}

/// All texts in keys are names of PVCs.
#[derive(Clone)]
pub struct VolumeSnapshot {
    /// The installation permits the operator to delete PVCs.
    pub may_delete: bool,
    /// The PVCs in the watch cache, and whether each has the reclaim policy `Delete`.
    pub claims: BTreeMap<String, bool>,
    /// They have the annotation that lets people delete them.
    pub marked_unused: BTreeSet<String>,
    /// They are being deleted, and still exist.
    pub deleted: BTreeSet<String>,
    /// They were deleted while the cluster is hibernated.
    pub lost: BTreeSet<String>,
    /// The nodes with both roles whose PVCs were all deleted since they were last ready.
    pub nodes_without_claims: BTreeSet<i32>,
    /// Since when the file system waits to grow.
    pub resizes: BTreeMap<String, Timestamp>,
    pub sizes: BTreeMap<String, ClaimSize>,
    /// Why a PVC doesn't get its VolumeAttributesClass.
    pub refused_class: Option<String>,
    pub usage: Option<Arc<Usage>>,
    /// From the last reading in which all brokers have answered.
    pub load: Option<Arc<ClusterLoad>>,
    pub days_until_full: Option<i32>,
    /// `None` if the StorageClasses can't be read.
    pub encryption: Option<Vec<VolumeEncryption>>,
    /// The volumes that Kafka has taken offline because they are full, and when.
    pub offline_full: Option<BTreeMap<VolumeId, Timestamp>>,
}

impl VolumeSnapshot {
    /// The brokers of which Kafka is known to have taken a full volume offline.
    pub fn brokers_with_offline_full(&self) -> BTreeSet<i32> {
        self.offline_full.iter().flatten().map(|(id, _)| id.node).collect()
    }
}

/// The size of a PVC that has a volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimSize {
    pub requested: u64,
    /// What the volume has, as a quantity.
    pub capacity: String,
    /// Why the storage provider doesn't enlarge it.
    pub error: Option<String>,
    /// Since when the storage provider has had this request, if the volume is still smaller.
    pub unfulfilled_since: Option<Timestamp>,
}

/// Why one pod isn't ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartupDelay {
    /// When the pod was checked. `uid` is empty while there is no pod.
    pub at: Timestamp,
    pub uid: String,
    /// Why Kubernetes rejects the pod.
    pub rejected: Option<String>,
    /// Why the pod's Kubernetes node doesn't answer.
    pub lost: Option<String>,
    pub recovery: Recovery,
    /// The Kafka process that `recovery` is about, and when it last had logs left to recover.
    pub process: Option<String>,
    pub recovering_at: Option<Timestamp>,
}

/// Delays by name of the pod.
pub type StartupDelays = BTreeMap<String, StartupDelay>;

/// What one controller reports about its log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerLogEnd {
    pub id: i32,
    pub epoch: i64,
    pub log_end: i64,
    /// Offset up to which the controller knows the log to be committed.
    pub committed: i64,
}

/// The last two readings of a ready broker's metrics.
#[derive(Clone, Debug, Default)]
pub struct BrokerLoad {
    /// The Kafka process that they come from.
    pub process: Option<String>,
    pub tried_at: Timestamp,
    /// Attempts that have failed since the last reading.
    pub failures: u8,
    pub previous: Option<LoadSample>,
    pub last: Option<LoadSample>,
    /// Open connections in the last reading, by name of the listener. Only listeners with an exception are read.
    pub connections: BTreeMap<String, i32>,
    /// The connections that these listeners have accepted since the broker has started.
    pub opened_connections: BTreeMap<String, f64>,
    /// The last reading at which each of them had an open connection, or had accepted one since the reading before.
    pub last_used: BTreeMap<String, Timestamp>,
}

impl BrokerLoad {
    /// A single failure changes no status.
    pub const fn is_unknown(&self) -> bool {
        self.failures > 1
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct LoadSample {
    pub at: Timestamp,
    pub produce_p99_milliseconds: f64,
    pub produce_requests: f64,
    /// Bytes of clients and of replication. Only read if the spec has a limit for them.
    pub bytes_in: Option<f64>,
    pub bytes_out: Option<f64>,
}
