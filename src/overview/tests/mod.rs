//! The overview as the terminal and the page show it.

mod first_line;
mod situations;

use super::dependents::{Dependent, DependentKind};
use super::entry::{Health, Kind};
use super::page::{self, Page};
use super::pods::PodSummary;
use super::runbook::{Manual, Runbook};
use super::server::{Access, PageServer};
use super::snapshot::{Observed, Overview};
use crate::cli::status::screen;
use productionkafka_decisions::render::labels::{BROKER, CLUSTER};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use strum::IntoEnumIterator as _;
use tower::ServiceExt as _;

fn resource(name: &str) -> Value {
    let mut all = situations::resources().into_iter();
    all.find(|resource| resource["metadata"]["name"] == name).unwrap()
}

fn observed(resource: Value) -> Observed {
    let kind = Kind::iter().find(|kind| resource["kind"] == kind.to_string()).unwrap();
    Observed::parse(kind, &serde_json::from_value(resource).unwrap())
}

fn overview(all: &[Observed]) -> Overview {
    Overview::of(all, "2026-12-01T09:30:00Z".parse().unwrap())
}

fn text(overview: &Overview) -> String {
    console::set_colors_enabled(false);
    screen::text(overview, &Manual::default())
}

#[test]
fn the_first_line_tells_the_situations_of_the_runbooks_apart() {
    let situations = situations::resources()
        .into_iter()
        .map(observed)
        .chain([Observed::OperatorDown]);
    let mut lines = String::new();
    let mut told = BTreeSet::new();
    let mut runbooks = BTreeSet::new();
    let healthy = observed(resource("orders"));

    for situation in situations {
        let all = overview(&[healthy.clone(), situation]);
        let worst = &all.items[0];
        lines += text(&all).split_inclusive('\n').next().unwrap();
        runbooks.extend(worst.diagnosis.runbook);
        assert!(
            told.insert((worst.kind, worst.diagnosis.reason.clone())) || worst.diagnosis.health == Health::Healthy,
            "{lines}"
        );
    }

    // A power cut has the reason of any blocked start, and a test of its own.
    runbooks.insert(Runbook::PowerCut);
    // A team's lag doesn't change the health.
    runbooks.insert(Runbook::ConsumerLag);
    assert_eq!(runbooks, Runbook::iter().collect());
    assert!(
        runbooks
            .iter()
            .all(|runbook| std::path::Path::new(&runbook.path()).exists())
    );
    insta::assert_snapshot!(lines);
}

#[test]
fn without_an_operator_no_figure_looks_current() {
    let shown = text(&overview(&[observed(resource("orders")), Observed::OperatorDown]));

    assert!(shown.contains("last known: Kafka 4"), "{shown}");
    assert!(shown.contains("last known: all "), "{shown}");
    assert!(!shown.contains("Running"), "{shown}");
}

#[test]
fn no_metric_has_a_worse_health_than_the_first_line() {
    let now = "2026-12-01T09:30:00Z".parse().unwrap();

    let problems = super::problems::of(vec![observed(resource("broker-down"))], now);

    assert!(problems.iter().any(|problem| problem.reason == "UnhealthyNode"));
    assert!(
        problems.iter().all(|problem| problem.health == "Warning"),
        "{problems:?}"
    );
}

#[test]
fn a_cluster_shows_its_addresses_and_each_pod_with_its_kubernetes_node_and_restarts() {
    let pod = |namespace: &str, worker: &str| {
        let ended = json!({"terminated": {"exitCode": 137, "finishedAt": "2026-12-01T09:25:00Z"}});
        let kafka = json!({"name": "kafka", "restartCount": 2, "lastState": ended});
        let pod = json!({
            "metadata": {"name": "b-101", "namespace": namespace},
            "spec": {"nodeName": worker},
            "status": {"containerStatuses": [kafka], "conditions": [{"type": "Ready", "status": "True"}]},
        });
        PodSummary::of(&serde_json::from_value(pod).unwrap())
    };
    let pods = vec![pod("other", "worker-of-others"), pod("kafka", "worker-7")];
    let all = Overview::with_pods(
        &[observed(resource("orders"))],
        pods,
        "2026-12-01T09:30:00Z".parse().unwrap(),
    );

    console::set_colors_enabled(false);
    let manual = &Manual::default();
    let page = Page {
        overview: &all,
        manual,
        filter: "",
    };
    let page = page.render(Some("ProductionKafka/kafka/orders"));

    for shown in [screen::text(&all, manual), page] {
        for expected in [
            "orders-scram-bootstrap.kafka.svc:9094",
            "b-101",
            "worker-7",
            "(5 min ago)",
        ] {
            assert!(shown.contains(expected), "{expected} in {shown}");
        }
    }
    let json = json!(all);
    assert_eq!(json["pods"].as_array().unwrap().len(), 1);
    assert_eq!(json["pods"][0]["restarts"], 2);
    assert_eq!(json["items"][0]["health"], "Healthy");
}

