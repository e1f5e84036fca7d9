//! `protectDisks`, which is on by default.

use super::{BROKERS, denied_topics, edit, fill, readings, status, throttles};
use crate::tests::connect::says;
use crate::tests::histories::records::produce;
use crate::tests::simulation::kafka::replication;
use crate::tests::simulation::{Fault, Simulation, on_one_thread};
use productionkafka_decisions::model::principals::MIRROR;
use productionkafka_decisions::planner::cluster::disks::disk_protection::denial;
use productionkafka_decisions::planner::users::quotas;
use serde_json::json;
use std::collections::BTreeMap;

async fn protected() -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    simulation.settle().await.unwrap();
    simulation
}

/// At 97 %, a sudden jump counts as a high rate. So the operator gets to see the new level only.
async fn find_filled(simulation: &mut Simulation, brokers: &[i32], percent: i64) {
    fill(simulation, brokers, percent);
    simulation.kill();
    readings(simulation, 1).await;
}

#[test]
fn writes_are_denied_only_while_full_volumes_would_cause_an_outage() {
    on_one_thread(async {
        let mut simulation = protected().await;
        edit(&simulation, &json!({"security": {"authorization": {"prune": true}}}));
        simulation
            .kafka
            .state()
            .put_topic("scratch", vec![vec![100]], BTreeMap::new());
        simulation
            .kafka
            .state()
            .put_topic("elsewhere", vec![vec![102]], BTreeMap::new());

        find_filled(&mut simulation, &BROKERS, 96).await;
        find_filled(&mut simulation, &[100], 99).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Open", "one broker may fail");

        find_filled(&mut simulation, &[101], 97).await;
        readings(&mut simulation, 2).await;
        let writes = simulation.writes();
        readings(&mut simulation, 2).await;
        assert_eq!(simulation.writes(), writes, "prune leaves the ACLs alone");
        assert_eq!(denied_topics(&simulation), ["payments", "scratch"]);
        assert_eq!(simulation.gauge("writes_denied"), "1");

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("data-0 of broker 101") && next.contains("largest topics are payments"),
            "{next}"
        );

        find_filled(&mut simulation, &BROKERS, 90).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Denied");

        find_filled(&mut simulation, &BROKERS, 89).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Open");
        assert_eq!(denied_topics(&simulation), [] as [String; 0]);
        simulation.assert_no_violations();
    });
}

#[test]
fn turning_the_protection_off_ends_a_denial() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &BROKERS, 99).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);

        edit(&simulation, &json!({"capacity": {"protectDisks": false}}));
        readings(&mut simulation, 2).await;
        assert!(denied_topics(&simulation).is_empty() && status(&simulation)["capacity"]["writes"].is_null());
    });
}

#[test]
fn volumes_that_fill_fast_are_protected_earlier_and_stay_so_until_there_is_more_room() {
    on_one_thread(async {
        let mut simulation = protected().await;
        fill(&simulation, &BROKERS, 70);
        readings(&mut simulation, 1).await;

        let mut percent = 70;
        while throttles(&simulation).is_empty() {
            percent += 1;
            assert!(percent < 90);
            write_to_each_volume(&simulation, size_of_volume(&simulation) / 100);
            simulation.tick().await;
            simulation.tick().await;
        }
        assert!(percent >= 85 && denied_topics(&simulation).is_empty());

        // These writes ignore the quota.
        while denied_topics(&simulation).is_empty() {
            percent += 1;
            assert!(percent < 99);
            write_to_each_volume(&simulation, size_of_volume(&simulation) / 100);
            simulation.tick().await;
            simulation.tick().await;
        }

        readings(&mut simulation, 3).await;
        assert_eq!(
            denied_topics(&simulation),
            ["payments"],
            "nothing fills, but only because of the ACL"
        );

        fill(&simulation, &BROKERS, 50);
        readings(&mut simulation, 1).await;
        assert_eq!(denied_topics(&simulation), [] as [String; 0]);
    });
}

#[test]
fn a_denial_stays_while_the_full_brokers_do_not_answer() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &[100, 101], 99).await;

        simulation.kafka.state().dead = [100, 101].into();
        simulation.end_process("orders-brokers-100-0");
        simulation.end_process("orders-brokers-101-0");
        simulation.kill();
        readings(&mut simulation, 2).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);
    });
}

