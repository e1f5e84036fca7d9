//! Without any setting, no team's resource holds up the cluster or another team.

use crate::overview::entry::Health;
use crate::tests::simulation::{Simulation, on_one_thread};
use crate::tests::users::is_ready;
use crate::tests::users::teams::{edit, minutes, put, shared};
use productionkafka_kafka_client::{QuotaEntity, QuotaName};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn is_rejected_for_spare(simulation: &Simulation, name: &str) -> bool {
    simulation.condition("kafkatopics", name, "Stalled")["reason"] == "NoSpareReplica"
}

fn status(simulation: &Simulation) -> Value {
    simulation.get("productionkafkas", "orders").unwrap()["status"].take()
}

#[test]
fn no_spec_of_a_team_takes_the_spare_replica_of_a_topic() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let topics = |simulation: &Simulation| format!("{:?}", simulation.kafka.state().topics);
        let before = topics(&simulation);

        for spec in [
            json!({"replicationFactor": 1}),
            json!({"replicationFactor": 2}),
            json!({"config": {"min.insync.replicas": "3"}}),
        ] {
            put(&simulation, "KafkaTopic", "shop/shop.new", &spec);
            simulation.edit("kafkatopics", "shop/main", |topic| {
                topic["spec"].as_object_mut().unwrap().remove("replicationFactor");
                json_patch::merge(&mut topic["spec"], &spec);
            });
            minutes(&mut simulation).await;

            assert!(is_rejected_for_spare(&simulation, "shop/shop.new"), "{spec}");
            assert!(is_rejected_for_spare(&simulation, "shop/main"), "{spec}");
            assert_eq!(topics(&simulation), before, "{spec}");
        }

        // Three brokers can't have the fourth replica.
        simulation.edit("kafkatopics", "shop/main", |topic| {
            topic["spec"]["replicationFactor"] = json!(4);
        });
        minutes(&mut simulation).await;
        assert_eq!(topics(&simulation), before);
    });
}

#[test]
fn a_restart_names_the_accepted_topic_that_it_waits_for_until_that_has_more_replicas() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let set_policy = |simulation: &Simulation, policy: &str| {
            edit(simulation, |spec| {
                spec["maintenance"]["singleReplicaPartitions"] = json!(policy);
            });
        };
        set_policy(&simulation, "Restart");
        let spec = json!({"topicName": "shop.old", "partitions": 3, "replicationFactor": 1});
        put(&simulation, "KafkaTopic", "shop/old", &spec);
        minutes(&mut simulation).await;
        set_policy(&simulation, "Wait");
        minutes(&mut simulation).await;
        assert!(is_rejected_for_spare(&simulation, "shop/old"));

        simulation.rollout_restart("orders-brokers-100");
        minutes(&mut simulation).await;
        let blocked = status(&simulation)["rollout"]["blockedBy"].to_string();
        assert!(blocked.contains("(team shop, KafkaTopic old)"), "{blocked}");

        simulation.edit("kafkatopics", "shop/old", |topic| {
            topic["spec"]["replicationFactor"] = json!(3);
        });
        minutes(&mut simulation).await;
        simulation.settle().await.unwrap();
        assert_eq!(
            simulation.condition("kafkatopics", "shop/old", "Ready")["status"],
            "True"
        );
        assert_eq!(status(&simulation)["rollout"]["blockedBy"], Value::Null);
    });
}

