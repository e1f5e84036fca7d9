//! Measures how long DNS caches keep the address of a pod. All names of cluster DNS have the same TTL, so it asks for the
//! Service of the API server. Asking for a pod that restarts would put its former address into the cache.

use crate::controller::context::Context;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use std::time::Duration;

/// A longer TTL is cut to this, so an older address is in no cache.
const MAX_TTL: SignedDuration = SignedDuration::from_mins(5);
/// The TTL of kubeadm's DNS server, which `NodeLocal DNSCache` keeps.
const ASSUMED_TTL: Duration = Duration::from_secs(30);
const QUERY_TIMEOUT: Duration = Duration::from_secs(1);
/// A name server that doesn't answer must not slow down every reconciliation.
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

#[derive(Clone, Default)]
pub struct DnsCache {
    /// A cache answers with the time that is left. It renews its entry before that time has passed, so a wait for the
    /// longest answer so far also lasts until the whole TTL is known.
    longest_ttl: Option<Duration>,
    failed_at: Option<Timestamp>,
}

impl DnsCache {
    pub async fn observe(&mut self, context: &Context, input: &BaseInput<'_>) -> Duration {
        let mut addresses = input.pods.iter().filter_map(|pod| pod.address_since);
        let has_new_address = addresses.any(|since| input.now.duration_since(since).abs() < MAX_TTL);
        if !has_new_address || input.cluster.maintenance.dns_cache_time.is_some() {
            *self = Self::default();
            return Duration::ZERO;
        }

        // A process outside of Kubernetes has another name server.
        let runs_in_pod = context.settings.operator_namespace.is_some();
        if runs_in_pod
            && self
                .failed_at
                .is_none_or(|at| !is_recent(at, RETRY_INTERVAL, input.now))
        {
            self.measure(context).await;
        }
        self.longest_ttl.unwrap_or(ASSUMED_TTL)
    }

    async fn measure(&mut self, context: &Context) {
        let name = format!("kubernetes.default.svc.{}", context.settings.cluster_domain);
        match context.connections.dns_ttl(name, QUERY_TIMEOUT).await {
            Ok(ttl) => self.longest_ttl = self.longest_ttl.max(Some(ttl.min(MAX_TTL.unsigned_abs()))),
            Err(error) => {
                self.failed_at = Some(context.now());
                tracing::warn!(
                    %error,
                    "can't measure how long DNS caches keep an address; set spec.maintenance.dnsCacheTime if this lasts"
                );
            }
        }
    }
}
