//! Brokers that are demoted, stopped and brought back, also if the operator is killed in between.

use crate::overview::entry::Health;
use crate::tests::simulation::{CLUSTER, Fault, Simulation, on_one_thread, sample};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const POD: &str = "orders-brokers-101-0";

/// Broker 101 is first, second and last in some of the lists.
async fn with_topic() -> Simulation {
    let mut simulation = Simulation::ready().await;
    let orders = [[100, 101, 102], [101, 102, 100], [102, 100, 101], [101, 100, 102]];
    let replicas = orders.iter().cycle().take(12).map(|order| order.to_vec()).collect();

    simulation.kafka.state().put_topic("events", replicas, BTreeMap::new());
    simulation.kafka.state().replication.keeps_leaders = true;

    Simulation::pass_time(30);
    simulation.settle().await.unwrap();
    simulation
}

fn request(simulation: &Simulation, entries: Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["maintenance"]["outOfService"] = entries;
    });
}

fn status(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone()
}

fn entry(simulation: &Simulation) -> Value {
    status(simulation)["outOfService"][0].clone()
}

fn orders(simulation: &Simulation) -> Vec<Vec<i32>> {
    let kafka = simulation.kafka.state();
    kafka.topics.values().flat_map(|topic| topic.replicas.clone()).collect()
}

fn led_by(simulation: &Simulation, broker: i32) -> usize {
    let kafka = simulation.kafka.state();
    let partitions = kafka.replication.partitions.values();
    partitions.filter(|partition| partition.leader == Some(broker)).count()
}

async fn reach(simulation: &mut Simulation, phase: Value) {
    let is_reached = simulation.until(|simulation| entry(simulation)["phase"] == phase).await;
    assert!(is_reached, "not {phase}: {}", status(simulation)["nextAction"]);
}

async fn ticks(simulation: &mut Simulation, count: usize) {
    for _ in 0..count {
        simulation.tick().await;
    }
}

#[test]
fn a_demoted_broker_is_last_everywhere_and_returns_in_steps() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        let (before, led, pods) = (orders(&simulation), led_by(&simulation, 101), simulation.pod_uids());

        request(&simulation, json!({"101": "Demoted"}));
        reach(&mut simulation, json!("Demoted")).await;
        assert!(orders(&simulation).iter().all(|order| order.last() == Some(&101)));
        assert_eq!(led_by(&simulation, 101), 0);
        assert_eq!(simulation.overview().diagnosis.health, Health::Paused);
        simulation.stay_quiet().await.unwrap();

        request(&simulation, json!({}));
        let mut steps = vec![0];
        while steps.len() < 150 && !entry(&simulation).is_null() {
            simulation.tick().await;
            steps.push(led_by(&simulation, 101));
        }
        steps.dedup();

        assert_eq!(steps, [0, led.div_ceil(10), led.div_ceil(2), led]);
        assert_eq!((orders(&simulation), simulation.pod_uids()), (before, pods));
        assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);
        simulation.assert_no_violations();
    });
}

#[test]
fn a_stopped_broker_stays_away_and_raises_no_alarm() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        let mut file = simulation.file();
        file["spec"]["maintenance"]["outOfService"] = json!({"101": "Stopped"});

        let plan = simulation.plan(file.clone()).await;
        assert!(
            plan.nodes[0].change.starts_with("stops") && plan.holds.is_empty(),
            "{:?}",
            plan.holds
        );
        assert!(
            plan.objects.iter().any(|object| object.fields == ["spec.replicas"]),
            "{:?}",
            plan.objects
        );

        simulation.apply(&file);
        reach(&mut simulation, json!("Stopped")).await;
        ticks(&mut simulation, 20).await;
        let overview = simulation.overview();
        assert_eq!(overview.diagnosis.reason, "OutOfService", "{:?}", overview.diagnosis);
        assert!(simulation.is_ready() && simulation.get("pods", POD).is_none());
        assert_eq!(simulation.gauge("brokers_stopped"), "1");
        assert_eq!(
            simulation.gauge("planned_under_replicated_partitions"),
            simulation.gauge("under_replicated_partitions")
        );
        // The last usage of its volumes becomes outdated once.
        Simulation::pass_time(600);
        ticks(&mut simulation, 3).await;
        simulation.stay_quiet().await.unwrap();

        simulation.rollout_restart("orders-brokers-100");
        ticks(&mut simulation, 20).await;
        assert!(
            status(&simulation)["nextAction"]
                .to_string()
                .contains("node 101 is stopped")
        );

        request(&simulation, json!({}));
        reach(&mut simulation, Value::Null).await;
        simulation.assert_no_violations();
    });
}

#[test]
fn no_broker_stops_while_another_is_down_but_one_is_demoted() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        simulation.kafka.state().dead.insert(102);
        simulation.delete("pods", "orders-brokers-102-0");

        request(&simulation, json!({"101": "Stopped"}));
        ticks(&mut simulation, 20).await;
        assert!(
            entry(&simulation)["blockedBy"]
                .to_string()
                .contains("too few other replicas")
        );
        assert_eq!(led_by(&simulation, 101), 0);

        let now = status(&simulation);
        assert!(
            now["outOfService"][1].is_null() && now["replication"]["planned"].is_null(),
            "{now}"
        );

        // A blocked request doesn't keep a deleted pod away.
        simulation.delete("pods", POD);
        ticks(&mut simulation, 20).await;
        assert!(simulation.get("pods", POD).is_some());

        simulation.kafka.state().dead.clear();
        reach(&mut simulation, json!("Stopped")).await;
        simulation.assert_no_violations();
    });
}

