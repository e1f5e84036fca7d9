//! Incidents of brokers that hold records.

use super::*;
use crate::tests::histories::records::{VolumeFate, power_cut, power_failure, produce};
use crate::tests::simulation::clock;
use crate::tests::simulation::kafka::{brokers, replication};
use productionkafka_decisions::model::start_check::ACCEPT_DATA_LOSS;
use productionkafka_kafka_client::TopicPartition;
use std::collections::BTreeSet;

async fn with_records(records: i64) -> Simulation {
    let simulation = Simulation::ready().await;
    produce(&simulation, records);
    simulation
}

/// The topic `single` has its records only on broker 100.
async fn with_single_replica(records: i64) -> Simulation {
    let simulation = Simulation::ready().await;
    simulation
        .kafka
        .state()
        .put_topic("single", vec![vec![100]], BTreeMap::new());
    brokers::update(&simulation.kafka);
    replication::produce(&mut simulation.kafka.state(), "single", records);
    simulation
}

async fn wait_for(simulation: &mut Simulation, text: &str) {
    assert!(
        simulation.until(|simulation| told(simulation).contains(text)).await,
        "{}",
        told(simulation)
    );
}

/// Also checks that the status claims no certain loss.
async fn acknowledge_possible_loss(simulation: &mut Simulation) {
    wait_for(simulation, "may have lost the newest records of payments").await;
    ticks(simulation, 5).await;
    assert!(!told(simulation).contains("has lost"), "{}", told(simulation));

    annotate(
        simulation,
        productionkafka_api::ACKNOWLEDGE_DATA_LOSS,
        &clock::now().to_string(),
    );
    wait_for(simulation, "nothing to do").await;
}

fn allowed_evictions(simulation: &Simulation) -> Value {
    simulation.get("poddisruptionbudgets", "orders-brokers").unwrap()["spec"]["maxUnavailable"].clone()
}

#[test]
fn the_last_leader_waits_with_an_empty_or_older_volume_also_if_it_starts_first() {
    for fate in [VolumeFate::Lost, VolumeFate::OlderSnapshot] {
        on_one_thread(async {
            let mut simulation = with_records(90).await;
            simulation.kafka.state().dead = [101, 102].into();
            power_failure(&simulation, 0, fate);
            ticks(&mut simulation, 20).await;
            assert_eq!(simulation.kafka.brokers_up(), [] as [i32; 0]);

            simulation.kafka.state().dead.clear();
            wait_for(&mut simulation, "FewerRecords").await;
            brokers::elect(&simulation.kafka);
            acknowledge_possible_loss(&mut simulation).await;

            assert_eq!(
                simulation
                    .kafka
                    .state()
                    .replication
                    .records(100, &TopicPartition::new("payments", 0)),
                Some(100)
            );
            simulation.assert_no_violations();
        });
    }
}

/// The end of each replica of `payments` on these brokers.
fn ends(simulation: &Simulation, brokers: &[i32]) -> BTreeSet<i64> {
    let state = simulation.kafka.state();
    let partitions = (0..).zip(&state.topics["payments"].replicas);
    let ends = partitions.flat_map(|(partition, _)| {
        let id = TopicPartition::new("payments", partition);
        let replication = &state.replication;
        brokers
            .iter()
            .filter_map(move |broker| replication.records(*broker, &id))
    });
    ends.collect()
}

