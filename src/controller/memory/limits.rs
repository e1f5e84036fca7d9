//! The limit of each kind of resource in one namespace, and what is kept of a resource that exceeds it. A test measures
//! how much memory resources take (`tests::hostile_input::operator_memory`).

use crate::k8s::finalizers;
use crate::k8s::limits::{Amount, estimate};
use crate::k8s::resource_cache::{Limited, ResourcePhase};
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaResource as _, KafkaRestore, KafkaTopic, KafkaUser,
    ProductionKafka, ProductionKafkaSpec, ProductionKafkaStatus, TeamResource as _,
};
use productionkafka_decisions::planner::topics;
use productionkafka_decisions::planner::users::{foreign_access, principals};

/// Bytes for each cluster: its validated spec, status and metrics.
const BYTES_PER_CLUSTER: usize = 300 << 10;

/// Bytes for each Kafka node: metadata of its objects, and its connection.
const BYTES_PER_NODE: usize = 30 << 10;

/// Up to this size in bytes, an edit of a running cluster that adds no nodes is never over the limit.
const USUAL_CLUSTER_BYTES: usize = 256 << 10;

impl Limited for ProductionKafka {
    const LIMIT: Amount = Amount {
        count: 100,
        bytes: 56 << 20,
    };

    fn phase(&self) -> ResourcePhase {
        let Some(status) = self.status.as_ref().filter(|status| status.cluster_id.is_some()) else {
            // Only a reconciliation removes the finalizer.
            let is_protected = finalizers::has(self, productionkafka_api::DELETION_PROTECTION);
            return if is_protected {
                ResourcePhase::Applied
            } else {
                ResourcePhase::New
            };
        };

        if nodes(self) <= reported_nodes(status) && estimate(self) <= USUAL_CLUSTER_BYTES {
            ResourcePhase::Accepted
        } else {
            ResourcePhase::Applied
        }
    }

    /// The last accepted spec is in force, and `maintenance` counts also if the rest is rejected.
    fn shrink(&mut self) {
        let spec = &mut self.spec;
        *spec = ProductionKafkaSpec {
            version: std::mem::take(&mut spec.version),
            maintenance: std::mem::take(&mut spec.maintenance),
            high_availability: spec.high_availability.clone(),
            upgrade: spec.upgrade.clone(),
            image: None,
            node_pools: Vec::new(),
            listeners: Vec::new(),
            bootstrap_aliases: Vec::new(),
            default_user_quotas: None,
            teams: Vec::new(),
            tiered_storage: None,
            security: productionkafka_api::Security::default(),
            services: productionkafka_api::ExtraMetadata::default(),
            tuning: productionkafka_api::Tuning::default(),
            logging: productionkafka_api::Logging::default(),
            capacity: productionkafka_api::Capacity::default(),
            monitoring: productionkafka_api::Monitoring::default(),
        };
    }

    fn remembered(&self) -> usize {
        let nodes = nodes(self).max(self.status.as_ref().map_or(0, reported_nodes));
        nodes.saturating_mul(BYTES_PER_NODE).saturating_add(BYTES_PER_CLUSTER)
    }
}

fn reported_nodes(status: &ProductionKafkaStatus) -> usize {
    let Some([_, brokers]) = status.broker_counts() else {
        return status.nodes.len();
    };

    let controllers = status.nodes.iter().filter(|node| !node.is_broker()).count();
    controllers.saturating_add(usize::try_from(brokers).unwrap_or_default())
}

fn nodes(cluster: &ProductionKafka) -> usize {
    let pools = cluster.spec.node_pools.iter();
    pools.fold(0, |total, pool| {
        total.saturating_add(usize::try_from(pool.replicas).unwrap_or_default())
    })
}

impl Limited for KafkaUser {
    const LIMIT: Amount = Amount {
        count: 10_000,
        bytes: 68 << 20,
    };

    fn phase(&self) -> ResourcePhase {
        ResourcePhase::of(self, foreign_access::was_applied(self), principals::has_finalizer(self))
    }

    fn shrink(&mut self) {
        self.spec.acls = Vec::new();
        self.spec.roles = Vec::new();
        self.spec.secret = productionkafka_api::ExtraMetadata::default();
        self.metadata.annotations = None;
    }

    fn other_namespace(&self) -> Option<&str> {
        self.team().and(self.cluster_namespace())
    }
}

impl Limited for KafkaTopic {
    const LIMIT: Amount = Amount {
        count: 7_500,
        bytes: 48 << 20,
    };

    fn phase(&self) -> ResourcePhase {
        ResourcePhase::of(self, topics::was_applied(self), topics::has_finalizer(self))
    }

    fn shrink(&mut self) {
        self.spec.config.clear();
        self.metadata.annotations = None;
    }

    fn other_namespace(&self) -> Option<&str> {
        self.team().and(self.cluster_namespace())
    }
}

impl Limited for KafkaMirror {
    const LIMIT: Amount = Amount {
        count: 100,
        bytes: 4 << 20,
    };

    /// A mirror decides who may write, so one that has started is always kept whole.
    fn phase(&self) -> ResourcePhase {
        if self.observed_generation().is_some() {
            ResourcePhase::Accepted
        } else {
            ResourcePhase::New
        }
    }

    fn shrink(&mut self) {}
}

impl Limited for KafkaConnect {
    const LIMIT: Amount = Amount {
        count: 100,
        bytes: 6 << 20,
    };

    fn shrink(&mut self) {
        let spec = &mut self.spec;
        spec.plugins = Vec::new();
        spec.acls = Vec::new();
        spec.egress = Vec::new();
        spec.config.clear();
        spec.pods.template = None;
        self.metadata.annotations = None;
    }
}

impl Limited for KafkaConnector {
    const LIMIT: Amount = Amount {
        count: 1_000,
        bytes: 16 << 20,
    };

    fn shrink(&mut self) {
        self.spec.config.clear();
        self.metadata.annotations = None;
    }
}

impl Limited for KafkaBackup {
    const LIMIT: Amount = Amount {
        count: 100,
        bytes: 4 << 20,
    };

    fn shrink(&mut self) {
        self.spec.pods = productionkafka_api::BackupPods::default();
        self.metadata.annotations = None;
    }
}

impl Limited for KafkaRestore {
    const LIMIT: Amount = Amount {
        count: 100,
        bytes: 4 << 20,
    };

    fn shrink(&mut self) {
        self.spec.pods = productionkafka_api::BackupPods::default();
        self.metadata.annotations = None;
    }
}

#[cfg(test)]
mod tests {
    use crate::k8s::resource_cache::OVER_LIMIT_REASON;
    use productionkafka_decisions::planner::reasons::CommonReason;

    #[test]
    fn the_cache_knows_the_reason_that_the_reconcilers_report() {
        assert_eq!(CommonReason::OperatorMemoryExhausted.into_str(), OVER_LIMIT_REASON);
    }
}
