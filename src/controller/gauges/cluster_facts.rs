//! What the gauges of a cluster are computed from, and which of it is current.

use super::table::unsigned;
use crate::controller::cluster::cache::ClusterCache;
use kube::ResourceExt;
use productionkafka_api::{
    CapacityStatus, ExceptionStatus, NodePhase, NodeStatus, NotReadyStatus, ProductionKafka, ProductionKafkaStatus,
    QuorumStatus, ReplicationStatus, RolloutPhase, RolloutStatus, Thresholds,
};
use productionkafka_decisions::planner::capacity::Usage;
use productionkafka_decisions::planner::cluster::status::{has_shared_disk, summary};
use std::sync::Arc;

pub(super) struct ClusterFacts {
    pub resource: Arc<ProductionKafka>,
    /// As the last reconciliation has left it.
    pub cache: Arc<ClusterCache>,
    /// Number of PVCs that are being deleted.
    pub leaving_volumes: usize,
}

pub(super) struct NodeCount {
    pub ready: Option<i64>,
    pub desired: Option<i64>,
}

impl ClusterFacts {
    pub fn labels(&self) -> Vec<String> {
        vec![self.resource.namespace().unwrap_or_default(), self.resource.name_any()]
    }

    /// The last status, for gauges that don't depend on Kafka.
    pub fn status(&self) -> Option<&ProductionKafkaStatus> {
        self.cache.status.computed.as_ref()
    }

    /// The last status, unless the cluster is hibernated or isn't observed. So no alert fires because Kafka doesn't run,
    /// and no old value looks current.
    pub fn observed_status(&self) -> Option<&ProductionKafkaStatus> {
        let status = self.status()?;
        (!summary::is_outdated(status) && !self.is_hibernated()).then_some(status)
    }

    /// The cache, under the same condition.
    pub fn observations(&self) -> Option<&ClusterCache> {
        self.observed_status()?;
        Some(&self.cache)
    }

    /// False while the status is outdated: nobody knows then whether the pods have stopped.
    pub fn is_hibernated(&self) -> bool {
        let cluster = self.cache.cluster.as_ref();
        cluster.is_some_and(|cluster| cluster.maintenance.hibernated)
            && !self.status().is_some_and(summary::is_outdated)
    }

    pub fn answered_at(&self) -> Option<i64> {
        if self.is_hibernated() {
            return None;
        }
        Some(self.cache.kafka.answered_at?.as_second())
    }

    pub fn replication(&self) -> Option<&ReplicationStatus> {
        self.observed_status()?.replication.as_ref()
    }

    pub fn quorum(&self) -> Option<&QuorumStatus> {
        self.observed_status()?.quorum.as_ref()
    }

    pub fn capacity(&self) -> Option<&CapacityStatus> {
        self.observed_status()?.capacity.as_ref()
    }

    /// `None` without `protectDisks`.
    pub fn is_throttled(&self) -> Option<bool> {
        let capacity = self.capacity()?;
        capacity
            .writes
            .is_some()
            .then_some(capacity.producer_byte_rate.is_some())
    }

    pub fn disk_usage(&self) -> Option<&Usage> {
        self.observations()?.monitors.disk_usage.usage().map(AsRef::as_ref)
    }

    pub fn not_ready(&self, count: fn(&NotReadyStatus) -> i32) -> Option<i64> {
        unsigned(self.observed_status()?.not_ready.as_ref().map_or(0, count))
    }

    pub fn nodes(&self, has_role: fn(&NodeStatus) -> bool) -> Option<NodeCount> {
        let nodes = self.observed_status()?.nodes.iter().filter(|node| has_role(node));
        let running = nodes.clone().filter(|node| node.phase == NodePhase::Running);
        Some(NodeCount {
            ready: unsigned(running.count()),
            desired: unsigned(nodes.count()),
        })
    }

    /// The status of a large cluster doesn't list all its brokers.
    pub fn brokers(&self) -> Option<NodeCount> {
        match self.observed_status()?.broker_counts() {
            Some([ready, desired]) => Some(NodeCount {
                ready: unsigned(ready),
                desired: unsigned(desired),
            }),
            None => self.nodes(NodeStatus::is_broker),
        }
    }

    pub fn stopped_brokers(&self) -> Option<i64> {
        let nodes = self.observed_status()?.nodes.iter();
        let stopped = nodes.filter(|node| node.is_broker() && !node.leaving && node.phase == NodePhase::Stopped);
        unsigned(stopped.count())
    }

    pub fn nodes_before_restart(&self) -> Option<i64> {
        unsigned(due_rollout(self.observed_status()?).map_or(0, |rollout| rollout.waiting))
    }

    pub fn first_exception_end(&self) -> Option<i64> {
        let exceptions = self.observed_status()?.exceptions.iter();
        Some(exceptions.filter_map(ExceptionStatus::end).min()?.as_second())
    }

    /// `None` without a listener that has an exception, or if the count of one is unknown.
    pub fn exception_connections(&self) -> Option<i64> {
        let exceptions = self.observed_status()?.exceptions.iter();
        let mut of_listeners = exceptions.filter(|exception| exception.listener.is_some()).peekable();
        of_listeners.peek()?;
        of_listeners.map(|exception| unsigned(exception.connections?)).sum()
    }

    pub fn thresholds(&self) -> &Thresholds {
        &self.resource.spec.monitoring.thresholds
    }

    /// Others fill a shared disk, too, so only the critical threshold counts for it.
    pub fn disk_warning_percent(&self) -> Option<i64> {
        let thresholds = self.thresholds();
        if has_shared_disk(self.status()?) {
            unsigned(thresholds.disk_critical_percent)
        } else {
            unsigned(thresholds.disk_warning_percent)
        }
    }
}

/// The rolling update, unless no restart is due.
pub(super) fn due_rollout(status: &ProductionKafkaStatus) -> Option<&RolloutStatus> {
    let rollout = status.rollout.as_ref()?;
    (rollout.phase != RolloutPhase::Settled).then_some(rollout)
}
