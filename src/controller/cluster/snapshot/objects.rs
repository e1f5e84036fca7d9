//! Reads the Kubernetes objects that the planner asks for.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use k8s_openapi::NamespaceResourceScope;
use kube::api::{Api, ListParams};
use kube::core::DynamicObject;
use kube::{Resource, ResourceExt};
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::{Cluster, ClusterNames};
use productionkafka_decisions::planner::cluster::snapshot::objects::{
    ObjectReads, Undecided, WatchedObject, WatchedObjects,
};
use productionkafka_decisions::render::{ObjectKind, labels};
use serde::de::DeserializeOwned;
use std::fmt::Debug;

pub fn watched(context: &Context, key: &ClusterKey) -> WatchedObjects {
    let objects = context
        .objects
        .children_of(key)
        .into_iter()
        .map(|(key, meta)| WatchedObject {
            kind: key.kind,
            name: key.name,
            is_kept_by_argo_cd: meta.is_kept_by_argo_cd(),
            is_terminating: meta.leaving,
            uid: meta.uid,
            owner_uid: meta.owner_uid,
        });

    WatchedObjects {
        objects: objects.collect(),
        pods: context.stores.pods_of(key),
    }
}

/// Calls the planner until it has everything that it needs. Each object is read once.
pub async fn ask_planner<T>(
    context: &Context,
    cluster: &Cluster,
    planner: impl Fn(&ObjectReads) -> Result<T, Undecided>,
) -> Result<T, ReconcileError> {
    let namespace = &cluster.names.namespace;
    let mut live = ObjectReads::default();

    loop {
        let undecided = match planner(&live) {
            Ok(decision) => return Ok(decision),
            Err(undecided) => undecided,
        };

        match undecided {
            Undecided::NeedsObject { kind, name } => {
                let object = request::get(context, &ObjectKey::new(kind, namespace, &name)).await?;
                live.objects.insert((kind, name), object);
            }
            Undecided::NeedsPod(name) => {
                let exists = request::pod_exists(context, namespace, &name).await?;
                live.pods.insert(name, exists);
            }
            Undecided::NeedsStatefulSets => {
                live.stateful_sets = Some(list(context, cluster, ObjectKind::StatefulSet).await?);
            }
            Undecided::NeedsRandomText => live.random_text = Some(context.random_text()?),
            Undecided::InvalidSecret { name, problem } => {
                return Err(ReconcileError::content("Secret", namespace, &name, problem));
            }
        }
    }
}

/// The live objects with the cluster's label.
pub async fn list(
    context: &Context,
    cluster: &Cluster,
    kind: ObjectKind,
) -> Result<Vec<DynamicObject>, ReconcileError> {
    let namespace = &cluster.names.namespace;
    let api = request::api(context, kind, namespace);
    let parameters = of_cluster(&cluster.names.cluster);
    let list = request::bounded("list", kind.as_str(), namespace, "", api.list(&parameters)).await?;
    Ok(list.items)
}

/// Lists the objects of a kind that has a type.
pub async fn list_of<K>(context: &Context, namespace: &str, parameters: &ListParams) -> Result<Vec<K>, ReconcileError>
where
    K: k8s_openapi::Resource + Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    K: Clone + DeserializeOwned + Debug,
{
    let api: Api<K> = Api::namespaced(context.client.clone(), namespace);
    let list = request::bounded("list", K::KIND, namespace, "", api.list(parameters)).await?;
    Ok(list.items)
}

/// Selects the objects with the label of this cluster.
pub fn of_cluster(name: &str) -> ListParams {
    ListParams::default().labels(&format!("{}={name}", labels::CLUSTER))
}

pub fn names_of(context: &Context, resource: &ProductionKafka) -> ClusterNames {
    ClusterNames {
        cluster: resource.name_any(),
        namespace: resource.namespace().unwrap_or_default(),
        domain: context.settings.cluster_domain.clone(),
    }
}
