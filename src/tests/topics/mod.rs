//! Topics in the simulation: their state in Kafka, and the number of requests that they need.

mod ownership;

use super::simulation::{Fault, Simulation, on_one_thread};
use serde_json::{Value, json};

/// Creates one more KafkaTopic like the example's.
fn add(simulation: &Simulation, name: &str) {
    simulation.put_like("kafkatopics", "payments", name);
}

/// The broker that the operator asks for partitions learns of a new topic later than the controller that created it. So
/// the operator tries to create the topic again, and must not treat the answer "exists already" as a rejection.
#[test]
fn the_operator_waits_until_brokers_know_a_new_topic() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().unheard.insert("late".into());
        add(&simulation, "late");
        let conditions = |simulation: &Simulation| -> Vec<Value> {
            let condition = |kind| simulation.condition("kafkatopics", "late", kind);
            ["Ready", "Reconciling", "Stalled"].map(condition).to_vec()
        };

        simulation.tick().await;
        for _ in 0..20 {
            simulation.tick().await;
            let [ready, reconciling, stalled] = conditions(&simulation).try_into().unwrap();
            let status = [&ready["status"], &reconciling["status"], &stalled["status"]];
            assert_eq!(status, ["False", "True", "False"], "{ready}");
            assert_eq!(ready["reason"], "Creating", "{ready}");
        }
        assert!(simulation.kafka.state().already > 1, "Kafka was not asked again");

        simulation.kafka.state().unheard.clear();
        assert!(
            simulation
                .until(|simulation| conditions(simulation)[0]["status"] == "True")
                .await
        );
        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_changelog_without_a_policy_is_ready_and_keeps_its_records() {
    on_one_thread(async {
        const NAME: &str = "totals-changelog";
        let mut simulation = Simulation::ready().await;
        add(&simulation, NAME);
        simulation.edit("kafkatopics", NAME, |topic| topic["spec"]["config"] = json!({}));

        simulation.settle().await.unwrap();

        let ready = simulation.condition("kafkatopics", NAME, "Ready");
        assert_eq!(ready["status"], "True", "{ready}");
        assert_eq!(simulation.kafka.state().topics[NAME].config["retention.ms"], "-1");
    });
}

#[test]
fn a_rolling_restart_writes_no_status_of_a_topic() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let pods = simulation.pod_uids();
        let before = simulation.trace().len();

        simulation.edit("productionkafkas", "orders", |cluster| {
            cluster["spec"]["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("3001");
        });
        simulation.settle().await.unwrap();

        assert_ne!(simulation.pod_uids(), pods);
        let mut writes = simulation.trace().split_off(before);
        writes.retain(|call| call.contains("kafkatopics"));
        assert_eq!(writes, [] as [String; 0]);
    });
}

/// All topics use the cluster's observation of Kafka. Kafka isn't asked for all its partitions once per topic.
#[test]
fn topics_share_one_observation_of_kafka() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let names: Vec<String> = (0..20).map(|number| format!("more-{number}")).collect();
        for name in &names {
            add(&simulation, name);
        }
        simulation.settle().await.unwrap();
        for _ in 0..20 {
            simulation.tick().await;
        }

        let before = simulation.kafka.state().looks;
        for name in &names {
            simulation.edit("kafkatopics", name, |topic| {
                topic["spec"]["config"]["retention.ms"] = json!("1000");
            });
        }
        for _ in 0..3 {
            simulation.tick().await;
        }

        for name in &names {
            assert_eq!(simulation.kafka.state().topics[name].config["retention.ms"], "1000");
        }
        let looks = simulation.kafka.state().looks - before;
        assert!(looks <= 4, "{looks} looks");
        simulation.assert_no_violations();
    });
}

