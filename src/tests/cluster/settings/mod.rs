//! Every broker must run with all wanted settings from the moment it serves clients, whatever the profile and whatever
//! happens to the broker. The simulation checks at every tick that no broker serves with weaker settings.

mod log_levels;

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use productionkafka_api::Profile;
use serde_json::json;

const BROKERS: usize = 1;

/// Requests a restart of every pod.
fn restart_all(simulation: &Simulation) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        let now = crate::tests::simulation::clock::now().to_string();
        cluster["metadata"]["annotations"]["productionkafka.dev/restart"] = json!(now);
    });
}

/// The example's cluster, settled, with this number of cores for each broker.
async fn cluster(cores: u32, profile: &str) -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        let spec = &mut cluster["spec"];
        spec["nodePools"][BROKERS]["resources"]["requests"]["cpu"] = json!(cores.to_string());
        spec["tuning"]["profile"] = json!(profile);
        spec["tuning"]["config"] = json!({"log.retention.ms": "2592000000"});
    });
    simulation.settle().await.unwrap();
    simulation
}

/// Checks that every broker runs with the cluster's dynamic settings.
fn in_force(simulation: &Simulation) {
    let kafka = simulation.kafka.state();
    assert_eq!(kafka.defaults["min.insync.replicas"], "2");
    for (id, settings) in &kafka.settings {
        for (key, value) in &kafka.defaults {
            let is_broker = *id >= 100;
            assert!(
                !is_broker || settings.get(key) == Some(value),
                "broker {id}: {key} isn't {value}"
            );
        }
    }
}

async fn settled(simulation: &mut Simulation, what: &str) {
    let settled = simulation.settle().await;
    settled.unwrap_or_else(|problem| panic!("{what}: {problem}"));
    assert_eq!(simulation.violations(), Vec::<String>::new(), "{what}");
    in_force(simulation);
}

#[test]
fn no_broker_serves_with_weaker_settings_with_any_profile() {
    for cores in [2, 16] {
        for profile in Profile::ALL {
            on_one_thread(async {
                let name = format!("{profile:?}");
                let first = if profile == Profile::Balanced {
                    "Throughput"
                } else {
                    "Balanced"
                };
                let mut simulation = cluster(cores, first).await;
                let what = |step: &str| format!("{cores} cores, {first} to {name}, {step}");
                settled(&mut simulation, &what("created")).await;

                simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                    cluster["spec"]["tuning"]["profile"] = json!(name);
                });
                settled(&mut simulation, &what("another profile")).await;
                simulation.stay_quiet().await.unwrap();

                simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                    cluster["spec"]["nodePools"][BROKERS]["replicas"] = json!(4);
                });
                settled(&mut simulation, &what("one more broker")).await;

                simulation.replace_disk("orders-brokers-101-0");
                simulation.delete("pods", "orders-brokers-101-0");
                settled(&mut simulation, &what("another disk")).await;

                restart_all(&simulation);
                settled(&mut simulation, &what("all restarted")).await;
                assert!(simulation.taken().len() >= 7, "{:?}", simulation.taken());
            });
        }
    }
}

/// A broker starts with the settings in its last metadata snapshot. If its thread pools are then too far from the
/// current sizes, it rejects all current settings.
fn with_an_old_snapshot(simulation: &Simulation) {
    let old = [
        ("log.retention.ms", "2592000000"),
        ("min.insync.replicas", "2"),
        ("num.io.threads", "8"),
        ("num.network.threads", "3"),
        ("num.replica.fetchers", "1"),
    ];
    let old = old.map(|(key, value)| (key.to_owned(), value.to_owned()));
    simulation.kafka.state().snapshot = old.into();
}

#[test]
fn a_broker_that_rejects_the_settings_gets_them_before_the_next_one_restarts() {
    on_one_thread(async {
        let mut simulation = cluster(16, "Throughput").await;
        let wanted = simulation.kafka.state().defaults.clone();
        with_an_old_snapshot(&simulation);

        restart_all(&simulation);
        let mut held = Vec::new();
        for _ in 0..150 {
            let running = simulation.kafka.brokers_up();
            let differs = {
                let kafka = simulation.kafka.state();
                let mut settings = running.iter().map(|id| &kafka.settings[id]);
                settings.any(|settings| wanted.iter().any(|(key, value)| settings.get(key) != Some(value)))
            };

            let taken = simulation.taken().len();
            simulation.tick().await;
            let next = simulation.taken().split_off(taken);
            assert!(!differs || next.is_empty(), "{next:?} restarts while a broker differs");
            let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            held.push(resource["status"]["rollout"]["blockedBy"].to_string());
        }

        assert_eq!(simulation.taken().len(), 6);
        let named = "broker 100 runs with num.io.threads=8 instead of 32";
        assert!(held.iter().any(|why| why.contains(named)), "{held:?}");
        settled(&mut simulation, "all restarted").await;
    });
}

#[test]
fn a_broker_with_other_settings_is_named_and_corrected() {
    on_one_thread(async {
        let mut simulation = cluster(16, "Throughput").await;
        with_an_old_snapshot(&simulation);
        simulation.delete("pods", "orders-brokers-101-0");

        let reconciling = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling");
        let is_named = |simulation: &Simulation| reconciling(simulation)["reason"] == "SettingsNotInForce";
        assert!(simulation.until(is_named).await, "{}", reconciling(&simulation));
        let message = reconciling(&simulation)["message"].to_string();
        assert!(
            message.contains("broker 101 runs with num.io.threads=8 instead of 32"),
            "{message}"
        );

        settled(&mut simulation, "healed").await;
        simulation.stay_quiet().await.unwrap();
    });
}

/// The notes of the events about reverted settings, which it then forgets.
fn take_changes(simulation: &Simulation) -> Vec<String> {
    let events = std::mem::take(&mut simulation.api.state().events);
    let changes = events
        .iter()
        .filter(|event| event["reason"] == "SettingReverted" && event["type"] == "Warning");
    changes
        .map(|event| event["note"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn an_undone_setting_gets_an_event_and_a_retention_that_was_raised_by_hand_stays() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        take_changes(&simulation);

        let by_hand = [
            ("log.retention.ms", "2592000000"),
            ("max.connections", "77"),
            ("min.insync.replicas", "3"),
        ];
        let by_hand = by_hand.map(|(key, value)| (key.to_owned(), value.to_owned()));
        simulation.kafka.state().defaults.extend(by_hand);
        simulation.kill();
        simulation.settle().await.unwrap();

        let changes = take_changes(&simulation);
        assert_eq!(changes.len(), 2, "{changes:?}");
        for expected in [
            "min.insync.replicas: changed from 3 to 2",
            "max.connections: changed from 77",
        ] {
            assert!(changes.concat().contains(expected), "{changes:?}");
        }
        assert_eq!(simulation.kafka.state().defaults["log.retention.ms"], "2592000000");
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn kafkas_own_topics_get_the_minimum_of_the_cluster() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let topics = ["__share_group_state", "__transaction_state"];
        for topic in topics {
            let config = [("min.insync.replicas".to_owned(), "1".to_owned())].into();
            simulation
                .kafka
                .state()
                .put_topic(topic, vec![vec![100, 101, 102]], config);
        }

        let have_two = |simulation: &Simulation| {
            let kafka = simulation.kafka.state();
            topics
                .iter()
                .all(|topic| kafka.topics[*topic].config["min.insync.replicas"] == "2")
        };
        assert!(simulation.until(have_two).await);
        simulation.stay_quiet().await.unwrap();
    });
}
