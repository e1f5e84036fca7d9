//! What is remembered of one workload between reconciliations. All of it can be lost.

use super::certificate::Certificate;
use super::rehearsal::Rehearsals;
use super::secrets::Secrets;
use jiff::Timestamp;
use productionkafka_decisions::planner::cluster::certificates::keys::StoredLeaf;
use std::sync::Arc;

#[derive(Default)]
pub struct WorkloadCache {
    /// With which the pods log in to Kafka.
    pub client_certificate: Option<StoredLeaf>,
    /// Of the workers' REST API.
    pub rest_certificate: Option<Arc<Certificate>>,
    pub secrets: Secrets,
    /// This process has applied the StatefulSet. The watch may not have delivered it yet.
    pub is_applied: bool,
    pub(super) rehearsals: Rehearsals,
    /// When the Secret with settings was last compared.
    pub(super) secret_settings_read: Option<Timestamp>,
    /// Since when a pod has been missing.
    pub(super) missing_since: Option<Timestamp>,
}
