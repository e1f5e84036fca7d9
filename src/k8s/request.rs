//! Sends requests to the API server. Each has a timeout, and its error names the object.

use super::access::Kubernetes;
use super::apply::applied_cache::ObjectKey;
use crate::error::{ErrorCategory, ReconcileError};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, PatchParams};
use kube::core::{ApiResource, DynamicObject, GroupVersionKind};
use productionkafka_decisions::render::ObjectKind;
use std::time::Duration;

/// Timeout of a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// API for objects of this kind in a namespace.
pub fn api(kubernetes: &Kubernetes, kind: ObjectKind, namespace: &str) -> Api<DynamicObject> {
    let (group, version) = kind.api_version().split_once('/').unwrap_or(("", kind.api_version()));
    let gvk = GroupVersionKind::gvk(group, version, kind.as_str());
    let resource = ApiResource::from_gvk_with_plural(&gvk, kind.plural());
    Api::namespaced_with(kubernetes.client.clone(), namespace, &resource)
}

/// Reads a live object; `None` if it doesn't exist.
pub async fn get(kubernetes: &Kubernetes, key: &ObjectKey) -> Result<Option<DynamicObject>, ReconcileError> {
    let api = api(kubernetes, key.kind, &key.namespace);
    call("get", key, api.get_opt(&key.name)).await
}

/// Whether a pod of this name exists, according to the API server.
pub async fn pod_exists(kubernetes: &Kubernetes, namespace: &str, name: &str) -> Result<bool, ReconcileError> {
    let api: Api<Pod> = Api::namespaced(kubernetes.client.clone(), namespace);
    let found = bounded("get", "Pod", namespace, name, api.get_metadata_opt(name)).await?;
    Ok(found.is_some())
}

/// The parameters of a merge patch.
pub(super) fn merge_parameters(manager: &str) -> PatchParams {
    PatchParams {
        field_manager: Some(manager.to_owned()),
        ..PatchParams::default()
    }
}

pub(super) fn is_code(error: &kube::Error, code: u16) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == code)
}

pub(super) async fn call<T>(
    verb: &'static str,
    key: &ObjectKey,
    future: impl Future<Output = Result<T, kube::Error>>,
) -> Result<T, ReconcileError> {
    bounded(verb, key.kind.as_str(), &key.namespace, &key.name, future).await
}

/// Awaits a request to the API server, with a timeout. The error names the verb and the object.
pub async fn bounded<T>(
    verb: &'static str,
    kind: &'static str,
    namespace: &str,
    name: &str,
    future: impl Future<Output = Result<T, kube::Error>>,
) -> Result<T, ReconcileError> {
    let namespace = namespace.to_owned();
    let name = name.to_owned();

    match tokio::time::timeout(REQUEST_TIMEOUT, future).await {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(source)) => Err(ReconcileError::Kubernetes {
            verb,
            kind,
            namespace,
            name,
            source: Box::new(source),
        }),
        Err(_) => Err(ReconcileError::Timeout {
            verb,
            kind,
            namespace,
            name,
        }),
    }
}

/// Turns an error because of missing RBAC permissions into `None`: an installation may leave out these permissions.
pub(crate) fn allowed<T>(result: Result<T, ReconcileError>) -> Result<Option<T>, ReconcileError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.category() == ErrorCategory::Forbidden => Ok(None),
        Err(error) => Err(error),
    }
}
