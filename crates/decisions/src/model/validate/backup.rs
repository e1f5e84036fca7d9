//! Validates backups and restores, as far as that is possible without their bucket.

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::pods::{objects, pod_template};
use super::workers;
use crate::model::quantities;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{BackupPods, DurationText, KafkaBackupSpec, KafkaRestoreSpec, ObjectStorage};

/// Each round lists the checkpoints.
pub const MOST_CHECKPOINTS: i64 = 100_000;

fn duration(text: &DurationText) -> SignedDuration {
    quantities::duration(text)
        .and_then(|duration| duration.try_into().ok())
        .unwrap_or_default()
}

pub fn interval(spec: &KafkaBackupSpec, findings: &mut Findings) -> SignedDuration {
    let interval = duration(&spec.interval);
    if !(SignedDuration::from_secs(5)..=SignedDuration::from_hours(24)).contains(&interval) {
        findings.add("spec.interval", "must be from 5s to 24h");
    }
    interval
}

pub fn retention(spec: &KafkaBackupSpec, interval: SignedDuration, findings: &mut Findings) -> SignedDuration {
    let retention = spec
        .retention
        .as_ref()
        .map_or(KafkaBackupSpec::DEFAULT_RETENTION, duration);
    // `6m` for six months would delete the backup.
    if retention < interval.max(SignedDuration::from_hours(1)) {
        findings.add("spec.retention", "must be at least 1h, and at least spec.interval");
    } else if retention.as_secs().checked_div(interval.as_secs()) > Some(MOST_CHECKPOINTS) {
        findings.add(
            "spec.retention",
            format!("needs more than {MOST_CHECKPOINTS} checkpoints: lower it, or raise spec.interval"),
        );
    }
    retention
}

pub fn until(spec: &KafkaRestoreSpec, findings: &mut Findings) -> Option<Timestamp> {
    let until = spec.until.as_ref()?.parse();
    until
        .inspect_err(|_| findings.add("spec.until", "isn't a time: write it as 2026-12-01T09:30:00Z"))
        .ok()
}

/// The Secrets that the pods mount.
pub fn secrets<'a>(storage: &'a ObjectStorage, pods: &'a BackupPods) -> impl Iterator<Item = &'a String> {
    storage
        .secret_name
        .iter()
        .chain(workers::template_secrets(pods.template.as_ref()))
}

/// Of `facts`, only the Secrets count.
pub fn pods(storage: &ObjectStorage, pods: &BackupPods, facts: &ValidationFacts) -> Findings {
    let mut findings = Findings::default();
    if let Some(name) = &storage.secret_name {
        workers::mounted_secret(name, "spec.storage.secretName", facts, &mut findings);
    }
    if let Some(template) = &pods.template {
        pod_template::check(template, "spec.template", facts, &mut findings);
    }
    objects::selectors(&pods.egress, "spec.egress", &mut findings);
    findings
}
