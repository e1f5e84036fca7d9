//! The input of the status.

use crate::api::{ConditionStatus, NodeStatus, QuorumStatus, RebalanceStatus, ReplicationStatus, UpgradeStatus};
use crate::controller::cluster::execute::broker_config::BrokerConfigState;
use crate::controller::cluster::execute::log_levels::LogLevels;
use crate::controller::cluster::execute::rolling_update::PlannedRestart;
use crate::controller::cluster::snapshot::controller_log_ends::ControllerLogEnd;
use crate::controller::cluster::snapshot::disk_usage::DiskUsage;
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::controller::cluster::snapshot::log_recovery::StartupDelays;
use crate::model::encryption_at_rest::VolumeEncryption;
use crate::model::{Cluster, ClusterState, Findings, ObservedListeners};
use crate::planner::cluster::node_certificates::NodeCertificates;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::RestartReason;
use crate::planner::security_controls::Outcome;
use std::collections::{BTreeMap, BTreeSet};

/// `nextAction` of a cluster in its desired state.
pub const NOTHING_TO_DO: &str = "nothing to do";

/// Everything that a status is built from.
pub struct StatusInput<'a> {
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    /// Addresses that Kubernetes has assigned to the listeners.
    pub addresses: &'a ObservedListeners,
    pub pods: &'a [KafkaPod],
    pub kafka: Option<&'a KafkaSnapshot>,
    /// Pods that run and take long to become ready.
    pub delays: &'a StartupDelays,
    /// Reasons to restart a pod that don't change its revision, by the pod's uid.
    pub extra_restart_reasons: &'a BTreeMap<String, Vec<RestartReason>>,
    /// End of each controller's metadata log, while there is no active controller.
    pub survivors: &'a [ControllerLogEnd],
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    /// Certificates that nodes use among themselves.
    pub running: &'a NodeCertificates,
    /// Brokers that still serve their previous certificate to clients, and what CA rotations wait for.
    pub certificates: &'a [String],
    /// Problems with CAs that come from external Secrets.
    pub external_ca_problems: &'a [String],
    /// One of the cluster's CAs has signed the other, or they share a key.
    pub stacked_cas: bool,
    pub certificates_until: Option<jiff::Timestamp>,
    pub upgrade: Option<&'a UpgradeStatus>,
    /// Progress of the partition reassignment, as far as this process knows it.
    pub rebalance: Option<&'a RebalanceStatus>,
    /// Why the brokers' volumes aren't replaced yet.
    pub disks: Option<&'a str>,
    /// The next change of the quorum's voters.
    pub voting: Option<&'a str>,
    /// Why the cluster doesn't hibernate although it should.
    pub awake: Option<&'a str>,
    /// Dynamic configuration: values that Kafka rejected, and brokers that run with other values.
    pub settings: Option<&'a BrokerConfigState>,
    pub log_levels: Option<&'a LogLevels>,
    /// Decision of the rolling update, if any pod has to be restarted.
    pub rollout: Option<&'a PlannedRestart>,
    /// A problem with an annotation that requests something.
    pub unreadable: Option<&'a str>,
    /// Whether each volume is encrypted at rest, according to its StorageClass. `None`: the StorageClasses can't be read.
    pub at_rest: Option<&'a [VolumeEncryption]>,
    /// Names of the PVCs that are being deleted.
    pub leaving: &'a BTreeSet<String>,
    /// Whether the resource asks for deletion protection.
    pub protected: bool,
    /// Whether the finalizer for deletion protection is set or removed as it should be.
    pub held: bool,
    /// Users with a password in Kafka whose name is reserved for the operator or for nodes.
    pub impostors: &'a [String],
    /// Security controls that the rendered objects violate.
    pub failed_controls: &'a [Outcome],
    /// StatefulSets that aren't created yet, and why.
    pub postponed: &'a BTreeMap<String, String>,
    /// Disk usage of the brokers' volumes.
    pub disk_usage: &'a DiskUsage,
    /// Problems with the cluster's CAs, and what to do about them.
    pub ca_problems: &'a [&'a str],
    /// A message for each listener whose Service has no ready broker.
    pub unreachable: &'a [String],
    pub now: jiff::Timestamp,
}

/// Why the current generation was rejected, and what the cluster runs with.
pub struct Rejected<'a> {
    pub findings: &'a Findings,
    pub generation: Option<i64>,
    /// Only objects are missing that others may still create.
    pub awaits: bool,
    /// Generation that the cluster keeps running with. `None` if none was ever accepted.
    pub running: Option<i64>,
}

/// Input of the conditions.
pub struct Judged<'a> {
    pub observed: &'a StatusInput<'a>,
    pub nodes: &'a [NodeStatus],
    pub replication: Option<&'a ReplicationStatus>,
    pub quorum: Option<&'a QuorumStatus>,
}

pub type Verdict = (ConditionStatus, &'static str, String);
