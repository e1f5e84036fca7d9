use super::findings::{self, Findings};
use super::source::Source;
use crate::planner::users::access::workload::{Client, Workload};
use crate::planner::users::tests::{at, user};
use k8s_openapi::api::core::v1::Pod;
use productionkafka_api::{LoginFailure, QuotaField};
use serde_json::{Value, json};
use std::net::IpAddr;
use std::sync::Arc;

fn address(number: u8) -> IpAddr {
    IpAddr::from([10, 0, 0, number])
}

fn source(number: u8, users: &[&str]) -> Source {
    Source {
        client: Client::Address(address(number)),
        users: users.iter().map(ToString::to_string).collect(),
    }
}

/// The times at which the failures begin and cease to be reported, if they are judged every ten seconds.
fn changes(failures: &[i64]) -> Vec<i64> {
    let mut findings = Findings::default();
    let mut changes = Vec::new();
    let mut reported = Vec::new();

    for now in (0..3_000).step_by(10) {
        for second in failures.iter().filter(|second| (now - 9..=now).contains(*second)) {
            findings.note_login(&source(7, &[]), LoginFailure::Credentials, at(*second));
        }
        let current = findings.judge(at(now)).failed_logins;
        if current != reported {
            changes.push(now);
            reported = current;
        }
    }
    changes
}

#[test]
fn a_pod_without_exactly_one_user_is_reported_to_its_namespace() {
    let mut findings = Findings::default();
    for (name, users) in [("none", &[][..]), ("one", &["shop/a"]), ("two", &["shop/a", "shop/b"])] {
        let client = Client::Workload(Workload {
            namespace: "shop".into(),
            kind: "Pod".into(),
            name: name.into(),
            is_managed: false,
        });
        let source = Source {
            client,
            ..source(0, users)
        };
        for second in 0..60 {
            findings.note_login(&source, LoginFailure::Credentials, at(second));
        }
    }

    let lasting = findings.judge(at(60)).failed_logins;
    let by_namespace = findings.without_user(&lasting);
    let clients: Vec<&str> = by_namespace["shop"].iter().map(|login| login.client.as_str()).collect();
    assert_eq!(
        (by_namespace.len(), clients),
        (1, vec!["Pod shop/none", "Pod shop/two"])
    );
}

#[test]
fn a_failure_is_reported_once_while_it_lasts_at_any_pace() {
    let retries: Vec<i64> = (0..=1_200).collect();
    let then_one_more = [retries.as_slice(), &[1_500]].concat();
    let after_a_typo: Vec<i64> = (600..=800).chain([0]).collect();
    let cases: [(&str, &[i64], &[i64]); 7] = [
        ("one start of a tool", &[0, 1, 2, 3, 11], &[]),
        ("two tries", &[0, 1, 200, 201], &[]),
        ("a client that retries", &retries, &[30, 1_300]),
        ("one more after the end", &then_one_more, &[30, 1_300]),
        ("an earlier single failure", &after_a_typo, &[610, 900]),
        ("a crash loop", &[0, 10, 30, 70, 150, 310, 610, 910], &[30, 1_520]),
        ("a frequent job", &[0, 300, 600, 900, 1_200], &[600, 1_810]),
    ];

    for (name, failures, expected) in cases {
        assert_eq!(changes(failures), expected, "{name}");
    }
}

#[test]
fn a_failed_handshake_counts_only_for_a_pod_with_credentials() {
    let mut findings = Findings::default();
    for second in [0, 20, 40] {
        findings.note_login(&source(1, &[]), LoginFailure::Tls, at(second));
        findings.note_login(&source(2, &["app"]), LoginFailure::Tls, at(second));
        findings.note_login(&source(3, &["app", "other"]), LoginFailure::Tls, at(second));
    }

    let logins = findings.judge(at(40)).failed_logins;
    let found: Vec<_> = logins
        .iter()
        .map(|login| (login.client.as_str(), login.user.as_deref()))
        .collect();
    assert_eq!(found, [("address 10.0.0.2", Some("app")), ("address 10.0.0.3", None)]);
}

#[test]
fn a_flood_is_limited_and_a_user_beyond_the_list_of_the_cluster_still_learns_of_its_part() {
    let mut findings = Findings::default();
    for second in [0, 20, 40] {
        for number in 0..1_000 {
            let name = format!("app-{number:03}~2");
            findings.note_throttle(&name, QuotaField::ProducerByteRate, at(second));
        }
    }
    let all = findings.judge(at(40));

    let own = findings::of_user(&all, &user("app-050", &json!({}))).unwrap();
    assert_eq!(own.throttled.len(), 1);
    assert_eq!(findings::of_user(&all, &user("app-05", &json!({}))), None);
    assert_eq!(all.throttled.len(), 100);
    assert_eq!(findings::listed(all).throttled.len(), 20);
}

fn pod(name: &str, started: i64, phase: &str, spec: &Value) -> Pod {
    let status = json!({"phase": phase, "startTime": at(started).to_string(), "podIPs": [{"ip": "10.0.0.7"}]});
    let pod = json!({"metadata": {"name": name, "namespace": "kafka"}, "spec": spec, "status": status});
    serde_json::from_value(pod).unwrap()
}

#[test]
fn an_address_belongs_to_the_pod_that_had_it_at_the_time() {
    let spec = json!({"containers": []});
    let pods = [pod("job", 100, "Failed", &spec), pod("app", 1_000, "Running", &spec)];

    for (second, expected) in [
        (50, "address 10.0.0.7"),
        (110, "Pod kafka/job"),
        (900, "address 10.0.0.7"),
        (1_010, "Pod kafka/app"),
    ] {
        let found = Source::of(address(7), at(second), &pods, &[]);
        assert_eq!(found.client.to_string(), expected);
    }
}

#[test]
fn a_pod_has_a_user_by_each_way_to_get_its_secret() {
    let secret = "app-kafka-credentials";
    let users = ["app", "other", "shop/app"].map(|name| Arc::new(user(name, &json!({}))));
    let variable = json!({"name": "A", "valueFrom": {"secretKeyRef": {"name": secret, "key": "password"}}});
    let projected = json!({"name": "a", "projected": {"sources": [{"secret": {"name": secret}}]}});

    for spec in [
        json!({"containers": [], "volumes": [{"name": "a", "secret": {"secretName": secret}}]}),
        json!({"containers": [], "volumes": [projected]}),
        json!({"containers": [{"name": "a", "env": [variable]}]}),
        json!({"containers": [{"name": "a", "envFrom": [{"secretRef": {"name": secret}}]}]}),
    ] {
        let found = Source::of(address(7), at(10), &[pod("app", 0, "Running", &spec)], &users);
        assert_eq!(found.users, ["app"], "{spec}");
    }
}
