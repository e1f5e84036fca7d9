//! The status of a `KafkaRestore`.

use super::finished_restores;
use super::workload::{Observation, Workload};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::status::finish_status;
use crate::error::ReconcileError;
use productionkafka_api::conditions::{condition, merge};
use productionkafka_api::{ConditionStatus, ConditionType, KafkaRestore, KafkaRestoreStatus, RestorePhase};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::RestoreReason;
use productionkafka_transfer::backup::report::{RestoreReport, listed};

/// The status without its conditions, and the state for those.
pub async fn of_observation(
    context: &Context,
    cluster: Option<&ClusterHandle>,
    restore: &KafkaRestore,
    workload: &Workload<'_>,
    mut observation: Observation<RestoreReport>,
) -> (KafkaRestoreStatus, ReadyState) {
    let waits_for = observation
        .reports
        .last()
        .and_then(|report| report.as_ref()?.waits_for.clone());
    let mut status = match observation.reports.pop() {
        Some(report) => of(report
            .filter(|report| report.generation == workload.settings.generation)
            .unwrap_or_default()),
        None => restore.status.clone().unwrap_or_default(),
    };

    // The record only prevents a second run, so applications don't wait for it.
    if let (Some(RestorePhase::Succeeded), Some(handle)) = (status.phase, cluster)
        && let Err(error) = finished_restores::record(context, handle, restore, &status).await
    {
        let note = format!(
            "remove this resource from Git before you delete it, or it runs again: {}",
            error.chain()
        );
        status.notes.insert(0, note);
    }

    let state = match (status.phase.unwrap_or_default(), observation.running) {
        (RestorePhase::Succeeded, _) => succeeded(&status),
        (_, Err(state)) => state,
        (RestorePhase::Preparing, _) if status.checkpoint.is_some() => ReadyState::waiting(
            RestoreReason::Verifying,
            "wait: the dry run checks every object, see status.verifiedRecords; set spec.dryRun to false to skip that",
        ),
        (RestorePhase::Preparing, _) => workload.starting(0),
        (RestorePhase::Planned, _) => {
            ReadyState::ready("the dry run has ended: read the status, and set spec.dryRun to false to restore")
        }
        (RestorePhase::Restoring, _) => {
            let message = match waits_for {
                Some(cause) => format!("wait: the restore pauses, because {cause}"),
                None => "wait: records are being restored; keep their producers and consumers stopped".to_owned(),
            };
            ReadyState::waiting(RestoreReason::Restoring, &message)
        }
        (RestorePhase::Blocked, _) => ReadyState::waiting(
            RestoreReason::RestoreBlocked,
            status.problems.first().map_or("see the log of its pod", String::as_str),
        ),
    };

    (status, state)
}

/// For a restore that has succeeded.
pub async fn keep(
    context: &Context,
    restore: &KafkaRestore,
    status: KafkaRestoreStatus,
) -> Result<ReadyState, ReconcileError> {
    let state = succeeded(&status);
    write(context, restore, status, state).await
}

fn succeeded(status: &KafkaRestoreStatus) -> ReadyState {
    let except = if status.problems.is_empty() {
        ""
    } else {
        ", except for what status.problems names"
    };
    let first = if status.notes.is_empty() {
        ""
    } else {
        "read status.notes, "
    };

    ReadyState::ready(&format!(
        "the topics are restored{except}: {first}start the applications, and delete this resource, also from Git"
    ))
}

fn of(report: RestoreReport) -> KafkaRestoreStatus {
    KafkaRestoreStatus {
        phase: Some(report.phase),
        checkpoint: report.checkpoint.map(|time| time.to_string()),
        topics: report.topics,
        records: report.records,
        restored_records: report.restored_records,
        verified_records: report.verified_records,
        problems: listed([report.obstacles, report.gaps].concat()),
        notes: report.notes,
        ..KafkaRestoreStatus::default()
    }
}

pub async fn write(
    context: &Context,
    restore: &KafkaRestore,
    status: KafkaRestoreStatus,
    state: ReadyState,
) -> Result<ReadyState, ReconcileError> {
    let now = context.now();
    let old = restore.status.clone().unwrap_or_default();
    let generation = restore.metadata.generation;

    let (is_complete, reason, message) = match (status.phase, status.problems.first()) {
        (Some(RestorePhase::Succeeded), None) => (
            ConditionStatus::True,
            RestoreReason::Complete,
            "all records up to that point in time, and the committed offsets at its checkpoint, were restored",
        ),
        (Some(RestorePhase::Succeeded), Some(gap)) => {
            (ConditionStatus::False, RestoreReason::RecordsMissing, gap.as_str())
        }
        _ => (ConditionStatus::False, RestoreReason::NotRestored, state.message()),
    };
    let complete = condition(
        ConditionType::Complete,
        is_complete,
        reason.into_str(),
        message,
        generation,
    );
    let complete = merge(Some(&old.conditions), vec![complete], now);

    let new = KafkaRestoreStatus {
        observed_generation: generation,
        conditions: [state.conditions(&old.conditions, generation, now), complete].concat(),
        next_action: Some(state.message().to_owned()),
        ..status
    };
    finish_status(context, restore, new).await?;
    Ok(state)
}
