//! Keeps a backup running with its last valid spec while an edit, or its new pod, is rejected. Only a longer retention passes:
//! otherwise a typing error would leave a pod deleting what somebody wants to keep.

use super::workload::Workload;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::workload::{self, WorkloadCache};
use crate::error::ReconcileError;
use jiff::SignedDuration;
use productionkafka_api::{KafkaBackup, KafkaBackupSpec};
use productionkafka_decisions::model::Findings;
use productionkafka_decisions::model::text::changed_fields;
use productionkafka_decisions::model::validate::backup as validate;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_transfer::backup::settings::Settings;

/// The backup with its last valid spec and generation. `None` if it has never had pods.
pub async fn last_valid(context: &Context, edited: &KafkaBackup) -> Result<Option<KafkaBackup>, ReconcileError> {
    let stored = workload::last_valid(context, &Workload::of_backup(edited).group).await?;

    Ok(stored.map(|(spec, settings): (KafkaBackupSpec, Settings)| {
        let mut valid = KafkaBackup { spec, ..edited.clone() };
        valid.metadata.generation = Some(settings.generation);
        valid
    }))
}

pub async fn apply(
    context: &Context,
    handle: &ClusterHandle,
    valid: &KafkaBackup,
    edited: &KafkaBackupSpec,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let workload = Workload::of_last_valid(valid, longer_retention(&valid.spec, edited));
    Box::pin(workload.apply_objects(context, handle, cache)).await.map(drop)
}

pub fn waiting_fields(valid: &KafkaBackupSpec, edited: &KafkaBackupSpec) -> Vec<String> {
    let mut fields = changed_fields::paths_between_specs(valid, edited);
    if longer_retention(valid, edited).is_some() {
        fields.retain(|path| path != "spec.retention");
    }
    fields
}

fn longer_retention(valid: &KafkaBackupSpec, edited: &KafkaBackupSpec) -> Option<SignedDuration> {
    let retention = |spec| validate::retention(spec, SignedDuration::ZERO, &mut Findings::default());
    (edited.retention.is_some() && retention(edited) > retention(valid)).then(|| retention(edited))
}
