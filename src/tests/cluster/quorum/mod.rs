//! Controllers that are added, removed or lose their volumes, in the simulation. Voters change one at a time and the
//! cluster settles, even if the operator is killed after any of its writes.

mod changes;
mod one_disk;
mod roles;

use crate::tests::simulation::{CLUSTER, Fault, Simulation, on_one_thread, sample};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn edit(simulation: &Simulation, change: impl FnOnce(&mut Value)) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        change(&mut cluster["spec"]["nodePools"]);
    });
}

fn voters(simulation: &Simulation) -> BTreeSet<i32> {
    simulation.kafka.quorum().0.into_iter().map(|(id, _)| id).collect()
}

fn controllers(simulation: &Simulation) -> Vec<String> {
    let state = simulation.api.state();
    let is_controller = |set: &Value| set["metadata"]["labels"]["productionkafka.dev/controller"] == "true";
    let sets = state.of_kind("statefulsets").filter(|(_, set)| is_controller(set));
    sets.map(|(key, _)| key.name.clone()).collect()
}

fn is_settled(simulation: &Simulation) -> bool {
    let reconciling = simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling");
    let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
    let observed = &resource["status"]["observedGeneration"];
    reconciling["status"] == "False" && *observed == resource["metadata"]["generation"]
}

/// Waits until exactly these controllers vote, and the objects of former ones are deleted.
async fn until_voting(simulation: &mut Simulation, wanted: &[i32]) -> Result<(), String> {
    let wanted: BTreeSet<i32> = wanted.iter().copied().collect();
    let is_done = |simulation: &Simulation| {
        voters(simulation) == wanted && controllers(simulation).len() == wanted.len() && is_settled(simulation)
    };
    if simulation.until(is_done).await {
        return Ok(());
    }

    let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].clone();
    let last = simulation.trace().split_off(simulation.writes().saturating_sub(8));
    Err(format!(
        "{:?} of {:?} vote: {next} {last:?} {:?}",
        voters(simulation),
        controllers(simulation),
        simulation.violations()
    ))
}

/// Scales from 3 to 5 controllers and back. Returns the number of writes before and after.
async fn there_and_back(fault: Option<(usize, Fault)>) -> Result<(usize, usize), String> {
    let mut simulation = Simulation::new(fault);
    simulation.create();
    simulation.settle().await?;
    let before = simulation.writes();

    edit(&simulation, |pools| pools[0]["replicas"] = json!(5));
    until_voting(&mut simulation, &[0, 1, 2, 3, 4]).await?;
    edit(&simulation, |pools| pools[0]["replicas"] = json!(3));
    until_voting(&mut simulation, &[0, 1, 2]).await?;
    let after = simulation.writes();

    simulation.settle().await?;
    simulation.stay_quiet().await?;
    simulation.assert_no_violations();
    assert!(simulation.disruptions().is_empty(), "{:?}", simulation.disruptions());
    Ok((before, after))
}

#[test]
fn controllers_can_be_scaled_to_five_and_back_to_three() {
    on_one_thread(async {
        there_and_back(None).await.unwrap();
    });
}

#[test]
fn a_change_of_controllers_survives_a_kill_after_each_write() {
    on_one_thread(async {
        let (before, after) = there_and_back(None).await.unwrap();
        for write in sample(before + 1..=after, 9) {
            for fault in [Fault::KillAfter, Fault::KillUnanswered] {
                let result = there_and_back(Some((write, fault))).await;
                assert!(result.is_ok(), "{fault:?} at write {write}: {result:?}");
            }
        }
    });
}

#[test]
fn removed_controllers_do_not_block_a_user_who_raises_the_levels() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let registered = |simulation: &Simulation| simulation.kafka.state().controllers.clone();
        simulation.kafka.state().features.insert("metadata.version".into(), 29);
        simulation.kafka.state().supports = Some(29);
        simulation.kafka.state().controllers.clear();
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["upgrade"] = json!({"finalize": "Manual"});
        });
        for replicas in [5, 3] {
            edit(&simulation, |pools| pools[0]["replicas"] = json!(replicas));
            let wanted: Vec<i32> = (0..replicas).collect();
            until_voting(&mut simulation, &wanted).await.unwrap();
        }
        assert_eq!(registered(&simulation).get(&4), Some(&29));

        simulation.kafka.state().supports = Some(30);

        let all_support_it = |simulation: &Simulation| registered(simulation).values().eq(&[30; 5]);
        assert!(simulation.until(all_support_it).await, "{:?}", registered(&simulation));
        assert_eq!(simulation.kafka.state().features["metadata.version"], 29);
        simulation.assert_no_violations();
    });
}

