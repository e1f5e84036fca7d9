//! One process of the operator: its context, watches and queue. Killing the operator drops all of it.

use super::apiserver::{Apiserver, Change};
use super::kafka::Kafka;
use super::kafka::kafka_admin::SimulatedNetwork;
use super::{CLUSTER, clock, driver, probe};
use crate::controller::queue::work_item::WorkItem;
use crate::controller::reconcilers::Reconcilers;
use crate::controller::watch::cache::WatchCache;
use crate::controller::watch::kinds::{KindVisitor, WatchedKind, visit_kinds};
use crate::controller::watch::watches::{child_keys, pod_keys};
use crate::controller::{Context, Environment, Settings};
use crate::k8s::access::Kubernetes;
use crate::k8s::apply::applied_cache::AppliedCache;
use crate::k8s::guarded;
use crate::k8s::limits::MemoryLimit;
use crate::k8s::resource_cache::Limited;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::core::PartialObjectMeta;
use kube::runtime::events::{Recorder, Reporter};
use kube::runtime::watcher::Event;
use productionkafka_api::json;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::probe::results::ProbeResults;
use productionkafka_decisions::planner::teams::report::LeaseName;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_runtime::metrics::Metrics;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::Arc;

pub struct Operator {
    pub reconcilers: Reconcilers,
    api: Arc<Apiserver>,
    /// How many changes of the API server were delivered.
    seen: usize,
    /// What to reconcile, when (seconds since the epoch), and how often it has failed in a row.
    due: Vec<(WorkItem, i64, u32)>,
}

const WATCHED: [&str; 17] = [
    "configmaps",
    "services",
    "networkpolicies",
    "poddisruptionbudgets",
    "persistentvolumeclaims",
    "statefulsets",
    "jobs",
    "pods",
    "endpointslices",
    "productionkafkas",
    "kafkausers",
    "kafkatopics",
    "kafkamirrors",
    "kafkaconnects",
    "kafkaconnectors",
    "kafkabackups",
    "kafkarestores",
];

impl Operator {
    /// Starts a process. It knows what its first lists return.
    pub fn start(api: &Arc<Apiserver>, kafka: &Arc<Kafka>, memory: MemoryLimit) -> Self {
        let client = api.client();
        let reporter = Reporter {
            controller: "productionkafka".into(),
            instance: None,
        };
        let stores = Arc::new(WatchCache::new(memory));
        let context = Context {
            settings: Settings {
                operator_image: "docker.io/productionkafka/operator:0.1.0".into(),
                operator_namespace: Some("operators".into()),
                lease: Some(LeaseName {
                    namespace: "operators".into(),
                    name: "productionkafka".into(),
                }),
                metrics_from: Vec::new(),
                cluster_domain: "cluster.local".into(),
                may_delete_volumes: true,
                protects: true,
                allows_exceptions: true,
            },
            connections: Arc::new(SimulatedNetwork(Arc::clone(kafka))),
            recorder: Recorder::new(client.clone(), reporter),
            environment: Environment {
                now: clock::now,
                random: clock::random,
                keys_for: clock::keys_for(),
                ..Environment::real()
            },
            kubernetes: Kubernetes {
                client,
                objects: Arc::clone(&stores.objects),
                applied: AppliedCache::default(),
                metrics: Metrics::new("0.1.0"),
                fence: None,
            },
            stores,
        };

        let mut operator = Self {
            reconcilers: Reconcilers::new(context),
            api: Arc::clone(api),
            seen: api.state().log.len(),
            due: Vec::new(),
        };
        for plural in WATCHED {
            operator.list(plural);
        }
        operator
    }

    fn list(&mut self, plural: &str) {
        let listed: Vec<Value> = self
            .api
            .state()
            .with_helpers(plural)
            .map(|(_, object)| object.clone())
            .collect();

        self.event(plural, Event::Init);
        for object in listed {
            self.event(plural, Event::InitApply(object));
        }
        self.event(plural, Event::InitDone);
    }

    /// Delivers the changes since the last call.
    pub fn feed(&mut self) {
        let news: Vec<Change> = self.api.state().log[self.seen..].iter().map(watched).collect();
        self.seen += news.len();

        for mut change in news {
            // A watch reports a Service that another operator has taken as deleted, because its selector no longer matches.
            if change.key.plural == "services"
                && let Some(manager) = change
                    .object
                    .pointer_mut("/metadata/labels/app.kubernetes.io~1managed-by")
                && *manager != "productionkafka"
            {
                *manager = "productionkafka".into();
                change.deleted = true;
            }

            let event = if change.deleted {
                Event::Delete(change.object)
            } else {
                Event::Apply(change.object)
            };
            self.event(&change.key.plural, event);
        }

        let stores = Arc::clone(&self.reconcilers.context.stores);
        let kinds = [
            ("productionkafkas", stores.clusters.needs_list()),
            ("kafkausers", stores.users.needs_list()),
            ("kafkatopics", stores.topics.needs_list()),
        ];
        for (plural, _) in kinds.into_iter().filter(|(_, needs_list)| *needs_list) {
            self.list(plural);
        }
    }

