//! Writes the status of a resource.

use super::access::Kubernetes;
use super::request::bounded;
use crate::error::ReconcileError;
use kube::api::{Api, ObjectMeta, Patch, PatchParams};
use kube::core::NamespaceResourceScope;
use kube::{Resource, ResourceExt};
use productionkafka_runtime::metrics::Verb;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

/// A custom resource of this operator.
pub trait Written:
    Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + DeserializeOwned + Debug + Send + Sync
{
    fn named_kind() -> &'static str {
        match Self::kind(&()) {
            Cow::Borrowed(kind) => kind,
            Cow::Owned(_) => "resource",
        }
    }
}

impl<K> Written for K where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + DeserializeOwned + Debug + Send + Sync
{
}

/// Hash of a status without its transition times, which differ each time the status is computed.
pub fn hash_of<S: Serialize>(status: &S) -> u64 {
    let mut status = serde_json::to_value(status).unwrap_or_default();
    let conditions = status.get_mut("conditions").and_then(Value::as_array_mut);
    for condition in conditions.into_iter().flatten().filter_map(Value::as_object_mut) {
        condition.remove("lastTransitionTime");
    }

    let mut hasher = DefaultHasher::new();
    status.hash(&mut hasher);
    hasher.finish()
}

/// The API, namespace and name of an object, for a write. Fails if this process is not the leader.
pub(crate) fn place<K: Written>(
    kubernetes: &Kubernetes,
    object: &K,
) -> Result<(Api<K>, String, String), ReconcileError> {
    kubernetes.ensure_leader()?;

    let namespace = object.namespace().unwrap_or_default();
    let name = object.name_any();
    Ok((Api::namespaced(kubernetes.client.clone(), &namespace), namespace, name))
}

/// The resource whose status is written. The write fails unless it has the `uid` and `resource_version` that are given.
pub(crate) struct StatusTarget {
    pub namespace: String,
    pub name: String,
    pub uid: Option<String>,
    pub resource_version: Option<String>,
    /// The field manager that owns the written fields.
    pub manager: &'static str,
}

/// Sends a status with server-side apply. Fails if this process is not the leader.
pub(crate) async fn apply_status<K: Written>(
    kubernetes: &Kubernetes,
    target: StatusTarget,
    status: Value,
) -> Result<(), ReconcileError> {
    kubernetes.ensure_leader()?;

    let metadata = ObjectMeta {
        name: Some(target.name.clone()),
        uid: target.uid,
        resource_version: target.resource_version,
        ..ObjectMeta::default()
    };
    let body = json!({
        "apiVersion": K::api_version(&()),
        "kind": K::kind(&()),
        "metadata": metadata,
        "status": status,
    });

    let kind = K::named_kind();
    let api: Api<K> = Api::namespaced(kubernetes.client.clone(), &target.namespace);
    let parameters = PatchParams::apply(target.manager).force();
    let patch = Patch::Apply(&body);
    let call = api.patch_status(&target.name, &parameters, &patch);
    bounded("write status of", kind, &target.namespace, &target.name, call).await?;

    kubernetes.metrics.kube_write(kind, Verb::Status);
    Ok(())
}