/// The schema's default is newer than the Kafka that has written the volumes.
#[test]
fn an_upgrade_that_nobody_has_asked_for_is_not_finalised() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut resource = simulation.file();
        simulation.delete(CLUSTER.0, CLUSTER.1);
        for _ in 0..10 {
            simulation.tick().await;
        }

        resource["spec"]["version"] = json!(productionkafka_api::default_version());
        resource["spec"]["upgrade"] = json!({"finalize": "Automatic", "soak": "0s"});
        simulation.kafka.state().supports = Some(33);
        simulation.put(CLUSTER.0, CLUSTER.1, resource);
        simulation.settle().await.unwrap();

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["upgrade"]["soak"] = json!("1s");
        });
        simulation.settle().await.unwrap();

        let upgrade = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["upgrade"].clone();
        assert_eq!(upgrade["unrequested"], true, "{upgrade}");
        assert_eq!(upgrade["next"], "metadata.version from 30 to 33");
        assert_eq!(
            simulation.kafka.state().features.get("metadata.version"),
            None,
            "it was raised"
        );
    });
}

/// Kafka doesn't raise `metadata.version` above what every registered controller supports, and before 4.4 it never
/// unregisters one.
#[test]
fn removed_controllers_do_not_block_an_upgrade() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let levels = |simulation: &Simulation| simulation.kafka.state().features.get("metadata.version").copied();
        simulation.kafka.state().features.insert("metadata.version".into(), 29);
        simulation.kafka.state().supports = Some(29);
        simulation.kafka.state().controllers.clear();
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["upgrade"] = json!({"finalize": "Automatic", "soak": "0s"});
        });

        for replicas in [5, 3] {
            edit(&simulation, |pools| pools[0]["replicas"] = json!(replicas));
            let wanted: Vec<i32> = (0..replicas).collect();
            until_voting(&mut simulation, &wanted).await.unwrap();
        }
        let registered = |simulation: &Simulation| simulation.kafka.state().controllers.clone();
        assert_eq!(registered(&simulation).len(), 5, "Kafka 4.3 forgets no controller");

        simulation.kafka.state().supports = Some(30);
        assert!(simulation.until(|simulation| levels(simulation) == Some(30)).await);

        // The next upgrade follows soon after.
        simulation.kafka.state().supports = Some(33);
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["version"] = json!("4.4.0");
        });
        let is_done = |simulation: &Simulation| {
            levels(simulation) == Some(33) && simulation.kafka.state().controllers.keys().eq(&[0, 1, 2])
        };
        let ended = simulation.until(is_done).await;
        let upgrade = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["upgrade"].clone();
        assert!(ended, "{:?} {upgrade}", registered(&simulation));
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// A static quorum, as recorded in the identity, only changes when a user asks for that.
#[test]
fn a_static_quorum_becomes_dynamic_on_request() {
    on_one_thread(async {
        let mut simulation = Simulation::with_listed_voters().await;
        let names_voters = |simulation: &Simulation| {
            let state = simulation.api.state();
            let maps = state.of_kind("configmaps").filter(|(_, map)| {
                let text = map["data"]["server.properties"].as_str().unwrap_or_default();
                text.contains("controller.quorum.voters=0@orders-controllers-0-0.")
            });
            maps.count()
        };
        let healthy = |simulation: &Simulation| {
            let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "QuorumHealthy");
            condition["message"].as_str().unwrap_or_default().to_owned()
        };
        let listed = |simulation: &Simulation| {
            names_voters(simulation) == 6 && is_settled(simulation) && healthy(simulation).contains("kraft.version 0")
        };

        assert!(simulation.until(listed).await, "{}", healthy(&simulation));
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        edit(&simulation, |pools| pools[0]["replicas"] = json!(5));
        let refused = |simulation: &Simulation| {
            let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
            stalled["message"]
                .as_str()
                .unwrap_or_default()
                .contains("kraft.version")
        };
        assert!(simulation.until(refused).await);
        assert_eq!(simulation.kafka.state().votes, [] as [String; 0]);

        edit(&simulation, |pools| pools[0]["replicas"] = json!(3));
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/dynamic-quorum"] = json!("no");
        });
        for _ in 0..10 {
            simulation.tick().await;
        }
        let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].to_string();
        assert!(next.contains("dynamic-quorum") && next.contains("ignored"), "{next}");
        assert_eq!(names_voters(&simulation), 6);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/dynamic-quorum"] = json!("true");
        });
        let dynamic = |simulation: &Simulation| names_voters(simulation) == 0 && is_settled(simulation);
        assert!(simulation.until(dynamic).await, "{}", healthy(&simulation));
        assert_eq!(simulation.kafka.state().features["kraft.version"], 1);

        edit(&simulation, |pools| pools[0]["replicas"] = json!(5));
        until_voting(&mut simulation, &[0, 1, 2, 3, 4]).await.unwrap();
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn controllers_can_be_scaled_to_one() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        // Controller 0 is the leader and must hand that over before it loses its vote.
        edit(&simulation, |pools| {
            pools[0]["replicas"] = json!(1);
            pools[0]["excludedNodeIds"] = json!([0, 1]);
        });
        until_voting(&mut simulation, &[2]).await.unwrap();

        assert_eq!(simulation.kafka.state().votes, ["-1", "-0"]);
        assert_eq!(simulation.disruptions().len(), 1, "{:?}", simulation.disruptions());
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// An admission webhook rejects the deletion of the leader's pod. The status says so, and the operator tries again only
/// rarely.
#[test]
fn the_removal_of_a_leader_waits_until_its_pod_can_be_deleted() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.deny("pods", "orders-controllers-0-0", true);
        edit(&simulation, |pools| {
            pools[0]["replicas"] = json!(1);
            pools[0]["excludedNodeIds"] = json!([0, 1]);
        });

        let next = |simulation: &Simulation| {
            let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            resource["status"]["nextAction"].as_str().unwrap_or_default().to_owned()
        };
        let is_reported = |simulation: &Simulation| {
            let next = next(simulation);
            next.starts_with("wait: restart controller 0") && next.contains("denied the request")
        };
        assert!(simulation.until(is_reported).await, "{}", next(&simulation));
        for _ in 0..10 {
            simulation.tick().await;
        }

        let taken_before = simulation.taken().len();
        let writes_before = simulation.trace().len();
        for _ in 0..20 {
            simulation.tick().await;
            assert!(is_reported(&simulation), "{}", next(&simulation));
        }

        let asked = simulation.taken().len() - taken_before;
        assert!((1..=6).contains(&asked), "asked {asked} times");
        let trace = simulation.trace().split_off(writes_before);
        let intents = trace.iter().filter(|line| line.starts_with("PUT configmaps/")).count();
        assert_eq!(intents, 2 * asked, "{trace:?}");

        simulation.deny("pods", "orders-controllers-0-0", false);
        until_voting(&mut simulation, &[2]).await.unwrap();
        assert_eq!(simulation.disruptions().len(), 1, "{:?}", simulation.disruptions());
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// Addresses at which a broker looks for controllers, from the configuration with which its pod was created.
fn looked_for(simulation: &Simulation, pod: &str) -> String {
    let pod = simulation.get("pods", pod).unwrap();
    let volumes = pod["spec"]["volumes"].as_array().unwrap();
    let map = volumes.iter().find_map(|volume| volume["configMap"]["name"].as_str());
    let map = simulation.get("configmaps", map.unwrap()).unwrap();
    let lines = map["data"]["server.properties"].as_str().unwrap().lines();
    let mut found = lines.filter_map(|line| line.strip_prefix("controller.quorum.bootstrap.servers="));
    found.next().unwrap().to_owned()
}

