//! The gauges of one scrape.

use super::cluster_facts::ClusterFacts;
use super::table::unsigned;
use super::{cluster, workloads};
use crate::controller::by_cluster::ByCluster;
use crate::controller::cluster::cache::ClusterCache;
use crate::controller::cluster::team_reports::LastReports;
use crate::controller::watch::cache::WatchCache;
use crate::controller::watch::kinds::{KindVisitor, WatchedKind, visit_kinds};
use crate::k8s::resource_cache::Limited;
use jiff::Timestamp;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_runtime::metrics::GaugeFamily;
use std::sync::Arc;

/// The gauges that only the leader has, so that no series exists twice.
pub fn of_leader(
    stores: &WatchCache,
    caches: &ByCluster<Arc<ClusterCache>>,
    team_reports: &ByCluster<LastReports>,
    now: Timestamp,
) -> Vec<GaugeFamily> {
    let clusters: Vec<ClusterFacts> = stores
        .clusters
        .all()
        .filter_map(|resource| cluster_facts(stores, caches, resource))
        .collect();

    let mut all = cluster::families(&clusters);
    all.extend(super::applications::families(&clusters));
    all.extend(super::teams::families(&clusters, team_reports));
    all.extend(workloads::families(stores));
    all.push(problems(stores, now));
    all
}

/// `None` until this process has computed a status of the cluster: the stored one may be old.
fn cluster_facts(
    stores: &WatchCache,
    caches: &ByCluster<Arc<ClusterCache>>,
    resource: Arc<ProductionKafka>,
) -> Option<ClusterFacts> {
    let key = ClusterKey::of(resource.as_ref());
    let cache = caches.get(&key)?;
    if cache.status.computed.is_none() || resource.metadata.uid.as_ref() != Some(&cache.uid) {
        return None;
    }

    Some(ClusterFacts {
        resource,
        cache,
        leaving_volumes: stores.objects.leaving_claims(&key).len(),
    })
}

fn problems(stores: &WatchCache, now: Timestamp) -> GaugeFamily {
    let series = stores.problems(now).into_iter().map(|problem| {
        let labels = vec![
            problem.namespace,
            problem.kind,
            problem.resource,
            problem.health,
            problem.reason,
        ];
        (labels, 1)
    });

    GaugeFamily {
        name: "resource_problem",
        help: "1 for each problem and each unknown state that the command status shows",
        label_names: &["namespace", "kind", "resource", "health", "reason"],
        series: series.collect(),
    }
}

/// The gauges of every process, which only need its watches.
pub fn of_watches(stores: &WatchCache) -> Vec<GaugeFamily> {
    let mut unreadable = Unreadable {
        stores,
        series: Vec::new(),
    };
    visit_kinds(&mut unreadable);

    vec![GaugeFamily {
        name: "unreadable_resources",
        help: "Resources that this version of the operator can't read",
        label_names: &["kind"],
        series: unreadable.series,
    }]
}

struct Unreadable<'a> {
    stores: &'a WatchCache,
    series: Vec<(Vec<String>, i64)>,
}

impl KindVisitor for Unreadable<'_> {
    fn visit<K: Limited>(&mut self, kind: WatchedKind<K>) {
        let count = unsigned((kind.cache)(self.stores).unreadable());
        self.series.extend(count.map(|count| (vec![K::KIND.to_owned()], count)));
    }
}

/// Each gauge with the names of its labels, such as `productionkafka_cluster_ready namespace,name`.
#[cfg(test)]
pub fn names_and_labels() -> Vec<String> {
    let stores = WatchCache::default();
    let of_leader = of_leader(
        &stores,
        &ByCluster::default(),
        &ByCluster::default(),
        Timestamp::UNIX_EPOCH,
    );

    let all = of_leader.into_iter().chain(of_watches(&stores));
    all.map(|family| format!("productionkafka_{} {}", family.name, family.label_names.join(",")))
        .collect()
}