#[test]
fn after_a_power_cut_the_fullest_replicas_win_without_the_operator_or_a_person() {
    for last in 0..3 {
        on_one_thread(async {
            let mut simulation = with_records(90).await;
            power_cut(&simulation, last, 0);
            assert_eq!(ends(&simulation, &[100, 101, 102]), [92, 96, 100].into());

            simulation.work_without_operator(10);
            assert_eq!(simulation.kafka.brokers_up().len(), 3);
            assert_eq!(ends(&simulation, &[100, 101, 102]), [100].into());
            acknowledge_possible_loss(&mut simulation).await;
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn no_loss_is_reported_if_only_the_processes_of_all_brokers_are_killed() {
    on_one_thread(async {
        let mut simulation = with_records(90).await;
        ticks(&mut simulation, 5).await;

        for pod in BROKERS {
            simulation.end_process(pod);
            brokers::update(&simulation.kafka);
        }
        ticks(&mut simulation, 30).await;

        assert!(simulation.kafka.state().unclean_elections() > 0);
        assert!(told(&simulation).contains("nothing to do"), "{}", told(&simulation));
        simulation.assert_no_violations();
    });
}

#[test]
fn an_unclean_election_is_reported_once_wherever_the_operator_is_killed() {
    for write in 1..=4 {
        on_one_thread(async {
            let mut simulation = with_records(90).await;
            power_cut(&simulation, 0, 0);
            simulation.work_without_operator(10);
            simulation.arm_fault((simulation.writes() + write, Fault::KillBefore));
            acknowledge_possible_loss(&mut simulation).await;

            simulation.kill();
            ticks(&mut simulation, 20).await;
            assert_eq!(simulation.gauge("data_lost"), "0");
        });
    }
}

#[test]
fn the_status_says_if_elections_cannot_be_checked() {
    on_one_thread(async {
        let mut simulation = with_records(90).await;
        simulation.kafka.state().withholds_metadata_log = true;
        power_cut(&simulation, 0, 0);
        wait_for(&mut simulation, "unknown whether a leader election has lost records").await;

        simulation.kafka.state().withholds_metadata_log = false;
        acknowledge_possible_loss(&mut simulation).await;
    });
}

#[test]
fn the_wait_for_a_machine_that_stays_dead_ends_by_itself() {
    on_one_thread(async {
        let mut simulation = with_records(90).await;
        simulation.kafka.state().dead = [100].into();
        power_cut(&simulation, 2, 0);
        ticks(&mut simulation, 10).await;
        let nodes = status(&simulation)["nodes"].to_string();
        assert!(nodes.contains("BrokerAbsent { broker: 100, limit: Long }"), "{nodes}");
        assert!(nodes.contains(r#""reason":"BrokerAbsent""#), "{nodes}");
        assert_eq!(simulation.kafka.brokers_up(), [] as [i32; 0]);
        assert_eq!(ends(&simulation, &[101]), ends(&simulation, &[102]));

        Simulation::pass_time(300);
        simulation.work_without_operator(5);
        assert_eq!(simulation.kafka.brokers_up(), [101, 102]);
        simulation.assert_no_violations();
    });
}

#[test]
fn consent_to_a_loss_counts_once() {
    on_one_thread(async {
        let mut simulation = with_records(90).await;
        let runs = |simulation: &Simulation| simulation.kafka.brokers_up().contains(&102);

        for consent in ["true".to_owned(), clock::now().to_string()] {
            simulation.kafka.state().dead = [100].into();
            power_failure(&simulation, 2, VolumeFate::Intact);
            ticks(&mut simulation, 10).await;
            assert!(!runs(&simulation), "before {consent}");

            simulation.edit("pods", BROKERS[2], |pod| {
                pod["metadata"]["annotations"][ACCEPT_DATA_LOSS] = json!(consent);
            });
            ticks(&mut simulation, 10).await;
            assert!(runs(&simulation), "after {consent}");

            simulation.kafka.state().dead.clear();
            acknowledge_possible_loss(&mut simulation).await;
        }
    });
}

#[test]
fn a_second_loss_is_added_to_the_first() {
    on_one_thread(async {
        let mut simulation = with_single_replica(50).await;
        let second = vec![vec![101]];
        simulation.kafka.state().put_topic("second", second, BTreeMap::new());
        brokers::update(&simulation.kafka);
        replication::produce(&mut simulation.kafka.state(), "second", 20);
        ticks(&mut simulation, 20).await;

        for (pod, loss) in BROKERS
            .iter()
            .zip(["single-0 (offsets 0 to 49)", "second-0 (offsets 0 to 19)"])
        {
            simulation.replace_disk(pod);
            simulation.delete("pods", pod);
            wait_for(&mut simulation, loss).await;
        }

        let message = status(&simulation)["dataLoss"]["message"].to_string();
        assert!(
            message.contains("single-0") && message.contains("second-0"),
            "{message}"
        );
    });
}

#[test]
fn a_loss_stays_in_the_status_until_it_is_acknowledged() {
    on_one_thread(async {
        let mut simulation = with_single_replica(50).await;
        ticks(&mut simulation, 20).await;

        simulation.replace_disk(BROKERS[0]);
        simulation.delete("pods", BROKERS[0]);
        wait_for(&mut simulation, "single-0 (offsets 0 to 49)").await;
        simulation.kill();
        ticks(&mut simulation, 20).await;
        assert_eq!(simulation.gauge("data_lost"), "1");

        annotate(
            &simulation,
            productionkafka_api::ACKNOWLEDGE_DATA_LOSS,
            &clock::now().to_string(),
        );
        wait_for(&mut simulation, "nothing to do").await;
    });
}

#[test]
fn a_loss_is_noticed_also_if_the_new_leader_answers_only_partly_at_first() {
    on_one_thread(async {
        let mut simulation = with_single_replica(50).await;
        ticks(&mut simulation, 20).await;

        simulation.kafka.state().hides_epoch_ends = true;
        simulation.replace_disk(BROKERS[0]);
        simulation.delete("pods", BROKERS[0]);
        ticks(&mut simulation, 40).await;
        assert!(simulation.kafka.brokers_up().contains(&100));

        simulation.kafka.state().hides_epoch_ends = false;
        wait_for(&mut simulation, "single-0 (offsets 0 to 49)").await;
    });
}

#[test]
fn a_new_operator_process_reports_a_possible_loss() {
    on_one_thread(async {
        let mut simulation = with_records(90).await;
        simulation.kill();
        power_failure(&simulation, 0, VolumeFate::Lost);
        wait_for(&mut simulation, "FewerRecords").await;

        brokers::elect(&simulation.kafka);
        wait_for(&mut simulation, "may have lost records of").await;
    });
}

#[test]
fn a_possible_loss_is_reported_also_if_the_broker_is_back_before_the_operator() {
    on_one_thread(async {
        let mut simulation = with_single_replica(50).await;

        simulation.replace_disk(BROKERS[0]);
        simulation.delete("pods", BROKERS[0]);
        simulation.work_without_operator(20);
        assert!(simulation.kafka.brokers_up().contains(&100));
        wait_for(&mut simulation, "may have lost records of single-0").await;

        // A later process doesn't report it again.
        ticks(&mut simulation, 20).await;
        annotate(
            &simulation,
            productionkafka_api::ACKNOWLEDGE_DATA_LOSS,
            &clock::now().to_string(),
        );
        wait_for(&mut simulation, "nothing to do").await;
        simulation.kill();
        ticks(&mut simulation, 20).await;
        assert_eq!(simulation.gauge("data_lost"), "0");
    });
}

#[test]
fn a_stalled_rebalance_allows_drains_says_why_and_can_be_cancelled() {
    on_one_thread(async {
        let mut simulation = with_records(100).await;
        simulation.kafka.state().copies_stall = true;
        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(4));
        annotate(&simulation, productionkafka_api::REBALANCE, &clock::now().to_string());
        wait_for(&mut simulation, "doesn't gain").await;
        assert_eq!(allowed_evictions(&simulation), 1);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"] = json!({});
        });
        wait_for(&mut simulation, "nothing to do").await;
        assert!(!simulation.kafka.state().counts().contains_key(&103));
    });
}

#[test]
fn a_move_avoids_the_fuller_of_two_volumes() {
    on_one_thread(async {
        let mut simulation = with_records(100).await;
        simulation.kafka.state().replication.ballast.insert((103, 0), 850 << 20);
        spec(&simulation, |spec| {
            spec["nodePools"][1]["storage"]["volumes"]
                .as_array_mut()
                .unwrap()
                .push(json!({"size": "1Gi"}));
            spec["nodePools"][1]["excludedNodeIds"] = json!([102]);
        });
        assert!(
            simulation
                .until(|simulation| !simulation.kafka.state().counts().contains_key(&102))
                .await,
            "{}",
            told(&simulation)
        );

        assert_eq!(replication::log_dirs(&simulation.kafka.state(), 103)[0].replicas, []);
    });
}

#[test]
fn a_volume_is_not_replaced_by_one_that_is_too_small() {
    on_one_thread(async {
        let mut simulation = with_records(500).await;
        add_fast_class(&simulation);
        spec(&simulation, |spec| {
            spec["nodePools"][1]["storage"]["volumes"] = json!([{"size": "256Mi", "storageClassName": "fast"}]);
        });

        wait_for(&mut simulation, "of its new volumes").await;
        assert_eq!(simulation.disruptions(), BTreeMap::new());
    });
}

#[test]
fn no_drain_is_allowed_while_a_broker_has_stale_metadata() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().stale_metadata.insert(101);
        assert!(simulation.until(|simulation| allowed_evictions(simulation) == 0).await);
        wait_for(&mut simulation, "broker 101 is behind on the metadata log").await;

        simulation.kafka.state().stale_metadata.clear();
        wait_for(&mut simulation, "nothing to do").await;
    });
}

#[test]
fn a_managed_topic_that_vanishes_gets_an_event() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().topics.remove("payments");
        assert!(
            simulation
                .until(|simulation| format!("{:?}", simulation.api.state().events).contains("TopicLost"))
                .await
        );
    });
}
