//! What one reconciliation sees of Kafka and its pods. Changes nothing but the certificates that brokers show: those are reloaded.

use super::cache::Observations;
use super::certificates::reload::{self, ServedCertificates};
use super::reconcile_kafka::KafkaReconcile;
use super::snapshot::controller_log_ends::ControllerLogEnds;
use super::snapshot::kafka::KafkaAccess;
use super::snapshot::{Snapshot, controller_log_ends, kafka, log_recovery};
use super::status::metrics;
use crate::model::{ClusterState, ObservedListeners};
use crate::planner::rolling_update::RestartReason;
use std::collections::BTreeMap;

impl KafkaReconcile<'_> {
    /// Asks Kafka and its pods once for everything that the steps and the status need.
    pub(super) async fn observe(
        &self,
        identity: &ClusterState,
        listeners: &ObservedListeners,
        served: &mut ServedCertificates,
        memory: &mut Observations,
    ) -> Snapshot {
        let access = KafkaAccess::open(
            self.context.connector.as_ref(),
            self.nodes(identity),
            self.trust,
            &mut memory.client,
        );
        let facts = match &access {
            Some(access) => Some(access.observe(self.context.now()).await),
            None => None,
        };
        let admin = access.map(|access| access.admin);
        let facts = facts.map(|facts| kafka::or_last_complete(facts, memory.kafka.as_ref()));
        let before = std::mem::replace(&mut memory.kafka, facts.clone());
        let told = self
            .resource
            .status
            .as_ref()
            .and_then(|status| status.capacity.as_ref());
        memory.disk_usage.resume(told.and_then(|told| told.days_until_full));
        memory
            .disk_usage
            .look(self.context, admin.as_deref(), facts.as_deref())
            .await;
        if memory
            .consumer_lag
            .look(self.context, admin.as_deref(), facts.as_deref())
            .await
        {
            metrics::lags(self.context, self.resource, &memory.consumer_lag);
        }
        memory.certificates_until = self.trust.first_end(self.pods);
        let last = std::mem::take(&mut memory.delays);
        let delays = log_recovery::look(self.context, self.cluster, identity, self.pods, &last).await;
        memory.delays.clone_from(&delays);
        let last = std::mem::take(&mut memory.log_ends);
        let survivors = if facts.as_ref().is_some_and(|facts| facts.leaderless) {
            controller_log_ends::look(self.context, self.cluster, identity, self.pods, last).await
        } else {
            ControllerLogEnds::default()
        };
        memory.log_ends.clone_from(&survivors);
        let asked = reload::CertificateReload {
            context: self.context,
            cluster: self.cluster,
            identity,
            trust: self.trust,
            pods: self.pods,
        };
        let (reloading, deaf) = asked.run(admin.as_deref(), listeners, served).await;
        memory.resizes.look(self.context, &self.cluster.names).await;
        let growing = memory
            .resizes
            .pods(self.cluster, identity, self.pods, self.context.now());
        let mut also: BTreeMap<String, Vec<RestartReason>> = BTreeMap::new();
        for (uids, reason) in [
            (deaf, RestartReason::CertificateRenewed),
            (growing, RestartReason::FileSystemResizePending),
        ] {
            for uid in uids {
                also.entry(uid).or_default().push(reason);
            }
        }
        Snapshot {
            admin,
            facts,
            before,
            delays,
            survivors,
            reloading,
            also,
        }
    }
}
