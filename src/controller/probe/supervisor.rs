//! Starts and ends the probe of each cluster, tells it the brokers, and asks for a reconciliation when its results change.

use super::access::Access;
use super::cluster_probe::ClusterProbe;
use super::targets::Targets;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::work_item::WorkItem;
use crate::controller::queue::work_queue::WorkQueue;
use crate::controller::reconcilers::Reconcilers;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::names::{ClusterKey, cluster_key};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

const INTERVAL: Duration = Duration::from_secs(1);

struct Supervised {
    probe: ClusterProbe,
    /// A cluster without a running pod has none, and its outage must be counted, so the last one stays.
    handle: Arc<ClusterHandle>,
    access_mark: u64,
}

/// The task runs until the process is asked to stop. It needs no API server, and no Lease for its measurements.
pub fn start(reconcilers: Arc<Reconcilers>, triggers: WorkQueue, shutdown: CancellationToken) -> JoinHandle<()> {
    reconcilers.probes.is_supervised.store(true, Ordering::Relaxed);
    tokio::spawn(run(reconcilers, triggers, shutdown))
}

async fn run(reconcilers: Arc<Reconcilers>, triggers: WorkQueue, shutdown: CancellationToken) {
    let mut all = BTreeMap::new();
    while !shutdown.is_cancelled() {
        all = supervise(&reconcilers, &triggers, all);
        tokio::time::sleep(INTERVAL).await;
    }
}

fn supervise(
    reconcilers: &Reconcilers,
    triggers: &WorkQueue,
    mut before: BTreeMap<ClusterKey, Supervised>,
) -> BTreeMap<ClusterKey, Supervised> {
    let context = &reconcilers.context;
    let mut all = BTreeMap::new();

    for cluster in reconcilers.valid_clusters() {
        if cluster.maintenance.hibernated {
            continue;
        }
        let key = cluster_key(&cluster.names);
        let is_current = |handle: &ClusterHandle| is_same_probe(&handle.cluster, &cluster);
        let handle = reconcilers.handle(&key).filter(|handle| is_current(handle));

        let is_running = before.get(&key).is_some_and(|known| is_current(&known.handle));
        let supervised = if is_running {
            before.remove(&key)
        } else {
            handle.clone().and_then(|handle| Supervised::start(context, handle))
        };

        if let Some(mut supervised) = supervised {
            supervised.update(context, handle);
            all.insert(key, supervised);
        }
    }

    for key in before.keys() {
        reconcilers.probes.forget(key);
    }
    for (key, supervised) in &all {
        if supervised.handle.cluster.probe && reconcilers.probes.publish(key, &supervised.probe.shared) {
            triggers.send(WorkItem::Cluster(key.clone()));
        }
    }
    all
}

fn is_same_probe(known: &Cluster, present: &Cluster) -> bool {
    known.uid == present.uid && known.probe == present.probe
}

impl Supervised {
    fn start(context: &Context, handle: Arc<ClusterHandle>) -> Option<Self> {
        let access = Access::of(&handle, context.now())?;
        Some(Self {
            probe: ClusterProbe::start(access, handle.cluster.probe, context.environment.now),
            access_mark: Access::mark(&handle, context.now()),
            handle,
        })
    }

    fn update(&mut self, context: &Context, handle: Option<Arc<ClusterHandle>>) {
        if let Some(handle) = handle.filter(|handle| !Arc::ptr_eq(handle, &self.handle)) {
            let mark = Access::mark(&handle, context.now());
            if mark != self.access_mark
                && let Some(access) = Access::of(&handle, context.now())
            {
                self.probe.set_access(access);
                self.access_mark = mark;
            }
            self.handle = handle;
        }

        let pods = context.stores.pods_of(&self.handle.key);
        self.probe.set_targets(&Targets {
            only_measures: !context.leads(),
            ..Targets::of(&self.handle, &pods)
        });
        let is_restarting = context.stores.is_restarting(&self.handle.key);
        let replace = |known: &mut bool| std::mem::replace(known, is_restarting) != is_restarting;
        self.probe.shared.is_restarting.send_if_modified(replace);
    }
}
