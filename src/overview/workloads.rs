//! The entries of mirrors, Connect workers, connectors, backups and restores.

use super::entry::{Diagnosis, Entry, Fact, Health, Kind, Topic, command};
use super::runbook::Runbook;
use super::text::{age, count, number};
use jiff::Timestamp;
use productionkafka_api::conditions::is_true;
use productionkafka_api::{
    ConditionStatus, ConditionType, KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaResource,
    KafkaRestore, MirrorPhase, RestorePhase, TaskState,
};
use productionkafka_decisions::planner::reasons::{CommonReason, RestoreReason};

/// `unready`: what it means that the resource isn't ready.
fn workload_entry(
    kind: Kind,
    resource: &impl KafkaResource,
    runbook: Runbook,
    unready: Health,
    problems: Vec<String>,
) -> Entry {
    let conditions = resource.conditions();
    let mut candidates = Vec::from_iter(Diagnosis::of_generation(
        resource.meta(),
        resource.observed_generation(),
    ));
    let hibernated = CommonReason::ClusterHibernated.into_str();
    let is_hibernated = conditions.iter().any(|condition| condition.reason == hibernated);
    let is_ready = !is_hibernated && is_true(conditions, ConditionType::Ready);

    for condition in conditions {
        let is_proof = condition.is_any(&[ConditionType::CaughtUp, ConditionType::Complete]);
        let health = match condition.status {
            ConditionStatus::False if condition.reason == RestoreReason::NotRestored.into_str() => unready,
            ConditionStatus::True if is_hibernated && condition.is(ConditionType::Ready) => Health::Paused,
            ConditionStatus::True if condition.is(ConditionType::Ready) => Health::Healthy,
            ConditionStatus::False if condition.is(ConditionType::Ready) => unready,
            ConditionStatus::Unknown if condition.is(ConditionType::Ready) || (is_proof && is_ready) => Health::Unknown,
            ConditionStatus::False if is_proof => Health::Warning,
            ConditionStatus::True if condition.is_any(&[ConditionType::Stalled, ConditionType::PodEvicted]) => {
                Health::Warning
            }
            _ => continue,
        };

        let diagnosis = Diagnosis::new(health, &condition.reason, &condition.message);
        candidates.push(if health.needs_attention() {
            diagnosis.see(runbook)
        } else {
            diagnosis
        });
    }

    let mut facts = Vec::new();
    if !problems.is_empty() {
        let listed = format!("{} listed", problems.len());
        facts.push(Fact::new(Topic::Problems, listed, problems));
    }

    Entry {
        cluster: resource.cluster().map(str::to_owned),
        conditions: conditions.to_vec(),
        facts,
        ..Entry::new(kind, resource.meta(), candidates)
    }
}

fn complete_until(time: Option<&String>, now: Timestamp) -> String {
    match time {
        None => "delay unknown".into(),
        Some(time) => format!("complete until {} ago", age(time, now)),
    }
}

pub fn mirror(resource: &KafkaMirror, now: Timestamp) -> Entry {
    let status = resource.status.clone().unwrap_or_default();
    let is_caught_up = is_true(&status.conditions, ConditionType::CaughtUp);
    let summary = match (status.phase, &status.if_promoted_now) {
        (Some(MirrorPhase::Primary), _) => "applications write here".into(),
        (_, Some(effect)) if effect.lost_records > 0 => {
            format!("at least {} behind", count(effect.lost_records, "record"))
        }
        // In this phase the status has no `completeUntil`, so that a healthy mirror causes no writes.
        (Some(MirrorPhase::Mirroring), _) if is_caught_up => "caught up".into(),
        _ => complete_until(status.complete_until.as_ref(), now),
    };

    let unready = if status.phase == Some(MirrorPhase::WaitingForSource) {
        Health::Critical
    } else {
        Health::Warning
    };

    let mut entry = workload_entry(Kind::KafkaMirror, resource, Runbook::Mirror, unready, status.problems);
    entry.diagnosis.command = Some(command("mirror status", &resource.metadata));
    Entry { summary, ..entry }
}

pub fn connect(resource: &KafkaConnect) -> Entry {
    let status = resource.status.clone().unwrap_or_default();
    let wanted = resource.spec.pods.replicas;

    let unready = match (status.ready_replicas, wanted) {
        (_, 0) => Health::Paused,
        (Some(0), _) => Health::Critical,
        _ => Health::Warning,
    };

    Entry {
        summary: format!(
            "{}/{wanted} workers",
            status.ready_replicas.map_or_else(|| "?".into(), number)
        ),
        ..workload_entry(Kind::KafkaConnect, resource, Runbook::Connector, unready, Vec::new())
    }
}

pub fn connector(resource: &KafkaConnector) -> Entry {
    let status = resource.status.clone().unwrap_or_default();
    let failures = status
        .tasks
        .iter()
        .filter_map(|task| Some(format!("task {} on {}: {}", task.id, task.worker, task.error.as_ref()?)));

    let unready = if status.state == Some(TaskState::Failed) {
        Health::Critical
    } else {
        Health::Warning
    };

    let mut entry = workload_entry(
        Kind::KafkaConnector,
        resource,
        Runbook::Connector,
        unready,
        failures.collect(),
    );
    if matches!(status.state, Some(TaskState::Paused | TaskState::Stopped)) {
        entry.diagnosis.health = entry.diagnosis.health.min(Health::Paused);
    }

    let summary = resource.spec.class.rsplit('.').next().unwrap_or_default().to_owned();
    Entry {
        connect: Some(resource.spec.connect.clone()),
        summary,
        ..entry
    }
}

pub fn backup(resource: &KafkaBackup, now: Timestamp) -> Entry {
    let status = resource.status.clone().unwrap_or_default();

    Entry {
        summary: complete_until(status.complete_until.as_ref(), now),
        ..workload_entry(
            Kind::KafkaBackup,
            resource,
            Runbook::Backup,
            Health::Warning,
            status.problems,
        )
    }
}

pub fn restore(resource: &KafkaRestore) -> Entry {
    let status = resource.status.clone().unwrap_or_default();
    let unready = match status.phase {
        Some(RestorePhase::Restoring) => Health::Progressing,
        Some(RestorePhase::Planned) => Health::Paused,
        _ => Health::Warning,
    };

    let or_unknown = |records: Option<i64>| records.map_or_else(|| "?".to_owned(), number);
    let done = or_unknown(status.restored_records);
    let all = or_unknown(status.records);
    Entry {
        summary: format!("{done} of {all} records"),
        ..workload_entry(
            Kind::KafkaRestore,
            resource,
            Runbook::Disaster,
            unready,
            status.problems,
        )
    }
}
