//! Hibernation together with halts, removals, upgrades and losses.

use super::*;
use crate::overview::entry::Health;

async fn hibernate(simulation: &mut Simulation) -> bool {
    spec(simulation, |spec| spec["maintenance"]["hibernated"] = json!(true));
    let is_over = |simulation: &Simulation| says(simulation, "Ready")["reason"] == "Hibernated";
    simulation.until(is_over).await
}

fn wake(simulation: &Simulation) {
    spec(simulation, |spec| spec["maintenance"]["hibernated"] = json!(false));
}

/// A rolling update has halted, and the cluster hibernates for the night. In the morning only the first node may fail.
#[test]
fn hibernation_does_not_spread_a_revision_that_fails() {
    on_one_thread(async {
        let mut simulation = halted().await;
        assert!(hibernate(&mut simulation).await);

        wake(&simulation);
        ticks(&mut simulation, 60).await;

        let all = CONTROLLERS.iter().chain(&BROKERS);
        let failing = all.filter(|pod| image(&simulation, pod) == BAD_IMAGE).count();
        assert!(failing <= 1, "{failing} pods have the image; {}", told(&simulation));
    });
}

/// The autoscaler removes Kafka's machines while the cluster hibernates, and only they have the label of the racks. The
/// cluster must get its pods again, because nothing else brings the machines back.
#[test]
fn a_cluster_wakes_although_its_machines_are_gone() {
    const RACK: &str = "example.com/rack";
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        for node in ["a", "b", "c"] {
            simulation.edit("nodes", node, |object| object["metadata"]["labels"][RACK] = json!(node));
        }
        simulation.create();
        spec(&simulation, |spec| {
            spec["highAvailability"]["rack"]["topologyKey"] = json!(RACK);
        });
        simulation.settle().await.unwrap();

        assert!(hibernate(&mut simulation).await);
        for node in ["a", "b", "c"] {
            simulation.delete("nodes", node);
        }

        wake(&simulation);
        ticks(&mut simulation, 200).await;

        assert_eq!(simulation.pod_uids().len(), 6, "{}", told(&simulation));
    });
}

/// No pod protects the PVCs of a hibernated cluster. If they are deleted, the status must not say that all data is
/// kept.
#[test]
fn a_hibernated_cluster_reports_lost_volumes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        assert!(hibernate(&mut simulation).await);

        for pod in BROKERS {
            simulation.delete(CLAIMS, &format!("data-0-{pod}"));
        }
        ticks(&mut simulation, 40).await;

        let ready = says(&simulation, "Ready");
        let is_there = simulation.get(CLAIMS, &format!("data-0-{}", BROKERS[0])).is_some();
        assert_eq!((&ready["reason"], is_there), (&json!("VolumesLost"), false), "{ready}");
    });
}

/// Hibernation is asked for just when a decommissioned broker has been found empty. Its pod must stop, too.
#[test]
fn a_cluster_hibernates_while_a_broker_is_removed() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(4));
        assert!(
            simulation
                .until(|simulation| simulation.kafka.brokers_up().len() == 4)
                .await
        );
        simulation.settle().await.unwrap();

        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(3));
        let is_drained = |simulation: &Simulation| {
            let identity = simulation.get("configmaps", "orders-identity").unwrap();
            identity["data"]["identity.json"].to_string().contains("drained")
        };
        assert!(simulation.until(is_drained).await);

        let is_hibernated = hibernate(&mut simulation).await;
        let running = simulation.kafka.brokers_up();

        assert!(is_hibernated, "brokers {running:?} run; {}", told(&simulation));
    });
}

#[test]
fn hibernation_does_not_count_as_soak() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().supports = Some(33);

        spec(&simulation, |spec| {
            spec["version"] = json!("4.4.0");
            spec["upgrade"] = json!({"finalize": "Automatic", "soak": "24h"});
        });
        assert!(
            simulation
                .until(|simulation| status(simulation)["upgrade"]["next"].is_string())
                .await
        );

        Simulation::pass_time(DAY / 2);
        assert!(hibernate(&mut simulation).await);
        Simulation::pass_time(2 * DAY);

        wake(&simulation);
        ticks(&mut simulation, 60).await;
        assert_eq!(status(&simulation)["metadataVersion"], 30);

        Simulation::pass_time(DAY / 2);
        assert!(
            simulation
                .until(|simulation| status(simulation)["metadataVersion"] == 33)
                .await,
            "the first half counts"
        );
    });
}

#[test]
fn a_hibernated_cluster_with_an_invalid_spec_says_both_and_reports_no_outage() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        spec(&simulation, |spec| {
            spec["tuning"]["config"]["num.io.threads"] = json!("banana");
            spec["maintenance"]["hibernated"] = json!(true);
        });
        let is_over = |simulation: &Simulation| says(simulation, "QuorumHealthy")["reason"] == "Hibernated";
        assert!(simulation.until(is_over).await, "{}", told(&simulation));

        let next = status(&simulation)["nextAction"].to_string();
        assert!(next.contains("num.io.threads") && next.contains("hibernated"), "{next}");

        let entry = simulation.overview();
        let all = std::iter::once(&entry.diagnosis).chain(&entry.also);
        let shown: Vec<_> = all.map(|found| (found.health, found.reason.as_str())).collect();
        assert_eq!(
            shown,
            [(Health::Warning, "InvalidSpec"), (Health::Paused, "Hibernated")]
        );

        assert_eq!(simulation.gauge("hibernated"), "1");
        let metrics = simulation.metrics();
        assert!(!metrics.contains("productionkafka_cluster_brokers_ready{"), "{metrics}");
    });
}
