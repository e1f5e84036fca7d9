//! Where reconciliations and scrapes find what the probes have measured. Without a running probe it's empty, and the
//! simulation puts results here.

use super::state::Shared;
use crate::controller::by_cluster::ByCluster;
use jiff::Timestamp;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::probe::results::ProbeResults;
use productionkafka_runtime::mutex::lock;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

#[derive(Default)]
pub struct Probes {
    pub results: ByCluster<Arc<ProbeResults>>,
    pub(super) running: Mutex<BTreeMap<ClusterKey, Arc<Shared>>>,
    /// This process starts a probe for each cluster, after the cluster's first reconciliation.
    pub(super) is_supervised: AtomicBool,
}

impl Probes {
    /// A probe that is about to start has empty results. With none, a new process would remove them from the status.
    pub fn results_of(&self, key: &ClusterKey, now: Timestamp) -> Option<Arc<ProbeResults>> {
        let is_supervised = self.is_supervised.load(Ordering::Relaxed);
        let results = self.results.get(key);
        results.or_else(|| is_supervised.then(|| Arc::new(ProbeResults::new(now))))
    }

    /// Counts the seconds that have settled, and returns whether the status may have to change.
    pub(super) fn publish(&self, key: &ClusterKey, shared: &Arc<Shared>) -> bool {
        let results = {
            let mut state = shared.state();
            let now = shared.now();
            for age in state.counters.settle(now.elapsed) {
                state.results.interruptions.record_bad_second(now.at - age);
            }
            state.results.clone()
        };
        let has_changed = self
            .results
            .get(key)
            .is_some_and(|last| last.digest() != results.digest());

        self.results.set(key, Arc::new(results));
        lock(&self.running).insert(key.clone(), Arc::clone(shared));
        has_changed
    }

    pub(super) fn forget(&self, key: &ClusterKey) {
        self.results.take(key);
        lock(&self.running).remove(key);
    }
}