#[test]
fn an_equal_acl_of_somebody_else_stays() {
    on_one_thread(async {
        let mut simulation = protected().await;
        edit(&simulation, &json!({"security": {"authorization": {"prune": false}}}));
        readings(&mut simulation, 1).await;
        simulation
            .kafka
            .state()
            .put_topic("frozen", vec![BROKERS.into()], BTreeMap::new());
        simulation.kafka.state().acls.insert(denial("frozen"));

        find_filled(&mut simulation, &BROKERS, 99).await;
        assert_eq!(denied_topics(&simulation), ["frozen", "payments"]);
        find_filled(&mut simulation, &BROKERS, 50).await;
        assert_eq!(denied_topics(&simulation), ["frozen"]);
    });
}

#[test]
fn no_acl_or_quota_is_left_wherever_the_operator_is_killed() {
    for fault in [Fault::KillAfter, Fault::KillUnanswered] {
        for write in 1..=5 {
            on_one_thread(async {
                let mut simulation = protected().await;
                for (percent, denied) in [(99, 1), (50, 0)] {
                    simulation.arm_fault((simulation.writes() + write, fault));
                    find_filled(&mut simulation, &BROKERS, percent).await;
                    assert_eq!(denied_topics(&simulation).len(), denied, "{fault:?} at write {write}");
                    assert_eq!(throttles(&simulation).is_empty(), denied == 0);
                }
                assert_eq!(simulation.deaths, 2);
            });
        }
    }
}

fn has_event(simulation: &Simulation, reason: &str) -> bool {
    format!("{:?}", simulation.api.state().events).contains(reason)
}

#[test]
fn the_topics_of_workers_and_backups_stay_open_however_many_topics_are_denied() {
    on_one_thread(async {
        let mut simulation = protected().await;
        let spared = ["__connect-pipes.status", "__productionkafka-backup-x"].map(str::to_owned);
        for name in (0..501).map(|index| format!("topic-{index}")).chain(spared) {
            simulation
                .kafka
                .state()
                .put_topic(&name, vec![BROKERS.into()], BTreeMap::new());
        }

        find_filled(&mut simulation, &BROKERS, 99).await;
        let denied = denied_topics(&simulation);
        assert_eq!(denied.len(), 502);
        assert!(!denied.iter().any(|topic| topic.starts_with(['_', '*'])));
    });
}

#[test]
fn a_broker_that_is_away_causes_a_denial_only_if_the_full_volume_may_not_last() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &[100], 97).await;
        simulation.kafka.state().dead = [101].into();
        simulation.end_process("orders-brokers-101-0");
        readings(&mut simulation, 2).await;
        assert!(!has_event(&simulation, "WritesDenied"));

        fill(&simulation, &[100], 99);
        readings(&mut simulation, 1).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);
    });
}

#[test]
fn the_end_of_a_denial_has_its_event_also_while_a_restart_is_due() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &BROKERS, 99).await;

        edit(&simulation, &json!({"capacity": {"protectDisks": false}}));
        super::edit_brokers(&simulation, &json!({"resources": {"limits": {"memory": "3Gi"}}}));
        readings(&mut simulation, 1).await;
        assert!(!simulation.disruptions().is_empty());
        assert!(has_event(&simulation, "WritesAllowed"));
    });
}

/// The file systems get this size, but their PVCs stay small.
async fn move_to_shared_disk(simulation: &mut Simulation) {
    super::allow_expansion(simulation);
    readings(simulation, 1).await;
    simulation.api.state().max_volume_bytes = None;

    let replication = &mut simulation.kafka.state().replication;
    replication.sizes = replication.volumes.keys().map(|uid| (uid.clone(), 1 << 40)).collect();
}

async fn enlarge_to_a_tebibyte(simulation: &mut Simulation) {
    super::allow_expansion(simulation);
    super::edit_brokers(simulation, &json!({"storage": {"volumes": [{"size": "1Ti"}]}}));
    simulation.settle().await.unwrap();
    assert_eq!(size_of_volume(simulation), 1 << 40);
}

