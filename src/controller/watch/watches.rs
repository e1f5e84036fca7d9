//! One watch per kind (and namespace, when only some are watched). Each event feeds the stores and triggers the cluster
//! it belongs to. Secrets are never watched.

use super::cache::{WatchCache, WatchId};
use super::kinds::{KindVisitor, WatchedKind, visit_kinds};
use crate::controller::queue::work_item::WorkItem;
use crate::controller::queue::work_queue::WorkQueue;
use crate::k8s::guarded::{self, Guarded};
use crate::k8s::object_cache::{WatchNamespace, object_of};
use crate::k8s::resource_cache::Limited;
use crate::k8s::watch_backoff::WatchBackoff;
use futures::StreamExt;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::Api;
use kube::core::{NamespaceResourceScope, PartialObjectMeta};
use kube::runtime::watcher::{self, Event};
use kube::{Resource, ResourceExt};
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::model::names;
use productionkafka_decisions::render::labels::{CLUSTER, COMPONENT, Component, MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::{ObjectKind, deletion_marker_name};
use productionkafka_runtime::telemetry::with_causes;
use productionkafka_runtime::watch_stream;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::sync::Arc;

/// How long the apiserver keeps a watch open, in seconds. Renewals are most of a calm operator's requests.
pub(crate) const WATCH_SECONDS: u32 = 3_000;

/// Objects in one answer to a list. Each may have a megabyte, which whoever may create it chooses, and the answer is
/// read whole.
const PAGE_SIZE: u32 = 50;

/// What a watch needs.
#[derive(Clone)]
struct WatchContext {
    client: kube::Client,
    scope: WatchNamespace,
    stores: Arc<WatchCache>,
    triggers: WorkQueue,
}

/// Starts every watch. `namespaces` empty: all of them.
pub fn start(client: &kube::Client, namespaces: &[String], stores: &Arc<WatchCache>, triggers: &WorkQueue) {
    let scopes: Vec<WatchNamespace> = if namespaces.is_empty() {
        vec![None]
    } else {
        namespaces.iter().cloned().map(Some).collect()
    };

    for scope in scopes {
        let mut watches = WatchContext {
            client: client.clone(),
            scope,
            stores: Arc::clone(stores),
            triggers: triggers.clone(),
        };

        watches.child::<ConfigMap>(ObjectKind::ConfigMap);
        watches.child::<Service>(ObjectKind::Service);
        watches.child::<NetworkPolicy>(ObjectKind::NetworkPolicy);
        watches.child::<PodDisruptionBudget>(ObjectKind::PodDisruptionBudget);
        watches.child::<PersistentVolumeClaim>(ObjectKind::PersistentVolumeClaim);
        watches.child::<StatefulSet>(ObjectKind::StatefulSet);
        watches.child::<Job>(ObjectKind::Job);
        watches.pods();
        watches.endpoints();
        visit_kinds(&mut watches);
    }
}

/// Caches the event of an object that the operator created. Returns what to reconcile: its cluster, or the users of its
/// cluster.
pub(crate) fn child_keys<K>(
    stores: &WatchCache,
    kind: ObjectKind,
    scope: &WatchNamespace,
    event: Event<PartialObjectMeta<K>>,
) -> Vec<WorkItem> {
    let of_users = object_of(&event).is_some_and(|object| is_of_users(kind, &object.metadata));

    let touched = stores.objects.event(kind, scope, event);
    let work_item = if of_users { WorkItem::Users } else { WorkItem::Cluster };
    touched.into_iter().map(work_item).collect()
}

/// Caches the event of a pod. Returns what to reconcile: its cluster, or the users if it's the pod of an ACL Job. Its
/// end is known earlier than that of the Job.
pub(crate) fn pod_keys(stores: &WatchCache, scope: &WatchNamespace, event: Event<Pod>) -> Vec<WorkItem> {
    let component = object_of(&event).and_then(|pod| pod.labels().get(COMPONENT));
    let of_job = component.is_some_and(|component| component == Component::AclSync.as_str());

    let work_item = if of_job { WorkItem::Users } else { WorkItem::Cluster };
    stores.pod_event(scope, event).into_iter().map(work_item).collect()
}

/// ACL Jobs and their documents, and the deletion markers of users' credentials: there may be thousands, and they say
/// nothing of nodes.
fn is_of_users(kind: ObjectKind, meta: &ObjectMeta) -> bool {
    let name = meta.name.as_deref().unwrap_or_default();
    let cluster = meta.labels.as_ref().and_then(|labels| labels.get(CLUSTER));
    let is_document = cluster.is_some_and(|cluster| ClusterNames::is_acl_document(cluster, name));
    let is_deletion_marker = name.ends_with(&deletion_marker_name(&names::credentials("")));

    kind == ObjectKind::Job || (kind == ObjectKind::ConfigMap && (is_document || is_deletion_marker))
}

/// The HTTP status with which the API server has rejected a list.
fn list_rejection(error: &watcher::Error) -> Option<u16> {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status)) => Some(status.code),
        _ => None,
    }
}