fn delete(simulation: &Simulation, name: &str) {
    simulation.edit("kafkatopics", name, |topic| {
        topic["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    });
}

fn is_held(simulation: &Simulation, name: &str) -> bool {
    let topic = simulation.get("kafkatopics", name);
    topic.is_some_and(|topic| {
        topic["metadata"]["finalizers"]
            .as_array()
            .is_some_and(|finalizers| !finalizers.is_empty())
    })
}

/// Creates a topic that is deleted with its resource (`deletionPolicy: Delete`), and waits until it's ready.
async fn with_mortal(simulation: &mut Simulation, name: &str) {
    add(simulation, name);
    simulation.edit("kafkatopics", name, |topic| {
        topic["spec"]["deletionPolicy"] = json!("Delete");
    });

    let ready = simulation.until(|simulation| simulation.condition("kafkatopics", name, "Ready")["status"] == "True");
    assert!(ready.await);
    assert!(is_held(simulation, name), "it could go before its topic");
}

#[test]
fn a_topic_is_deleted_with_its_resource_if_the_policy_says_so() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_mortal(&mut simulation, "mortal").await;
        assert!(!is_held(&simulation, "payments"), "one that stays holds nobody");

        simulation.kafka.state().may_go.insert("mortal".into());
        delete(&simulation, "mortal");
        assert!(simulation.until(|simulation| !is_held(simulation, "mortal")).await);
        assert!(!simulation.kafka.state().topics.contains_key("mortal"));
        assert!(simulation.kafka.state().topics.contains_key("payments"));
        simulation.assert_no_violations();
    });
}

/// A topic is only deleted with the resource that manages it, and only if Kafka allows that.
#[test]
fn a_topic_is_not_deleted_with_a_resource_that_does_not_manage_it() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for (name, topic_name) in [("thief", "payments"), ("internal", "__consumer_offsets")] {
            add(&simulation, name);
            simulation.edit("kafkatopics", name, |topic| {
                topic["spec"]["deletionPolicy"] = json!("Delete");
                topic["spec"]["topicName"] = json!(topic_name);
            });
        }
        with_mortal(&mut simulation, "spared").await;
        for _ in 0..5 {
            simulation.tick().await;
        }

        for name in ["thief", "internal"] {
            delete(&simulation, name);
            assert!(simulation.until(|simulation| !is_held(simulation, name)).await);
        }

        simulation.kafka.state().keeps_topics = true;
        delete(&simulation, "spared");
        let is_reported = simulation.until(|simulation| {
            let message = simulation.condition("kafkatopics", "spared", "Stalled")["message"].to_string();
            message.contains("Topic deletion is disabled") && message.contains("Orphan")
        });
        assert!(is_reported.await, "Kafka's words, and what to do");
        assert!(is_held(&simulation, "spared"));

        simulation.edit("kafkatopics", "spared", |topic| {
            topic["spec"]["deletionPolicy"] = json!("Orphan");
        });
        assert!(simulation.until(|simulation| !is_held(simulation, "spared")).await);
        assert!(simulation.kafka.state().topics.contains_key("spared"));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_topic_resource_without_its_cluster_is_deleted_immediately() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_mortal(&mut simulation, "mortal").await;

        simulation.delete("productionkafkas", "orders");
        simulation.kill();
        delete(&simulation, "mortal");

        assert!(simulation.until(|simulation| !is_held(simulation, "mortal")).await);
        assert!(
            simulation.kafka.state().topics.contains_key("mortal"),
            "nobody can be asked"
        );
    });
}

#[test]
fn the_deletion_of_a_topic_survives_a_kill_at_any_write() {
    for fault in [Fault::KillBefore, Fault::KillUnanswered, Fault::KillAfter] {
        for write in 1..=4 {
            on_one_thread(async {
                let mut simulation = Simulation::ready().await;
                with_mortal(&mut simulation, "mortal").await;
                simulation.kafka.state().may_go.insert("mortal".into());
                simulation.arm_fault((simulation.writes() + write, fault));

                delete(&simulation, "mortal");
                assert!(simulation.until(|simulation| !is_held(simulation, "mortal")).await);
                assert!(
                    !simulation.kafka.state().topics.contains_key("mortal"),
                    "{fault:?} at {write}"
                );
                simulation.assert_no_violations();
            });
        }
    }
}

