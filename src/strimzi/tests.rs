//! Conversions of the manifests in e2e/inputs/strimzi.

use super::convert::convert;
use super::options::Options;
use super::output::{Origin, Part};
use crate::cli::manifests::yaml;
use clap::ValueEnum as _;
use serde_json::{Value, json};

const RUNNING: &str = include_str!("../../e2e/inputs/strimzi/running.yaml");
const OPEN: &str = include_str!("../../e2e/inputs/strimzi/open.yaml");
const LEGACY: &str = include_str!("../../e2e/inputs/strimzi/legacy.yaml");

fn documents(text: &str) -> Value {
    yaml::documents::<Value>(text).unwrap().into()
}

fn printed(documents: Value) -> String {
    printed_with(documents, &Options::default())
}

fn unchanged_clients() -> Options {
    Options {
        keeps_client_config: true,
        exceptions_until: Some(jiff::civil::date(2027, 3, 31)),
        ..Options::default()
    }
}

fn printed_with(documents: Value, options: &Options) -> String {
    let import = convert(serde_json::from_value(documents).unwrap(), "kafka", options);
    let mut lines: Vec<String> = import
        .resources
        .values()
        .flatten()
        .map(|resource| yaml::to_string(resource).unwrap())
        .collect();
    for copy in &import.secrets {
        lines.extend(copy.keys.iter().map(|copied| match &copied.from {
            Origin::Text(text) => format!("Secret {}[{}] = {text}", copy.name, copied.to),
            Origin::Secret { name, key } => format!("Secret {}[{}] = {name}[{key}]", copy.name, copied.to),
        }));
    }

    [lines, import.report(Part::value_variants())].concat().join("\n")
}

/// The running cluster with merge patches for its documents.
fn patched(patches: &[(usize, Value)]) -> Value {
    let mut all = documents(RUNNING);
    for (index, patch) in patches {
        json_patch::merge(&mut all[*index], patch);
    }
    all
}

fn kafka(patch: &Value) -> (usize, Value) {
    (0, json!({"spec": {"kafka": patch}}))
}

#[track_caller]
fn assert_prints(text: &str, wanted: &[&str], unwanted: &[&str]) {
    for part in wanted {
        assert!(text.contains(part), "{part:?} is missing:\n{text}");
    }
    for part in unwanted {
        assert!(!text.contains(part), "{part:?} is there:\n{text}");
    }
}

#[test]
fn a_cluster_with_node_pools() {
    insta::assert_snapshot!(printed(documents(RUNNING)));
}

#[test]
fn an_older_installation() {
    insta::assert_snapshot!(printed(documents(LEGACY)));
}

fn pointers(value: &Value, path: &str) -> Vec<String> {
    let fields = value
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, field)| (name.replace('/', "~1"), field));
    let items = value
        .as_array()
        .into_iter()
        .flatten()
        .enumerate()
        .map(|(index, item)| (index.to_string(), item));

    fields
        .chain(items)
        .flat_map(|(name, inner)| pointers(inner, &format!("{path}/{name}")))
        .chain([path.to_owned()])
        .collect()
}

#[test]
fn every_changed_value_and_every_unknown_field_shows_in_the_output() {
    let original = documents(RUNNING);
    let mut silent = Vec::new();
    let before = printed(original.clone());

    for path in pointers(&original, "")
        .into_iter()
        .filter(|path| path.contains("/spec") && !path.contains("entityOperator"))
    {
        let mut changed = original.clone();
        match changed.pointer_mut(&path).unwrap() {
            Value::Object(fields) => drop(fields.insert("added".into(), json!("x"))),
            value => *value = json!("other"),
        }
        if printed(changed) == before {
            silent.push(path);
        }
    }

    // The first has the same note for any version that doesn't run here. The second is only a position.
    assert_eq!(silent, ["/0/spec/kafka/version", "/1/spec/storage/volumes/0/id"]);
}

