//! Volumes with `maxSize`.

use super::{BROKERS, CLAIMS, allow_expansion, edit_brokers, fill, readings, sizes, status};
use crate::tests::simulation::kafka::{brokers, replication};
use crate::tests::simulation::{CLUSTER, Fault, Simulation, clock, on_one_thread};
use productionkafka_decisions::model::start_check::{BLOCKED_EXIT_CODE, StartBlock};
use serde_json::{Value, json};

fn set_volume(simulation: &Simulation, volume: &Value) {
    edit_brokers(simulation, &json!({"storage": {"volumes": [volume]}}));
}

async fn growing(max_size: &str) -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    allow_expansion(&simulation);
    set_volume(&simulation, &json!({"size": "2Gi", "maxSize": max_size}));
    simulation.settle().await.unwrap();
    simulation
}

/// The broker's container ends, and reports that this volume is full.
fn block_start(simulation: &Simulation, broker: i32, volume: usize) {
    let pod = format!("orders-brokers-{broker}-0");
    let directory = productionkafka_decisions::render::log_dir(volume);
    let message =
        StartBlock::VolumeFull(directory.as_str().into()).report(&format!("{directory} is full; enlarge the volume"));

    simulation.end_process(&pod);
    simulation.edit("pods", &pod, |pod| {
        let ended = json!({"exitCode": BLOCKED_EXIT_CODE, "message": message, "finishedAt": clock::now()});
        pod["status"]["containerStatuses"][0]["state"] = json!({"terminated": ended});
    });
}

fn sufficient(simulation: &Simulation) -> String {
    simulation
        .condition(CLUSTER.0, CLUSTER.1, "CapacitySufficient")
        .to_string()
}

#[test]
fn the_volumes_of_a_pool_grow_together_and_new_ones_get_that_size() {
    on_one_thread(async {
        let mut simulation = growing("3Gi").await;
        let spec = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["spec"].clone();

        fill(&simulation, &[101], 69);
        readings(&mut simulation, 2).await;
        assert_eq!(sizes(&simulation), ["2Gi"; 3]);

        fill(&simulation, &[101], 70);
        readings(&mut simulation, 3).await;
        assert_eq!(sizes(&simulation), ["2560Mi"; 3]);
        assert_eq!(status(&simulation)["nodes"][3]["volumes"][0]["size"], "2560Mi");
        assert_eq!(simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["spec"], spec);
        assert!(simulation.disruptions().is_empty());

        // Without `maxSize`, the volumes keep their size, and the spec stays valid.
        set_volume(&simulation, &json!({"size": "2Gi"}));
        edit_brokers(&simulation, &json!({"replicas": 4}));
        simulation.kill();
        simulation.settle().await.unwrap();
        assert_eq!(sizes(&simulation), ["2560Mi"; 4]);

        readings(&mut simulation, 3).await;
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn one_step_is_made_wherever_the_operator_is_killed() {
    for fault in [Fault::KillAfter, Fault::KillUnanswered] {
        for write in 1..=3 {
            on_one_thread(async {
                let mut simulation = growing("9Gi").await;
                fill(&simulation, &BROKERS, 75);
                simulation.arm_fault((simulation.writes() + write, fault));

                readings(&mut simulation, 4).await;
                assert_eq!(simulation.deaths, 1);
                assert_eq!(sizes(&simulation), ["2560Mi"; 3], "{fault:?} at write {write}");
            });
        }
    }
}

#[test]
fn the_status_names_max_size_once_it_is_reached() {
    on_one_thread(async {
        let mut simulation = growing("2100Mi").await;
        fill(&simulation, &BROKERS, 75);
        readings(&mut simulation, 3).await;

        assert_eq!(sizes(&simulation), ["2100Mi"; 3]);
        let condition = sufficient(&simulation);
        assert!(
            condition.contains("VolumeCannotGrow") && condition.contains("volumes[0].maxSize, 2100Mi"),
            "{condition}"
        );
    });
}

#[test]
fn a_refused_step_is_quoted_and_a_lower_max_size_takes_it_back() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.api.state().max_volume_bytes = Some(2_100 << 20);
        fill(&simulation, &BROKERS, 75);
        readings(&mut simulation, 4).await;

        assert_eq!(sizes(&simulation), ["2560Mi"; 3], "no larger request follows");
        assert!(
            sufficient(&simulation).contains("the pool is exhausted"),
            "{}",
            sufficient(&simulation)
        );

        set_volume(&simulation, &json!({"size": "2Gi", "maxSize": "2Gi"}));
        readings(&mut simulation, 2).await;
        assert_eq!(sizes(&simulation), ["2049Mi"; 3]);
    });
}