#[test]
fn a_name_selects_the_cluster_with_its_connectors_and_mirrors() {
    let mut all = overview(
        &["orders", "blocked", "east", "pipes", "shop"]
            .map(resource)
            .map(observed),
    );

    all.retain(|entry| entry.name == "orders");
    assert_eq!(
        all.items.iter().map(|entry| &entry.name).collect::<Vec<_>>(),
        ["shop", "east", "orders", "pipes"]
    );
    assert_eq!(all.roots().len(), 1);
}

#[test]
fn a_resource_that_this_version_cannot_read_is_unknown() {
    let mut newer = resource("orders");
    newer["status"]["rollout"] = json!({"phase": "Other"});
    assert_eq!(overview(&[observed(newer)]).items[0].diagnosis.health, Health::Unknown);
}

#[test]
fn the_disk_usage_of_a_broker_that_is_down_is_marked_as_outdated() {
    let shown = |cluster: &Value| serde_json::to_string(&overview(&[observed(cluster.clone())]).items[0]).unwrap();
    let mut cluster = resource("orders");
    assert!(!shown(&cluster).contains("outdated"));

    let mut nodes = cluster["status"]["nodes"].as_array_mut().unwrap().iter_mut();
    nodes.find(|node| node["id"] == 101).unwrap()["phase"] = json!("Failing");
    assert!(shown(&cluster).contains("the usage of broker 101 may be outdated"));
}

#[test]
fn a_mirror_is_shown_as_caught_up_only_if_its_condition_proves_that() {
    for (caught_up, expected) in [
        ("True", "caught up"),
        ("Unknown", "delay unknown"),
        ("False", "delay unknown"),
    ] {
        let mut mirror = resource("east");
        let mut condition = mirror["status"]["conditions"][0].clone();
        condition["type"] = json!("CaughtUp");
        condition["status"] = json!(caught_up);
        mirror["status"] = json!({"phase": "Mirroring", "conditions": [condition]});

        let shown = overview(&[observed(mirror)]);

        assert_eq!(shown.items[0].summary, expected, "CaughtUp is {caught_up}");
    }
}

#[test]
fn markup_and_control_characters_stay_text() {
    let overview = &overview(&[observed(resource("markup"))]);
    let page = Page {
        overview,
        manual: &Manual::default(),
        filter: "",
    };

    let pages = [page.render(None), page.render(Some(&page::id(&overview.items[0])))];

    assert!(
        pages
            .iter()
            .all(|html| html.contains("&lt;img id=injected") && !html.contains("<img id"))
    );
    assert!(!text(overview).contains("\nforged"));
    for shown in pages.into_iter().chain([text(overview)]) {
        assert!(
            shown.contains("\\u001b") && !shown.contains(['\x1b', '\x07', '\r', '\u{9b}', '\u{202e}']),
            "{shown}"
        );
    }
}

#[test]
fn the_page_of_100_failing_brokers_and_200_connectors_is_below_100_kib() {
    let mut cluster = resource("orders");
    let mut connector = resource("shop");
    let message = "\"quoted\" words ".repeat(70);
    let mut node = cluster["status"]["nodes"][0].clone();
    node["phase"] = json!("Failing");
    node["message"] = json!(message);
    connector["status"]["conditions"][0]["message"] = json!(message);
    cluster["status"]["nodes"] = vec![node; 100].into();
    let all: Vec<Observed> = [cluster, resource("pipes")]
        .into_iter()
        .chain(vec![connector; 200])
        .map(observed)
        .collect();

    let html = Page {
        overview: &overview(&all),
        manual: &Manual::default(),
        filter: "",
    }
    .render(Some("ProductionKafka/kafka/orders"));

    let bytes = [&html, page::STYLE, page::SCRIPT, page::ICON].concat().len();
    println!("{bytes} bytes");
    assert!(html.matches("<progress").count() == 100 && bytes <= 100 << 10);
}

