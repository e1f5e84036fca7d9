//! Reads what the reconciliation decides from: the state of Kafka, of its pods and volumes, consumer lag and log recovery.
//! It must not change anything.

pub(crate) mod consumer_lag;
pub(crate) mod controller_log_ends;
pub(crate) mod deleted_volumes;
pub(crate) mod disk_usage;
pub mod kafka;
pub(crate) mod log_recovery;
pub(crate) mod partitions;
pub(crate) mod pending_resizes;
pub(crate) mod replicas;
pub(crate) mod restart_requests;
pub(crate) mod unbound_volumes;
pub(crate) mod unreachable_listeners;
pub(crate) mod validation_facts;
pub(crate) mod volume_claims;
pub(crate) mod volumes_in_use;
pub(crate) mod zones;

use crate::kafka::admin::KafkaAdmin;
use crate::planner::rolling_update::RestartReason;
use controller_log_ends::ControllerLogEnds;
use kafka::KafkaSnapshot;
use log_recovery::StartupDelays;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What one reconciliation has observed of Kafka.
#[derive(Default)]
pub(crate) struct Snapshot {
    pub(crate) admin: Option<Arc<dyn KafkaAdmin>>,
    pub(crate) kafka: Option<Arc<KafkaSnapshot>>,
    /// What an earlier reconciliation has observed.
    pub(crate) before: Option<Arc<KafkaSnapshot>>,
    /// Pods that run and take long to become ready.
    pub(crate) delays: StartupDelays,
    /// End of each controller's metadata log, read while there is no active controller.
    pub(crate) survivors: ControllerLogEnds,
    /// Which brokers still serve their previous certificate to clients.
    pub(crate) reloading: Option<String>,
    /// Reasons to restart a pod that don't change its revision, by the pod's uid.
    pub(crate) extra_restart_reasons: BTreeMap<String, Vec<RestartReason>>,
    /// Times of `kubectl rollout restart`, by name of the StatefulSet.
    pub(crate) restart_requests: BTreeMap<String, jiff::Timestamp>,
}

impl Snapshot {
    /// Kafka and what it has answered. `None` if it can't be reached.
    pub(crate) fn kafka(&self) -> Option<(&dyn KafkaAdmin, &KafkaSnapshot)> {
        Some((self.admin.as_deref()?, self.kafka.as_deref()?))
    }

    /// Like `kafka`, but `None` while the partitions aren't known.
    pub(crate) fn with_partitions(&self) -> Option<(&dyn KafkaAdmin, &KafkaSnapshot)> {
        self.kafka().filter(|(_, kafka)| kafka.partitions.is_some())
    }
}
