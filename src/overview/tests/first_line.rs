//! The first line names the cause, fits a terminal, and hides nothing that a person waits for.

use super::{observed, overview, resource, text};
use crate::overview::entry::Health;
use crate::overview::pods::PodSummary;
use crate::overview::snapshot::Overview;
use productionkafka_decisions::planner::cluster::cause::Cause;
use serde_json::{Value, json};
use strum::IntoEnumIterator as _;

fn shown(cluster: Value) -> String {
    text(&overview(&[observed(cluster)]))
}

#[test]
fn every_cause_fits_into_two_lines_of_a_terminal_and_keeps_its_details() {
    for cause in Cause::iter() {
        let name: &str = cause.into();
        let message = format!("{}; the last words", "something has happened ".repeat(40));
        let mut cluster = resource("orders");
        cluster["metadata"]["namespace"] = json!("n".repeat(63));
        cluster["metadata"]["name"] = json!("c".repeat(30));
        cluster["status"]["cause"] = json!(name);
        cluster["status"]["nextAction"] = json!(message);
        for condition in cluster["status"]["conditions"].as_array_mut().unwrap() {
            if condition["type"] == "Ready" {
                condition["reason"] = json!(cause.reason());
                condition["message"] = json!(message);
            }
        }

        let shown = shown(cluster);

        let lines: Vec<&str> = shown.lines().collect();
        assert!(lines[0].chars().count() <= 160, "{name}: {shown}");
        assert!(lines[1].ends_with("the last words"), "{name}: {shown}");
    }
}

#[test]
fn slow_requests_do_not_hide_the_progress_of_a_restart() {
    let mut cluster = resource("rolling");
    cluster["status"]["brokerLoad"] = json!({"slowRequests": [102]});

    let shown = shown(cluster);

    assert!(
        shown.starts_with("cluster kafka/rolling: Progressing (Rolling)"),
        "{shown}"
    );
    assert!(shown.contains("SlowRequests"), "{shown}");
}

#[test]
fn a_kubernetes_node_that_holds_the_quorum_is_named() {
    let mut cluster = resource("orders");
    let conditions = cluster["status"]["conditions"].as_array_mut().unwrap();
    let mut quorum = conditions[0].clone();
    quorum["type"] = json!("QuorumHealthy");
    quorum["reason"] = json!("KubernetesNodeHoldsMajority");
    quorum["message"] = json!("Kubernetes node node-2 runs the majority");
    conditions.push(quorum);

    let shown = shown(cluster);

    assert!(
        shown
            .lines()
            .next()
            .unwrap()
            .ends_with("but one Kubernetes node holds the quorum"),
        "{shown}"
    );
    assert!(shown.contains("may lose 1; Kubernetes node node-2"), "{shown}");
}

#[test]
fn the_soak_says_until_when_there_is_a_way_back() {
    let mut cluster = resource("orders");
    cluster["status"]["upgrade"] = json!({"version": "4.4.0", "since": "2026-12-01T09:00:00Z",
        "next": "metadata.version from 30 to 33", "message": "raised tomorrow"});

    let shown = shown(cluster);

    assert!(
        shown.contains("metadata.version from 30 to 33; raised tomorrow"),
        "{shown}"
    );
}

#[test]
fn an_old_status_is_not_healthy_while_a_pod_is_not_ready() {
    for (ready, expected) in [("True", Health::Healthy), ("False", Health::Warning)] {
        let pod = json!({
            "metadata": {"name": "c-0", "namespace": "kafka"},
            "status": {"conditions": [{"type": "Ready", "status": ready}]},
        });
        let pods = vec![PodSummary::of(&serde_json::from_value(pod).unwrap())];

        let all = Overview::with_pods(
            &[observed(resource("orders"))],
            pods,
            "2026-12-01T09:30:00Z".parse().unwrap(),
        );

        assert_eq!(all.items[0].diagnosis.health, expected);
    }
}
