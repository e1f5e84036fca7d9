//! Reads what Kubernetes says about the pods and their PVCs beyond the watch caches: why pods are late, where else they
//! could run, and what their restarts depend on.

use super::disks::pending_resizes::Resizes;
use super::eligible_nodes::EligibleNodesCache;
use super::log_recovery;
use super::rolling_update::dns_cache::DnsCache;
use super::rolling_update::restart_requests::RestartRequests;
use crate::controller::context::Context;
use jiff::Timestamp;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::{EligibleNodes, StartupDelays};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, Default)]
pub struct PodObserver {
    delays: StartupDelays,
    resizes: Resizes,
    restart_requests: RestartRequests,
    eligible_nodes: EligibleNodesCache,
    dns_cache: DnsCache,
}

pub struct PodReading {
    pub delays: StartupDelays,
    pub claims: Resizes,
    pub restart_requests: BTreeMap<String, Timestamp>,
    pub eligible_nodes: Option<EligibleNodes>,
    pub dns_cache_time: Duration,
}

impl PodObserver {
    pub async fn observe(&mut self, context: &Context, input: &BaseInput<'_>) -> PodReading {
        // No pod of a hibernated cluster is late.
        self.delays = if input.hibernation.is_resting() {
            StartupDelays::new()
        } else {
            log_recovery::observe(context, input, &self.delays).await
        };
        self.resizes.observe(context, &input.cluster.names).await;
        self.restart_requests.observe(context, &input.cluster.names).await;

        PodReading {
            delays: self.delays.clone(),
            claims: self.resizes.clone(),
            restart_requests: self.restart_requests.times.clone(),
            eligible_nodes: self.eligible_nodes.observe(context, input).await,
            dns_cache_time: self.dns_cache.observe(context, input).await,
        }
    }
}
