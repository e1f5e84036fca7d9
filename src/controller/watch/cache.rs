//! What the watches have delivered: objects that the operator created, pods, endpoints, clusters, users, topics and
//! mirrors.
//!
//! There is one watch per kind and watched namespace, with a label selector. Every event triggers a reconciliation of
//! the cluster to which the object belongs. The cache may be out of date: it decides when to check something, and must
//! not decide whether to do something destructive.

use super::endpoints::Slice;
use super::evictions::Evictions;
use crate::controller::gauges::readings::Readings;
use crate::k8s::limits::MemoryLimit;
use crate::k8s::object_cache::{Table, Tables, WatchNamespace, object_of, rows_of};
use crate::k8s::owned_objects::{OwnedObjects, cluster_of};
use crate::k8s::resource_cache::{Completeness, ResourceCache, Selection};
use crate::overview::dependents::Dependent;
use crate::overview::pods::PodSummary;
use crate::overview::problems;
use crate::overview::snapshot::Observed;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::ResourceExt;
use kube::runtime::watcher::Event;
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaRestore, KafkaTopic, KafkaUser, ProductionKafka,
    RolloutPhase, Team, TeamResource,
};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::names::{ClusterKey, cluster_key};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::teams;
use productionkafka_runtime::metrics::ProblemLabels;
use productionkafka_runtime::mutex::lock;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

struct WatchedPod {
    pod: KafkaPod,
    /// For the status page.
    summary: PodSummary,
}

/// The watch of one kind in one namespace, or in all.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WatchId {
    pub kind: String,
    pub scope: WatchNamespace,
}

#[derive(Default)]
pub struct WatchCache {
    /// Objects that the operator created.
    pub objects: Arc<OwnedObjects>,
    pods: Mutex<Tables<WatchedPod>>,
    pub evictions: Evictions,
    pub readings: Readings,
    /// EndpointSlices of Services.
    slices: Mutex<Tables<Slice>>,
    pub clusters: ResourceCache<ProductionKafka>,
    pub users: ResourceCache<KafkaUser>,
    pub topics: ResourceCache<KafkaTopic>,
    pub mirrors: ResourceCache<KafkaMirror>,
    pub backups: ResourceCache<KafkaBackup>,
    pub restores: ResourceCache<KafkaRestore>,
    pub connects: ResourceCache<KafkaConnect>,
    pub connectors: ResourceCache<KafkaConnector>,
    pub memory: MemoryLimit,
    /// The watched namespaces; none if all are watched.
    namespaces: Mutex<BTreeSet<String>>,
    /// Watches whose first list isn't complete.
    pending: Mutex<BTreeSet<WatchId>>,
    /// Watches for which the operator has no permission. Nothing waits for their first list.
    forbidden: Mutex<BTreeSet<WatchId>>,
    ready: tokio::sync::Notify,
}

/// Applies an event to the table of its watch, which keeps the `value` of the object. Returns the clusters to reconcile.
fn feed<O: ResourceExt, V>(
    tables: &Mutex<Tables<V>>,
    scope: &WatchNamespace,
    event: Event<O>,
    value: fn(&O) -> V,
) -> Vec<ClusterKey> {
    let touched = object_of(&event).and_then(|object| cluster_of(object.meta()));

    let row = |object: &O| {
        (
            (object.namespace().unwrap_or_default(), object.name_any()),
            value(object),
        )
    };
    let mut tables = lock(tables);
    tables.entry(scope.clone()).or_insert_with(Table::new).feed(event, row);
    touched.into_iter().collect()
}

impl WatchCache {
    pub fn new(memory: MemoryLimit) -> Self {
        Self {
            memory,
            clusters: ResourceCache::new(memory),
            users: ResourceCache::new(memory),
            topics: ResourceCache::new(memory),
            mirrors: ResourceCache::new(memory),
            backups: ResourceCache::new(memory),
            restores: ResourceCache::new(memory),
            connects: ResourceCache::new(memory),
            connectors: ResourceCache::new(memory),
            ..Self::default()
        }
    }

    /// Registers a watch, so that the operator waits for its first list.
    pub fn expect(&self, watch: &WatchId) {
        lock(&self.namespaces).extend(watch.scope.clone());
        lock(&self.pending).insert(watch.clone());
    }

    /// Notes that the first list of a watch is complete.
    pub fn complete(&self, watch: &WatchId) {
        lock(&self.forbidden).remove(watch);
        self.stop_waiting_for(&mut lock(&self.pending), watch);
    }

    fn stop_waiting_for(&self, pending: &mut BTreeSet<WatchId>, watch: &WatchId) {
        pending.remove(watch);
        if pending.is_empty() {
            self.ready.notify_waiters();
        }
    }

    /// Notes that the operator has no permission for a watch of one namespace: it was deleted with the namespace, or
    /// isn't there yet. The other namespaces don't wait for this watch. A watch that has listed before keeps its
    /// objects.
    pub fn forbid(&self, watch: &WatchId) {
        let mut pending = lock(&self.pending);
        if pending.contains(watch) {
            lock(&self.forbidden).insert(watch.clone());
            self.stop_waiting_for(&mut pending, watch);
        }
    }

