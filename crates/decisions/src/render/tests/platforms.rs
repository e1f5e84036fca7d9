//! What all kinds of pods need on managed Kubernetes: a cloud's identity, the port of a mesh, and spreading without zones.

use super::workers::rendered;
use super::*;
use crate::model::listeners::ports;
use productionkafka_api::LogFormat;
use serde_json::json;

const AZURE_LABEL: &str = "azure.workload.identity/use";

fn with_tiered_storage(more: &Value) -> World {
    let mut storage = json!({"plugin": {"image": "plugin:1", "directory": "/plugin"}, "className": "Manager"});
    json_patch::merge(&mut storage, more);

    let mut world = demo();
    world.cluster.tiered_storage = Some(serde_json::from_value(storage).unwrap());
    world
}

fn egress(objects: &[DesiredObject]) -> Vec<Value> {
    let policies = objects.iter().filter(|object| object.kind == ObjectKind::NetworkPolicy);
    let rules = policies.filter_map(|policy| policy.body["spec"]["egress"].as_array());
    rules.flatten().cloned().collect()
}

fn has_port(rule: &Value, port: i32) -> bool {
    rule["ports"]
        .as_array()
        .unwrap()
        .iter()
        .any(|entry| entry["port"] == port)
}

fn reaches_agent(rules: &[Value]) -> bool {
    let is_agent = |rule: &&Value| rule["to"][0]["ipBlock"]["cidr"] == "169.254.169.252/32";
    rules
        .iter()
        .filter(is_agent)
        .any(|rule| has_port(rule, 80) && has_port(rule, 988))
}

fn reaches_token_service(rules: &[Value]) -> bool {
    rules.iter().any(|rule| rule["to"].is_null() && has_port(rule, 443))
}

#[test]
fn brokers_and_workers_get_a_cloud_identity_only_with_a_service_account() {
    for account in [None, Some("kafka")] {
        let world = with_tiered_storage(&json!({"serviceAccountName": account}));
        let workers = rendered("a", |connect| {
            connect.spec.service_account_name = account.map(str::to_owned);
            connect.spec.egress.clear();
        });

        for rules in [egress(&world.children()), egress(&workers.others)] {
            assert_eq!(reaches_agent(&rules), account.is_some());
            assert_eq!(reaches_token_service(&rules), account.is_some());
        }
        for pod in [&world.template(100), &workers.stateful_set.body["spec"]["template"]] {
            assert_eq!(pod["metadata"]["labels"][AZURE_LABEL] == "true", account.is_some());
        }
        assert!(world.template(0)["metadata"]["labels"][AZURE_LABEL].is_null());
    }
}

fn reaches_instance_metadata(rules: &[Value]) -> bool {
    let includes_it = |peer: &Value| {
        let block = &peer["ipBlock"];
        let is_wide =
            ["0.0.0.0/0", "169.254.0.0/16", "169.254.169.254/32"].contains(&block["cidr"].as_str().unwrap_or(""));
        is_wide && block["except"] != json!(["169.254.169.254/32"])
    };
    let mut on_its_port = rules.iter().filter(|rule| has_port(rule, 80));
    on_its_port.any(|rule| rule["to"].as_array().is_none_or(|peers| peers.iter().any(includes_it)))
}

#[test]
fn the_instance_metadata_is_closed_unless_a_rule_names_it_or_gke_needs_it() {
    let named = json!([{"to": [{"ipBlock": {"cidr": "169.254.169.254/32"}}], "ports": [80]}]);

    for (account, own, elsewhere, on_gke) in [
        (Some("kafka"), json!([]), false, true),
        (None, json!([{"ports": [80, 443]}]), false, false),
        (None, named, true, true),
    ] {
        let mut objects = with_tiered_storage(&json!({"serviceAccountName": account, "egress": own})).children();
        assert_eq!(reaches_instance_metadata(&egress(&objects)), elsewhere, "{own}");

        for object in &mut objects {
            if let Some(body) = crate::render::pods::cloud_identity::policy_for_gke(&object.body) {
                object.body = body;
            }
        }
        assert_eq!(reaches_instance_metadata(&egress(&objects)), on_gke, "{own}");
    }
}

#[test]
fn an_own_rule_for_port_443_is_not_widened() {
    let own = json!([{"to": [{"ipBlock": {"cidr": "10.0.0.0/24"}}], "ports": [443]}]);
    let world = with_tiered_storage(&json!({"serviceAccountName": "kafka", "egress": own}));

    let rules = egress(&world.children());

    assert!(reaches_agent(&rules) && !reaches_token_service(&rules));
}

#[test]
fn every_rule_but_that_for_dns_opens_the_port_of_an_ambient_mesh() {
    let world = with_tiered_storage(&json!({"serviceAccountName": "kafka", "egress": [{"ports": [9000]}]}));
    let rules = [egress(&world.children()), egress(&rendered("a", |_| {}).others)].concat();

    for rule in rules.iter().filter(|rule| !has_port(rule, 53)) {
        assert!(has_port(rule, ports::MESH), "{rule}");
    }
}

#[test]
fn the_format_of_logs_restarts_a_node_and_keeps_the_termination_message_as_text() {
    let mut world = demo();
    let before = world.revision(100);

    world.cluster.log_format = LogFormat::Json;

    assert_ne!(world.revision(100), before);
    let children = world.children();
    let file = children
        .iter()
        .find_map(|child| child.body["data"]["log4j2.yaml"].as_str());
    let file: Value = crate::test_support::yaml::from_str(file.unwrap()).unwrap();
    let pattern = |appender: &str| file["Configuration"]["Appenders"][appender]["PatternLayout"]["pattern"].to_string();
    assert!(pattern("Console").contains("{JSON}"));
    assert!(!pattern("File").contains("{JSON}"));

    // The server of the kubelet's probes writes to the same log.
    let has_flag = |body: &Value| body.to_string().contains(" probe --log-format=json & ");
    assert!(children.iter().any(|child| has_flag(&child.body)));
}

#[test]
fn the_token_endpoints_of_workers_are_in_the_variable_that_the_jvm_gets_last() {
    let option = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=https://id.example.com/token";
    let workers = rendered("a", |connect| connect.spec.pods.jvm.options = vec![option.to_owned()]);

    let variables = workers.stateful_set.body["spec"]["template"]["spec"]["containers"][0]["env"].as_array();
    let last = variables
        .unwrap()
        .iter()
        .find(|variable| variable["name"] == "KAFKA_OPTS");
    assert!(last.unwrap()["value"].as_str().unwrap().contains(option));
}