fn size_of_volume(simulation: &Simulation) -> i64 {
    replication::log_dirs(&simulation.kafka.state(), 100)[0]
        .total_bytes
        .unwrap()
}

fn write_to_each_volume(simulation: &Simulation, bytes: i64) {
    let partitions = simulation.kafka.state().topics["payments"].replicas.len();
    produce(
        simulation,
        bytes / replication::RECORD_BYTES / i64::try_from(partitions).unwrap() + 1,
    );
}

async fn fill_for_two_minutes(simulation: &mut Simulation, bytes_per_minute: i64) {
    for _ in 0..2 {
        write_to_each_volume(simulation, bytes_per_minute);
        readings(simulation, 1).await;
    }
}

#[test]
fn below_97_percent_only_a_rate_that_lasts_is_throttled_and_only_while_it_lasts() {
    on_one_thread(async {
        let mut simulation = protected().await;
        enlarge_to_a_tebibyte(&mut simulation).await;
        find_filled(&mut simulation, &BROKERS, 85).await;
        readings(&mut simulation, 2).await;

        write_to_each_volume(&simulation, 20 << 30);
        readings(&mut simulation, 3).await;
        assert!(!has_event(&simulation, "WritesThrottled"), "one burst");

        fill_for_two_minutes(&mut simulation, 20 << 30).await;
        assert_eq!(status(&simulation)["cause"], "WritesThrottled");

        readings(&mut simulation, 7).await;
        assert!(throttles(&simulation).is_empty(), "nobody has freed any room");
        assert!(has_event(&simulation, "WritesUnthrottled") && !has_event(&simulation, "WritesDenied"));
    });
}

#[test]
fn producers_are_only_throttled_while_the_volumes_last() {
    on_one_thread(async {
        let mut simulation = protected().await;
        edit(
            &simulation,
            &json!({"defaultUserQuotas": {"producerByteRate": 50_000_000}}),
        );
        simulation.settle().await.unwrap();
        let before = simulation.kafka.state().quotas.clone();
        enlarge_to_a_tebibyte(&mut simulation).await;
        let rate = |simulation: &Simulation| status(simulation)["capacity"]["producerByteRate"].as_f64().unwrap();

        find_filled(&mut simulation, &BROKERS, 97).await;
        let writes = simulation.writes();
        readings(&mut simulation, 3).await;
        assert_eq!(simulation.writes(), writes);
        assert_eq!(status(&simulation)["cause"], "WritesThrottled");
        assert_eq!(status(&simulation)["capacity"]["writes"], "Throttled");
        assert_eq!(simulation.gauge("writes_throttled"), "1");
        let first = rate(&simulation);
        assert!(throttles(&simulation).contains(&first));

        // A mirror is exempt from the default quota, but not from the throttle.
        let mirror = quotas::entity(MIRROR.reserved);
        assert!(before[&mirror]["producer_byte_rate"] > 1e12);
        assert!(simulation.kafka.state().quotas[&mirror]["producer_byte_rate"] <= first);

        fill_for_two_minutes(&mut simulation, 2 << 30).await;
        assert!(rate(&simulation) < first / 3.0);
        assert!(throttles(&simulation).contains(&rate(&simulation)));
        assert!(!has_event(&simulation, "WritesDenied"));

        find_filled(&mut simulation, &BROKERS, 80).await;
        assert_eq!(simulation.kafka.state().quotas, before);
    });
}

#[test]
fn a_user_keeps_the_throttle_until_its_end_and_then_gets_its_edited_quota() {
    on_one_thread(async {
        let mut simulation = protected().await;
        let login = json!({"type": "ScramSha512"});
        let spec = json!({"cluster": "orders", "authentication": login, "quotas": {"producerByteRate": 50_000_000}});
        let quota = |simulation: &Simulation| {
            let entity = productionkafka_decisions::planner::users::quotas::entity("tenant");
            simulation.kafka.state().quotas[&entity]["producer_byte_rate"].to_string()
        };
        simulation.put_spec("KafkaUser", "tenant", &spec);
        says(&mut simulation, "kafkausers", "tenant", "Ready").await;

        find_filled(&mut simulation, &BROKERS, 97).await;
        simulation.edit("kafkausers", "tenant", |user| {
            user["spec"]["quotas"]["producerByteRate"] = json!(60_000_000);
        });
        readings(&mut simulation, 1).await;
        let writes = simulation.writes();
        readings(&mut simulation, 7).await;
        assert_eq!(quota(&simulation), "32768");
        assert_eq!(simulation.writes(), writes, "the two controllers don't undo each other");

        fill(&simulation, &BROKERS, 50);
        readings(&mut simulation, 2).await;
        assert_eq!(quota(&simulation), "60000000");
        assert_eq!(throttles(&simulation), [] as [f64; 0]);
    });
}

