//! Ownership of topics: a resource changes and deletes only what it has applied itself.

use super::{add, delete, is_held, with_mortal};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const SETTINGS: [(&str, &str); 2] = [("cleanup.policy", "compact"), ("retention.ms", "-1")];

/// Creates a topic that existed before any resource. Returns it as text.
fn with_existing(simulation: &Simulation, name: &str) -> String {
    let config: BTreeMap<String, String> = SETTINGS
        .iter()
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
        .collect();
    let mut state = simulation.kafka.state();
    state.put_topic(name, vec![vec![100, 101, 102]; 2], config);
    format!("{:?}", state.topics[name])
}

fn is_as_before(simulation: &Simulation, name: &str, before: &str) {
    let state = simulation.kafka.state();
    assert_eq!(
        state.topics.get(name).map(|topic| format!("{topic:?}")).as_deref(),
        Some(before)
    );
}

fn put(simulation: &Simulation, name: &str, spec: &Value) {
    let mut object = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic",
        "metadata": {}, "spec": {"cluster": "orders"},
    });
    let fields = object["spec"].as_object_mut().unwrap();
    fields.extend(spec.as_object().unwrap().clone());
    simulation.put("kafkatopics", name, object);
}

fn says(simulation: &Simulation, name: &str, kind: &str) -> bool {
    let topic = simulation.get("kafkatopics", name).unwrap();
    let condition = simulation.condition("kafkatopics", name, kind);
    condition["status"] == "True" && condition["observedGeneration"] == topic["metadata"]["generation"]
}

async fn until_ready(simulation: &mut Simulation, name: &str) {
    let ready = simulation.until(|simulation| says(simulation, name, "Ready")).await;
    assert!(ready, "{}", simulation.condition("kafkatopics", name, "Ready"));
}

async fn until_gone(simulation: &mut Simulation, name: &str) {
    delete(simulation, name);
    assert!(simulation.until(|simulation| !is_held(simulation, name)).await);
}

#[test]
fn deleting_a_rejected_resource_changes_nothing_in_kafka() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = with_existing(&simulation, "ledger");
        let rejected = [
            json!({"topicName": "ledger", "partitions": 1}),
            json!({"topicName": "ledger", "partitions": 2, "replicationFactor": 7}),
        ];

        for spec in rejected {
            put(&simulation, "rejected", &spec);
            simulation.edit("kafkatopics", "rejected", |topic| {
                topic["spec"]["deletionPolicy"] = json!("Delete");
                topic["spec"]["config"] = json!({"retention.ms": "1000"});
            });

            assert!(
                simulation
                    .until(|simulation| says(simulation, "rejected", "Stalled"))
                    .await
            );
            assert!(simulation.until(|simulation| is_held(simulation, "rejected")).await);

            simulation.kill();
            until_gone(&mut simulation, "rejected").await;
            is_as_before(&simulation, "ledger", &before);
        }

        simulation.assert_no_violations();
    });
}

/// The API server lets the name be edited while the status has neither `topicId` nor `appliedConfig`.
#[test]
fn a_resource_that_names_the_wrong_topic_can_be_corrected_and_reports_only_what_exists() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let replicas = vec![vec![100, 101, 102]; 2];
        simulation.kafka.state().put_topic("ledger", replicas, BTreeMap::new());
        let status = |simulation: &Simulation| simulation.get("kafkatopics", "typo").unwrap()["status"].take();

        let spec = json!({"topicName": "ledger", "partitions": 1, "config": {"retention.ms": "-1"}});
        put(&simulation, "typo", &spec);
        assert!(simulation.until(|simulation| says(simulation, "typo", "Stalled")).await);
        assert_eq!(simulation.kafka.state().topics["ledger"].config["retention.ms"], "-1");
        for field in ["topicId", "appliedConfig"] {
            assert_eq!(status(&simulation)[field], Value::Null, "{field}");
        }

        simulation.edit("kafkatopics", "typo", |topic| {
            topic["spec"]["topicName"] = json!("ledgers");
            topic["spec"]["replicationFactor"] = json!(7);
        });
        assert!(simulation.until(|simulation| says(simulation, "typo", "Stalled")).await);
        for field in ["topicName", "partitions", "replicationFactor"] {
            assert_eq!(status(&simulation)[field], Value::Null, "{field}");
        }

        simulation.edit("kafkatopics", "typo", |topic| {
            topic["spec"]["replicationFactor"] = json!(3);
        });
        until_ready(&mut simulation, "typo").await;
        assert_eq!(status(&simulation)["topicName"], "ledgers");
    });
}