    fn event(&mut self, plural: &str, event: Event<Value>) {
        let stores = Arc::clone(&self.reconcilers.context.stores);
        let child = |kind: ObjectKind, event: Event<Value>| {
            if !is_ours(&event) {
                return Vec::new();
            }
            child_keys(&stores, kind, &None, typed::<PartialObjectMeta<ConfigMap>>(event))
        };
        let keys: Vec<WorkItem> = match plural {
            "configmaps" => child(ObjectKind::ConfigMap, event),
            "services" => child(ObjectKind::Service, event),
            "networkpolicies" => child(ObjectKind::NetworkPolicy, event),
            "poddisruptionbudgets" => child(ObjectKind::PodDisruptionBudget, event),
            "persistentvolumeclaims" => child(ObjectKind::PersistentVolumeClaim, event),
            "statefulsets" => child(ObjectKind::StatefulSet, event),
            "jobs" => child(ObjectKind::Job, event),
            "pods" if is_ours(&event) => pod_keys(&stores, &None, typed::<Pod>(event)),
            "endpointslices" => {
                let touched = stores.slice_event(&None, typed::<EndpointSlice>(event));
                touched.into_iter().map(WorkItem::Cluster).collect()
            }
            _ => {
                let mut delivery = Delivery {
                    stores: &stores,
                    plural,
                    event: Some(event),
                    work_items: Vec::new(),
                };
                visit_kinds(&mut delivery);
                delivery.work_items
            }
        };

        for key in keys {
            self.schedule(key, 0);
        }
    }

    /// One round of the probe. As the real one does, it asks for a reconciliation when its results change.
    pub fn probe(&mut self, kafka: &Kafka) {
        let key = ClusterKey {
            namespace: driver::NAMESPACE.to_owned(),
            name: CLUSTER.1.to_owned(),
        };
        let published = &self.reconcilers.probes.results;
        let mut results = published
            .get(&key)
            .map_or_else(|| ProbeResults::new(clock::now()), Arc::unwrap_or_clone);

        let before = results.digest();
        probe::measure(kafka, &mut results);
        let has_changed = results.digest() != before;
        published.set(&key, Arc::new(results));

        if has_changed {
            self.schedule(WorkItem::Cluster(key), 0);
        }
    }

    fn schedule(&mut self, key: WorkItem, after: i64) {
        let at = clock::seconds() + after;
        match self.due.iter_mut().find(|(known, _, _)| *known == key) {
            Some((_, due, _)) => *due = at.min(*due),
            None => self.due.push((key, at, 0)),
        }
    }

    /// Runs every reconciliation that is due, once.
    pub async fn work(&mut self) {
        let now = clock::seconds();
        let keys: Vec<WorkItem> = self
            .due
            .iter()
            .filter(|(_, at, _)| *at <= now)
            .map(|(key, _, _)| key.clone())
            .collect();

        for key in keys {
            let ended = self.reconcilers.reconcile(&key).await;
            let index = self.due.iter().position(|(known, _, _)| *known == key).unwrap();
            let (_, at, failures) = &mut self.due[index];
            match ended {
                Some(Ok(ended)) => {
                    *at = now + seconds(ended.again);
                    *failures = 0;
                }
                Some(Err(error)) => {
                    *at = now + seconds(error.first_retry()).saturating_mul(1 << *failures).min(60);
                    *failures = (*failures + 1).min(8);
                }
                None => drop(self.due.remove(index)),
            }
        }
    }
}

/// Gives an event to the watch of its kind, if the operator has one.
struct Delivery<'a> {
    stores: &'a WatchCache,
    plural: &'a str,
    event: Option<Event<Value>>,
    work_items: Vec<WorkItem>,
}

impl KindVisitor for Delivery<'_> {
    fn visit<K: Limited>(&mut self, kind: WatchedKind<K>) {
        if K::plural(&()) == self.plural
            && let Some(event) = self.event.take()
        {
            self.work_items = kind.event(self.stores, &None, guarded::event(typed(event)));
        }
    }
}

/// What a watch delivers of a change: of most kinds only the metadata.
fn watched(change: &Change) -> Change {
    let is_whole = !["configmaps", "secrets", "services", "statefulsets", "jobs"].contains(&change.key.plural.as_str());
    let object = if is_whole {
        change.object.clone()
    } else {
        serde_json::json!({"metadata": change.object["metadata"]})
    };
    Change {
        key: change.key.clone(),
        object,
        deleted: change.deleted,
    }
}

fn seconds(duration: std::time::Duration) -> i64 {
    i64::try_from(duration.as_secs()).unwrap()
}

/// True if the operator watches the object: its watches select by this label.
fn is_ours(event: &Event<Value>) -> bool {
    match event {
        Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) => {
            object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "productionkafka"
        }
        Event::Init | Event::InitDone => true,
    }
}

fn typed<T: DeserializeOwned>(event: Event<Value>) -> Event<T> {
    let read = |object: Value| json::typed(&object).unwrap();
    match event {
        Event::Init => Event::Init,
        Event::InitDone => Event::InitDone,
        Event::InitApply(object) => Event::InitApply(read(object)),
        Event::Apply(object) => Event::Apply(read(object)),
        Event::Delete(object) => Event::Delete(read(object)),
    }
}