#[test]
fn each_quota_is_at_least_a_quarter_of_what_producers_have_written_before_it() {
    on_one_thread(async {
        let mut simulation = protected().await;
        enlarge_to_a_tebibyte(&mut simulation).await;
        find_filled(&mut simulation, &BROKERS, 85).await;

        // Each broker leads a third of what it stores.
        let mut rate = (300_i64 << 20) / 3;
        let mut steps = 0;
        for _ in 0..60 {
            let before = super::clock::seconds();
            Simulation::pass_time(5);
            simulation.tick().await;

            let quota = status(&simulation)["capacity"]["producerByteRate"].as_i64();
            if let Some(quota) = quota.filter(|quota| *quota < rate) {
                assert!(quota > rate / 5, "from {rate} to {quota}");
                rate = quota;
                steps += 1;
            }
            write_to_each_volume(&simulation, 3 * rate * (super::clock::seconds() - before));
        }

        assert!(
            steps > 1 && !has_event(&simulation, "WritesDenied"),
            "{steps} steps to {rate}"
        );
    });
}

#[test]
fn a_shared_disk_throttles_nobody_unless_kafka_is_about_to_fill_it() {
    on_one_thread(async {
        let mut simulation = protected().await;
        move_to_shared_disk(&mut simulation).await;
        find_filled(&mut simulation, &BROKERS, 90).await;

        readings(&mut simulation, 2).await;
        let writes = simulation.writes();
        readings(&mut simulation, 2).await;
        assert_eq!(simulation.writes(), writes);

        for percent in [92, 94, 96, 98, 99, 99] {
            fill(&simulation, &BROKERS, percent);
            write_to_each_volume(&simulation, 10 << 20);
            readings(&mut simulation, 1).await;
        }
        assert!(!has_event(&simulation, "WritesThrottled"));

        for _ in 0..3 {
            write_to_each_volume(&simulation, 1 << 30);
            readings(&mut simulation, 1).await;
        }
        assert!(!throttles(&simulation).is_empty() && denied_topics(&simulation).is_empty());
    });
}

const CONNECTORS: &str = "kafkaconnectors";

/// The sink `tolerant` writes dead letters, and `reader` writes nothing.
async fn with_connectors() -> Simulation {
    let mut simulation = protected().await;
    let acls = json!([{"resource": {"type": "Topic", "name": "payments"}, "operations": ["All"]}]);
    simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders", "acls": acls}));

    let tolerant = json!({"errors.tolerance": "all", "errors.deadletterqueue.topic.name": "payments"});
    for (name, config) in [("tolerant", tolerant), ("reader", json!({}))] {
        simulation.put_spec(
            "KafkaConnector",
            name,
            &json!({"connect": "pipes", "class": "Sink", "config": config}),
        );
        says(&mut simulation, CONNECTORS, name, "Ready").await;
    }
    simulation
}

fn connector_states(simulation: &Simulation) -> Vec<String> {
    simulation
        .kafka
        .state()
        .connect
        .all
        .values()
        .map(|connector| connector.state.clone())
        .collect()
}