#[test]
fn only_the_owner_can_hold_up_a_restart_through_the_api_of_kafka() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let create = |simulation: &Simulation, name: &str, replicas: &[i32], minimum: &str| {
            let config = BTreeMap::from([("min.insync.replicas".to_owned(), minimum.to_owned())]);
            simulation
                .kafka
                .state()
                .put_topic(name, vec![replicas.to_vec()], config);
        };
        let pod =
            |simulation: &Simulation| simulation.get("pods", "orders-brokers-100-0").unwrap()["metadata"]["uid"].take();

        create(&simulation, "shop.single", &[100], "1");
        create(&simulation, "shop.strict", &[100, 101, 102], "3");
        create(&simulation, "shop.declared-later", &[100], "1");
        minutes(&mut simulation).await;
        put(&simulation, "KafkaTopic", "shop/shop.declared-later", &json!({}));
        minutes(&mut simulation).await;
        assert!(is_rejected_for_spare(&simulation, "shop/shop.declared-later"));

        let before = pod(&simulation);
        simulation.rollout_restart("orders-brokers-100");
        minutes(&mut simulation).await;
        assert_ne!(pod(&simulation), before, "{}", status(&simulation)["rollout"]);

        create(&simulation, "of-the-owner", &[101], "1");
        simulation.rollout_restart("orders-brokers-101");
        minutes(&mut simulation).await;
        let blocked = status(&simulation)["rollout"]["blockedBy"].to_string();
        assert!(
            blocked.contains("of-the-owner-0") && !blocked.contains("shop."),
            "{blocked}"
        );
    });
}

#[test]
fn a_lowered_ceiling_caps_the_users_of_teams_until_it_is_raised() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let rate = |simulation: &Simulation| {
            let entity = QuotaEntity {
                user: Some(QuotaName::Named("shop-app".into())),
                client_id: None,
            };
            simulation.kafka.state().quotas[&entity]["producer_byte_rate"].to_string()
        };
        simulation.edit("kafkausers", "shop/app", |user| {
            user["spec"]["quotas"] = json!({"producerByteRate": 900_000});
        });

        for (ceiling, expected) in [(1_000_000, "900000"), (20_480, "20480"), (1_000_000, "900000")] {
            edit(&simulation, |spec| {
                spec["defaultUserQuotas"]["producerByteRate"] = json!(ceiling);
            });
            minutes(&mut simulation).await;

            assert_eq!(rate(&simulation), expected);
            assert_eq!(is_ready(&simulation, "shop/app"), expected == "900000");
            simulation.stay_quiet().await.unwrap();
        }
    });
}

#[test]
fn only_the_mistakes_of_the_owner_change_the_health_of_the_cluster() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let mistake = json!({"listener": "none"});

        put(&simulation, "KafkaUser", "bank/bank-typo", &mistake);
        minutes(&mut simulation).await;
        assert_eq!(status(&simulation)["notReady"]["rejectedOfTeams"], 1);
        assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);

        put(&simulation, "KafkaUser", "typo", &mistake);
        minutes(&mut simulation).await;
        let diagnosis = simulation.overview().diagnosis;
        assert_eq!(diagnosis.health, Health::Warning);
        assert!(
            diagnosis.message.contains("such as KafkaUser typo"),
            "{}",
            diagnosis.message
        );
    });
}

#[test]
fn the_resources_of_a_team_overtake_the_flood_of_another() {
    const FLOOD: usize = 500;

    on_one_thread(async {
        let mut simulation = shared().await;
        for index in 0..FLOOD {
            put(&simulation, "KafkaTopic", &format!("bank/bank.{index}"), &json!({}));
            put(&simulation, "KafkaUser", &format!("bank/bank-{index}"), &json!({}));
        }
        put(&simulation, "KafkaTopic", "shop/shop.new", &json!({}));
        put(&simulation, "KafkaUser", "shop/shop-new", &json!({}));

        let has_secret =
            |simulation: &Simulation| simulation.get("secrets", "shop/shop-new-kafka-credentials").is_some();
        assert!(simulation.until(has_secret).await);
        assert!(simulation.kafka.state().topics.contains_key("shop.new"));

        let trace = simulation.trace();
        let secrets_before = trace
            .iter()
            .take_while(|write| !write.contains("shop-new-kafka-credentials"))
            .filter(|write| write.contains("bank-") && write.contains("-kafka-credentials"))
            .count();
        assert!(secrets_before < FLOOD / 10, "{secrets_before}");
    });
}
