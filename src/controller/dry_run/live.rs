//! Reads what the operator would have in its watch caches, and builds the resource as it would be after it's applied.

use crate::controller::cluster::snapshot::objects::list_of;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::bulk;
use crate::k8s::guarded::Guarded;
use crate::k8s::request::{allowed, bounded};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::{Api, ListParams};
use kube::core::{DeserializeGuard, NamespaceResourceScope};
use kube::runtime::watcher::Event;
use kube::{Resource, ResourceExt};
use productionkafka_api::{KafkaResource, ProductionKafka, Team};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::render::labels::{CLUSTER as CLUSTER_LABEL, MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::{ObjectKind, PREPARE};
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::fmt::Debug;

/// Returns the given resource as it would be stored, and the existing one, if any. It keeps the status and the uid, has
/// the labels and annotations of both, and gets a new generation if the spec differs.
pub async fn as_applied(
    context: &Context,
    given: &ProductionKafka,
) -> Result<(ProductionKafka, Option<ProductionKafka>), ReconcileError> {
    let namespace = given.namespace().unwrap_or_default();
    let name = given.name_any();
    let api: Api<ProductionKafka> = Api::namespaced(context.client.clone(), &namespace);
    let live = bounded("get", "ProductionKafka", &namespace, &name, api.get_opt(&name)).await?;

    let mut resource = given.clone();
    let Some(live) = live else {
        resource.metadata.uid = None;
        resource.metadata.generation = Some(1);
        resource.status = None;
        return Ok((resource, None));
    };

    resource.metadata = live.metadata.clone();
    resource.status.clone_from(&live.status);
    let annotations = resource.metadata.annotations.get_or_insert_default();
    annotations.extend(given.annotations().clone());
    let labels = resource.metadata.labels.get_or_insert_default();
    labels.extend(given.labels().clone());

    if live.spec != given.spec {
        resource.metadata.generation = resource.metadata.generation.map(|generation| generation + 1);
    }

    Ok((resource, Some(live)))
}

/// Fills the watch caches from lists. Returns notes on what it may not list.
pub async fn fill(context: &Context, key: &ClusterKey, teams: &[Team]) -> Result<Vec<String>, ReconcileError> {
    let (children, notes) = futures::join!(
        Box::pin(all_children(context, key)),
        topics_and_users(context, key, teams)
    );
    children.and(notes)
}

async fn all_children(context: &Context, key: &ClusterKey) -> Result<(), ReconcileError> {
    let selector = objects_of(key);
    let (pods, ..) = futures::try_join!(
        list_of::<Pod>(context, &key.namespace, &selector),
        children::<ConfigMap>(context, key, ObjectKind::ConfigMap),
        children::<Service>(context, key, ObjectKind::Service),
        children::<NetworkPolicy>(context, key, ObjectKind::NetworkPolicy),
        children::<PodDisruptionBudget>(context, key, ObjectKind::PodDisruptionBudget),
        children::<PersistentVolumeClaim>(context, key, ObjectKind::PersistentVolumeClaim),
        children::<StatefulSet>(context, key, ObjectKind::StatefulSet),
        children::<Job>(context, key, ObjectKind::Job),
    )?;
    feed(pods, |event| drop(context.stores.pod_event(&None, event)));
    Ok(())
}

async fn topics_and_users(context: &Context, key: &ClusterKey, teams: &[Team]) -> Result<Vec<String>, ReconcileError> {
    let namespaces: BTreeSet<&String> = teams
        .iter()
        .map(|team| &team.namespace)
        .chain([&key.namespace])
        .collect();
    let of_namespace = async |namespace: &String| {
        let stores = &context.stores;
        let scope = Some(namespace.clone());
        let [mut of_users, mut of_topics] = [Vec::new(), Vec::new()];
        let (users, topics) = futures::try_join!(
            resources(context, namespace, &mut of_users),
            resources(context, namespace, &mut of_topics)
        )?;

        feed(users, |event| _ = stores.users.event(&scope, event));
        feed(topics, |event| _ = stores.topics.event(&scope, event));
        Ok([of_users, of_topics].concat())
    };

    let notes = bulk::send(namespaces.into_iter().map(of_namespace).collect()).await;
    Ok(notes.into_iter().collect::<Result<Vec<_>, ReconcileError>>()?.concat())
}

/// Without permission to list them there are none, and `notes` says so.
pub async fn resources<K: KafkaResource>(
    context: &Context,
    namespace: &str,
    notes: &mut Vec<String>,
) -> Result<Vec<DeserializeGuard<K>>, ReconcileError> {
    let api = Api::<Guarded<K>>::namespaced(context.client.clone(), namespace);
    // The API server answers from its cache three times as fast, and the operator decides from a cache, too.
    let cached = ListParams::default().match_any();
    let listed = bounded("list", "resources", namespace, "", api.list(&cached)).await;

    let Some(list) = allowed(listed)? else {
        let kind = K::KIND;
        notes.push(format!(
            "you may not list {kind}s in namespace {namespace}, so it is not known what the edit does to them"
        ));
        return Ok(Vec::new());
    };
    Ok(list.items.into_iter().map(|guarded| guarded.0).collect())
}

async fn children<K>(context: &Context, key: &ClusterKey, kind: ObjectKind) -> Result<(), ReconcileError>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + DeserializeOwned + Debug,
{
    let api: Api<K> = Api::namespaced(context.client.clone(), &key.namespace);
    let selector = objects_of(key);
    let listed = bounded("list", kind.as_str(), &key.namespace, "", api.list_metadata(&selector)).await?;
    feed(listed.items, |event| {
        drop(context.objects.event(kind, &None, event));
    });
    Ok(())
}

/// Selects the cluster's objects that the operator watches.
fn objects_of(key: &ClusterKey) -> ListParams {
    ListParams::default().labels(&format!("{MANAGED_BY}={OPERATOR},{CLUSTER_LABEL}={}", key.name))
}

/// Passes a list to the cache as the events of a new watch.
fn feed<O>(objects: Vec<O>, on_event: impl Fn(Event<O>)) {
    on_event(Event::Init);
    for object in objects {
        on_event(Event::InitApply(object));
    }
    on_event(Event::InitDone);
}

/// The operator's image according to the cluster's StatefulSets. If there are none, the default image of this binary.
pub async fn operator_image(context: &Context, key: &ClusterKey) -> Result<String, ReconcileError> {
    let sets = list_of(context, &key.namespace, &objects_of(key)).await?;

    let image = |set: &StatefulSet| {
        let pod = set.spec.as_ref()?.template.spec.as_ref()?;
        let mut containers = pod.init_containers.iter().flatten();
        containers.find(|container| container.name == PREPARE)?.image.clone()
    };
    let found = sets.iter().find_map(image);
    Ok(found.unwrap_or_else(|| context.settings.operator_image.clone()))
}

/// The cluster's network policies. They show some settings of the operator.
pub async fn network_policies(context: &Context, key: &ClusterKey) -> Result<Vec<NetworkPolicy>, ReconcileError> {
    list_of(context, &key.namespace, &objects_of(key)).await
}