#[test]
fn a_connector_that_writes_stops_before_a_denial_and_resumes_even_with_a_rejected_edit() {
    on_one_thread(async {
        let mut simulation = with_connectors().await;
        simulation.edit(CONNECTORS, "tolerant", |connector| {
            connector["spec"]["config"] = json!({"invalid": "no"});
        });
        says(&mut simulation, CONNECTORS, "tolerant", "InvalidConfig").await;

        fill(&simulation, &BROKERS, 99);
        assert!(
            simulation
                .until(|simulation| !denied_topics(simulation).is_empty())
                .await
        );
        assert_eq!(connector_states(&simulation), ["RUNNING", "STOPPED"]);
        says(&mut simulation, CONNECTORS, "tolerant", "WritesDenied").await;

        simulation.kafka.state().connect.is_unreachable = true;
        says(&mut simulation, CONNECTORS, "tolerant", "ConnectNotReady").await;
        find_filled(&mut simulation, &BROKERS, 50).await;

        simulation.kafka.state().connect.is_unreachable = false;
        says(&mut simulation, CONNECTORS, "tolerant", "InvalidConfig").await;
        assert_eq!(connector_states(&simulation), ["RUNNING", "RUNNING"]);
    });
}

#[test]
fn a_quota_stops_only_the_connectors_that_would_drop_delayed_records() {
    on_one_thread(async {
        let mut simulation = with_connectors().await;
        find_filled(&mut simulation, &BROKERS, 97).await;
        readings(&mut simulation, 1).await;
        assert_ne!(throttles(&simulation), [] as [f64; 0]);
        assert_eq!(connector_states(&simulation), ["RUNNING", "RUNNING"]);

        simulation.edit(CONNECTORS, "tolerant", |connector| {
            connector["spec"]["config"]["producer.override.max.block.ms"] = json!("60000");
        });
        readings(&mut simulation, 1).await;
        assert_eq!(connector_states(&simulation), ["RUNNING", "STOPPED"]);

        fill(&simulation, &BROKERS, 50);
        readings(&mut simulation, 2).await;
        assert_eq!(connector_states(&simulation), ["RUNNING", "RUNNING"]);
    });
}

#[test]
fn a_denial_waits_for_a_connector_that_would_drop_records_and_names_the_way_out() {
    on_one_thread(async {
        let mut simulation = with_connectors().await;
        simulation.kafka.state().connect.is_unreachable = true;
        fill(&simulation, &BROKERS, 99);
        readings(&mut simulation, 4).await;

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("KafkaConnector tolerant") && next.contains("scale them to 0"),
            "{next}"
        );
        assert_eq!(denied_topics(&simulation), [] as [String; 0]);

        simulation.edit("kafkaconnects", "pipes", |connect| {
            connect["spec"]["replicas"] = json!(0);
        });
        readings(&mut simulation, 1).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);
    });
}

#[test]
fn restarts_and_drains_wait_while_another_broker_is_about_to_be_full() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &[100], 90).await;
        fill(&simulation, &[100], 98);
        Simulation::pass_time(5);
        simulation.edit("pods", "orders-brokers-101-0", |pod| {
            pod["metadata"]["annotations"]["productionkafka.dev/restart"] = json!("true");
        });
        simulation.tick().await;
        simulation.tick().await;

        let next = status(&simulation)["nextAction"].to_string();
        assert!(next.contains("a volume of broker 100 may be full"), "{next}");
        let budget = simulation.get("poddisruptionbudgets", "orders-brokers").unwrap();
        assert_eq!(budget["spec"]["maxUnavailable"], 0);
        assert!(simulation.disruptions().is_empty());

        readings(&mut simulation, 8).await;
        assert!(!simulation.disruptions().is_empty(), "the volume has stopped filling");
        assert!(!has_event(&simulation, "WritesThrottled"));
    });
}

#[test]
fn a_burst_from_before_the_quota_causes_no_denial() {
    on_one_thread(async {
        let mut simulation = protected().await;
        readings(&mut simulation, 1).await;
        fill(&simulation, &BROKERS, 97);
        readings(&mut simulation, 4).await;

        assert_eq!(status(&simulation)["cause"], "WritesThrottled");
    });
}

#[test]
fn the_tasks_of_a_stopped_connector_get_time_to_end_before_a_denial() {
    on_one_thread(async {
        let mut simulation = with_connectors().await;
        fill(&simulation, &BROKERS, 99);
        assert!(
            simulation
                .until(|simulation| connector_states(simulation) == ["RUNNING", "STOPPED"])
                .await
        );
        let stopped_at = super::clock::now();

        assert!(
            simulation
                .until(|simulation| !denied_topics(simulation).is_empty())
                .await
        );

        assert!(super::clock::now().duration_since(stopped_at).as_secs() >= 30);
    });
}