#[test]
fn controllers_can_move_to_another_pool() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        edit(&simulation, |pools| {
            let mut other = pools[0].clone();
            other["name"] = json!("quorum");
            pools[0]["replicas"] = json!(0);
            pools.as_array_mut().unwrap().push(other);
        });

        until_voting(&mut simulation, &[200, 201, 202]).await.unwrap();
        let votes = simulation.kafka.state().votes.clone();
        assert_eq!(
            votes[..3],
            ["+200", "+201", "+202"],
            "nobody goes before all have come: {votes:?}"
        );
        // All controllers that the brokers knew when they started are gone, and brokers don't learn new addresses
        // (KIP-853). The Service in the list leads to the new ones.
        let names = looked_for(&simulation, "orders-brokers-100-0");
        assert!(names.ends_with(",orders-controllers.kafka.svc:9090"), "{names}");
        assert!(simulation.get("services", "orders-controllers").is_some());

        edit(&simulation, |pools| drop(pools.as_array_mut().unwrap().remove(0)));
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        assert!(simulation.disruptions().is_empty(), "{:?}", simulation.disruptions());
        simulation.assert_no_violations();
    });
}

/// A controller's volume is lost. The node restarts with a new one and becomes a voter again.
#[test]
fn a_controller_with_a_new_volume_becomes_a_voter_again() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let former = simulation.kafka.quorum().0;

        simulation.replace_disk("orders-controllers-2-0");
        simulation.delete("pods", "orders-controllers-2-0");
        let changed = |simulation: &Simulation| {
            let voters = simulation.kafka.quorum().0;
            voters.len() == 3 && voters != former
        };
        assert!(simulation.until(changed).await, "{:?}", simulation.kafka.quorum());

        assert_eq!(simulation.kafka.state().votes, ["-2", "+2"]);
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        assert!(simulation.disruptions().is_empty());
        simulation.assert_no_violations();
    });
}

