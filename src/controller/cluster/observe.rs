//! What one reconciliation sees of Kafka and its pods. Changes nothing but the certificates that brokers show: those are reloaded.

use super::cache::Observations;
use super::certificates::reload::{self, ServedCertificates};
use super::metrics;
use super::reconcile_kafka::KafkaReconcile;
use super::snapshot::controller_log_ends::{self, ControllerLogEnds};
use super::snapshot::kafka::{self, KafkaAccess};
use super::snapshot::{Snapshot, log_recovery};
use crate::model::{ClusterState, ObservedListeners};
use crate::planner::rolling_update::RestartReason;
use std::collections::BTreeMap;

impl KafkaReconcile<'_> {
    /// Asks Kafka and its pods once for everything that the steps and the status need.
    pub(super) async fn observe(
        &self,
        state: &ClusterState,
        listeners: &ObservedListeners,
        served: &mut ServedCertificates,
        cache: &mut Observations,
    ) -> Snapshot {
        let access = KafkaAccess::open(
            self.context.connections.as_ref(),
            self.nodes(state),
            self.certs,
            &mut cache.client,
        );
        let kafka = match &access {
            Some(access) => Some(access.observe(self.context.now()).await),
            None => None,
        };
        let admin = access.map(|access| access.admin);
        let kafka = kafka.map(|kafka| kafka::or_last_complete(kafka, cache.kafka.as_ref()));
        let before = std::mem::replace(&mut cache.kafka, kafka.clone());
        let reported = self
            .resource
            .status
            .as_ref()
            .and_then(|status| status.capacity.as_ref());
        cache
            .disk_usage
            .resume(reported.and_then(|reported| reported.days_until_full));
        cache
            .disk_usage
            .observe(self.context, admin.as_deref(), kafka.as_deref())
            .await;
        if cache
            .consumer_lag
            .observe(self.context, admin.as_deref(), kafka.as_deref())
            .await
        {
            metrics::lags(self.context, self.resource, &cache.consumer_lag);
        }
        cache.certificates_until = self.certs.first_end(self.pods);
        let last = std::mem::take(&mut cache.delays);
        let delays = log_recovery::observe(self.context, self.cluster, state, self.pods, &last).await;
        cache.delays.clone_from(&delays);
        let last = std::mem::take(&mut cache.log_ends);
        let survivors = if kafka.as_ref().is_some_and(|kafka| kafka.leaderless) {
            controller_log_ends::observe(self.context, self.cluster, state, self.pods, last).await
        } else {
            ControllerLogEnds::default()
        };
        cache.log_ends.clone_from(&survivors);
        let asked = reload::CertificateReload {
            context: self.context,
            cluster: self.cluster,
            state,
            certs: self.certs,
            pods: self.pods,
        };
        let (reloading, stale_certificate) = asked.run(admin.as_deref(), listeners, served).await;
        cache.resizes.observe(self.context, &self.cluster.names).await;
        let growing = cache.resizes.pods(self.cluster, state, self.pods, self.context.now());
        let mut extra_restart_reasons: BTreeMap<String, Vec<RestartReason>> = BTreeMap::new();
        for (uids, reason) in [
            (stale_certificate, RestartReason::CertificateRenewed),
            (growing, RestartReason::FileSystemResizePending),
        ] {
            for uid in uids {
                extra_restart_reasons.entry(uid).or_default().push(reason);
            }
        }
        cache.restart_requests.observe(self.context, &self.cluster.names).await;
        Snapshot {
            admin,
            kafka,
            before,
            delays,
            survivors,
            reloading,
            extra_restart_reasons,
            restart_requests: cache.restart_requests.times.clone(),
        }
    }
}