/// Kinds that came with a later release. The operator works without them if their definition isn't installed yet, or if
/// its own permissions are older.
const OPTIONAL_KINDS: [&str; 5] = [
    "KafkaBackup",
    "KafkaRestore",
    "KafkaConnect",
    "KafkaConnector",
    "KafkaMirror",
];

fn managed_objects() -> watcher::Config {
    watcher::Config::default().labels(&format!("{MANAGED_BY}={OPERATOR}"))
}

impl WatchContext {
    fn api<K: Resource<DynamicType = (), Scope = NamespaceResourceScope>>(&self) -> Api<K> {
        match &self.scope {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        }
    }

    /// Runs a watch for ever; `on_event` gets every event and returns the clusters that it concerns. If `needs_list`
    /// says so after an event, the watch lists everything again.
    fn spawn_watch<K>(
        self,
        api: Api<K>,
        config: watcher::Config,
        on_event: impl Fn(&Self, Event<K>) -> Vec<WorkItem> + Send + 'static,
        needs_list: impl Fn(&Self) -> bool + Send + 'static,
    ) where
        K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Debug + Send + 'static,
    {
        let id = WatchId {
            kind: K::kind(&()).into_owned(),
            scope: self.scope.clone(),
        };
        self.stores.expect(&id);

        let config = config.timeout(WATCH_SECONDS).page_size(PAGE_SIZE);
        let start_watch = move || Box::pin(watch_stream::events(api.clone(), config.clone()));
        tokio::spawn(async move {
            let mut events = start_watch();
            let mut backoff = WatchBackoff::default();
            while let Some(event) = events.next().await {
                match event {
                    Ok(event) => {
                        let is_listed = matches!(event, Event::InitDone);
                        let is_change = matches!(event, Event::Apply(_) | Event::Delete(_));
                        if is_listed || is_change {
                            backoff.reset();
                        }

                        for key in on_event(&self, event) {
                            self.triggers.send(key);
                        }
                        if is_listed {
                            self.stores.complete(&id);
                        }
                        if is_change && needs_list(&self) {
                            events = start_watch();
                        }
                    }
                    Err(error) => {
                        let rejection = list_rejection(&error);
                        if self.scope.is_some() && rejection == Some(403) {
                            self.stores.forbid(&id);
                        }
                        if OPTIONAL_KINDS.contains(&id.kind.as_str()) && matches!(rejection, Some(403 | 404)) {
                            self.stores.complete(&id);
                        }

                        if !backoff.is_interrupted() {
                            let name = format!("{}/{}", id.kind, id.scope.as_deref().unwrap_or("*"));
                            tracing::warn!(watch = %name, error = with_causes(&error), "a watch was interrupted; trying again");
                        }
                        backoff.wait().await;
                    }
                }
            }
        });
    }

    fn child<K>(&self, kind: ObjectKind)
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + Send + Sync + 'static,
    {
        let api: Api<PartialObjectMeta<K>> = self.api();
        self.clone().spawn_watch(
            api,
            managed_objects(),
            move |context, event| child_keys(&context.stores, kind, &context.scope, event),
            |_| false,
        );
    }

    fn pods(&self) {
        let on_event = |context: &Self, event| pod_keys(&context.stores, &context.scope, event);
        self.clone()
            .spawn_watch(self.api::<Pod>(), managed_objects(), on_event, |_| false);
    }

    /// Kubernetes gives them the labels of their Service.
    fn endpoints(&self) {
        let api = self.api::<EndpointSlice>();
        let on_event = |context: &Self, event| {
            let touched = context.stores.slice_event(&context.scope, event);
            touched.into_iter().map(WorkItem::Cluster).collect()
        };
        self.clone().spawn_watch(api, managed_objects(), on_event, |_| false);
    }
}

