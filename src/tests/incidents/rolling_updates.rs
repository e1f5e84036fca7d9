//! A revision that waits or fails reaches no other node, and blocks no repair.

use super::*;

/// Most controllers are lost while a new revision waits for its window, or somebody edits the controllers in the hope
/// that this helps. The recovery must end all the same.
#[test]
fn a_quorum_is_recovered_although_the_survivor_waits_for_a_new_revision() {
    let mut found = Vec::new();
    for is_edited_before in [true, false] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            let more_memory = |spec: &mut Value| spec["nodePools"][0]["resources"]["limits"]["memory"] = json!("1Gi");
            if is_edited_before {
                spec(&simulation, |spec| {
                    only_on_saturdays(spec);
                    more_memory(spec);
                });
                ticks(&mut simulation, 10).await;
            }

            for pod in &CONTROLLERS[..2] {
                simulation.replace_disk(pod);
                simulation.delete("pods", pod);
            }
            let survivors = |simulation: &Simulation| {
                let all = status(simulation)["quorum"]["survivors"].as_array().cloned();
                all.unwrap_or_default()
            };
            assert!(simulation.until(|simulation| survivors(simulation).len() == 3).await);

            if !is_edited_before {
                spec(&simulation, more_memory);
                ticks(&mut simulation, 10).await;
            }

            let survivor = survivors(&simulation)
                .into_iter()
                .find(|controller| controller["id"] == 2)
                .unwrap();
            let decision = format!(
                "controller=2 epoch={} offset={}",
                survivor["epoch"], survivor["logEndOffset"]
            );
            annotate(&simulation, "productionkafka.dev/recover-quorum", &decision);
            ticks(&mut simulation, 450).await;

            if simulation.kafka.quorum().1.is_none() {
                let said = told(&simulation);
                found.push(format!(
                    "edited before the loss: {is_edited_before}; no leader after 15 minutes; {said}"
                ));
            }
        });
    }

    assert!(found.is_empty(), "{found:#?}");
}

/// Controllers were added, which changes the ConfigMap in every template and restarts nobody. Later a setting changes,
/// and its restarts are paused. A broker whose pod is drained must start again.
#[test]
fn a_template_that_waits_keeps_its_config_map() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        spec(&simulation, |spec| spec["nodePools"][0]["replicas"] = json!(5));
        assert!(simulation.until(|simulation| voters(simulation).len() == 5).await);
        simulation.settle().await.unwrap();

        spec(&simulation, |spec| {
            spec["maintenance"]["paused"] = json!(true);
            spec["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("4000");
        });
        ticks(&mut simulation, 10).await;

        simulation.delete("pods", BROKERS[0]);
        ticks(&mut simulation, 200).await;

        let mut missing = mounts(&simulation, BROKERS[0], "/configMap/name");
        missing.retain(|name| simulation.get("configmaps", name).is_none());
        assert!(
            simulation.kafka.brokers_up().contains(&100),
            "its pod mounts {missing:?}, which the operator has deleted; {}",
            told(&simulation)
        );
    });
}

/// A new image waits for the maintenance window, and no node has tried it. A broker's process ends once. It must start
/// again with its previous configuration, as `docs/restarts.md` says.
#[test]
fn a_broker_that_crashes_once_before_the_window_keeps_its_revision() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = image(&simulation, BROKERS[0]);
        spec(&simulation, |spec| {
            only_on_saturdays(spec);
            spec["image"] = json!(BAD_IMAGE);
        });
        ticks(&mut simulation, 10).await;
        assert_eq!(says(&simulation, "Reconciling")["reason"], "MaintenanceWindowClosed");

        simulation.end_process(BROKERS[0]);
        ticks(&mut simulation, 20).await;

        assert_eq!(image(&simulation, BROKERS[0]), before, "{}", told(&simulation));
    });
}

/// The API server doesn't list pods for a few seconds while a rolling update has halted. It must stay halted, and a
/// broker whose process ends must not get the image that fails.
#[test]
fn a_halt_survives_a_failed_request() {
    on_one_thread(async {
        let mut simulation = halted().await;
        let before = image(&simulation, BROKERS[0]);

        simulation.api.state().unlisted = Some("pods");
        ticks(&mut simulation, 4).await;
        simulation.api.state().unlisted = None;
        ticks(&mut simulation, 20).await;
        let stalled = says(&simulation, "Stalled")["reason"].clone();
        let said = told(&simulation);

        simulation.end_process(BROKERS[0]);
        ticks(&mut simulation, 20).await;

        assert_eq!(
            (stalled, image(&simulation, BROKERS[0])),
            (json!("RolloutHalted"), before),
            "{said}"
        );
    });
}

/// Evictions of brokers are frozen until their certificates have expired; the controllers have renewed theirs. Once the
/// freeze is over, the brokers must be restarted.
#[test]
fn brokers_with_expired_certificates_restart_after_a_freeze() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for pod in BROKERS {
            simulation.deny("pods", pod, true);
        }

        for days in [190, 150, 30] {
            Simulation::pass_time(days * DAY);
            ticks(&mut simulation, 100).await;
        }
        assert_eq!(simulation.disruptions().len(), 3, "the controllers have restarted");

        for pod in BROKERS {
            simulation.deny("pods", pod, false);
        }
        ticks(&mut simulation, 300).await;

        assert_eq!(simulation.disruptions().len(), 6, "{}", told(&simulation));
    });
}

#[test]
fn nodes_whose_certificates_expire_during_a_halt_restart_with_their_previous_revision() {
    on_one_thread(async {
        let mut simulation = halted().await;

        for days in [190, 190] {
            Simulation::pass_time(days * DAY);
            ticks(&mut simulation, 60).await;
        }

        let pods = CONTROLLERS.into_iter().chain(BROKERS);
        assert_eq!(pods.filter(|pod| image(&simulation, pod) == BAD_IMAGE).count(), 1);
        assert_eq!(simulation.disruptions().len(), 6, "{}", told(&simulation));
        assert_eq!(says(&simulation, "Stalled")["reason"], "RolloutHalted");
    });
}

#[test]
fn a_halt_survives_the_loss_of_the_status() {
    on_one_thread(async {
        let mut simulation = halted().await;

        simulation.kill();
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| cluster["status"] = json!({}));
        ticks(&mut simulation, 10).await;
        assert_eq!(says(&simulation, "Stalled")["reason"], "RolloutHalted");

        simulation.crash_loop(BROKERS[0]);
        ticks(&mut simulation, 10).await;
        assert_ne!(image(&simulation, BROKERS[0]), BAD_IMAGE);
    });
}

#[test]
fn a_failing_canary_is_not_ready_while_pods_cannot_be_listed() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["image"] = json!("registry.example.com/kafka:4.3.2-no-such");
        });
        assert!(simulation.until(|simulation| !simulation.taken().is_empty()).await);

        simulation.api.state().unlisted = Some("pods");
        for _ in 0..20 {
            simulation.tick().await;
        }

        assert_eq!(
            simulation.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"],
            "NodesFailing"
        );
    });
}
