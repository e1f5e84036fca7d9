//! The spec that a backup's pods run with while some of its fields are rejected. Those keep their former values, and the
//! others apply. Otherwise, a typo would leave a pod deleting by a retention that somebody has raised.

use super::backup::{self as validate, MOST_CHECKPOINTS};
use super::facts::ValidationFacts;
use super::findings::Findings;
use jiff::SignedDuration;
use productionkafka_api::{DurationText, KafkaBackupSpec};

/// Of `facts`, only the Secrets count.
pub fn findings(spec: &KafkaBackupSpec, facts: &ValidationFacts) -> Findings {
    let mut findings = validate::pods(&spec.storage, &spec.pods, facts);
    let interval = validate::interval(spec, &mut findings);
    validate::retention(spec, interval, &mut findings);
    findings
}

fn retention(spec: &KafkaBackupSpec) -> SignedDuration {
    validate::retention(spec, SignedDuration::ZERO, &mut Findings::default())
}

/// `applied`: the spec that the pods have.
pub fn applicable(wanted: &KafkaBackupSpec, applied: &KafkaBackupSpec, facts: &ValidationFacts) -> KafkaBackupSpec {
    let rejects = |spec: &KafkaBackupSpec, field: &str| {
        let findings = findings(spec, facts);
        findings.0.iter().any(|finding| finding.path.starts_with(field))
    };
    let is_longer = retention(wanted) >= retention(applied);

    let mut spec = wanted.clone();
    if rejects(wanted, "spec.storage") {
        spec.storage = applied.storage.clone();
    }
    if rejects(wanted, "spec.template") {
        spec.pods.template.clone_from(&applied.pods.template);
    }
    if rejects(wanted, "spec.egress") {
        spec.pods.egress.clone_from(&applied.pods.egress);
    }
    if rejects(wanted, "spec.interval") {
        spec.interval = applied.interval.clone();
    }

    // A retention for another URL must not delete anything at this one.
    let is_for_other_url = spec.storage.url != wanted.storage.url;
    if !is_longer && (is_for_other_url || rejects(&spec, "spec.retention")) {
        spec.retention.clone_from(&applied.retention);
    }

    // The two don't fit together. Checkpoints that are further apart delete nothing, so the interval gives way.
    if rejects(&spec, "spec.retention") {
        spec.interval = applied.interval.clone();
    }
    if rejects(&spec, "spec.retention") {
        let seconds = retention(&spec).as_secs() / MOST_CHECKPOINTS + 1;
        spec.interval = DurationText(format!("{seconds}s"));
    }
    spec
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};
    use std::collections::BTreeMap;

    fn spec(changes: &Value) -> KafkaBackupSpec {
        let storage = json!({"url": "s3://backups/a", "serviceAccountName": "cloud"});
        let mut spec = json!({"cluster": "orders", "storage": storage, "interval": "5m", "retention": "30d"});
        for (field, value) in changes.as_object().unwrap() {
            spec[field] = value.clone();
        }
        productionkafka_api::json::typed(&spec).unwrap()
    }

    #[test]
    fn a_rejected_field_keeps_its_value_and_the_others_apply() {
        let facts = ValidationFacts {
            secrets: Some(BTreeMap::new()),
            ..ValidationFacts::default()
        };
        let without_secret = |url: &str| json!({"url": url, "secretName": "missing"});
        let template = json!({"env": [{"name": "PK_LOCAL_STORAGE_BYTES", "value": "1"}]});

        for (wanted, expected) in [
            (
                json!({"retention": "90d", "interval": "1s"}),
                json!({"retention": "90d"}),
            ),
            (
                json!({"retention": "90d", "interval": "5s"}),
                json!({"retention": "90d"}),
            ),
            (
                json!({"retention": "400d"}),
                json!({"retention": "400d", "interval": "346s"}),
            ),
            (json!({"retention": "6m", "interval": "1m"}), json!({"interval": "1m"})),
            (
                json!({"retention": "90d", "template": template, "replicas": 2}),
                json!({"retention": "90d", "replicas": 2}),
            ),
            (
                json!({"retention": "7d", "storage": without_secret("s3://backups/a")}),
                json!({"retention": "7d"}),
            ),
            (
                json!({"retention": "7d", "storage": without_secret("s3://backups/b")}),
                json!({}),
            ),
            (
                json!({"retention": "90d", "storage": without_secret("s3://backups/b")}),
                json!({"retention": "90d"}),
            ),
        ] {
            assert_ne!(findings(&spec(&wanted), &facts), Findings::default(), "{wanted}");

            let applicable = applicable(&spec(&wanted), &spec(&json!({})), &facts);
            assert_eq!(applicable, spec(&expected), "{wanted}");
            assert_eq!(findings(&applicable, &facts), Findings::default(), "{wanted}");
        }
    }
}
