//! Volumes with records are never replaced by empty ones.

use super::*;

/// The brokers' PVCs are restored from snapshots. With `WaitForFirstConsumer` they aren't bound until a pod uses them.
/// They have data all the same, also if they are larger than the resource says or of another class: the brokers must
/// start on them, or the resource must be rejected.
#[test]
fn restored_pvcs_that_are_not_bound_yet_are_not_replaced_by_empty_ones() {
    let mut found = Vec::new();
    for case in ["the same", "larger", "another class"] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            add_fast_class(&simulation);

            created_again(&mut simulation, |simulation, spec| {
                for pod in BROKERS {
                    simulation.edit(CLAIMS, &format!("data-0-{pod}"), |claim| {
                        claim["metadata"]["annotations"] = json!({});
                        let claim = &mut claim["spec"];
                        claim.as_object_mut().unwrap().remove("volumeName");
                        claim["dataSource"] =
                            json!({"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": pod});
                        match case {
                            "larger" => claim["resources"]["requests"]["storage"] = json!("4Gi"),
                            "another class" => claim["storageClassName"] = json!("fast"),
                            _ => {}
                        }
                    });
                }
                if case == "another class" {
                    spec["nodePools"][1]["storage"]["volumes"][0]["storageClassName"] = json!("fast");
                }
            })
            .await;

            let used: Vec<String> = BROKERS.iter().flat_map(|pod| claims(&simulation, pod)).collect();
            if used.iter().any(|claim| !claim.ends_with("-0")) {
                found.push(format!("{case}: the brokers run on {used:?}; {}", told(&simulation)));
            }
        });
    }

    assert!(found.is_empty(), "{found:#?}");
}

/// A cluster whose brokers are to get volumes of another class.
async fn with_another_class() -> Simulation {
    let simulation = Simulation::ready().await;
    add_fast_class(&simulation);
    spec(&simulation, |spec| {
        spec["nodePools"][1]["storage"]["volumes"] = json!([{"size": "3Gi", "storageClassName": "fast"}]);
    });
    simulation
}

/// The eviction for a new volume fails, or the operator is killed before it. Then the other brokers fall behind, so the
/// guards hold the restart. If the pod is lost now, it must come back on the volume that has the records.
#[test]
fn a_failed_eviction_leaves_no_empty_volume_in_the_template() {
    let mut found = Vec::new();
    for fault in [Fault::Refuse(500), Fault::KillBefore] {
        on_one_thread(async {
            let eviction = format!("POST pods/{}/eviction", BROKERS[0]);
            let number = |simulation: &Simulation| simulation.trace().iter().position(|call| *call == eviction);
            let mut undisturbed = with_another_class().await;
            assert!(undisturbed.until(|simulation| number(simulation).is_some()).await);

            let mut simulation = with_another_class().await;
            simulation.arm_fault((number(&undisturbed).unwrap() + 1, fault));
            assert!(simulation.until(|simulation| number(simulation).is_some()).await);

            simulation.kafka.state().lagging.extend([101, 102]);
            ticks(&mut simulation, 40).await;
            let data = [format!("data-0-{}", BROKERS[0])];
            assert_eq!(claims(&simulation, BROKERS[0]), data, "the guards hold the restart");

            let held = status(&simulation)["nextAction"].clone();
            simulation.delete("pods", BROKERS[0]);
            ticks(&mut simulation, 10).await;

            let now = claims(&simulation, BROKERS[0]);
            if now != data {
                found.push(format!("{fault:?}: it runs on {now:?}; before: {held}"));
            }
        });
    }

    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn a_stateful_set_that_is_created_again_gets_the_volume_with_the_records() {
    on_one_thread(async {
        let mut simulation = with_another_class().await;
        simulation.deny("pods", BROKERS[0], true);
        ticks(&mut simulation, 10).await;
        assert!(
            simulation.get(CLAIMS, &format!("data-0-{}-1", BROKERS[0])).is_some(),
            "the new volume is assigned"
        );

        simulation.kafka.state().lagging.extend([101, 102]);
        simulation.kill();
        simulation.delete("statefulsets", "orders-brokers-100");
        ticks(&mut simulation, 20).await;

        assert_eq!(claims(&simulation, BROKERS[0]), [format!("data-0-{}", BROKERS[0])]);
    });
}

#[test]
fn a_failing_broker_that_is_being_decommissioned_gets_its_corrected_template() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(4));
        simulation.settle().await.unwrap();

        simulation
            .kafka
            .state()
            .put_topic("only-here", vec![vec![103]], BTreeMap::new());
        simulation.kafka.state().dead.insert(103);
        simulation.crash_loop("orders-brokers-103-0");
        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(3));
        ticks(&mut simulation, 20).await;

        spec(&simulation, |spec| {
            spec["nodePools"][1]["resources"]["limits"]["memory"] = json!("2Gi");
        });
        ticks(&mut simulation, 20).await;

        let pod = simulation.get("pods", "orders-brokers-103-0").unwrap();
        assert_eq!(
            pod["spec"]["containers"][0]["resources"]["limits"]["memory"],
            "2Gi",
            "{}",
            told(&simulation)
        );
    });
}

#[test]
fn topics_of_kafka_itself_follow_the_replication_factor() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let factors = |simulation: &Simulation, topic: &str| -> Vec<usize> {
            simulation.kafka.state().topics[topic]
                .replicas
                .iter()
                .map(Vec::len)
                .collect()
        };

        for topic in ["__consumer_offsets", "__transaction_state", "unmanaged"] {
            simulation
                .kafka
                .state()
                .put_topic(topic, vec![vec![100]; 2], BTreeMap::new());
        }
        ticks(&mut simulation, 60).await;
        assert_eq!(
            ["__consumer_offsets", "__transaction_state", "unmanaged"].map(|topic| factors(&simulation, topic)),
            [[3, 3], [3, 3], [1, 1]]
        );

        simulation.kafka.state().topics.remove("unmanaged");
        simulation.edit("kafkatopics", "payments", |topic| {
            topic["spec"]["replicationFactor"] = json!(2);
        });
        spec(&simulation, |spec| {
            spec["highAvailability"] =
                json!({"replicationFactor": 2, "minInSyncReplicas": 1, "rack": spec["highAvailability"]["rack"]});
            spec["nodePools"][1]["replicas"] = json!(2);
        });

        assert!(
            simulation
                .until(|simulation| simulation.get("pods", BROKERS[2]).is_none())
                .await,
            "{}",
            told(&simulation)
        );
        assert_eq!(factors(&simulation, "__consumer_offsets"), [2, 2]);
    });
}
