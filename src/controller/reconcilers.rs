//! Reconciles all kinds of resources, keeps what is remembered of each, and passes results from one to the others.
//!
//! Reconciliations of the same work item never overlap. If one is cancelled, the cluster keeps what was remembered
//! before it. For users and topics everything is forgotten and read again.

use super::by_cluster::ByCluster;
use super::cluster::cache::ClusterCache;
use super::cluster::handle::ClusterHandle;
use super::cluster::team_reports::{self, LastReports, Observations};
use super::context::Context;
use super::gauges::scrape;
use super::internal_topics::{self, LastCheck};
use super::memory::over_limit;
use super::memory::usage::{self, SizedCache};
use super::mirror::cache::MirrorsCache;
use super::probe::registry::Probes;
use super::queue::requeue::Requeue;
use super::queue::work_item::WorkItem;
use super::topics::cache::TopicsCache;
use super::users::cache::UsersCache;
use super::{backup, cluster, connect, mirror, probe, topics, users};
use crate::error::ReconcileError;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::snapshot::users::UsersReport;
use productionkafka_decisions::planner::teams::ledger::AmountsByTeam;
use productionkafka_runtime::metrics::Outcome;
use productionkafka_runtime::mutex::lock;
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Wait before the next attempt if the resource's namespace hasn't been listed yet.
const UNLISTED_RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Partitions of a cluster that take several megabytes.
const MANY_PARTITIONS: i32 = 20_000;

/// `None` if there's nothing left to reconcile.
type Reconciled = Option<Result<Requeue, ReconcileError>>;

pub struct Reconcilers {
    pub context: Context,
    pub probes: Arc<Probes>,
    /// Shared with the scrapes, which compute the gauges from it, and with the server for previews.
    pub clusters: Arc<ByCluster<Arc<ClusterCache>>>,
    users: ByCluster<UsersCache>,
    topics: ByCluster<TopicsCache>,
    mirrors: ByCluster<MirrorsCache>,
    backups: ByCluster<backup::BackupsCache>,
    connects: ByCluster<connect::ConnectCache>,
    internal_topics: ByCluster<LastCheck>,
    /// How users, topics and the fencing poll reach a cluster.
    handles: ByCluster<Arc<ClusterHandle>>,
    /// What the cluster's status says about its users.
    reports: ByCluster<UsersReport>,
    /// What the teams use of their budgets for topics.
    declared_by_topics: ByCluster<AmountsByTeam>,
    /// Shared with the scrapes.
    team_reports: Arc<ByCluster<LastReports>>,
    /// Memory of the caches above, as far as it depends on what Kafka and Secrets contain.
    counted: Mutex<HashMap<WorkItem, usize>>,
}

impl Reconcilers {
    /// From now on, the metrics of the context have the gauges of all resources.
    pub fn new(context: Context) -> Self {
        let clusters: Arc<ByCluster<Arc<ClusterCache>>> = Arc::default();
        let caches = Arc::clone(&clusters);
        let stores = Arc::clone(&context.stores);
        let team_reports: Arc<ByCluster<LastReports>> = Arc::default();
        let of_teams = Arc::clone(&team_reports);
        let now = context.environment.now;
        context
            .metrics
            .export(move || scrape::of_leader(&stores, &caches, &of_teams, now()));

        let probes: Arc<Probes> = Arc::default();
        probe::metrics::export(&context.metrics, &probes);

        Self {
            context,
            probes,
            clusters,
            users: ByCluster::default(),
            topics: ByCluster::default(),
            mirrors: ByCluster::default(),
            backups: ByCluster::default(),
            connects: ByCluster::default(),
            internal_topics: ByCluster::default(),
            handles: ByCluster::default(),
            reports: ByCluster::default(),
            declared_by_topics: ByCluster::default(),
            team_reports,
            counted: Mutex::default(),
        }
    }

    /// Clusters whose last reconciliation observed Kafka.
    pub fn observed_clusters(&self) -> Vec<Arc<ClusterHandle>> {
        self.handles.all()
    }

    /// The cluster, if its last reconciliation observed Kafka.
    pub fn handle(&self, key: &ClusterKey) -> Option<Arc<ClusterHandle>> {
        self.handles.get(key)
    }

    /// All clusters that have had a valid spec, whether they run or not.
    pub fn valid_clusters(&self) -> Vec<Arc<Cluster>> {
        let caches = self.clusters.all();
        caches.iter().filter_map(|cache| cache.cluster.clone()).collect()
    }

    /// Whether reconciling the item takes much memory meanwhile, because the cluster has many partitions.
    pub fn is_large(&self, item: &WorkItem) -> bool {
        let key = item.cluster();
        let resource = self.context.stores.clusters.get(&key.namespace, &key.name);
        let status = resource.as_ref().and_then(|resource| resource.status.as_ref());
        let replication = status.and_then(|status| status.replication.as_ref());
        replication.is_some_and(|replication| replication.partitions > MANY_PARTITIONS)
    }

    pub async fn reconcile(&self, item: &WorkItem) -> Reconciled {
        if !self.context.stores.covers(&item.cluster().namespace) {
            return Some(Ok(Requeue {
                outcome: Outcome::Waiting,
                again: UNLISTED_RETRY_INTERVAL,
            }));
        }

        let result = Box::pin(self.reconcile_item(item)).await;
        if result.is_none() {
            lock(&self.counted).remove(item);
        }
        over_limit::report(&self.context, item).await;
        result
    }