#[test]
fn a_pvc_that_kubernetes_rejects_is_quoted_and_the_others_keep_growing() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.deny(CLAIMS, "data-0-orders-brokers-102-0", true);
        fill(&simulation, &BROKERS, 75);
        readings(&mut simulation, 3).await;
        fill(&simulation, &[100], 75);
        readings(&mut simulation, 3).await;

        assert_eq!(sizes(&simulation), ["3200Mi", "3200Mi", "2Gi"]);
        assert!(
            sufficient(&simulation).contains("admission webhook"),
            "{}",
            sufficient(&simulation)
        );
    });
}

#[test]
fn brokers_that_cannot_start_on_full_volumes_get_one_step() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.kafka.state().dead = BROKERS.into();
        for broker in BROKERS {
            block_start(&simulation, broker, 0);
        }

        readings(&mut simulation, 4).await;
        assert_eq!(sizes(&simulation), ["2560Mi"; 3]);
    });
}

#[test]
fn only_the_volume_that_blocks_a_start_grows() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        allow_expansion(&simulation);
        let volume = json!({"size": "2Gi", "maxSize": "9Gi"});
        edit_brokers(&simulation, &json!({"storage": {"volumes": [volume, volume]}}));
        simulation.settle().await.unwrap();

        simulation.kafka.state().dead = [101].into();
        block_start(&simulation, 101, 1);
        readings(&mut simulation, 4).await;

        assert_eq!(sizes(&simulation), ["2Gi"; 3]);
        assert_eq!(status(&simulation)["nodes"][4]["volumes"][1]["size"], "2560Mi");
    });
}

#[test]
fn a_max_size_that_could_do_nothing_is_rejected() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            for pool in [0, 1] {
                cluster["spec"]["nodePools"][pool]["storage"]["volumes"][0]["maxSize"] = json!("1Ti");
            }
        });
        readings(&mut simulation, 1).await;

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("controllers don't report") && next.contains("allowVolumeExpansion"),
            "{next}"
        );
    });
}

#[test]
fn an_attributes_class_reaches_the_pvcs_without_a_restart() {
    on_one_thread(async {
        let mut simulation = growing("2Gi").await;
        set_volume(
            &simulation,
            &json!({"size": "2Gi", "volumeAttributesClassName": "fast"}),
        );
        simulation.settle().await.unwrap();

        let claim = simulation.get(CLAIMS, "data-0-orders-brokers-100-0").unwrap();
        assert_eq!(
            claim["spec"]["volumeAttributesClassName"],
            "fast",
            "{}",
            status(&simulation)["nextAction"]
        );
        assert!(simulation.disruptions().is_empty());
    });
}

#[test]
fn a_refused_size_is_reported_without_max_size_and_can_be_reverted() {
    on_one_thread(async {
        let mut simulation = growing("2Gi").await;
        simulation.api.state().max_volume_bytes = Some(2 << 30);
        set_volume(&simulation, &json!({"size": "4Gi"}));
        readings(&mut simulation, 1).await;

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("volumes[0].size") && next.contains("the pool is exhausted"),
            "{next}"
        );
        assert!(sufficient(&simulation).contains("VolumeCannotGrow"));

        set_volume(&simulation, &json!({"size": "2Gi"}));
        simulation.settle().await.unwrap();
        assert_eq!(sizes(&simulation), ["2049Mi"; 3]);
        assert_eq!(status(&simulation)["nextAction"], "nothing to do");
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn a_resize_that_hangs_without_an_error_is_reported() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.api.state().max_volume_bytes = None;
        fill(&simulation, &BROKERS, 75);
        readings(&mut simulation, 3).await;
        assert_eq!(status(&simulation)["nextAction"], "nothing to do");

        readings(&mut simulation, 10).await;
        assert_eq!(status(&simulation)["cause"], "VolumeCannotGrow");
        assert!(
            sufficient(&simulation).contains("still has 2Gi"),
            "{}",
            sufficient(&simulation)
        );
    });
}

#[test]
fn a_volume_on_a_shared_file_system_does_not_grow() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.api.state().max_volume_bytes = None;
        for size in simulation.kafka.state().replication.sizes.values_mut() {
            *size = 100 << 30;
        }
        fill(&simulation, &BROKERS, 90);
        readings(&mut simulation, 3).await;

        assert_eq!(sizes(&simulation), ["2Gi"; 3]);
        assert!(
            sufficient(&simulation).contains("others may fill"),
            "{}",
            sufficient(&simulation)
        );
    });
}

