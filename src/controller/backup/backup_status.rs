//! The status of a `KafkaBackup`. Without a report, the times stay as they are, and so grow old.

use super::workload::{Observation, Workload};
use crate::controller::context::Context;
use crate::controller::status::finish_status;
use crate::error::ReconcileError;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::conditions::{condition, merge};
use productionkafka_api::{ConditionStatus, ConditionType, KafkaBackup, KafkaBackupStatus};
use productionkafka_decisions::model::{principals, quantities};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::BackupReason;
use productionkafka_transfer::backup::report::{BackupReport, listed};
use std::collections::BTreeSet;

/// A backup is behind after two intervals and these seconds: the next round may take a whole interval.
const BEHIND_MARGIN_SECONDS: i64 = 60;

pub async fn write(
    context: &Context,
    backup: &KafkaBackup,
    workload: &Workload<'_>,
    observation: Observation<BackupReport>,
    is_created: bool,
) -> Result<ReadyState, ReconcileError> {
    let now = context.now();
    let old = backup.status.clone().unwrap_or_default();
    let generation = backup.metadata.generation;

    let of_this_url = |report: Option<BackupReport>| {
        report
            .filter(|report| report.url == backup.spec.storage.url)
            .unwrap_or_default()
    };
    let reports: Vec<BackupReport> = observation.reports.into_iter().map(of_this_url).collect();
    let interval =
        quantities::duration(&backup.spec.interval).and_then(|interval| i64::try_from(interval.as_secs()).ok());
    let state = observation
        .running
        .err()
        .unwrap_or_else(|| ready_state_from_reports(workload, &reports, interval.unwrap_or_default(), now));

    // A report that can't be read ends no loss, and no alert.
    let figures = status_from_reports(backup, &reports).unwrap_or_else(|| old.clone());
    let loss = match reports.iter().flat_map(|report| &report.losses).max() {
        Some(loss) => Some(loss.text.as_str()),
        None => figures
            .last_loss_at
            .as_ref()
            .map(|_| "status.problems names records that are missing"),
    };
    let is_incomplete = state.has_reason(BackupReason::BackupFailed) || state.has_reason(BackupReason::Behind);
    let (is_complete, reason, message) = match loss {
        Some(loss) => (ConditionStatus::False, BackupReason::RecordsLost.into_str(), loss),
        None if state.is_ready() => (
            ConditionStatus::True,
            BackupReason::Complete.into_str(),
            "everything before completeUntil is in the bucket",
        ),
        None if is_incomplete => (ConditionStatus::False, state.reason(), state.message()),
        None => (ConditionStatus::Unknown, state.reason(), state.message()),
    };
    let complete = condition(ConditionType::Complete, is_complete, reason, message, generation);
    let complete = merge(Some(&old.conditions), vec![complete], now);

    let new = KafkaBackupStatus {
        observed_generation: generation,
        conditions: [state.conditions(&old.conditions, generation, now), complete].concat(),
        next_action: Some(state.message().to_owned()),
        nothing_created: !is_created && figures.complete_until.is_none(),
        ..figures
    };

    let last_complete_until = reports.first().and_then(|report| report.last_complete_until);
    context.stores.readings.backups.note(backup, last_complete_until);
    finish_status(context, backup, new).await?;
    Ok(state)
}

