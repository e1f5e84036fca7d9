//! Creates and updates TLSRoutes, and reads whether their Gateway accepts them. They aren't watched, because most
//! Kubernetes clusters don't have this kind. They're listed regularly while a listener needs them, and once per process to
//! delete those of former listeners.

use crate::controller::context::Context;
use crate::error::{ErrorCategory, ReconcileError};
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::request;
use crate::model::{Cluster, ClusterState};
use crate::render::labels::CLUSTER as CLUSTER_LABEL;
use crate::render::{self, ObjectKind};
use jiff::Timestamp;
use kube::ResourceExt;
use kube::api::ListParams;
use kube::core::DynamicObject;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How often routes are read: once the Gateway has accepted all of them, and before.
const AGAIN: Duration = Duration::from_mins(1);
const SOON: Duration = Duration::from_secs(5);

/// What is remembered between reconciliations.
#[derive(Clone, Debug, Default)]
pub struct RouteCache {
    looked: Option<Timestamp>,
    /// Names of the routes, with the hash of the wanted object.
    wanted: BTreeMap<String, u64>,
    accepted: BTreeSet<String>,
}

impl RouteCache {
    fn is_current(&self, wanted: &BTreeMap<String, u64>, now: Timestamp) -> bool {
        let settled = self.accepted.len() == wanted.len();
        let limit = if settled { AGAIN } else { SOON };
        let age = self.looked.map(|looked| now.duration_since(looked));
        let is_new = age.is_some_and(|age| Duration::try_from(age).is_ok_and(|age| age < limit));
        self.wanted == *wanted && (wanted.is_empty() || is_new) && self.looked.is_some()
    }
}

/// Creates, updates and deletes routes. Returns the names of those that the Gateway has accepted, or `None` if Kubernetes
/// doesn't have this kind.
pub async fn ensure(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    known: &mut RouteCache,
) -> Result<Option<BTreeSet<String>>, ReconcileError> {
    let objects: Vec<HashedObject> = render::routes(cluster, state)
        .into_iter()
        .map(HashedObject::from)
        .collect();
    let wanted = objects
        .iter()
        .map(|desired| (desired.name.clone(), desired.hash))
        .collect();
    if known.is_current(&wanted, context.now()) {
        return Ok(Some(known.accepted.clone()));
    }
    let Some(live) = list(context, cluster).await? else {
        known.looked = wanted.is_empty().then(|| context.now());
        known.wanted = wanted;
        return Ok(None);
    };
    let mut accepted = accepted(&live, &wanted);
    for desired in &objects {
        let there = live.iter().find(|route| route.name_any() == desired.name);
        if !there.is_some_and(|route| apply::is_as_wanted(route, &desired.object())) {
            apply::unwatched(context, &cluster.names.namespace, desired).await?;
            accepted.remove(&desired.name);
        }
    }
    for route in live.iter().filter(|route| is_left_over(route, cluster, &wanted)) {
        let key = ObjectKey::new(ObjectKind::TLSRoute, &cluster.names.namespace, &route.name_any());
        tracing::info!(name = %key.name, "deleting a TLSRoute that is no longer needed");
        apply::delete(context, &key, &route.uid().unwrap_or_default()).await?;
    }
    *known = RouteCache {
        looked: Some(context.now()),
        accepted,
        wanted,
    };
    Ok(Some(known.accepted.clone()))
}

/// Returns the names of the accepted routes, for `plan`. It must not change anything.
pub async fn observe(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
) -> Result<Option<BTreeSet<String>>, ReconcileError> {
    let routes = render::routes(cluster, state);
    if routes.is_empty() {
        return Ok(Some(BTreeSet::new()));
    }
    let wanted = routes.into_iter().map(|route| (route.name, 0)).collect();
    let live = list(context, cluster).await?;
    Ok(live.map(|live| accepted(&live, &wanted)))
}

/// Names of the routes that no listener needs.
pub async fn left_over(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
) -> Result<Vec<String>, ReconcileError> {
    let routes = render::routes(cluster, state);
    let wanted = routes.into_iter().map(|route| (route.name, 0)).collect();
    let live = list(context, cluster).await?.unwrap_or_default();
    let gone = live.iter().filter(|route| is_left_over(route, cluster, &wanted));
    Ok(gone.map(ResourceExt::name_any).collect())
}

async fn list(context: &Context, cluster: &Cluster) -> Result<Option<Vec<DynamicObject>>, ReconcileError> {
    let namespace = &cluster.names.namespace;
    let api = request::api(context, ObjectKind::TLSRoute, namespace);
    let parameters = ListParams::default().labels(&format!("{CLUSTER_LABEL}={}", cluster.names.cluster));
    match request::bounded("list", "TLSRoute", namespace, "", api.list(&parameters)).await {
        Ok(list) => Ok(Some(list.items)),
        // An installation may leave out the permission for TLSRoutes. Then there are none.
        Err(error) if error.is_unknown_kind() || error.category() == ErrorCategory::Forbidden => Ok(None),
        Err(error) => Err(error),
    }
}

fn is_left_over(route: &DynamicObject, cluster: &Cluster, wanted: &BTreeMap<String, u64>) -> bool {
    let own = route.owner_references().iter().any(|owner| owner.uid == cluster.uid);
    own && !wanted.contains_key(&route.name_any())
}

fn accepted(live: &[DynamicObject], wanted: &BTreeMap<String, u64>) -> BTreeSet<String> {
    let taken = live.iter().filter(|route| is_accepted(route));
    let names = taken.map(ResourceExt::name_any);
    names.filter(|name| wanted.contains_key(name)).collect()
}

/// Whether a Gateway accepts the current generation of the route. A condition of an older generation is about another host
/// name.
fn is_accepted(route: &DynamicObject) -> bool {
    let parents = route.data.pointer("/status/parents").and_then(Value::as_array);
    let conditions = parents
        .into_iter()
        .flatten()
        .filter_map(|parent| parent.get("conditions"));
    let mut all = conditions.filter_map(Value::as_array).flatten();
    all.any(|condition| {
        let seen = condition.get("observedGeneration").and_then(Value::as_i64);
        let is_current = seen.is_none() || seen == route.metadata.generation;
        is_current
            && condition.get("type") == Some(&"Accepted".into())
            && condition.get("status") == Some(&"True".into())
    })
}
