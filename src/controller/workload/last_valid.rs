//! The spec that the pods of a backup or a mirror run with. It stays in force, whole, while an edit is rejected.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use kube::ResourceExt as _;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::pods::helper_pod::{APPLIED_SPEC, SETTINGS};
use productionkafka_decisions::render::pods::workload::Group;
use serde::de::DeserializeOwned;

/// Returns the spec, and the pods' settings. `None` if the resource has never had pods.
pub async fn last_valid<Spec: DeserializeOwned, Settings: DeserializeOwned>(
    context: &Context,
    group: &Group,
) -> Result<Option<(Spec, Settings)>, ReconcileError> {
    let key = ObjectKey::new(ObjectKind::ConfigMap, &group.namespace, &group.name);
    let live = request::get(context, &key).await?;
    let own = live.filter(|live| live.owner_references().iter().any(|owner| owner.uid == group.owner.uid));

    let file = |name: &str| own.as_ref()?.data.get("data")?.get(name)?.as_str();
    let (Some(spec), Some(settings)) = (file(APPLIED_SPEC), file(SETTINGS)) else {
        return Ok(None);
    };

    let unreadable = |error: serde_json::Error| key.unusable(error.to_string());
    let spec = serde_json::from_str(spec).map_err(unreadable)?;
    Ok(Some((spec, serde_json::from_str(settings).map_err(unreadable)?)))
}