    /// Whether all watches of this namespace are permitted, so that its objects are known.
    pub fn covers(&self, namespace: &str) -> bool {
        let forbidden = lock(&self.forbidden);
        let is_in_namespace = |watch: &WatchId| watch.scope.as_deref() == Some(namespace);
        !forbidden.iter().any(is_in_namespace)
    }

    /// Whether the first list of every registered watch is complete. Watches without permission don't count.
    pub fn is_ready(&self) -> bool {
        lock(&self.pending).is_empty()
    }

    /// Waits until [`Self::is_ready`] is true.
    pub async fn wait_ready(&self) {
        loop {
            let notified = self.ready.notified();
            if self.is_ready() {
                return;
            }
            notified.await;
        }
    }

    /// Applies an event about a pod. Returns the clusters to reconcile.
    pub fn pod_event(&self, scope: &WatchNamespace, event: Event<Pod>) -> Vec<ClusterKey> {
        if let Some(pod) = object_of(&event) {
            self.evictions.note(pod);
        }

        feed(&self.pods, scope, event, |pod| WatchedPod {
            pod: KafkaPod::of(pod),
            summary: PodSummary::of(pod),
        })
    }

    /// Applies an event about an EndpointSlice. Returns the clusters to reconcile.
    pub fn slice_event(&self, scope: &WatchNamespace, event: Event<EndpointSlice>) -> Vec<ClusterKey> {
        feed(&self.slices, scope, event, Slice::of)
    }

    /// Number of endpoints of a Service that accept connections; `None` if it has no EndpointSlice.
    pub fn ready_endpoints(&self, namespace: &str, service: &str) -> Option<usize> {
        let slices = lock(&self.slices);
        let own = rows_of(&slices, namespace).filter(|(_, slice)| slice.service == service);
        own.map(|(_, slice)| slice.ready).reduce(|total, ready| total + ready)
    }

    /// The pods of the cluster's nodes, sorted by name. Those of ACL Jobs have the cluster's label, too.
    pub fn pods_of(&self, cluster: &ClusterKey) -> Vec<KafkaPod> {
        let pods = lock(&self.pods);
        let mut found: Vec<KafkaPod> = rows_of(&pods, &cluster.namespace)
            .map(|(_, watched)| &watched.pod)
            .filter(|pod| pod.cluster.as_ref() == Some(&cluster.name) && pod.node_id.is_some())
            .cloned()
            .collect();
        found.sort_by(|left, right| left.name.cmp(&right.name));
        found
    }

    /// The pods of the status page.
    pub(crate) fn pod_summaries(&self) -> Vec<PodSummary> {
        let pods = lock(&self.pods);
        let all = pods.values().flat_map(|table| table.rows.values());
        all.map(|watched| watched.summary.clone()).collect()
    }

    /// The resources of the status page.
    pub fn observed(&self) -> Vec<Observed> {
        let mut all: Vec<Observed> = self.clusters.all().map(Observed::Cluster).collect();
        all.extend(self.mirrors.all().map(Observed::Mirror));
        all.extend(self.connects.all().map(Observed::Connect));
        all.extend(self.connectors.all().map(Observed::Connector));
        all.extend(self.backups.all().map(Observed::Backup));
        all.extend(self.restores.all().map(Observed::Restore));

        let missing = [
            self.clusters.unreadable(),
            self.mirrors.unreadable(),
            self.connects.unreadable(),
            self.connectors.unreadable(),
            self.backups.unreadable(),
            self.restores.unreadable(),
        ];
        if missing != [0; 6] {
            all.push(Observed::Note(
                "some resources are unreadable or over a limit, so they are missing here or out of date".into(),
            ));
        }

        all
    }

    /// The problems of all resources. Those of topics and users are in the status of their cluster, if that exists.
    pub(crate) fn problems(&self, now: jiff::Timestamp) -> BTreeSet<ProblemLabels> {
        let topics = self.topics.all().filter(|topic| self.lacks_cluster(&**topic));
        let users = self.users.all().filter(|user| self.lacks_cluster(&**user));
        let dependents = topics
            .map(|topic| Dependent::of_topic(&topic))
            .chain(users.map(|user| Dependent::of_user(&user)));

        let mut all = self.observed();
        all.extend(dependents.map(Arc::new).map(Observed::Dependent));
        problems::of(all, now)
    }

    fn lacks_cluster(&self, resource: &impl TeamResource) -> bool {
        let namespace = resource.cluster_namespace().unwrap_or_default();
        self.clusters.get(namespace, resource.cluster_name()).is_none()
    }

    /// A pod by its name.
    pub fn pod(&self, namespace: &str, name: &str) -> Option<KafkaPod> {
        let key = (namespace.to_owned(), name.to_owned());
        lock(&self.pods)
            .values()
            .find_map(|table| Some(table.rows.get(&key)?.pod.clone()))
    }