/// Two of three volumes are lost at once. The operator only reports that, until a user decides to continue with the
/// remaining controller.
#[test]
fn a_lost_majority_waits_for_the_decision_of_a_user() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        edit(&simulation, |pools| pools[0]["storage"]["reclaim"] = json!("Delete"));
        simulation.settle().await.unwrap();
        let before = simulation.kafka.quorum().0;

        for pod in ["orders-controllers-0-0", "orders-controllers-1-0"] {
            simulation.replace_disk(pod);
            simulation.delete("pods", pod);
        }

        let healthy = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "QuorumHealthy");
        let survivors = |simulation: &Simulation| {
            let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            resource["status"]["quorum"]["survivors"].as_array().map_or(0, Vec::len)
        };
        let is_reported =
            |simulation: &Simulation| healthy(simulation)["reason"] == "NoLeader" && survivors(simulation) == 3;
        assert!(simulation.until(is_reported).await, "{}", healthy(&simulation));
        let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].clone();
        let next = next.as_str().unwrap();
        assert!(next.starts_with("fix: "), "{next}");
        assert!(next.contains("controller 0, controller 1)"), "{next}");

        let decision = |id: i32| {
            let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            let survivors = resource["status"]["quorum"]["survivors"].as_array().unwrap().clone();
            let survivor = survivors.iter().find(|survivor| survivor["id"] == id).unwrap();
            format!(
                "controller={id} epoch={} offset={}",
                survivor["epoch"], survivor["logEndOffset"]
            )
        };
        let empty = decision(0);
        let right = decision(2);
        let ask = |simulation: &Simulation, text: &str| {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["metadata"]["annotations"]["productionkafka.dev/recover-quorum"] = json!(text);
            });
        };

        ask(&simulation, &empty);
        let stalled = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
        assert!(
            simulation
                .until(|simulation| stalled(simulation)["status"] == "True")
                .await
        );
        assert!(
            stalled(&simulation)["message"]
                .as_str()
                .unwrap()
                .contains("choose controller 2")
        );
        assert_eq!(simulation.kafka.quorum(), (before.clone(), None));

        simulation.deny("pods", "orders-controllers-0-0", true);
        ask(&simulation, &right);
        let frozen = |simulation: &Simulation| {
            let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].to_string();
            next.contains("wait: delete pod orders-controllers-0-0: ") && next.contains("denied the request")
        };
        assert!(simulation.until(frozen).await);
        assert_eq!(simulation.kafka.state().votes, [] as [String; 0]);

        simulation.deny("pods", "orders-controllers-0-0", false);
        until_voting(&mut simulation, &[0, 1, 2]).await.unwrap();
        assert_eq!(simulation.kafka.state().votes, ["=2", "+0", "+1"]);
        let writes = simulation.trace();
        let deleted = writes
            .iter()
            .position(|write| write == "DELETE pods/orders-controllers-2-0")
            .unwrap();
        assert_eq!(
            writes[deleted - 1],
            "PATCH productionkafkas/orders/status",
            "the status names the pod before it's deleted"
        );

        let after = simulation.kafka.quorum().0;
        assert_eq!(after[2], before[2], "the one that was left keeps its disk");
        assert!(after[0] != before[0] && after[1] != before[1], "{after:?}");
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        let former = simulation.get("persistentvolumeclaims", "data-0-orders-controllers-0-0");
        assert!(
            former.is_some(),
            "former volumes of controllers are kept, whatever reclaim says"
        );
        simulation.assert_no_violations();
    });
}

#[test]
fn the_restart_of_a_leader_that_is_removed_respects_pauses_and_windows() {
    let window = json!({"cron": "0 3 * * *", "duration": "1h", "timeZone": "UTC"});
    for (maintenance, cause) in [
        (json!({"paused": true}), "Paused"),
        (json!({"windows": [window]}), "MaintenanceWindowClosed"),
    ] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            let mut file = simulation.file();
            file["spec"]["nodePools"][0]["replicas"] = json!(1);
            file["spec"]["nodePools"][0]["excludedNodeIds"] = json!([0, 1]);
            file["spec"]["maintenance"] = maintenance;

            let plan = simulation.plan(file.clone()).await;
            simulation.apply(&file);
            for _ in 0..60 {
                simulation.tick().await;
            }

            assert_eq!(
                (simulation.disruptions().len(), simulation.kafka.quorum().0.len()),
                (0, 3)
            );
            let status = &simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"];
            assert_eq!(status["cause"], cause);
            assert_eq!(status["nextAction"], plan.holds[0].why);

            file["spec"]["maintenance"] = json!({});
            simulation.apply(&file);
            until_voting(&mut simulation, &[2]).await.unwrap();
            simulation.assert_no_violations();
        });
    }
}
