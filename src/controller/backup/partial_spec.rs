//! Applies the other fields of a `KafkaBackup` while some are rejected. The status goes on naming those.

use super::workload::{Workload, WorkloadCache};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use kube::ResourceExt as _;
use productionkafka_api::{KafkaBackup, KafkaBackupSpec};
use productionkafka_decisions::model::validate::{backup as validate, backup_fallback};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::backup::APPLIED_SPEC;
use productionkafka_decisions::render::workers::Group;

/// Does nothing if no field is rejected, or if the backup has never had pods.
pub async fn apply(
    context: &Context,
    handle: &ClusterHandle,
    backup: &KafkaBackup,
    group: &Group,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let wanted = &backup.spec;
    let secrets = validate::secrets(&wanted.storage, &wanted.pods).collect();
    cache.secrets.refresh(context, group, secrets).await?;
    if backup_fallback::findings(wanted, &cache.secrets.facts).0.is_empty() {
        return Ok(());
    }

    let Some(applied) = applied_spec(context, group).await? else {
        return Ok(());
    };
    let applicable = KafkaBackup {
        spec: backup_fallback::applicable(wanted, &applied, &cache.secrets.facts),
        ..backup.clone()
    };
    Workload::of_backup(&applicable)
        .apply_objects(context, handle, cache)
        .await
}

async fn applied_spec(context: &Context, group: &Group) -> Result<Option<KafkaBackupSpec>, ReconcileError> {
    let key = ObjectKey::new(ObjectKind::ConfigMap, &group.namespace, &group.name);
    let live = request::get(context, &key).await?;
    let own = live.filter(|live| live.owner_references().iter().any(|owner| owner.uid == group.owner.uid));

    let text = own
        .as_ref()
        .and_then(|own| own.data.get("data")?.get(APPLIED_SPEC)?.as_str());
    let spec = text.map(serde_json::from_str);
    spec.transpose()
        .map_err(|error: serde_json::Error| ReconcileError::Content {
            kind: "ConfigMap",
            namespace: group.namespace.clone(),
            name: group.name.clone(),
            problem: format!("{APPLIED_SPEC}: {error}"),
        })
}
