//! Replaces the pod of a workload whose Kubernetes node is lost. Kubernetes marks it for deletion, and waits
//! for a kubelet that doesn't answer. Deleting it by force is safe: if the old process still runs, Kafka fences it.

use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::error::ReconcileError;
use crate::k8s::pods::eviction::{self, Removal, RemovalMethod};
use crate::k8s::request::bounded;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ObjectReference, Pod};
use kube::ResourceExt;
use kube::api::Api;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::labels::{CLUSTER, INSTANCE};
use productionkafka_decisions::render::pods::workload::Group;

/// A kubelet that works has removed a pod this long after the end of its grace period.
const OVERDUE_AFTER: SignedDuration = SignedDuration::from_secs(15);

fn is_overdue(ends: Option<Timestamp>, now: Timestamp) -> bool {
    ends.is_some_and(|ends| now.duration_since(ends) >= OVERDUE_AFTER)
}

/// Deletes a pod of this workload by force if it's overdue. Returns a problem for the status if that fails.
pub async fn replace(context: &Context, group: &Group, pod: &KafkaPod) -> Option<String> {
    if !is_overdue(pod.ends, context.now()) {
        return None;
    }

    let KafkaPod { namespace, name, .. } = pod;
    let owner = ObjectReference {
        api_version: Some(group.owner.api_version.clone()),
        kind: Some(group.owner.kind.clone()),
        namespace: Some(namespace.clone()),
        name: Some(group.owner.name.clone()),
        uid: Some(group.owner.uid.clone()),
        ..ObjectReference::default()
    };
    let why = match force_delete_pod(context, &owner, namespace, name).await {
        Ok(removal) => removal.refusal()?,
        Err(error) => error.chain(),
    };
    Some(format!(
        "pod {name} doesn't end, and the operator can't delete it: {why}; run \
         `kubectl -n {namespace} delete pod {name} --force`"
    ))
}

async fn force_delete_pod(
    context: &Context,
    owner: &ObjectReference,
    namespace: &str,
    name: &str,
) -> Result<Removal, ReconcileError> {
    // The watch cache may be out of date, so the pod is read again before it's deleted.
    let pods: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    let live = bounded("get", "Pod", namespace, name, pods.get_opt(name)).await?;
    let Some(pod) = live.filter(|pod| waits_for_kubelet(pod, owner, context.now())) else {
        return Ok(Removal::Gone);
    };

    let uid = pod.uid().unwrap_or_default();
    let reference = eviction::PodReference {
        namespace,
        name,
        uid: &uid,
    };
    let removal = eviction::evict_or_delete(context, reference, RemovalMethod::Force, None).await?;

    if removal == Removal::Done {
        let node = pod.spec.and_then(|spec| spec.node_name).unwrap_or_default();
        let message =
            format!("deleted pod {name} by force, so that it's replaced: Kubernetes node {node} didn't end it in time");
        publish_warning(context, owner, "PodReplaced", &message).await;
    }

    Ok(removal)
}

/// A pod without a grace period only waits for finalizers, and deleting it again changes nothing.
fn waits_for_kubelet(pod: &Pod, owner: &ObjectReference, now: Timestamp) -> bool {
    let ends = pod.metadata.deletion_timestamp.as_ref().map(|time| time.0);
    pod.labels().get(INSTANCE) == owner.name.as_ref()
        && !pod.labels().contains_key(CLUSTER)
        && pod.metadata.deletion_grace_period_seconds != Some(0)
        && is_overdue(ends, now)
}