    /// Runs the item's reconciler with its cache, which is only kept if there is something left to reconcile.
    async fn reconcile_item(&self, item: &WorkItem) -> Reconciled {
        let context = &self.context;
        let key = item.cluster();
        let serving = self.serving(key);
        let cluster = serving.as_deref();

        match item {
            WorkItem::Cluster(_) => Box::pin(self.reconcile_cluster(key)).await,
            WorkItem::Users(_) => {
                let mut cache = self.users.take_or_default(key);
                let Some(result) = Box::pin(users::reconcile::reconcile(context, key, cluster, &mut cache)).await
                else {
                    self.reports.take(key);
                    return None;
                };
                self.reports.set(key, cache.report.clone());
                self.users.set(key, self.within_limit(item, cache));
                Some(result)
            }
            WorkItem::Topics(_) => {
                let mut cache = self.topics.take_or_default(key);
                let result = Box::pin(topics::reconcile::reconcile(context, key, cluster, &mut cache)).await;
                self.declared_by_topics.take(key);
                if result.is_some() {
                    self.declared_by_topics.set(key, cache.declared.clone());
                }
                result.inspect(|_| self.topics.set(key, self.within_limit(item, cache)))
            }
            WorkItem::Mirrors(_) => {
                let mut cache = self.mirrors.take_or_default(key);
                let result = Box::pin(mirror::reconcile::reconcile(context, key, cluster, &mut cache)).await;
                result.inspect(|_| self.mirrors.set(key, cache))
            }
            WorkItem::Backups(_) => {
                let mut cache = self.backups.take_or_default(key);
                let result = Box::pin(backup::reconcile(context, key, cluster, &mut cache)).await;
                result.inspect(|_| self.backups.set(key, cache))
            }
            WorkItem::Connect(_) => {
                let mut cache = self.connects.take_or_default(key);
                let cluster_of = |cluster: &ClusterKey| self.serving(cluster);
                let result = Box::pin(connect::reconcile(context, key, cluster_of, &mut cache)).await;
                result.inspect(|_| self.connects.set(key, cache))
            }
        }
    }

    /// Counts what a cache takes. If its namespace is over the limit with it, the cache forgets what it can get again.
    fn within_limit<T: SizedCache>(&self, item: &WorkItem, mut cache: T) -> T {
        let mut counted = lock(&self.counted);
        counted.remove(item);

        let neighbors = counted
            .iter()
            .filter(|(other, _)| other.cluster().namespace == item.cluster().namespace);
        let used_by_others: usize = neighbors.map(|(_, bytes)| bytes).sum();
        let mut bytes = cache.bytes();
        if used_by_others + bytes > self.context.stores.memory.scaled(usage::LIMIT) {
            cache.forget();
            bytes = cache.bytes();
        }

        counted.insert(item.clone(), bytes);
        cache
    }

    /// All memory that is counted for resources and caches.
    #[cfg(test)]
    pub fn memory_in_use(&self) -> usize {
        let stores = &self.context.stores;
        lock(&self.counted).values().sum::<usize>()
            + stores.clusters.in_use()
            + stores.users.in_use()
            + stores.topics.in_use()
    }

    async fn reconcile_cluster(&self, key: &ClusterKey) -> Reconciled {
        let Some(resource) = self.context.stores.clusters.get(&key.namespace, &key.name) else {
            self.forget(key);
            team_reports::delete_others(&self.context, key, &BTreeSet::new()).await;
            return None;
        };

        let mut cache = Arc::unwrap_or_clone(self.clusters.get(key).unwrap_or_default());
        cache.probe = self.probes.results_of(key, self.context.now());
        let users = self.reports.get(key).unwrap_or_default();
        let result = Box::pin(cluster::reconcile::reconcile(
            &self.context,
            &resource,
            &users,
            &mut cache,
        ))
        .await;

        let of_internal_topics = self.keep_internal_topics(key, &cache).await;
        Box::pin(self.renew_team_reports(key, &cache, &users)).await;
        let serves = cache
            .kafka
            .last
            .as_ref()
            .is_some_and(|kafka| kafka.partitions.is_some());
        let cache = self.within_limit(&WorkItem::Cluster(key.clone()), cache);
        match ClusterHandle::of(&cache, key, serves) {
            Some(handle) => self.handles.set(key, Arc::new(handle)),
            None => drop(self.handles.take(key)),
        }

        self.clusters.set(key, Arc::new(cache));
        Some(result.and_then(|requeue| of_internal_topics.map(|()| requeue)))
    }

    async fn renew_team_reports(&self, key: &ClusterKey, cache: &ClusterCache, users: &UsersReport) {
        let observed = Observations {
            cache,
            users,
            declared_by_topics: &self.declared_by_topics.get(key).unwrap_or_default(),
        };
        match team_reports::renew(&self.context, key, observed, self.team_reports.get(key)).await {
            Some(reports) => self.team_reports.set(key, reports),
            None => drop(self.team_reports.take(key)),
        }
    }

    async fn keep_internal_topics(&self, key: &ClusterKey, cache: &ClusterCache) -> Result<(), ReconcileError> {
        let Some(handle) = ClusterHandle::of(cache, key, true) else {
            return Ok(());
        };
        let Some(view) = &handle.kafka.partitions else {
            return Ok(());
        };

        let mut last = self.internal_topics.take_or_default(key);
        internal_topics::keep_minimum(&self.context, &handle, &view.partitions, &mut last).await?;
        self.internal_topics.set(key, last);
        Ok(())
    }

    /// The cluster, if it exists and at least one of its brokers answered.
    fn serving(&self, key: &ClusterKey) -> Option<Arc<ClusterHandle>> {
        self.handles.get(key).filter(|cluster| cluster.serves)
    }

    /// Forgets a cluster whose resource was deleted.
    fn forget(&self, key: &ClusterKey) {
        self.clusters.take(key);
        self.internal_topics.take(key);
        self.handles.take(key);
        self.team_reports.take(key);
    }
}