#[test]
fn capacity_is_unknown_while_a_volume_is_offline() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        simulation.kafka.state().failed_disks.insert(101);
        readings(&mut simulation, 2).await;

        let condition = sufficient(&simulation);
        assert!(
            condition.contains("Unknown") && condition.contains("101 are offline"),
            "{condition}"
        );
    });
}

#[test]
fn a_workload_fits_into_volumes_that_can_grow() {
    on_one_thread(async {
        let mut simulation = growing("2Gi").await;
        let workload = json!({"messagesPerSecond": 100, "messageBytes": "1Ki", "retention": "1d"});
        super::edit(&simulation, &json!({"capacity": {"workload": workload}}));
        readings(&mut simulation, 1).await;
        assert!(sufficient(&simulation).contains("disk"), "{}", sufficient(&simulation));

        set_volume(&simulation, &json!({"size": "2Gi", "maxSize": "1Ti"}));
        readings(&mut simulation, 1).await;
        assert!(!sufficient(&simulation).contains("disk"), "{}", sufficient(&simulation));
    });
}

#[test]
fn a_broker_is_decommissioned_onto_a_volume_that_has_to_grow_for_that() {
    on_one_thread(async {
        let mut simulation = growing("9Gi").await;
        {
            let mut kafka = simulation.kafka.state();
            kafka.put_topic("large", vec![BROKERS.into(); 40], [].into());
            kafka.replication.ballast.insert((103, 0), 1_400 << 20);
        }
        brokers::update(&simulation.kafka);
        replication::produce(&mut simulation.kafka.state(), "large", 100);

        edit_brokers(&simulation, &json!({"excludedNodeIds": [102]}));
        readings(&mut simulation, 40).await;
        assert!(
            !simulation.kafka.state().counts().contains_key(&102),
            "{}",
            status(&simulation)["nextAction"]
        );
        assert_ne!(sizes(&simulation)[0], "2Gi");
    });
}

#[test]
fn an_offline_volume_that_is_full_grows_once_and_its_broker_restarts() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        allow_expansion(&simulation);
        let volumes =
            |max_size| json!({"storage": {"volumes": [{"size": "2Gi"}, {"size": "2Gi", "maxSize": max_size}]}});
        edit_brokers(&simulation, &volumes("2Gi"));
        simulation.settle().await.unwrap();

        super::overflow_second_volume(&simulation, 101);
        readings(&mut simulation, 2).await;
        assert!(
            sufficient(&simulation).contains("VolumeFull"),
            "{}",
            sufficient(&simulation)
        );
        assert_eq!(status(&simulation)["capacity"]["fullestPercent"], 100);
        assert!(
            status(&simulation)["nextAction"]
                .to_string()
                .contains("volumes[1].maxSize")
        );
        assert!(simulation.disruptions().is_empty());

        edit_brokers(&simulation, &volumes("9Gi"));
        simulation.tick().await;
        simulation.kill();
        readings(&mut simulation, 5).await;
        assert_eq!(status(&simulation)["nextAction"], "nothing to do");
        assert_eq!(status(&simulation)["nodes"][4]["volumes"][1]["size"], "2560Mi");
        assert_eq!(simulation.disruptions().into_values().collect::<Vec<_>>(), [1]);
    });
}

#[test]
fn the_status_says_what_blocks_the_restart_for_a_grown_volume() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        allow_expansion(&simulation);
        edit_brokers(
            &simulation,
            &json!({"storage": {"volumes": [{"size": "2Gi"}, {"size": "2Gi", "maxSize": "9Gi"}]}}),
        );
        simulation.settle().await.unwrap();

        simulation.kafka.state().lagging.insert(102);
        super::overflow_second_volume(&simulation, 101);
        readings(&mut simulation, 4).await;

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("has grown") && next.contains("--node 101 --force"),
            "{next}"
        );
        assert!(simulation.disruptions().is_empty());
    });
}

#[test]
fn an_offline_volume_on_a_shared_file_system_does_not_grow() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        allow_expansion(&simulation);
        edit_brokers(
            &simulation,
            &json!({"storage": {"volumes": [{"size": "2Gi"}, {"size": "2Gi", "maxSize": "9Gi"}]}}),
        );
        simulation.settle().await.unwrap();

        simulation.api.state().max_volume_bytes = None;
        for size in simulation.kafka.state().replication.sizes.values_mut() {
            *size = 100 << 30;
        }
        readings(&mut simulation, 1).await;
        super::overflow_second_volume(&simulation, 101);
        readings(&mut simulation, 4).await;

        let events = format!("{:?}", simulation.api.state().events);
        assert!(sufficient(&simulation).contains("VolumeFull"));
        assert!(!events.contains("VolumeResized"), "{events}");
    });
}
