//! What the operator remembers of each cluster between reconciliations. All of it can be lost: it's read or computed
//! again from the API server and Kafka. Certificates and keys are cached so that a deleted Secret is recreated with the
//! same content.

use super::certificates::CertificateCache;
use super::effective_spec::SpecCache;
use super::listeners::ListenerCache;
use super::render_cache::RenderedCluster;
use super::snapshot::certificate_expiry::CertificateExpiry;
use super::snapshot::kafka::KafkaObserver;
use super::snapshot::monitors::Monitors;
use super::snapshot::pods::PodObserver;
use super::state::StateCache;
use jiff::Timestamp;
use productionkafka_api::ProductionKafkaStatus;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::planner::cluster::probe::results::ProbeResults;
use productionkafka_decisions::planner::cluster::report::Report;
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
    pub kafka: KafkaObserver,
    pub pods: PodObserver,
    pub monitors: Monitors,
    /// What the probe had found when the reconciliation began.
    pub probe: Option<Arc<ProbeResults>>,
    pub certificate_expiry: CertificateExpiry,
    /// Listeners whose clients trust the CAs of their system.
    pub public_listeners: BTreeSet<String>,
    pub report: Report,
    pub status: StatusCache,
}

/// The last status, and how the last reconciliations have ended.
#[derive(Clone, Default)]
pub struct StatusCache {
    pub written: Option<ProductionKafkaStatus>,
    /// When this process last changed the status.
    pub written_at: Timestamp,
    /// The last status that was computed, also if it couldn't be written. The gauges show it.
    pub computed: Option<ProductionKafkaStatus>,
    /// Since when reconciliations have ended without a new status of Kafka.
    pub unobserved_since: Option<Timestamp>,
    /// Number of consecutive reconciliations with an error.
    pub failures: u32,
}