/// The replication factor is lowered and raised again by reassignments. Other topics keep their replicas.
#[test]
fn the_replication_factor_follows_the_resource() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add(&simulation, "sized");
        let sizes = |simulation: &Simulation| -> Vec<usize> {
            let state = simulation.kafka.state();
            state
                .topics
                .get("sized")
                .map_or_default(|topic| topic.replicas.iter().map(Vec::len).collect())
        };
        assert!(
            simulation
                .until(|simulation| simulation.condition("kafkatopics", "sized", "Ready")["status"] == "True")
                .await
        );

        let others = simulation.kafka.state().topics["payments"].replicas.clone();
        for factor in [2, 3] {
            simulation.edit("kafkatopics", "sized", |topic| {
                topic["spec"]["replicationFactor"] = json!(factor);
                topic["spec"]["config"]["min.insync.replicas"] = json!("1");
            });
            simulation.tick().await;

            let reached = simulation.until(|simulation| {
                let resource = simulation.get("kafkatopics", "sized").unwrap();
                sizes(simulation).iter().all(|size| *size == factor)
                    && simulation.condition("kafkatopics", "sized", "Ready")["status"] == "True"
                    && resource["status"]["replicationFactor"] == factor
            });
            assert!(
                reached.await,
                "{:?}: {}",
                sizes(&simulation),
                simulation.condition("kafkatopics", "sized", "Ready")
            );
        }

        assert_eq!(others, simulation.kafka.state().topics["payments"].replicas);
        let finished = simulation.until(|simulation| {
            simulation.get("productionkafkas", "orders").unwrap()["status"]["rebalance"]["phase"] == "Finished"
        });
        assert!(finished.await);
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn many_topics_are_created_in_few_requests_and_then_cause_no_writes() {
    const MANY: usize = 450;
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = simulation.trace().len();
        let name = |number: usize| format!("many-{number}");

        for number in 0..MANY {
            add(&simulation, &name(number));
        }
        let all_ready = |simulation: &Simulation| {
            (0..MANY).all(|number| simulation.condition("kafkatopics", &name(number), "Ready")["status"] == "True")
        };
        assert!(simulation.until(all_ready).await);

        let trace = simulation.trace().split_off(before);
        let creations = trace
            .iter()
            .filter(|call| call.starts_with("kafka CreateTopics"))
            .count();
        println!(
            "{MANY} topics: {} writes, {creations} requests to create them",
            trace.len()
        );
        assert!(creations <= 4, "{creations} requests");
        assert!(trace.len() <= MANY * 2 + 40, "{} writes", trace.len());
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// If many topics are deleted at once, as with their namespace, the requests must be small enough for a controller, and
/// all finalizers must be removed.
#[test]
fn many_topics_are_deleted_in_requests_of_limited_size() {
    const MANY: usize = 450;
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let names: Vec<String> = (0..MANY).map(|number| format!("many-{number}")).collect();
        for name in &names {
            add(&simulation, name);
            simulation.edit("kafkatopics", name, |topic| {
                topic["spec"]["deletionPolicy"] = json!("Delete");
            });
        }
        let all_ready = |simulation: &Simulation| {
            let is_ready = |name: &String| simulation.condition("kafkatopics", name, "Ready")["status"] == "True";
            names.iter().all(is_ready)
        };
        assert!(simulation.until(all_ready).await);

        simulation.kafka.state().may_go.extend(names.iter().cloned());
        let before = simulation.trace().len();
        for name in &names {
            delete(&simulation, name);
        }

        let none_held = |simulation: &Simulation| !names.iter().any(|name| is_held(simulation, name));
        assert!(simulation.until(none_held).await);
        assert!(
            !names
                .iter()
                .any(|name| simulation.kafka.state().topics.contains_key(name))
        );

        let trace = simulation.trace().split_off(before);
        let requests = trace
            .iter()
            .filter(|call| call.starts_with("kafka DeleteTopics"))
            .count();
        assert!((3..=5).contains(&requests), "{requests} requests");
        simulation.assert_no_violations();
    });
}