    /// Whether the resource of the cluster asks for hibernation.
    pub fn is_hibernated(&self, cluster: &ClusterKey) -> bool {
        let resource = self.clusters.get(&cluster.namespace, &cluster.name);
        resource.is_some_and(|resource| resource.spec.maintenance.hibernated)
    }

    /// Whether the operator restarts the cluster's pods, or gives partitions back to their leaders after that.
    pub fn is_restarting(&self, cluster: &ClusterKey) -> bool {
        let resource = self.clusters.get(&cluster.namespace, &cluster.name);
        let phase = resource.and_then(|resource| Some(resource.status.as_ref()?.rollout.as_ref()?.phase));
        matches!(phase, Some(RolloutPhase::Rolling | RolloutPhase::RestoringLeaders))
    }

    /// Whether the namespace is watched, and the current version of each of its KafkaUsers is known.
    pub fn knows_all_users(&self, namespace: &str) -> bool {
        self.completeness_of_users(namespace) == Completeness::Complete
    }

    /// Whether the namespace is watched, and some version of each of its applied KafkaUsers is known.
    pub fn knows_applied_users(&self, namespace: &str) -> bool {
        self.completeness_of_users(namespace) != Completeness::Unknown
    }

    fn completeness_of_users(&self, namespace: &str) -> Completeness {
        let watched = lock(&self.namespaces);
        if (watched.is_empty() || watched.contains(namespace)) && self.covers(namespace) {
            self.users.select(namespace, |_| false).completeness
        } else {
            Completeness::Unknown
        }
    }

    /// The teams in the cluster's current spec, which may be invalid.
    pub fn requested_teams(&self, cluster: &ClusterKey) -> Vec<Team> {
        self.clusters
            .get(&cluster.namespace, &cluster.name)
            .map_or_default(|resource| resource.spec.teams.clone())
    }

    /// The users that a cluster allows.
    pub fn users_of(&self, cluster: &Cluster) -> Vec<Arc<KafkaUser>> {
        let mut users = self.users.naming(&cluster_key(&cluster.names)).objects;
        users.retain(|user| teams::user_rejection(user, &cluster.teams).is_none());
        users
    }

    /// The topics and users of a cluster that aren't ready.
    pub fn not_ready(&self, cluster: &Cluster, now: jiff::Timestamp) -> Option<productionkafka_api::NotReadyStatus> {
        let key = cluster_key(&cluster.names);
        let topics = self.topics.naming(&key).objects;
        let users = self.users.naming(&key).objects;
        productionkafka_decisions::planner::dependents::not_ready(&topics, &users, &cluster.teams, now)
    }

    pub fn team_topics_without_spare(&self, cluster: &Cluster) -> std::collections::BTreeMap<String, String> {
        let topics = self.topics.naming(&cluster_key(&cluster.names)).objects;
        teams::accepted_without_spare(&topics, cluster)
    }

    /// The mirrors that copy to a cluster, sorted by name.
    pub fn mirrors_of(&self, cluster: &ClusterKey) -> Vec<Arc<KafkaMirror>> {
        self.mirrors
            .select(&cluster.namespace, |mirror| mirror.spec.cluster == cluster.name)
            .objects
    }

    /// The connectors of a cluster, unless their workers are scaled to 0.
    pub(crate) fn connectors_with_workers(&self, cluster: &ClusterKey) -> Vec<Arc<KafkaConnector>> {
        let has_workers =
            |connect: &KafkaConnect| connect.spec.cluster == cluster.name && connect.spec.pods.replicas > 0;
        let connects = self.connects.select(&cluster.namespace, has_workers).objects;

        let is_selected = |connector: &KafkaConnector| {
            connects
                .iter()
                .any(|connect| connect.metadata.name.as_ref() == Some(&connector.spec.connect))
        };
        self.connectors.select(&cluster.namespace, is_selected).objects
    }

    /// The topics that a cluster allows.
    pub fn select_topics(&self, cluster: &Cluster) -> Selection<KafkaTopic> {
        let mut topics = self.topics.naming(&cluster_key(&cluster.names));
        topics
            .objects
            .retain(|topic| teams::topic_rejection(topic, &cluster.teams).is_none());
        topics
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_pod_of_an_acl_job_is_none_of_the_clusters_pods() {
        let cache = WatchCache::default();
        let of_node = json!({"productionkafka.dev/cluster": "orders", "productionkafka.dev/node-id": "100"});
        let of_job = json!({"productionkafka.dev/cluster": "orders"});
        for (name, labels) in [("orders-brokers-100-0", of_node), ("orders-acl-1a2b", of_job)] {
            let pod = json!({"metadata": {"namespace": "kafka", "name": name, "labels": labels}});
            cache.pod_event(&None, Event::Apply(serde_json::from_value(pod).unwrap()));
        }

        let pods = cache.pods_of(&ClusterKey {
            namespace: "kafka".into(),
            name: "orders".into(),
        });

        let names: Vec<&str> = pods.iter().map(|pod| pod.name.as_str()).collect();
        assert_eq!(names, ["orders-brokers-100-0"]);
    }
}
