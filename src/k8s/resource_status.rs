//! Writes the status of a resource.

use super::access::Kubernetes;
use super::apply::applied_cache::local_hash;
use super::request::{bounded, merge_parameters};
use crate::error::ReconcileError;
use kube::ResourceExt;
use kube::api::{Api, ObjectMeta, Patch, PatchParams};
use productionkafka_api::{KafkaResource, ResourceStatus};
use productionkafka_runtime::metrics::Verb;
use serde::Serialize;
use serde_json::{Value, json};

/// Hash of a status without its transition times, which differ each time the status is computed.
pub fn hash_of<S: Serialize>(status: &S) -> u64 {
    let mut status = serde_json::to_value(status).unwrap_or_default();
    let conditions = status.get_mut("conditions").and_then(Value::as_array_mut);
    for condition in conditions.into_iter().flatten().filter_map(Value::as_object_mut) {
        condition.remove("lastTransitionTime");
    }

    local_hash(status)
}

/// The API, namespace and name of an object, for a write. Fails if this process is not the leader.
pub(crate) fn place<K: KafkaResource>(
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

/// Writes a whole status, so that the resource has no other conditions afterwards.
pub(crate) async fn replace_status<K: KafkaResource>(
    kubernetes: &Kubernetes,
    target: StatusTarget,
    status: &K::Status,
) -> Result<(), ReconcileError> {
    let parameters = merge_parameters(target.manager);
    let stored: K = apply_status(kubernetes, target, json!(status)).await?;
    if stored.conditions() == status.conditions() {
        return Ok(());
    }

    // Server-side apply keeps a condition that this manager doesn't own: one that reported the memory limit, was restored
    // from a backup, or was written while the list was atomic. It would keep its old value for ever.
    let (api, namespace, name) = place(kubernetes, &stored)?;
    let patch = Patch::Merge(json!({
        "metadata": {"resourceVersion": stored.resource_version()},
        "status": {"conditions": status.conditions()},
    }));
    let call = api.patch_status(&name, &parameters, &patch);
    bounded("write status of", K::KIND, &namespace, &name, call).await?;

    kubernetes.metrics.kube_write(K::KIND, Verb::Status);
    Ok(())
}

/// Sends a status with server-side apply, and returns the stored resource. Fails if this process is not the leader.
pub(crate) async fn apply_status<K: KafkaResource>(
    kubernetes: &Kubernetes,
    target: StatusTarget,
    status: Value,
) -> Result<K, ReconcileError> {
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

    let api: Api<K> = Api::namespaced(kubernetes.client.clone(), &target.namespace);
    let parameters = PatchParams::apply(target.manager).force();
    let patch = Patch::Apply(&body);
    let call = api.patch_status(&target.name, &parameters, &patch);
    let stored = bounded("write status of", K::KIND, &target.namespace, &target.name, call).await?;

    kubernetes.metrics.kube_write(K::KIND, Verb::Status);
    Ok(stored)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::k8s::apply::applied_cache::AppliedCache;
    use http::{Request, Response};
    use kube::client::Body;
    use productionkafka_api::{KafkaTopic, KafkaTopicStatus};
    use productionkafka_runtime::metrics::Metrics;
    use std::sync::Arc;

    fn condition(kind: &str) -> Value {
        json!({"type": kind, "status": "True", "reason": "R", "message": "", "lastTransitionTime": ""})
    }

    /// The patches for a status with the condition `Ready`, if the API server answers with these conditions.
    async fn patches(stored: Value) -> Vec<Value> {
        let (sent, patches) = std::sync::mpsc::channel();
        let answer = json!({
            "metadata": {"namespace": "kafka", "name": "orders", "resourceVersion": "7"},
            "spec": {"cluster": "orders"},
            "status": {"conditions": stored},
        });
        let server = tower::service_fn(move |request: Request<Body>| {
            let sent = sent.clone();
            let answer = Body::from(answer.to_string().into_bytes());
            async move {
                let body = request.into_body().collect_bytes().await.unwrap();
                sent.send(serde_json::from_slice::<Value>(&body).unwrap()).unwrap();
                Ok::<_, tower::BoxError>(Response::new(answer))
            }
        });
        let kubernetes = Kubernetes {
            client: kube::Client::new(server, "kafka"),
            objects: Arc::default(),
            applied: AppliedCache::default(),
            metrics: Metrics::new("1"),
            fence: None,
        };
        let target = StatusTarget {
            namespace: "kafka".into(),
            name: "orders".into(),
            uid: None,
            resource_version: None,
            manager: "test",
        };

        let status: KafkaTopicStatus = serde_json::from_value(json!({"conditions": [condition("Ready")]})).unwrap();
        replace_status::<KafkaTopic>(&kubernetes, target, &status)
            .await
            .unwrap();
        patches.try_iter().collect()
    }

    #[tokio::test]
    async fn a_condition_that_server_side_apply_has_kept_is_removed() {
        assert_eq!(patches(json!([condition("Ready")])).await.len(), 1);

        let sent = patches(json!([condition("Ready"), condition("Stalled")])).await;
        let expected = json!({"metadata": {"resourceVersion": "7"}, "status": {"conditions": [condition("Ready")]}});
        assert_eq!(sent[1..], [expected]);
    }
}
