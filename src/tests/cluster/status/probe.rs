//! What the status makes of the probe's results. The tests record them, to choose how each check fails.

use crate::overview::entry::{Health, Topic};
use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use jiff::SignedDuration;
use productionkafka_api::ProbeFault;
use productionkafka_decisions::planner::cluster::probe::results::{Failure, ProbeResults, Write};
use productionkafka_decisions::planner::cluster::snapshot::pod::process;
use serde_json::json;

/// How the listener `scram` of one broker fails, and how writes to it do.
#[derive(Clone, Copy, Default)]
struct Faults {
    broker: i32,
    listener: Option<ProbeFault>,
    write: Option<ProbeFault>,
}

/// Records some seconds of checks, and lets the operator see them.
async fn play(simulation: &mut Simulation, results: &mut ProbeResults, faults: Faults, seconds: i64) {
    let end = clock::now() + SignedDuration::from_secs(seconds);
    while clock::now() < end {
        let began = clock::now();
        Simulation::pass_time(5);
        let now = clock::now();

        for id in 100..103 {
            let pod = simulation.get("pods", &format!("orders-brokers-{id}-0"));
            let Some(process) = pod.and_then(|pod| process(&serde_json::from_value(pod).unwrap())) else {
                continue;
            };
            let failure = |fault: Option<ProbeFault>| {
                fault.filter(|_| id == faults.broker).map(|fault| Failure {
                    fault,
                    detail: "why".into(),
                    followers: [].into(),
                })
            };
            let write = Write {
                failure: failure(faults.write),
                ..Write::default()
            };

            results.set_process(id, &process, began);
            let listener = results.listener(id, "scram", "host:9094");
            listener.record(failure(faults.listener), began, now);
            results.record_write(id, write, began, now);
        }

        results.at = Some(now);
        simulation.set_probe_results(results);
        simulation.tick().await;
    }
}

fn fact(simulation: &Simulation, topic: Topic) -> String {
    let mut facts = simulation.overview().facts.into_iter();
    facts.find(|fact| fact.topic == topic).unwrap().value
}

#[test]
fn a_dead_listener_and_a_hanging_disk_are_the_first_line_and_cause_no_action() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut results = ProbeResults::new(clock::now());
        let pods = simulation.pod_uids();
        play(&mut simulation, &mut results, Faults::default(), 70).await;
        assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);
        assert_eq!(
            fact(&simulation, Topic::Clients),
            "the probe passes for writes and listener scram"
        );

        let mut faults = Faults {
            broker: 100,
            listener: Some(ProbeFault::NoAnswer),
            write: None,
        };
        play(&mut simulation, &mut results, faults, 70).await;
        let first = simulation.overview().diagnosis;
        assert_eq!(first.health, Health::Critical);
        assert!(
            first
                .message
                .starts_with("fix: run `kubectl productionkafka stop orders -n kafka --node 100`: listener scram of"),
            "{first:?}"
        );
        assert_eq!(
            simulation.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"],
            "ListenerFailing"
        );
        assert_eq!(simulation.gauge("probe_failing"), "1");

        faults.write = Some(ProbeFault::NoAnswer);
        play(&mut simulation, &mut results, faults, 40).await;
        assert_eq!(simulation.overview().diagnosis.reason, "BrokerHangs");
        assert!(fact(&simulation, Topic::Partitions).ends_with("reject writes"));
        assert_ne!(simulation.gauge("stalled_partitions"), "0");

        play(&mut simulation, &mut results, Faults::default(), 40).await;
        assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);
        assert_eq!(simulation.pod_uids(), pods);
    });
}

