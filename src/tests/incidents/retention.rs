//! Removed lines and invalid fields. Neither may shorten what Kafka keeps, nor delay a longer retention.

use crate::tests::connect::says;
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

const TOPICS: &str = "kafkatopics";
const TOPIC: &str = "payments";

fn edit(simulation: &Simulation, (plural, name): (&str, &str), patch: &Value) {
    simulation.edit(plural, name, |resource| json_patch::merge(&mut resource["spec"], patch));
}

async fn edit_topic(simulation: &mut Simulation, patch: Value, reason: &str) -> String {
    edit(simulation, (TOPICS, TOPIC), &patch);
    says(simulation, TOPICS, TOPIC, reason).await
}

async fn edit_cluster(simulation: &mut Simulation, patch: Value) {
    edit(simulation, CLUSTER, &patch);
    for _ in 0..12 {
        simulation.tick().await;
    }
}

fn settings(config: &Value) -> Value {
    json!({"tuning": {"config": config}})
}

fn of_topic(simulation: &Simulation, key: &str) -> Option<String> {
    simulation.kafka.state().topics[TOPIC].config.get(key).cloned()
}

fn of_brokers(simulation: &Simulation, key: &str) -> Option<String> {
    simulation.kafka.state().defaults.get(key).cloned()
}

fn stalled(simulation: &Simulation) -> String {
    let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
    assert_eq!(condition["status"], "True", "{condition}");
    condition["message"].as_str().unwrap().to_owned()
}

#[test]
fn a_topic_keeps_a_removed_retention_until_the_cluster_keeps_as_much() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        edit_topic(simulation, json!({"config": {"retention.ms": -1}}), "Ready").await;

        let removal = json!({"config": {"retention.ms": null, "segment.ms": 600_000}});
        let message = edit_topic(simulation, removal, "WouldDeleteRecords").await;
        assert!(message.contains("default of 604800000"), "{message}");
        assert!(
            message.ends_with("wait: spec.config.segment.ms, spec.config.retention.ms"),
            "{message}"
        );
        assert_eq!(of_topic(simulation, "segment.ms"), None);

        // The cluster's status lists the topic a little later.
        Simulation::pass_time(600);
        edit_cluster(simulation, json!({})).await;
        simulation.stay_quiet().await.unwrap();
        assert_eq!(of_topic(simulation, "retention.ms").unwrap(), "-1");

        edit_cluster(simulation, settings(&json!({"log.retention.ms": "-1"}))).await;
        says(simulation, TOPICS, TOPIC, "Ready").await;
        assert_eq!(of_topic(simulation, "retention.ms"), None);
    });
}

#[test]
fn a_field_of_a_topic_that_cannot_be_applied_delays_no_longer_retention() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;

        for (days, invalid, correction, reason) in [
            (
                30,
                json!({"partitions": 1}),
                json!({"partitions": null}),
                "FewerPartitions",
            ),
            (
                40,
                json!({"replicationFactor": 7}),
                json!({"replicationFactor": null}),
                "TooFewBrokers",
            ),
            (
                50,
                json!({"config": {"no.such.key": 1}}),
                json!({"config": {"no.such.key": null}}),
                "KafkaRefused",
            ),
            (
                60,
                json!({"config": {"remote.storage.enable": true}}),
                json!({"config": {"remote.storage.enable": null}}),
                "TieredStorageMissing",
            ),
        ] {
            let retention = (days * 86_400_000_i64).to_string();
            edit(simulation, (TOPICS, TOPIC), &invalid);
            edit_topic(simulation, json!({"config": {"retention.ms": retention}}), reason).await;
            assert_eq!(of_topic(simulation, "retention.ms"), Some(retention), "{reason}");

            edit_topic(simulation, correction, "Ready").await;
        }
    });
}

#[test]
fn a_setting_that_deletes_records_waits_for_one_that_kafka_rejects() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        edit_topic(simulation, json!({"config": {"cleanup.policy": "compact"}}), "Ready").await;

        let misspelt = json!({"config": {"cleanup.policy": "delete", "retention.ms": "365d"}, "partitions": 9});
        edit_topic(simulation, misspelt, "KafkaRefused").await;

        assert_eq!(of_topic(simulation, "cleanup.policy").unwrap(), "compact");
        assert_eq!(simulation.kafka.state().topics[TOPIC].replicas.len(), 6);
    });
}