#[test]
fn a_value_of_any_type_in_any_place_affects_only_its_resource() {
    let original = documents(LEGACY);
    for path in pointers(&original, "")
        .into_iter()
        .filter(|path| path.contains("/spec") && !path.starts_with("/2/"))
    {
        for value in [json!(null), json!(i64::MAX), json!([[]])] {
            let mut changed = original.clone();
            *changed.pointer_mut(&path).unwrap() = value;
            assert!(printed(changed).contains("topicName: Web_Clicks"), "{path}");
        }
    }
}

#[test]
fn what_protects_data_and_access_is_kept() {
    let private = json!({"externalBootstrapService": {"metadata": {"annotations": {"lb.example/internal": "true"}}},
        "pod": {"priorityClassName": "high"}});
    let mut all = documents(RUNNING);
    let kafka = &mut all[0]["spec"]["kafka"];
    kafka["template"] = private;
    kafka["listeners"][1]["type"] = json!("loadbalancer");
    kafka["authorization"]["superUsers"] = json!(["audit", "CN=billing", "CN=root"]);
    kafka["config"]["log.message.timestamp.type"] = json!("LogAppendTime");
    all[1]["spec"]["template"] = json!({"kafkaContainer": {"env": [{"name": "TZ", "value": "UTC"}]}});
    all[1]["metadata"]["name"] = json!("brokers-eu-central-1a");
    all[1]["spec"]["jvmOptions"] = json!({"-Xmx": "7g"});
    all[2]["spec"]["config"]["cleanup.policy"] = json!(["compact"]);

    let text = printed(all);

    for wanted in [
        "lb.example/internal: ",
        "priorityClassName: high",
        "User:root",
        "cleanup.policy: compact",
        "name: eu-central-1a",
    ] {
        assert!(text.contains(wanted), "{wanted}: {text}");
    }
    assert!(
        ["User:audit", "User:billing", "LogAppendTime", "not converted"]
            .iter()
            .all(|unwanted| !text.contains(unwanted)),
        "{text}"
    );

    let mut all = documents(LEGACY);
    all[7]["spec"]["mirrors"][0]["sourceConnector"]["config"] = json!({"topics.exclude": "private.*"});
    assert!(printed(all).contains("can't exclude topics"));
}

#[test]
fn numbers_as_helm_prints_them_are_whole_numbers() {
    let text = printed(patched(&[
        kafka(&json!({"config": {"message.max.bytes": 1.048_576e7}})),
        (
            2,
            json!({"spec": {"partitions": 3.0, "config": {"retention.ms": 8.64e7}}}),
        ),
        (3, json!({"spec": {"quotas": {"producerByteRate": 1.048_576e7}}})),
    ]));
    let wanted = [
        r#"message.max.bytes: "10485760""#,
        r#"retention.ms: "86400000""#,
        "producerByteRate: 10485760\n",
    ];
    assert_prints(&text, &wanted, &["not converted"]);
}

#[test]
fn a_fraction_in_a_quota_is_rounded_up() {
    let text = printed(patched(&[(
        3,
        json!({"spec": {"quotas": {"controllerMutationRate": 10.5}}}),
    )]));

    assert_prints(
        &text,
        &["controllerMutationRate: 11\n", "rounded up to 11"],
        &["not converted"],
    );
}

#[test]
fn a_topic_keeps_its_spare_replica_and_one_without_any_is_named() {
    let with_replicas = |replicas: i32| {
        let no_minimum = kafka(&json!({"config": {"min.insync.replicas": null}}));
        printed(patched(&[no_minimum, (2, json!({"spec": {"replicas": replicas}}))]))
    };
    let kept = r#"min.insync.replicas: "1""#;
    let blocks = "KafkaTopic payments: spec.replicas: leaves no spare replica";

    assert_prints(&with_replicas(3), &["minInSyncReplicas: 2"], &[kept, blocks]);
    assert_prints(&with_replicas(2), &[kept], &[blocks]);
    assert_prints(&with_replicas(1), &[blocks], &[]);

    let no_settings = kafka(&json!({"config": null}));
    let one_broker = printed(patched(&[no_settings, (1, json!({"spec": {"replicas": 1}}))]));
    assert_prints(
        &one_broker,
        &["singleReplicaPartitions: Restart\n"],
        &["no spare", "not converted"],
    );
}