#[test]
fn a_canary_whose_listener_dies_halts_the_rolling_update() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut results = ProbeResults::new(clock::now());
        play(&mut simulation, &mut results, Faults::default(), 1).await;

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["nodePools"][1]["resources"]["limits"]["memory"] = json!("2Gi");
        });
        let rollout =
            |simulation: &Simulation| simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["rollout"].clone();
        assert!(
            simulation
                .until(|simulation| rollout(simulation)["soakingSince"].is_string())
                .await
        );

        let canary = rollout(&simulation)["soaking"].clone();
        let faults = Faults {
            broker: serde_json::from_value(canary.clone()).unwrap(),
            listener: Some(ProbeFault::Connection),
            write: None,
        };
        play(&mut simulation, &mut results, faults, 100).await;
        assert_eq!(rollout(&simulation)["phase"], "Halted");
        assert_eq!(rollout(&simulation)["updated"], json!([canary]));
    });
}

fn led_by_100(simulation: &Simulation) -> usize {
    let kafka = simulation.kafka.state();
    let partitions = kafka.replication.partitions.values();
    partitions.filter(|partition| partition.leader == Some(100)).count()
}

const HANGING: Faults = Faults {
    broker: 100,
    listener: None,
    write: Some(ProbeFault::NoAnswer),
};

#[test]
fn leaders_go_back_from_a_returning_broker_that_fails_the_probe() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut results = ProbeResults::new(clock::now());
        simulation
            .kafka
            .state()
            .put_topic("events", vec![vec![100, 101, 102]; 20], [].into());
        let request = |simulation: &Simulation, entries| {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["maintenance"]["outOfService"] = entries;
            });
        };
        play(&mut simulation, &mut results, Faults::default(), 70).await;
        let led = led_by_100(&simulation);

        request(&simulation, json!({"100": "Demoted"}));
        play(&mut simulation, &mut results, HANGING, 70).await;
        let first = simulation.overview().diagnosis;
        assert_eq!(first.health, Health::Paused, "{first:?}");
        assert!(first.message.contains("get no answer"), "{first:?}");

        request(&simulation, json!({}));
        play(&mut simulation, &mut results, HANGING, 70).await;
        assert_eq!(simulation.overview().diagnosis.reason, "OutOfServiceBlocked");
        assert_eq!(led_by_100(&simulation), 0);

        while led_by_100(&simulation) == 0 {
            play(&mut simulation, &mut results, Faults::default(), 1).await;
        }
        assert!(led_by_100(&simulation) < led / 2);
        play(&mut simulation, &mut results, HANGING, 40).await;
        assert_eq!(led_by_100(&simulation), 0);

        play(&mut simulation, &mut results, Faults::default(), 400).await;
        assert_eq!(led_by_100(&simulation), led);
    });
}

#[test]
fn a_returning_broker_leads_nothing_before_the_probe_has_seen_its_process() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut results = ProbeResults::new(clock::now());
        simulation.kafka.state().replication.keeps_leaders = true;
        let request = |simulation: &Simulation, entries| {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["maintenance"]["outOfService"] = entries;
            });
        };
        play(&mut simulation, &mut results, Faults::default(), 70).await;

        request(&simulation, json!({"100": "Stopped"}));
        simulation.settle().await.unwrap();
        request(&simulation, json!({}));
        for _ in 0..40 {
            Simulation::pass_time(5);
            results.at = Some(clock::now());
            simulation.set_probe_results(&results);
            simulation.tick().await;
        }
        assert!(simulation.kafka.brokers_up().contains(&100));
        assert_eq!(led_by_100(&simulation), 0);

        play(&mut simulation, &mut results, Faults::default(), 200).await;
        assert_ne!(led_by_100(&simulation), 0);
    });
}

#[test]
fn a_restarted_broker_that_fails_the_probe_gets_no_partition_back() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut results = ProbeResults::new(clock::now());
        simulation.kafka.state().replication.keeps_leaders = true;
        play(&mut simulation, &mut results, Faults::default(), 70).await;
        assert_ne!(led_by_100(&simulation), 0);

        simulation.rollout_restart("orders-brokers-100");
        play(&mut simulation, &mut results, HANGING, 200).await;

        assert_eq!(simulation.disruptions().len(), 1);
        assert_eq!(led_by_100(&simulation), 0);
    });
}