#[tokio::test]
async fn the_local_page_needs_its_host_name_and_its_token() {
    let access = Access::Local {
        port: 7,
        token: "secret".into(),
    };
    let routes = PageServer {
        overview: Box::new(|| overview(&[])),
        access,
        manual: Manual::default(),
    }
    .routes();

    for (method, host, path, code) in [
        ("GET", "127.0.0.1:7", "/secret/", 200),
        ("GET", "localhost:7", "/secret/page.css", 200),
        ("GET", "localhost:7", "/secret/other", 404),
        ("GET", "localhost:7", "/", 403),
        ("GET", "localhost:7", "//?format=json", 403),
        ("GET", "localhost:7", "/secre/", 403),
        ("GET", "localhost:8", "/secret/", 403),
        ("GET", "localhost.example:7", "/secret/", 403),
        ("POST", "localhost:7", "/secret/", 405),
    ] {
        let request = http::Request::builder().method(method).uri(path).header("host", host);
        let response = routes
            .clone()
            .oneshot(request.body(axum::body::Body::empty()).unwrap())
            .await
            .unwrap();
        assert_eq!(response.status(), code, "{method} {host}{path}");
    }
}

fn topic_of_shop(name: &str, reason: &str) -> Observed {
    let condition = |kind: &str, is_true: bool| {
        json!({"type": kind, "status": if is_true { "True" } else { "False" }, "reason": reason, "message": "<why>",
            "lastTransitionTime": "2026-12-01T09:29:30Z", "observedGeneration": 1})
    };
    let topic = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic",
        "metadata": {"name": name, "namespace": "shop", "generation": 1},
        "spec": {"cluster": "orders", "clusterNamespace": "kafka"},
        "status": {"conditions": [condition("Ready", reason == "Ready"), condition("Stalled", reason == "NotAllowed")]},
    });
    let topic = Dependent::parse(DependentKind::KafkaTopic, &serde_json::from_value(topic).unwrap());
    Observed::Dependent(topic.unwrap().into())
}

#[test]
fn a_team_sees_its_rejected_topics_without_the_cluster() {
    for (reason, health) in [
        // Only a report proves that the cluster works.
        ("Ready", Health::Unknown),
        ("Pending", Health::Progressing),
        ("NotAllowed", Health::Warning),
    ] {
        let all = overview(&[topic_of_shop("a", "Ready"), topic_of_shop("b", reason)]);
        assert_eq!(all.items[0].diagnosis.health, health);
        assert_eq!(
            text(&all).contains("KafkaTopic shop/b"),
            health == Health::Warning,
            "{}",
            text(&all)
        );
    }
}

#[test]
fn the_page_of_5000_topics_has_the_problems_first_and_a_filter() {
    let topics = (0..5_000).map(|number| topic_of_shop(&format!("t{number}"), "Ready"));
    let others = [observed(resource("orders")), topic_of_shop("wrong", "NotAllowed")];
    let overview = &overview(&topics.chain(others).collect::<Vec<_>>());
    let html = |filter| {
        let page = Page {
            overview,
            manual: &Manual::default(),
            filter,
        };
        page.render(Some("ProductionKafka/kafka/orders"))
    };

    let all = html("");
    assert!(all.len() < 20 << 10 && all.contains("NotAllowed: &lt;why&gt;"));
    assert!(all.find("shop/wrong").unwrap() < all.find("shop/t0").unwrap());
    assert!(html("T4999").contains("5,001 topics, 1 matching"));
}

#[test]
fn the_runbook_is_that_of_the_blocked_broker_in_the_text_and_in_json() {
    for cause in ["NoLeader", "NodesFailing", "StartBlocked"] {
        for (reason, name) in [
            ("BrokerAbsent", "power-cut"),
            ("VolumeFull", "disk-full"),
            ("RecordsAtRisk", "lost-replicas"),
        ] {
            let mut cluster = resource("orders");
            cluster["status"]["cause"] = json!(cause);
            let node = json!({"id": 0, "pod": "pod", "pool": "all", "roles": "Controller,Broker", "phase": "Failing",
                "reason": reason});
            cluster["status"]["nodes"] = json!([node]);

            let all = overview(&[observed(cluster)]);

            let shown = text(&all);
            assert!(
                shown.contains(&format!("runbook: docs/runbooks/{name}.md\n")),
                "{shown}"
            );
            assert_eq!(json!(all)["items"][0]["runbook"], name);
        }
    }
}