#[test]
fn the_positions_of_groups_keep_their_replicas() {
    for offsets in [json!(3), json!(null)] {
        let config = json!({"default.replication.factor": 1, "offsets.topic.replication.factor": offsets});
        let text = printed(patched(&[kafka(&json!({"config": config}))]));
        assert_prints(&text, &["replicationFactor: 3", "becomes 3 instead of 1"], &[]);
    }
}

#[test]
fn a_topic_that_depends_on_the_default_partitions_is_named() {
    let twelve = kafka(&json!({"config": {"num.partitions": 12}}));
    let text = printed(patched(&[twelve, (2, json!({"spec": {"partitions": null}}))]));
    assert_prints(&text, &["spec.partitions: isn't set, so the topic gets 12"], &[]);
}

#[test]
fn anti_affinity_selects_the_new_nodes_and_no_job() {
    let with_selector = |selector: Value| {
        let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": selector});
        let rule = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
        printed(patched(&[kafka(&json!({"template": {"pod": {"affinity": rule}}}))]))
    };
    let own = [
        "productionkafka.dev/cluster: orders-pk",
        "productionkafka.dev/component: node",
    ];
    let excludes = "exclude each other";

    let by_name = json!({"key": "strimzi.io/name", "operator": "In", "values": ["orders-kafka"]});
    for selector in [
        json!({"matchLabels": {"strimzi.io/cluster": "orders"}}),
        json!({"matchExpressions": [by_name]}),
    ] {
        assert_prints(
            &with_selector(selector),
            &own,
            &["strimzi.io/name", excludes, "is left out"],
        );
    }

    let every_kafka = with_selector(json!({"matchLabels": {"app.kubernetes.io/name": "kafka"}}));
    assert_prints(&every_kafka, &[excludes, own[1]], &[]);

    let other = with_selector(json!({"matchLabels": {"strimzi.io/cluster": "bank"}}));
    assert_prints(&other, &["is left out"], &["labelSelector"]);
}

#[test]
fn no_load_balancer_gets_a_fixed_address_and_lost_limits_are_named() {
    let annotations = json!({"metallb.io/loadBalancerIPs": "192.0.2.10", "lb.example/ip": "192.0.2.11", "lb.example/internal": "true"});
    let configuration = json!({"maxConnections": 500, "bootstrap": {"annotations": annotations}});
    let listener =
        json!({"name": "outside", "port": 9094, "type": "loadbalancer", "tls": true, "configuration": configuration});

    let text = printed(patched(&[kafka(&json!({"listeners": [listener]}))]));
    let wanted = [
        "lb.example/internal: ",
        "maxConnections: a listener has no connection limits",
    ];
    assert_prints(&text, &wanted, &["192.0.2."]);
}

#[test]
fn the_minor_version_stays_if_it_is_supported() {
    for (given, expected) in [
        ("4.2.0", "4.2.2"),
        ("4.3.0", "4.3.2"),
        ("4.3.1", "4.3.1"),
        ("4.1.0", "4.4.0"),
    ] {
        let text = printed(patched(&[kafka(&json!({"version": given}))]));
        assert_prints(&text, &[&format!("version: \"{expected}\"")], &[]);
    }
}

#[test]
fn the_entity_operator_decides_where_users_and_their_secrets_are() {
    let operator = json!({"topicOperator": null, "userOperator": {"secretPrefix": "k-", "watchedNamespace": "apps"}});
    let text = printed(patched(&[(0, json!({"spec": {"entityOperator": operator}}))]));
    let wanted = [
        "= k-billing[password]",
        "= k-orders-productionkafka-mirror[password]",
        "applications break: Kafka orders: spec.entityOperator.userOperator.watchedNamespace",
        "KafkaTopic payments: spec: Strimzi may not apply",
    ];
    assert_prints(&text, &wanted, &[]);
}

#[test]
fn a_password_of_a_connector_becomes_a_reference_and_is_not_printed() {
    let mut all = documents(LEGACY);
    all[6]["spec"]["config"]["database.password"] = json!("made-up");
    let wanted = ["-passwords:database.password}", "has a password, so it's left out"];
    assert_prints(&printed(all), &wanted, &["made-up"]);
}