#[test]
fn settings_that_a_resource_never_set_are_kept() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = with_existing(&simulation, "ledger");

        put(&simulation, "ledger", &json!({"partitions": 2}));
        until_ready(&mut simulation, "ledger").await;
        is_as_before(&simulation, "ledger", &before);

        let status = simulation.get("kafkatopics", "ledger").unwrap()["status"].clone();
        assert_eq!(
            status["otherConfig"],
            json!({"cleanup.policy": "compact", "retention.ms": "-1"})
        );

        for process in ["the same", "a new"] {
            simulation.edit("kafkatopics", "ledger", |topic| {
                topic["spec"]["config"] = json!({"retention.ms": "1000", "max.message.bytes": "2000"});
            });
            until_ready(&mut simulation, "ledger").await;
            if process == "a new" {
                simulation.kill();
            }

            simulation.edit("kafkatopics", "ledger", |topic| {
                topic["spec"]["config"] = json!({});
            });
            until_ready(&mut simulation, "ledger").await;

            let config = simulation.kafka.state().topics["ledger"].config.clone();
            assert_eq!(
                config,
                BTreeMap::from([("cleanup.policy".to_owned(), "compact".to_owned())]),
                "{process} process removes what the resource has set, and nothing else"
            );
        }

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// A resource gets a new name in Git: one is created and the other deleted, in any order and with any delay of the
/// watches.
#[test]
fn a_topic_is_kept_if_another_resource_names_it() {
    for is_late in [false, true] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            with_mortal(&mut simulation, "old").await;
            let before = format!("{:?}", simulation.kafka.state().topics["old"]);
            let renamed = json!({"topicName": "old", "partitions": 6, "deletionPolicy": "Delete"});

            if is_late {
                delete(&simulation, "old");
                simulation.hear();
                simulation.is_deaf = true;
                put(&simulation, "renamed", &renamed);
                simulation.tick().await;
                simulation.is_deaf = false;
            } else {
                put(&simulation, "renamed", &renamed);
                assert!(
                    simulation
                        .until(|simulation| says(simulation, "renamed", "Stalled"))
                        .await
                );
                let advice = simulation.condition("kafkatopics", "renamed", "Ready")["message"].to_string();
                assert!(
                    advice.contains("with its records, once KafkaTopic old is deleted"),
                    "{advice}"
                );
                delete(&simulation, "old");
            }

            assert!(simulation.until(|simulation| !is_held(simulation, "old")).await);
            until_ready(&mut simulation, "renamed").await;
            let id = |text: &str| text.split(", replicas").next().unwrap().to_owned();
            let now = format!("{:?}", simulation.kafka.state().topics["old"]);
            assert_eq!(id(&now), id(&before), "the same topic, late: {is_late}");
            simulation.assert_no_violations();

            simulation.kafka.state().may_go.insert("old".into());
            until_gone(&mut simulation, "renamed").await;
            assert!(
                !simulation.kafka.state().topics.contains_key("old"),
                "now it's the other one's"
            );
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn a_topic_that_somebody_recreated_is_not_deleted_with_the_resource() {
    for is_killed in [false, true] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            with_mortal(&mut simulation, "again").await;
            simulation.settle().await.unwrap();
            if is_killed {
                simulation.kill();
            }

            let before = with_existing(&simulation, "again");
            until_gone(&mut simulation, "again").await;

            is_as_before(&simulation, "again", &before);
            simulation.assert_no_violations();
        });
    }
}

/// Removes the fields from a status that version 0.1.0 didn't have.
fn as_released(simulation: &Simulation, name: &str) {
    simulation.edit("kafkatopics", name, |topic| {
        let status = topic["status"].as_object_mut().unwrap();
        status.retain(|field, _| !["topicId", "appliedConfig", "otherConfig"].contains(&field.as_str()));
    });
}

#[test]
fn an_upgrade_of_the_operator_changes_no_topic_and_keeps_its_ownership() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().may_go.insert("leaving".into());
        for name in ["settled", "edited", "leaving"] {
            with_mortal(&mut simulation, name).await;
        }
        simulation.settle().await.unwrap();

        simulation.kill();
        for name in ["settled", "edited", "leaving", "payments"] {
            as_released(&simulation, name);
        }

        let before = simulation.writes();
        simulation.settle().await.unwrap();
        let written = simulation.trace().split_off(before);
        assert!(!written.iter().any(|call| call.starts_with("kafka ")), "{written:?}");
        simulation.stay_quiet().await.unwrap();

        simulation.kill();
        for name in ["edited", "leaving"] {
            as_released(&simulation, name);
        }
        simulation.edit("kafkatopics", "edited", |topic| topic["spec"]["config"] = json!({}));
        delete(&simulation, "leaving");

        until_ready(&mut simulation, "edited").await;
        assert!(simulation.kafka.state().topics["edited"].config.is_empty());
        assert!(simulation.until(|simulation| !is_held(simulation, "leaving")).await);
        assert!(!simulation.kafka.state().topics.contains_key("leaving"));
        simulation.assert_no_violations();
    });
}

/// `kubectl apply`, then `kubectl delete` before the operator has written a status.
#[test]
fn a_topic_is_deleted_even_if_its_resource_is_deleted_immediately() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().may_go.insert("brief".into());
        add(&simulation, "brief");
        simulation.edit("kafkatopics", "brief", |topic| {
            topic["spec"]["deletionPolicy"] = json!("Delete");
        });

        let is_created = |simulation: &Simulation| simulation.kafka.state().topics.contains_key("brief");
        assert!(simulation.until(is_created).await);

        until_gone(&mut simulation, "brief").await;
        assert!(!is_created(&simulation));
        simulation.assert_no_violations();
    });
}