#[test]
fn a_cluster_keeps_a_removed_retention_until_a_value_is_written() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        edit_cluster(simulation, settings(&json!({"log.retention.hours": "8760"}))).await;

        let removal = json!({"log.retention.hours": null, "message.max.bytes": "2000000"});
        edit_cluster(simulation, settings(&removal)).await;
        assert!(stalled(simulation).contains("would delete older records"));
        assert_eq!(of_brokers(simulation, "message.max.bytes"), None);
        simulation.stay_quiet().await.unwrap();
        assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), "31536000000");

        for (written, expected) in [(json!("24"), Some("86400000")), (Value::Null, None)] {
            edit_cluster(simulation, settings(&json!({"log.retention.hours": written}))).await;
            assert_eq!(of_brokers(simulation, "log.retention.ms").as_deref(), expected);
        }
        simulation.assert_no_violations();
    });
}

#[test]
fn no_rejected_edit_shortens_the_retention_of_an_earlier_one() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;

        for (retention, size, in_force) in [
            ("9000000000", "2MB", "9000000000"),
            ("3000000000", "2MB", "9000000000"),
            ("3000000000", "2000000", "3000000000"),
        ] {
            let edit = json!({"log.retention.ms": retention, "message.max.bytes": size});
            edit_cluster(simulation, settings(&edit)).await;
            assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), in_force, "{edit}");
        }
    });
}

#[test]
fn compacted_topics_get_no_retention_that_nobody_wrote() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        edit_cluster(simulation, settings(&json!({"log.cleanup.policy": "compact"}))).await;

        for (retention, words) in [(json!("365d"), "365d"), (Value::Null, "the cleanup policy gets")] {
            let edit = json!({"log.cleanup.policy": "compact,delete", "log.retention.ms": retention});
            edit_cluster(simulation, settings(&edit)).await;
            assert!(stalled(simulation).contains(words));
            assert_eq!(of_brokers(simulation, "log.cleanup.policy").unwrap(), "compact");
        }

        edit_topic(
            simulation,
            json!({"config": {"cleanup.policy": "delete"}}),
            "WouldDeleteRecords",
        )
        .await;
        assert_eq!(of_topic(simulation, "cleanup.policy"), None);

        edit_cluster(simulation, settings(&json!({"log.retention.hours": "8760"}))).await;
        assert_eq!(of_brokers(simulation, "log.cleanup.policy").unwrap(), "compact,delete");
    });
}

#[test]
fn a_resource_that_adopts_a_cluster_must_write_its_long_retention() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        edit_cluster(simulation, settings(&json!({"log.retention.ms": "-1"}))).await;

        simulation.delete(CLUSTER.0, CLUSTER.1);
        simulation.work_without_operator(10);
        simulation.create();
        edit_cluster(simulation, json!({})).await;

        assert!(stalled(simulation).contains("log.retention.ms"));
        assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), "-1");
    });
}

#[test]
fn an_invalid_field_of_a_cluster_delays_everything_but_a_longer_retention() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let brokers = |simulation: &Simulation| simulation.get("statefulsets", "orders-brokers-103").is_some();

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["listeners"][0]["port"] = json!(80);
            cluster["spec"]["nodePools"][1]["replicas"] = json!(4);
        });
        edit_cluster(simulation, settings(&json!({"log.retention.ms": "-1"}))).await;
        let message = stalled(simulation);
        assert!(
            message.ends_with("wait: spec.listeners[scram].port, spec.nodePools[brokers].replicas"),
            "{message}"
        );
        assert!(!brokers(simulation));
        assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), "-1");

        // Kafka's default doesn't come back, also not with another process.
        simulation.kill();
        edit_cluster(simulation, settings(&json!({"log.retention.ms": "never"}))).await;
        assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), "-1");
        assert_eq!(simulation.disruptions().len(), 0);
    });
}

#[test]
fn no_pod_restarts_for_an_edit_whose_maintenance_window_is_invalid() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let windows = json!([{"cron": "0 2 * * 6", "duration": "4h", "timeZone": "Europe/Nowhere"}]);
        let restarting = json!({"group.initial.rebalance.delay.ms": "4000", "log.retention.ms": "-1"});

        edit(simulation, CLUSTER, &settings(&restarting));
        let patch = json!({"maintenance": {"windows": windows}, "logging": {"format": "Json"}});
        edit_cluster(simulation, patch).await;

        assert!(stalled(simulation).contains("Europe/Nowhere"));
        assert_eq!(of_brokers(simulation, "log.retention.ms").unwrap(), "-1");
        assert_eq!(simulation.disruptions().len(), 0);
    });
}

#[test]
fn a_last_valid_spec_that_cannot_be_read_is_reported() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        simulation.kill();
        simulation.edit("configmaps", "orders-accepted", |stored| {
            stored["data"]["accepted.json"] = json!("{");
        });
        edit_cluster(simulation, json!({})).await;

        let status = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].to_string();
        assert!(status.contains("delete this ConfigMap"), "{status}");

        simulation.delete("configmaps", "orders-accepted");
        simulation.settle().await.unwrap();
    });
}