fn ready_state_from_reports(
    workload: &Workload<'_>,
    reports: &[BackupReport],
    interval: i64,
    now: Timestamp,
) -> ReadyState {
    if let Some(pod) = reports
        .iter()
        .position(|report| report.generation != workload.settings.generation)
    {
        return workload.starting(pod);
    }

    match reports
        .iter()
        .find_map(|report| Some((report.is_stalled, report.problems.first()?)))
    {
        Some((true, problem)) => return ReadyState::refused(BackupReason::InvalidStorage, problem),
        Some((false, problem)) => return ReadyState::waiting(BackupReason::BackupFailed, problem),
        None => {}
    }

    let advice = match reports.iter().map(|report| report.throttled_seconds).max() {
        Some(seconds @ 1..) => format!(
            "Kafka has throttled it for {seconds} s of the last round: raise the quotas of user \"{}\"",
            principals::BACKUP.reserved
        ),
        _ => "if this lasts, check that its pods run and that no transaction stays open, or raise spec.replicas"
            .to_owned(),
    };
    match reports.first().and_then(|report| report.complete_until) {
        None => ReadyState::waiting(
            BackupReason::Behind,
            &format!("wait: the backup hasn't reached the end of every partition yet; {advice}"),
        ),
        Some(until) if now.duration_since(until).as_secs() > 2 * interval + BEHIND_MARGIN_SECONDS => {
            ReadyState::waiting(
                BackupReason::Behind,
                &format!("the backup is only complete until {until:.0}; {advice}"),
            )
        }
        Some(_) if reports.iter().any(|report| !report.losses.is_empty()) => {
            ReadyState::ready("new records are saved; status.problems names earlier ones that are missing")
        }
        Some(_) => ReadyState::ready("nothing to do"),
    }
}

/// The command reads the bucket itself, and knows nothing of the resource.
fn list_command(backup: &KafkaBackup) -> String {
    // People paste it into a shell.
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));

    let storage = &backup.spec.storage;
    let flags = [
        ("endpoint", &storage.endpoint),
        ("region", &storage.region),
        ("account", &storage.account),
    ];
    let given = flags
        .into_iter()
        .filter_map(|(flag, value)| Some(format!(" --{flag} {}", quoted(value.as_ref()?))));

    format!(
        "`kubectl productionkafka backup list {}{}`",
        quoted(&storage.url),
        given.collect::<String>()
    )
}

/// In the largest unit of a spec that fits.
fn duration_text(duration: SignedDuration) -> String {
    let seconds = duration.as_secs();
    let units = [(86_400, 'd'), (3_600, 'h'), (60, 'm')];
    let (size, unit) = units
        .into_iter()
        .find(|(size, _)| seconds % size == 0)
        .unwrap_or((1, 's'));
    format!("{}{unit}", seconds / size)
}

fn status_from_reports(backup: &KafkaBackup, reports: &[BackupReport]) -> Option<KafkaBackupStatus> {
    let first = reports.first()?;
    let text = |time: Timestamp| format!("{time:.0}");

    let losses: BTreeSet<_> = reports.iter().flat_map(|report| &report.losses).collect();
    let last_loss_at = losses.last().map(|loss| text(loss.at));
    let summary = (first.loss_count > 1).then(|| {
        format!(
            "{} partitions have lost records; with the bucket's credentials, {} names them",
            first.loss_count,
            list_command(backup)
        )
    });
    let losses = summary.into_iter().chain(
        losses
            .into_iter()
            .rev()
            .map(|loss| format!("at {:.0}: {}", loss.at, loss.text)),
    );

    Some(KafkaBackupStatus {
        complete_until: first.complete_until.map(text),
        // Rounded up, so that it works as `until`.
        restorable_from: first
            .restorable_from
            .and_then(|time| time.checked_add(SignedDuration::from_millis(999)).ok())
            .map(text),
        retention: first.retention.map(duration_text),
        bytes: first.bytes,
        last_loss_at,
        topics: first.topics.clone(),
        verified_at: reports
            .iter()
            .map(|report| report.verified_at)
            .min()
            .flatten()
            .map(text),
        problems: listed(
            reports
                .iter()
                .flat_map(|report| report.problems.clone())
                .chain(losses)
                .collect(),
        ),
        ..KafkaBackupStatus::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_advised_command_names_the_bucket_as_text() {
        let storage = json!({"url": "s3://backups/a'$(b)", "region": "eu-west-1"});
        let backup = json!({"metadata": {}, "spec": {"cluster": "orders", "topics": [], "storage": storage}});

        assert_eq!(
            list_command(&productionkafka_api::json::typed(&backup).unwrap()),
            r"`kubectl productionkafka backup list 's3://backups/a'\''$(b)' --region 'eu-west-1'`"
        );
    }
}
