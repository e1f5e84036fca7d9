//! Checks that the runbook of each problem names that problem, as `status` prints it.

use super::{diagnose, first_step, of_cause};
use crate::overview::entry::{Diagnosis, Health};
use crate::overview::runbook::Runbook;
use productionkafka_api::ProductionKafkaStatus;
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::test_support::resource::valid_resource;
use serde_json::{Value, json};
use std::path::Path;
use strum::IntoEnumIterator;

fn assert_covered(diagnosis: &Diagnosis) {
    let reason = &diagnosis.reason;
    let path = diagnosis.runbook.expect(reason).path();
    let page = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(&path)).unwrap();

    assert!(page.contains(&format!("`{reason}`")), "{path} must explain `{reason}`");
}

/// The problem with this reason, which the status must have.
fn problem(reason: &str, status: Value) -> Diagnosis {
    let status: ProductionKafkaStatus = serde_json::from_value(status).unwrap();
    let all = diagnose(&valid_resource(), &status, jiff::Timestamp::MAX);
    all.into_iter().find(|found| found.reason == reason).expect(reason)
}

#[test]
fn the_runbook_of_each_cause_covers_it() {
    let all = Cause::iter().map(|cause| of_cause(cause, ""));
    for diagnosis in all.filter(|diagnosis| diagnosis.runbook.is_some()) {
        assert_covered(&diagnosis);
    }

    assert_covered(&of_cause(Cause::StartBlocked, "").see(Runbook::DiskFull));
}

#[test]
fn the_runbook_of_each_condition_covers_its_reasons() {
    for (kind, status, reason) in [
        ("QuorumHealthy", "False", "VotersBehind"),
        ("QuorumHealthy", "False", "VotersMissing"),
        ("QuorumHealthy", "False", "NoLeader"),
        ("FullyReplicated", "False", "UnderReplicated"),
        ("FullyReplicated", "False", "PartitionsOffline"),
        ("Ready", "False", "CertificateExpired"),
        ("CertificatesValid", "False", "Expired"),
        ("CertificatesValid", "False", "Expiring"),
        ("CertificatesValid", "False", "NamesMissing"),
        ("CertificatesValid", "True", "ExpiresSoon"),
        ("CertificatesValid", "False", "AuthorityLost"),
        ("CertificatesValid", "True", "CaExpiring"),
        ("CapacitySufficient", "False", "VolumeFull"),
        ("CapacitySufficient", "False", "VolumeFillsUp"),
        ("CapacitySufficient", "False", "VolumeCannotGrow"),
        ("CapacitySufficient", "False", "WorkloadTooLarge"),
        ("TieredStorageHealthy", "False", "TieredStorageFailing"),
        ("DeletionHeld", "True", "DeletionHeld"),
    ] {
        let condition = json!({
            "type": kind,
            "status": status,
            "reason": reason,
            "message": "",
            "lastTransitionTime": "2026-12-01T09:30:00Z",
        });

        assert_covered(&problem(reason, json!({"conditions": [condition]})));
    }
}

#[test]
fn the_runbook_of_each_other_problem_covers_it() {
    let broker = json!({"id": 100, "pod": "pod", "pool": "brokers", "roles": "Broker", "phase": "Failing"});
    let exception = json!({"allows": "AutoCreateTopics", "until": "2026-12-01", "expired": true});
    let users = |locked_out: i32| json!({"topics": 0, "users": 1, "lockedOutUsers": locked_out, "examples": []});
    let replication = json!({
        "partitions": 1,
        "offline": 0,
        "underMinIsr": 1,
        "atMinIsr": 0,
        "underReplicated": 1,
        "preferredLeaderImbalance": 0,
    });

    for (reason, status) in [
        ("NotObserved", json!({})),
        ("NoBroker", json!({"brokers": "0/1", "nodes": [broker]})),
        ("AliasLost", json!({"lostAliases": ["kafka"]})),
        ("UnderMinIsr", json!({"replication": replication})),
        ("DiskFilling", json!({"capacity": {"fullestPercent": 80}})),
        ("NetworkBusy", json!({"brokerLoad": {"networkBusy": [100]}})),
        ("SlowRequests", json!({"brokerLoad": {"slowRequests": [100]}})),
        ("SecurityExceptionExpired", json!({"exceptions": [exception]})),
        ("TopicsOrUsersNotReady", json!({"notReady": users(0)})),
        ("UsersLockedOut", json!({"notReady": users(1)})),
    ] {
        assert_covered(&problem(reason, status));
    }
}

#[test]
fn an_expiring_certificate_is_not_critical_in_a_cluster_without_listeners() {
    let condition = json!({
        "type": "CertificatesValid",
        "status": "False",
        "reason": "Expiring",
        "message": "",
        "lastTransitionTime": "2026-12-01T09:30:00Z",
    });
    let status = serde_json::from_value(json!({"conditions": [condition]})).unwrap();
    let mut resource = valid_resource();
    resource.spec.listeners.clear();

    let all = diagnose(&resource, &status, jiff::Timestamp::MAX);
    let expiring = all.iter().find(|found| found.reason == "Expiring").unwrap();
    assert_eq!(expiring.health, Health::Warning);
}

#[test]
fn the_log_is_advised_only_for_a_node_that_has_one() {
    for (phase, advised) in [
        ("Failing", Some("logs --node 100")),
        ("Pending", None),
        ("Missing", None),
    ] {
        let broker = json!({"id": 100, "pod": "pod", "pool": "brokers", "roles": "Broker", "phase": phase});
        let status = serde_json::from_value(json!({"nodes": [broker]})).unwrap();

        assert_eq!(first_step(Runbook::BrokerFailure, &status).as_deref(), advised);
    }
}

#[test]
fn only_a_certain_loss_is_critical() {
    let ready = json!({"type": "Ready", "status": "True", "reason": "AllNodesRunning", "message": "",
        "lastTransitionTime": "2027-01-01T00:00:00Z"});

    let entry = |reason: &str, certain: bool| json!({"topic": "a", "reason": reason, "certain": certain});

    for (message, entries, health) in [
        ("any words", json!([entry("NewVolume", false)]), Health::Warning),
        ("any words", json!([entry("TopicLost", true)]), Health::Critical),
        // The last release has written no entries.
        ("Kafka may have lost records of clicks-0", json!([]), Health::Warning),
        (
            "Kafka has lost at least payments-0 (offsets 5 to 9)",
            json!([]),
            Health::Critical,
        ),
    ] {
        for cause in ["DataLost", "InvalidSpec", "Hibernated"] {
            let loss = json!({"noticedAt": "2027-01-01T00:00:00Z", "message": message, "entries": entries});
            let status = json!({"cause": cause, "conditions": [ready], "dataLoss": loss});
            assert_eq!(problem("DataLost", status).health, health, "{cause}: {message}");
        }
    }
}

#[test]
fn missing_names_and_an_expiring_certificate_are_two_problems() {
    let condition = json!({"type": "CertificatesValid", "status": "False", "reason": "Expiring", "message": "both",
        "lastTransitionTime": "2027-01-01T00:00:00Z"});
    let problems = json!({"missingNames": ["a name"], "others": "a date"});
    let status = json!({"conditions": [condition], "certificateProblems": problems});

    assert_eq!(problem("NamesMissing", status.clone()).message, "a name");
    assert_eq!(problem("Expiring", status).message, "a date");
}
