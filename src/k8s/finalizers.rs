//! Adds finalizers with server-side apply, and removes them with a merge patch of the version that was read.
//!
//! Removal must work whoever added the finalizer. A resource that was restored from a backup, or exported and applied
//! again, already has it, so another field manager owns it too. Server-side apply wouldn't remove it then, and the
//! resource could never be deleted.

use super::access::Kubernetes;
use super::bulk;
use super::request::{bounded, merge_parameters};
use super::resource_status::place;
use crate::error::ReconcileError;
use kube::ResourceExt;
use kube::api::{Patch, PatchParams};
use productionkafka_api::KafkaResource;
use productionkafka_decisions::render::labels::MANAGER;
use serde_json::json;
use std::sync::Arc;

/// What to do with a finalizer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finalizer {
    Add,
    Remove,
}

pub fn has<K: ResourceExt>(object: &K, finalizer: &str) -> bool {
    object.finalizers().iter().any(|name| name == finalizer)
}

/// Adds the finalizer. Other finalizers and fields stay.
pub async fn add<K: KafkaResource>(kubernetes: &Kubernetes, object: &K, finalizer: &str) -> Result<(), ReconcileError> {
    let (api, namespace, name) = place(kubernetes, object)?;
    let body = json!({
        "apiVersion": K::api_version(&()),
        "kind": K::kind(&()),
        "metadata": {"name": name, "uid": object.uid(), "finalizers": [finalizer]},
    });

    let parameters = PatchParams::apply(MANAGER).force();
    let patch = Patch::Apply(&body);
    let call = api.patch(&name, &parameters, &patch);
    bounded("set the finalizer of", K::KIND, &namespace, &name, call).await?;
    Ok(())
}

/// Removes the finalizer. Fails if the object has changed since it was read.
pub async fn remove<K: KafkaResource>(
    kubernetes: &Kubernetes,
    object: &K,
    finalizer: &str,
) -> Result<(), ReconcileError> {
    let (api, namespace, name) = place(kubernetes, object)?;
    let remaining: Vec<&String> = object.finalizers().iter().filter(|other| *other != finalizer).collect();
    let body = json!({"metadata": {
        "uid": object.uid(), "resourceVersion": object.resource_version(), "finalizers": remaining,
    }});

    let parameters = merge_parameters(MANAGER);
    let patch = Patch::Merge(&body);
    let call = api.patch(&name, &parameters, &patch);
    bounded("remove the finalizer of", K::KIND, &namespace, &name, call).await?;
    Ok(())
}

/// Adds or removes the finalizer of many objects concurrently. The failure of one doesn't affect the others. Returns an
/// error only if this process is not the leader.
pub async fn of_each<K: KafkaResource>(
    kubernetes: &Kubernetes,
    finalizer: &'static str,
    all: Vec<(Arc<K>, Finalizer)>,
) -> Result<Vec<(Arc<K>, Result<(), ReconcileError>)>, ReconcileError> {
    let update = |(object, change): (Arc<K>, Finalizer)| async move {
        let result = match change {
            Finalizer::Add => add(kubernetes, object.as_ref(), finalizer).await,
            Finalizer::Remove => remove(kubernetes, object.as_ref(), finalizer).await,
        };
        (object, result)
    };

    let work: Vec<_> = all.into_iter().map(update).collect();
    let results: Vec<(Arc<K>, Result<(), ReconcileError>)> = bulk::send(work).await;

    for (object, result) in &results {
        match result {
            Ok(()) => {}
            Err(ReconcileError::NotLeading) => return Err(ReconcileError::NotLeading),
            Err(problem) => tracing::warn!(
                kind = K::KIND,
                name = object.name_any(),
                error = problem.chain(),
                "can't update the finalizer of a resource; continuing with the others"
            ),
        }
    }

    Ok(results)
}
