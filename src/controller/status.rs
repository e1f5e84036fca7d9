//! The last step for the status of every kind: add what all kinds report alike, compare, and write.
//!
//! A condition that all kinds have belongs here, and not in the status writer of each.

use super::context::Context;
use crate::error::ReconcileError;
use crate::k8s::access::STATUS_MANAGER;
use crate::k8s::resource_status::{StatusTarget, replace_status};
use kube::ResourceExt;
use productionkafka_api::{KafkaResource, ResourceStatus};
use productionkafka_decisions::planner::pod_eviction;

/// The status that a resource has now.
pub struct Finished<S> {
    pub status: S,
    /// False if the resource had it already.
    pub is_written: bool,
}

/// Completes `new`, and writes it unless the resource has it already.
pub async fn finish_status<K: KafkaResource>(
    context: &Context,
    resource: &K,
    new: K::Status,
) -> Result<Finished<K::Status>, ReconcileError> {
    finish_status_after(context, resource, None, None, new).await
}

/// The same for a caller who knows more than the watch. `last`: the status that it has written last. With a
/// `resource_version`, the write fails if the resource has changed since.
pub async fn finish_status_after<K: KafkaResource>(
    context: &Context,
    resource: &K,
    last: Option<&K::Status>,
    resource_version: Option<String>,
    new: K::Status,
) -> Result<Finished<K::Status>, ReconcileError> {
    let old = last.or(resource.status());
    let status = with_shared_conditions(context, resource, old, new);

    let is_written = old != Some(&status);
    if is_written {
        let target = StatusTarget {
            namespace: resource.namespace().unwrap_or_default(),
            name: resource.name_any(),
            uid: resource.uid(),
            resource_version,
            manager: STATUS_MANAGER,
        };
        replace_status::<K>(context, target, &status).await?;
    }
    Ok(Finished { status, is_written })
}

fn with_shared_conditions<K: KafkaResource>(
    context: &Context,
    resource: &K,
    old: Option<&K::Status>,
    mut new: K::Status,
) -> K::Status {
    let old_conditions = old.map_or_default(ResourceStatus::conditions);
    let is_idle = new.is_idle();
    let mut next_action = new.next_action().map(str::to_owned);

    let eviction = context.stores.evictions.last_of(resource);
    let evicted = pod_eviction::next_condition(eviction.as_ref(), old_conditions, context.now());
    pod_eviction::add(evicted, new.conditions_mut(), &mut next_action, is_idle);

    if let Some(field) = new.next_action_mut() {
        *field = next_action;
    }
    new
}