#[test]
fn of_two_requests_only_one_stops_a_broker() {
    on_one_thread(async {
        let mut simulation = with_topic().await;

        request(&simulation, json!({"100": "Stopped", "101": "Stopped"}));
        ticks(&mut simulation, 30).await;

        assert!(simulation.get("pods", "orders-brokers-100-0").is_none() && simulation.get("pods", POD).is_some());
        assert_eq!(status(&simulation)["cause"], "OutOfServiceBlocked");
        simulation.assert_no_violations();
    });
}

#[test]
fn a_stop_that_was_interrupted_is_checked_again() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        simulation.kafka.gate.arm_at("/eviction", Fault::KillBefore);
        request(&simulation, json!({"101": "Stopped"}));
        assert!(simulation.until(|simulation| simulation.deaths == 1).await);

        simulation.kafka.state().dead.insert(102);
        simulation.delete("pods", "orders-brokers-102-0");
        let uid = simulation.get("pods", POD).unwrap()["metadata"]["uid"].clone();
        ticks(&mut simulation, 20).await;

        assert_eq!(simulation.get("pods", POD).unwrap()["metadata"]["uid"], uid);
    });
}

#[test]
fn a_broker_that_cannot_run_stops_without_an_answer_from_kafka() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        simulation.kafka.state().cut_off = true;
        simulation.kafka.state().dead.insert(101);
        simulation.crash_loop(POD);

        request(&simulation, json!({"100": "Stopped", "101": "Stopped"}));
        assert!(
            simulation
                .until(|simulation| simulation.get("pods", POD).is_none())
                .await
        );
        ticks(&mut simulation, 10).await;

        assert!(simulation.get("pods", POD).is_none() && simulation.get("pods", "orders-brokers-100-0").is_some());
    });
}

#[test]
fn no_rebalance_or_removal_gives_work_to_a_demoted_broker() {
    on_one_thread(async {
        let mut simulation = with_topic().await;
        let edit_pool = |simulation: &Simulation, pool: Value| {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                json_patch::merge(&mut cluster["spec"]["nodePools"][1], &pool);
            });
        };
        edit_pool(&simulation, json!({"replicas": 4}));
        request(&simulation, json!({"103": "Demoted"}));
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/rebalance"] = json!("2020-01-01T00:00:00Z");
        });

        ticks(&mut simulation, 40).await;
        assert_eq!(
            status(&simulation)["rebalance"]["blockedBy"][0],
            "broker 103 is out of service"
        );

        edit_pool(&simulation, json!({"replicas": 3, "excludedNodeIds": [100]}));
        ticks(&mut simulation, 40).await;
        assert!(!simulation.kafka.state().counts().contains_key(&103));

        request(&simulation, json!({}));
        assert!(
            simulation
                .until(|simulation| !simulation.kafka.state().counts().contains_key(&100))
                .await
        );
    });
}

#[test]
fn an_entry_that_would_do_nothing_is_rejected() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;
        for (entries, expected) in [
            (json!({"103": "Stopped"}), "has no node 103"),
            (json!({"0": "Demoted"}), "is no broker"),
            (json!({"brokers": "Stopped"}), "isn't a node id"),
        ] {
            let mut file = simulation.file();
            file["spec"]["maintenance"]["outOfService"] = entries;
            let findings = simulation.plan(file).await.findings;
            assert!(findings[0].message.contains(expected), "{}", findings[0].message);
        }
    });
}

/// A stop and its end, with a fault at this write. Returns the lists of replicas, and the operator's writes.
async fn stop_and_return(fault: Option<(usize, Fault)>) -> (Vec<Vec<i32>>, Vec<String>) {
    let mut simulation = with_topic().await;
    let first = simulation.writes();
    if let Some((number, fault)) = fault {
        simulation.arm_fault((first + number, fault));
    }

    request(&simulation, json!({"101": "Stopped"}));
    reach(&mut simulation, json!("Stopped")).await;
    ticks(&mut simulation, 5).await;
    assert!(simulation.get("pods", POD).is_none());

    request(&simulation, json!({}));
    for _ in 0..60 {
        Simulation::pass_time(10);
        simulation.tick().await;
    }
    assert_eq!(status(&simulation)["nextAction"], "nothing to do", "{fault:?}");
    simulation.assert_no_violations();
    (orders(&simulation), simulation.trace().split_off(first))
}

#[test]
fn a_fault_at_any_write_loses_no_place_of_a_stopped_broker() {
    on_one_thread(async {
        let expected = orders(&with_topic().await);
        let (_, writes) = Box::pin(stop_and_return(None)).await;

        for fault in [Fault::KillAfter, Fault::KillUnanswered, Fault::Refuse(500)] {
            for number in sample(1..=writes.len(), 1) {
                let (after, _) = Box::pin(stop_and_return(Some((number, fault)))).await;
                assert_eq!(after, expected, "{fault:?} at {}", writes[number - 1]);
            }
        }
    });
}