#[test]
fn a_sink_gets_a_note_about_offsets() {
    let note = "copied records have other offsets";
    let mut all = documents(LEGACY);
    assert_prints(&printed(all.clone()), &[], &[note]);

    all[6]["spec"]["config"]["topics"] = json!("clicks");
    assert_prints(&printed(all), &[note], &[]);
}

#[test]
fn an_open_cluster_whose_clients_stay_as_they_are() {
    insta::assert_snapshot!(printed_with(documents(OPEN), &unchanged_clients()));
}

#[test]
fn clients_with_a_login_keep_their_ca_and_their_secret() {
    let text = printed_with(documents(RUNNING), &unchanged_clients());
    let wanted = [
        "Secret orders-pk-imported-cluster-ca[tls.key] = orders-cluster-ca[ca.key]",
        "- orders-kafka-bootstrap",
        "minimumVersion: TLSv1.2",
        "secretAlias: billing",
        "pkcs12: true",
    ];
    assert_prints(&text, &wanted, &["anonymous", "type: Admin", "tls: Disabled"]);
}

#[test]
fn an_exception_opens_nothing_that_was_closed_and_nothing_outside() {
    let mut all = documents(OPEN);
    all[0]["spec"]["kafka"]["authorization"] = json!({"type": "simple"});
    let text = printed_with(all.clone(), &unchanged_clients());
    assert_prints(&text, &["type: None", "can do nothing"], &["type: Admin"]);

    all[0]["spec"]["kafka"]["listeners"][0]["type"] = json!("nodeport");
    let text = printed_with(all, &unchanged_clients());
    assert_prints(&text, &["gets TLS"], &["type: None", "tls: Disabled"]);
}

#[test]
fn a_rule_about_two_pools_is_kept() {
    let pools = json!({"key": "strimzi.io/pool-name", "operator": "In", "values": ["nodes", "more"]});
    let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchExpressions": [pools]}});
    let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});

    let text = printed(patched(&[kafka(&json!({"template": {"pod": {"affinity": affinity}}}))]));

    assert_prints(&text, &["key: productionkafka.dev/pool"], &["other pods of Strimzi"]);
}

#[test]
fn a_topic_of_another_kafka_and_an_add_on_get_a_note() {
    let stray = json!({"metadata": {"labels": {"strimzi.io/cluster": "other"}}});
    let add_on = json!({"apiVersion": "access.strimzi.io/v1alpha1", "kind": "KafkaAccess"});

    assert_prints(
        &printed(patched(&[(2, stray), (3, add_on)])),
        &["its Kafka other isn't in the input", "needs Strimzi's Kafka"],
        &[],
    );
}

#[test]
fn the_own_namespace_and_a_super_user_break_nothing() {
    let text = printed(patched(&[
        kafka(&json!({"authorization": {"superUsers": ["billing"]}})),
        (
            0,
            json!({"spec": {"entityOperator": {"userOperator": {"watchedNamespace": "kafka"}}}}),
        ),
        (3, json!({"spec": {"authorization": null}})),
    ]));

    assert_prints(&text, &[], &["aren't imported", "has no ACLs"]);
}

#[test]
fn unchanged_clients_keep_a_renewed_ca_a_year_of_validity_and_their_external_hosts() {
    let bootstrap = json!({"bootstrap": {"alternativeNames": ["kafka.example.com"]}});
    let listener = json!({"name": "far", "port": 9094, "type": "loadbalancer", "tls": true, "authentication": {"type": "tls"}, "configuration": bootstrap});
    let status = json!({"status": {"listeners": [{"name": "far", "addresses": [{"host": "192.0.2.7"}]}]}});

    let text = printed_with(
        patched(&[kafka(&json!({"listeners": [listener]})), (0, status)]),
        &unchanged_clients(),
    );

    assert_prints(
        &text,
        &[
            "renew: true",
            "caSecretAlias: orders-cluster-ca-cert",
            "leafLifetime: 365d",
            "192.0.2.7",
            "- kafka.example.com",
        ],
        &["not converted: Kafka orders: spec"],
    );
}