impl KindVisitor for WatchContext {
    fn visit<K: Limited>(&mut self, kind: WatchedKind<K>) {
        let api: Api<Guarded<K>> = self.api();
        let cache = kind.cache;
        let on_event = move |context: &Self, event| kind.event(&context.stores, &context.scope, guarded::event(event));
        let needs_list = move |context: &Self| cache(&context.stores).needs_list();
        self.clone()
            .spawn_watch(api, watcher::Config::default(), on_event, needs_list);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::gauges::scrape;
    use http::{Request, Response};
    use kube::client::Body;
    use productionkafka_decisions::model::names::ClusterKey;
    use serde_json::{Value, json};
    use std::time::Duration;

    /// Answers lists, with `users` as the list of users; watches never say anything.
    fn client(users: Value) -> kube::Client {
        let service = tower::service_fn(move |request: Request<Body>| {
            let items = if request.uri().path().ends_with("/kafkausers") {
                users.clone()
            } else {
                json!([])
            };
            let watches = request.uri().query().unwrap_or_default().contains("watch=true");
            async move {
                if watches {
                    std::future::pending::<()>().await;
                }
                let list =
                    json!({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "1"}, "items": items});
                Ok::<_, tower::BoxError>(Response::new(Body::from(serde_json::to_vec(&list).unwrap())))
            }
        });
        kube::Client::new(service, "kafka")
    }

    /// Forbids all in the namespace `gone`.
    fn client_without_rights() -> kube::Client {
        let service = tower::service_fn(|request: Request<Body>| async move {
            if request.uri().query().unwrap_or_default().contains("watch=true") {
                std::future::pending::<()>().await;
            }
            let (code, body) = if request.uri().path().contains("/namespaces/gone/") {
                let status =
                    json!({"kind": "Status", "status": "Failure", "reason": "Forbidden", "code": 403, "message": "no"});
                (403, status)
            } else {
                let list =
                    json!({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "1"}, "items": []});
                (200, list)
            };

            let answer = Response::builder().status(code);
            Ok::<_, tower::BoxError>(answer.body(Body::from(serde_json::to_vec(&body).unwrap())).unwrap())
        });
        kube::Client::new(service, "kafka")
    }

    #[tokio::test(start_paused = true)]
    async fn a_deleted_namespace_holds_up_no_other() {
        let stores = Arc::new(WatchCache::default());
        let triggers = WorkQueue::default();
        let namespaces = ["gone".to_owned(), "kafka".to_owned()];
        start(&client_without_rights(), &namespaces, &stores, &triggers);

        tokio::time::timeout(Duration::from_mins(1), stores.wait_ready())
            .await
            .expect("the other namespace is served");
        assert!(stores.covers("kafka") && !stores.covers("gone"));
    }

    #[tokio::test(start_paused = true)]
    async fn one_unreadable_resource_does_not_hide_the_others() {
        let user = |name: &str, kind: &str| {
            json!({
                "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaUser",
                "metadata": {"name": name, "namespace": "kafka", "resourceVersion": "1"},
                "spec": {"cluster": "orders", "authentication": {"type": kind}},
            })
        };
        let users = json!([user("future", "Quantum"), user("good", "ScramSha512")]);

        let stores = Arc::new(WatchCache::default());
        let triggers = WorkQueue::default();
        start(&client(users), &[], &stores, &triggers);

        tokio::time::timeout(Duration::from_mins(1), stores.wait_ready())
            .await
            .expect("every watch lists");
        assert!(stores.users.get("kafka", "good").is_some());
        assert!(stores.users.get("kafka", "future").is_none());

        let expected = ClusterKey {
            namespace: "kafka".into(),
            name: "orders".into(),
        };
        assert!(triggers.take().await.contains(&WorkItem::Users(expected)));

        let unreadable = scrape::of_watches(&stores).remove(0).series;
        assert!(
            unreadable.contains(&(vec!["KafkaUser".to_owned()], 1)),
            "{unreadable:?}"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_failing_list_is_repeated_less_and_less_often() {
        let (sent, lists) = std::sync::mpsc::channel();
        let server = client_without_rights();
        let counted = tower::service_fn(move |request: Request<Body>| {
            sent.send(request.uri().path().to_owned()).unwrap();
            let server = server.clone();
            async move { server.send(request).await }
        });
        let client = kube::Client::new(counted, "kafka");

        start(&client, &["gone".to_owned()], &Arc::default(), &WorkQueue::default());
        tokio::time::sleep(Duration::from_mins(10)).await;

        let count = lists.try_iter().filter(|path| path.ends_with("/pods")).count();
        assert!((15..40).contains(&count), "{count} lists in ten minutes");
    }
}