/// If Kafka rejects a topic, the status contains Kafka's message, the operator tries again later, and other topics
/// aren't affected.
#[test]
fn a_rejected_topic_does_not_block_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add(&simulation, "refused");
        simulation.edit("kafkatopics", "refused", |topic| {
            topic["spec"]["config"]["message.max.bytes"] = json!("1");
            topic["spec"]["config"]["no.such.key"] = json!("1");
        });
        add(&simulation, "good");

        assert!(
            simulation
                .until(|simulation| simulation.condition("kafkatopics", "good", "Ready")["status"] == "True")
                .await
        );
        let stalled = simulation.condition("kafkatopics", "refused", "Stalled");
        assert_eq!(
            (&stalled["status"], &stalled["reason"]),
            (&json!("True"), &json!("KafkaRefused")),
            "{stalled}"
        );
        for expected in ["Unknown topic config name", "is max.message.bytes meant?"] {
            assert!(stalled["message"].as_str().unwrap().contains(expected), "{stalled}");
        }

        let before = simulation.writes();
        for _ in 0..30 {
            simulation.tick().await;
        }
        let tries = simulation.trace().split_off(before);
        let tries = tries.iter().filter(|call| call.starts_with("kafka ")).count();
        assert!((1..=4).contains(&tries), "{tries} tries in a minute");
        simulation.assert_no_violations();
    });
}

/// As with `kubectl replace --force`: between two reconciliations, a new resource with the same name and spec replaces
/// the former one.
#[test]
fn a_recreated_resource_gets_its_own_status() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add(&simulation, "again");
        let is_ready =
            |simulation: &Simulation| simulation.condition("kafkatopics", "again", "Ready")["status"] == "True";
        assert!(simulation.until(is_ready).await);
        simulation.settle().await.unwrap();

        simulation.delete("kafkatopics", "again");
        add(&simulation, "again");
        assert!(!is_ready(&simulation), "it's another one");
        assert!(simulation.until(is_ready).await, "nobody told the new one");
        simulation.assert_no_violations();
    });
}

/// Without its finalizer, a resource could be deleted before its topic. So the operator creates no topic, writes the
/// reason to the status once, and continues with other topics.
#[test]
fn a_topic_without_a_finalizer_is_reported_and_does_not_block_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add(&simulation, "loose");
        simulation.deny("kafkatopics", "loose", true);
        simulation.edit("kafkatopics", "loose", |topic| {
            topic["spec"]["deletionPolicy"] = json!("Delete");
        });
        with_mortal(&mut simulation, "good").await;

        let ready = |simulation: &Simulation| simulation.condition("kafkatopics", "loose", "Ready");
        simulation.told_not_held("kafkatopics", "loose").await;

        simulation.edit("kafkatopics", "loose", |topic| {
            topic["spec"]["replicationFactor"] = json!(7);
        });
        simulation.told_not_held("kafkatopics", "loose").await;
        simulation.edit("kafkatopics", "loose", |topic| {
            topic["spec"]["replicationFactor"] = json!(3);
        });
        assert!(!simulation.kafka.state().topics.contains_key("loose"));

        simulation.deny("kafkatopics", "loose", false);
        assert!(
            simulation
                .until(|simulation| ready(simulation)["status"] == "True")
                .await
        );
        assert!(is_held(&simulation, "loose"));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_new_topic_without_partitions_gets_the_default_of_the_cluster() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        simulation.edit("productionkafkas", "orders", |cluster| {
            cluster["spec"]["tuning"]["config"]["num.partitions"] = json!("12");
        });
        simulation.put_spec("KafkaTopic", "carts", &json!({"cluster": "orders"}));
        simulation.settle().await.unwrap();

        assert_eq!(
            simulation.get("kafkatopics", "carts").unwrap()["status"]["partitions"],
            12
        );
    });
}

#[test]
fn a_topic_with_unclean_elections_is_ready_with_a_warning() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let config = json!({"unclean.leader.election.enable": "true"});
        simulation.put_spec("KafkaTopic", "carts", &json!({"cluster": "orders", "config": config}));
        simulation.settle().await.unwrap();

        let ready = simulation.condition("kafkatopics", "carts", "Ready");
        assert_eq!(ready["status"], "True");
        assert!(ready["message"].as_str().unwrap().contains("are then lost"), "{ready}");
    });
}