#[test]
fn without_a_ready_broker_only_a_cluster_that_starts_or_rests_is_not_critical() {
    let [earlier, just_now] = ["2026-12-01T09:00:00Z", "2026-12-01T09:29:55Z"];
    let condition = |kind: &str, status: &str, time: &str| {
        json!({"type": kind, "status": status, "reason": "Other", "message": "",
            "lastTransitionTime": time})
    };

    for (cause, partitions_unknown_since, certificates_valid_since, health) in [
        ("NodesStarting", just_now, earlier, Health::Critical),
        ("Restarting", just_now, earlier, Health::Critical),
        ("NoLeader", just_now, earlier, Health::Critical),
        // The status was outdated.
        ("NodesStarting", earlier, just_now, Health::Critical),
        // The cluster is new.
        ("NoLeader", just_now, just_now, Health::Progressing),
        // It wakes.
        ("NoLeader", earlier, earlier, Health::Progressing),
        ("Hibernating", just_now, earlier, Health::Progressing),
    ] {
        let mut cluster = resource("orders");
        let status = &mut cluster["status"];
        status["cause"] = json!(cause);
        let broker = |id: i32| json!({"id": id, "pod": "pod", "pool": "all", "roles": "Broker", "phase": "Starting"});
        status["brokers"] = json!("0/2");
        status["nodes"] = json!([broker(0), broker(1)]);
        status["replication"] = Value::Null;
        status["conditions"] = json!([
            condition("Ready", "False", just_now),
            condition("FullyReplicated", "Unknown", partitions_unknown_since),
            condition("CertificatesValid", "True", certificates_valid_since),
        ]);

        let all = overview(&[observed(cluster)]);

        let headline = &all.items[0].diagnosis;
        assert_eq!(headline.health, health, "{cause}: {headline:?}");
        assert_eq!(
            headline.message.starts_with("no broker is ready; "),
            health == Health::Critical
        );
    }
}

#[test]
fn the_start_of_an_added_broker_is_progress_until_it_is_late() {
    let [late, just_now] = ["2026-12-01T09:20:00Z", "2026-12-01T09:29:55Z"];
    let has_run = json!({"volumes": [{"name": "data-0", "usedPercent": 5}]});

    for (patch, under_replicated, since, health) in [
        (json!({}), 0, just_now, Health::Progressing),
        (json!({}), 0, late, Health::Warning),
        (json!({}), 3, just_now, Health::Warning),
        (json!({"phase": "Failing"}), 0, just_now, Health::Warning),
        (json!({"roles": "Controller"}), 0, just_now, Health::Warning),
        (has_run, 0, just_now, Health::Warning),
    ] {
        let mut node = json!({"id": 103, "pod": "pod", "pool": "brokers", "roles": "Broker", "phase": "Pending"});
        node.as_object_mut().unwrap().extend(patch.as_object().unwrap().clone());

        let mut cluster = resource("orders");
        let status = &mut cluster["status"];
        status["cause"] = json!("NodesStarting");
        status["nodes"].as_array_mut().unwrap().push(node);
        status["replication"]["underReplicated"] = json!(under_replicated);
        status["conditions"] = json!([
            {"type": "Ready", "status": "False", "reason": "NodesStarting", "message": "", "lastTransitionTime": since},
            {"type": "Secure", "status": "True", "reason": "Other", "message": "",
                "lastTransitionTime": "2026-12-01T09:00:00Z"},
        ]);

        let all = overview(&[observed(cluster)]);

        let headline = &all.items[0].diagnosis;
        assert_eq!(headline.health, health, "{patch}, {under_replicated}, {since}");
    }
}

#[test]
fn the_pods_show_an_outage_before_the_status_has_it() {
    let pod = |cluster: &str, ready: &str, deleted: Option<&str>| {
        let labels = json!({CLUSTER: cluster, BROKER: "true"});
        let pod = json!({
            "metadata": {"name": "b-100", "namespace": "kafka", "labels": labels, "deletionTimestamp": deleted},
            "status": {"conditions": [{"type": "Ready", "status": ready}]},
        });
        PodSummary::of(&serde_json::from_value(pod).unwrap())
    };
    let time = "2026-12-01T09:30:00Z";
    let unready = || pod("orders", "False", None);

    for (pods, is_hibernated, reason) in [
        (vec![unready(), pod("orders", "True", Some(time))], false, "NoBroker"),
        (vec![unready(), pod("other", "True", None)], false, "NoBroker"),
        (vec![unready(), pod("orders", "True", None)], false, "NodesStarting"),
        (vec![unready()], true, "NodesStarting"),
        (Vec::new(), false, "NodesStarting"),
    ] {
        let mut cluster = resource("controller-down");
        cluster["metadata"]["name"] = json!("orders");
        cluster["spec"]["maintenance"] = json!({"hibernated": is_hibernated});
        cluster["status"]["probe"] = json!({"checksWrites": true});

        let all = Overview::with_pods(&[observed(cluster)], pods, time.parse().unwrap());

        assert_eq!(all.items[0].diagnosis.reason, reason);
        let passes = all.items[0]
            .facts
            .iter()
            .any(|fact| fact.value.contains("the probe passes"));
        assert!(!passes || reason != "NoBroker");
    }
}
