//! What the operator remembers of each cluster between reconciliations. All of it can be lost: it's read or computed again
//! from the API server and Kafka. Certificates and keys are cached so that a deleted Secret is recreated with the same
//! content.

use super::certificates::CertificateCache;
use super::effective_spec::SpecCache;
use super::execute::broker_config::BrokerConfigState;
use super::execute::log_levels::LogLevels;
use super::execute::unsafe_recovery::DeletionRefusal;
use super::execute::voters::VoterChangeCache;
use super::listeners::ListenerCache;
use super::problems::Problem;
use super::render_cache::RenderedCluster;
use super::snapshot::consumer_lag::ConsumerLag;
use super::snapshot::controller_log_ends::ControllerLogEnds;
use super::snapshot::disk_usage::DiskUsage;
use super::snapshot::kafka::{CachedClient, KafkaSnapshot};
use super::snapshot::log_recovery::StartupDelays;
use super::snapshot::pending_resizes::Resizes;
use super::snapshot::restart_requests::RestartRequests;
use super::state::StateCache;
use crate::api::{ProductionKafkaStatus, RebalanceStatus, UpgradeStatus};
use crate::model::Cluster;
use crate::planner::cluster::refusal::EvictionRefusal;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The caches of one cluster. Only the files that run the steps in order see all of them. A step gets its own.
#[derive(Clone, Default)]
pub struct ClusterCache {
    /// Uid of the `ProductionKafka` that this cache belongs to.
    pub uid: String,
    pub spec: SpecCache,
    /// The validated cluster, for the reconciliation of users and topics.
    pub cluster: Option<Arc<Cluster>>,
    pub state: StateCache,
    pub listeners: ListenerCache,
    pub certificates: CertificateCache,
    /// The cluster's rendered objects, with the input that they were rendered from.
    pub rendered: Option<Arc<RenderedCluster>>,
    pub observed: Observations,
    /// Result of the last check of the log levels.
    pub log_levels: Option<LogLevels>,
    /// Result of the last check of the dynamic broker configuration.
    pub broker_config: Option<BrokerConfigState>,
    pub feature_levels: FeatureLevelCache,
    pub quorum: QuorumCache,
    pub scaling: ScalingCache,
    /// Why the brokers' volumes aren't replaced yet.
    pub volumes: Option<String>,
    pub restarts: RestartCache,
    pub status: StatusCache,
}

/// What was observed last. Some of it is read less often than the cluster is reconciled.
#[derive(Clone, Default)]
pub struct Observations {
    pub client: Option<CachedClient>,
    pub kafka: Option<Arc<KafkaSnapshot>>,
    /// PVCs whose file system can only grow when the pod restarts.
    pub resizes: Resizes,
    pub restart_requests: RestartRequests,
    /// Names of PVCs that are being deleted and still exist.
    pub deleted_pvcs: BTreeSet<String>,
    /// Names of PVCs that were deleted while the cluster is hibernated.
    pub lost_pvcs: BTreeSet<String>,
    pub disk_usage: DiskUsage,
    pub consumer_lag: ConsumerLag,
    /// When the first certificate expires.
    pub certificates_until: Option<Timestamp>,
    /// Pods that take long to become ready, and since when.
    pub delays: StartupDelays,
    /// End of each controller's metadata log, read while there is no active controller.
    pub log_ends: ControllerLogEnds,
}

#[derive(Clone, Default)]
pub struct FeatureLevelCache {
    /// Progress of raising the feature levels to those of the Kafka version.
    pub status: Option<UpgradeStatus>,
    /// The feature level for which the registrations of removed controllers were last renewed, and when.
    pub renewed: Option<(String, Timestamp)>,
}

#[derive(Clone, Default)]
pub struct QuorumCache {
    /// The next change of the voters, if they aren't the requested ones yet.
    pub next: Option<String>,
    /// The last attempt to change the voters.
    pub voter_change: VoterChangeCache,
    /// Why the request to recover the quorum with one controller is rejected.
    pub recovery_refused: Option<String>,
    /// Why Kubernetes refused to delete a pod for that recovery.
    pub deletion_refused: Option<DeletionRefusal>,
}

#[derive(Clone, Default)]
pub struct ScalingCache {
    /// Progress of the partition reassignment, and the result of the last request.
    pub rebalance: Option<RebalanceStatus>,
    /// Why registered brokers that the resource doesn't know can't be adopted.
    pub adoption_blocked: Option<String>,
}

#[derive(Clone, Default)]
pub struct RestartCache {
    /// Why Kubernetes rejected the planned restart.
    pub refused: Option<EvictionRefusal>,
    /// Reasons that blocked the rolling update last time, so that each event is published once.
    pub blocked_by: Vec<&'static str>,
}

/// The last status, and what the next one says about the reconciliation itself.
#[derive(Clone, Default)]
pub struct StatusCache {
    pub written: Option<ProductionKafkaStatus>,
    /// An error of this or the last reconciliation.
    pub problem: Option<Problem>,
    /// Number of consecutive reconciliations with such an error.
    pub failures: u32,
    /// What is wrong with annotations that are ignored for that reason.
    pub invalid_requests: Option<String>,
    /// The finalizer for deletion protection couldn't be added or removed.
    pub finalizer_failed: bool,
    /// Why the cluster doesn't hibernate although it should.
    pub hibernation_blocked: Option<String>,
}
