//! Applies the other fields of a `KafkaBackup` while some, or its new pod, are rejected. The status goes on naming those.

use super::workload::Workload;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::workload::{self, WorkloadCache};
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use kube::ResourceExt as _;
use productionkafka_api::{KafkaBackup, KafkaBackupSpec};
use productionkafka_decisions::model::validate::{backup as validate, backup_fallback};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::backup::APPLIED_SPEC;
use productionkafka_decisions::render::pods::workload::Group;

/// `why`: the state of the backup. Does nothing if nothing is rejected, or if the backup has never had pods.
pub async fn apply(
    context: &Context,
    handle: &ClusterHandle,
    backup: &KafkaBackup,
    why: &ReadyState,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let group = &Workload::of_backup(backup).group;
    let wanted = &backup.spec;
    let secrets = validate::secrets(&wanted.storage, &wanted.pods).collect();
    workload::read_secrets(context, group, secrets, &mut cache.secrets).await?;

    let is_valid = backup_fallback::findings(wanted, &cache.secrets.facts).0.is_empty();
    if is_valid && !why.has_reason(CommonReason::Rejected) {
        return Ok(());
    }
    let Some(applied) = applied_spec(context, group).await? else {
        return Ok(());
    };

    let mut applicable = KafkaBackup {
        spec: backup_fallback::applicable(wanted, &applied, &cache.secrets.facts),
        ..backup.clone()
    };
    if !is_valid {
        let workload = Workload::of_backup(&applicable);
        match Box::pin(workload.apply_objects(context, handle, cache)).await {
            Err(state) if state.has_reason(CommonReason::Rejected) => {}
            result => return result.map(drop),
        }
    }

    // Kubernetes rejects the new pod. Those that run are restarted only if another field has changed, too.
    applicable.spec.pods.resources.clone_from(&applied.pods.resources);
    applicable.spec.pods.template.clone_from(&applied.pods.template);
    if applicable.spec == applied {
        return Ok(());
    }
    let workload = Workload::of_backup(&applicable);
    Box::pin(workload.apply_objects(context, handle, cache)).await.map(drop)
}

async fn applied_spec(context: &Context, group: &Group) -> Result<Option<KafkaBackupSpec>, ReconcileError> {
    let key = ObjectKey::new(ObjectKind::ConfigMap, &group.namespace, &group.name);
    let live = request::get(context, &key).await?;
    let own = live.filter(|live| live.owner_references().iter().any(|owner| owner.uid == group.owner.uid));

    let text = own
        .as_ref()
        .and_then(|own| own.data.get("data")?.get(APPLIED_SPEC)?.as_str());
    let spec = text.map(serde_json::from_str);
    spec.transpose().map_err(|error: serde_json::Error| {
        let problem = format!("{APPLIED_SPEC}: {error}");
        ReconcileError::content("ConfigMap", &group.namespace, &group.name, problem)
    })
}
