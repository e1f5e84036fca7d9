//! Rolling restarts of the documented example, in the simulation. Each pod restarts once, one after the other, and none
//! while something is wrong. Faults of the operator don't change the result.

mod operator_upgrade;
mod pod_templates;
mod restart_steps;

use crate::tests::simulation::{CLUSTER, Fault, Simulation, clock, on_one_thread, sample};
use restart_steps::{
    BROKERS, CONTROLLERS, assert_all_pods_restart, assert_quiet_after_one_restart_each, build,
    change_brokers_outside_the_window, once, once_each, status, ticks,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn rollout(simulation: &Simulation) -> Value {
    status(simulation)["rollout"].clone()
}

fn next_action(simulation: &Simulation) -> String {
    status(simulation)["nextAction"].to_string()
}

fn condition(simulation: &Simulation, kind: &str) -> String {
    let condition = simulation.condition(CLUSTER.0, CLUSTER.1, kind);
    format!(
        "{} {}",
        condition["status"].as_str().unwrap(),
        condition["reason"].as_str().unwrap()
    )
}

/// Checks that no pod is evicted or deleted within these ticks.
async fn nothing_happens(simulation: &mut Simulation, count: usize) {
    let before = simulation.disruptions();
    ticks(simulation, count).await;
    assert_eq!(before, simulation.disruptions());
}

#[test]
fn every_pod_restarts_once_with_the_active_controller_after_the_other_controllers() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        build(&simulation, "a");
        simulation.settle().await.unwrap();

        let taken = simulation.taken();
        // Controller 0 leads the simulated quorum until it's restarted.
        let expected = [
            CONTROLLERS[1],
            CONTROLLERS[2],
            CONTROLLERS[0],
            BROKERS[0],
            BROKERS[1],
            BROKERS[2],
        ];
        assert_eq!(taken, expected);
        assert_eq!(rollout(&simulation), Value::Null);
        assert_eq!(next_action(&simulation), "\"nothing to do\"");
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_cluster_stays_ready_during_a_rolling_restart_and_reports_it() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        build(&simulation, "a");

        let mut seen = Vec::new();
        let mut states = Vec::new();
        for _ in 0..120 {
            simulation.tick().await;
            let reconciling = condition(&simulation, "Reconciling");
            if seen.last() != Some(&reconciling) {
                seen.push(reconciling);
            }
            states.push(condition(&simulation, "Ready"));
            if rollout(&simulation)["phase"] == "Rolling" && rollout(&simulation)["soakingSince"].is_null() {
                let current = &rollout(&simulation)["current"][0];
                assert!(current["uid"].is_string(), "{current}");
            }
        }

        states.dedup();
        assert!(states.iter().all(|state| state.starts_with("True")), "{states:?}");
        assert!(states.contains(&"True Rolling".to_owned()), "{states:?}");
        seen.retain(|reconciling| reconciling != "True RolloutWaiting");
        assert_eq!(seen, ["True Rolling", "False Settled"]);
        simulation.assert_no_violations();
    });
}

/// The operator is killed, rejected or gets no answer at its writes, another one in each run. The same pods restart,
/// each of them once.
#[test]
fn a_rolling_restart_continues_after_any_interruption() {
    let all = on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = simulation.writes();
        build(&simulation, "a");
        simulation.settle().await.unwrap();
        (before, simulation.writes() - before, simulation.end_state())
    });
    let (_, writes, expected) = all;
    println!("a roll is {writes} writes");
    assert!(writes > 30, "{writes} writes aren't a roll");

    let faults = [
        (Fault::KillBefore, 8),
        (Fault::KillUnanswered, 4),
        (Fault::KillAfter, 3),
        (Fault::Refuse(409), 13),
        (Fault::Refuse(500), 13),
        (Fault::Refuse(429), 13),
        (Fault::LoseAnswer, 11),
    ];
    for (fault, step) in faults {
        for number in sample(1..=writes, step) {
            on_one_thread(async {
                let mut simulation = Simulation::ready().await;
                simulation.arm_fault((simulation.writes() + number, fault));

                build(&simulation, "a");
                simulation.settle().await.unwrap();

                let struck = simulation.trace()[simulation.trace().len().min(number)].clone();
                let what = format!("{fault:?} at {number}, {struck}");
                assert_eq!(simulation.disruptions(), once_each(), "{what}");
                let end = simulation.end_state();
                assert_eq!(end, expected, "{what}: {}", Simulation::difference(&expected, &end));
                assert_eq!(simulation.violations(), Vec::<String>::new(), "{what}");
            });
        }
    }
}

#[test]
fn nothing_restarts_while_kafka_is_unreachable() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().cut_off = true;

        build(&simulation, "a");
        nothing_happens(&mut simulation, 60).await;
        assert_eq!(simulation.disruptions(), BTreeMap::new());
        let status = rollout(&simulation);
        assert_eq!(status["phase"], "Waiting", "{status}");
        assert!(
            status["blockedBy"][0].as_str().unwrap().contains("can't be reached"),
            "{status}"
        );

        simulation.kafka.state().cut_off = false;
        assert_all_pods_restart(&mut simulation).await;
    });
}

#[test]
fn a_lagging_follower_blocks_the_rolling_restart_and_is_named() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().lagging.insert(101);

        build(&simulation, "a");
        ticks(&mut simulation, 60).await;

        // The lagging broker itself restarts, since that makes nothing unavailable. It still lags, so no other broker
        // restarts.
        let taken = simulation.disruptions();
        let others = [BROKERS[0], BROKERS[2]];
        assert!(others.iter().all(|pod| !taken.contains_key(*pod)), "{taken:?}");
        let next = rollout(&simulation)["blockedBy"].to_string();
        assert!(next.contains("broker 101 isn't in sync"), "{next}");

        simulation.kafka.state().lagging.clear();
        assert_all_pods_restart(&mut simulation).await;
    });
}

#[test]
fn no_other_broker_restarts_while_one_is_starting() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().slow.insert(100);

        build(&simulation, "a");
        ticks(&mut simulation, 100).await;

        assert!(
            !simulation.disruptions().contains_key(BROKERS[1]),
            "{:?}",
            simulation.disruptions()
        );
        let next = next_action(&simulation);
        assert!(next.contains("pod of node 100 is starting"), "{next}");

        simulation.kafka.state().slow.clear();
        assert_all_pods_restart(&mut simulation).await;
    });
}

/// The status says why the broker isn't ready, both for the rolling restart and for the node.
#[test]
fn a_rolling_restart_waits_for_the_log_recovery_of_a_broker() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().recovering = 312;
        simulation.kafka.state().slow.insert(100);

        build(&simulation, "a");
        ticks(&mut simulation, 1_000).await;

        assert!(!simulation.disruptions().contains_key(BROKERS[1]));
        let why = "recovers its logs after an unclean stop, 312 to go";
        assert!(
            next_action(&simulation).contains(&format!("broker 100 {why}")),
            "{}",
            next_action(&simulation)
        );
        assert_eq!(condition(&simulation, "Stalled"), "False Valid");
        let nodes = status(&simulation)["nodes"].to_string();
        assert!(nodes.contains(&format!("Kafka {why}")), "{nodes}");

        simulation.kafka.state().slow.clear();
        assert_all_pods_restart(&mut simulation).await;
    });
}

#[test]
fn an_unreachable_kubernetes_node_is_named() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().unreachable.insert(101);
        simulation.edit("pods", BROKERS[1], |pod| {
            pod["status"]["conditions"][0]["status"] = json!("False");
        });
        let node = simulation.get("pods", BROKERS[1]).unwrap()["spec"]["nodeName"].clone();
        let node = node.as_str().unwrap();
        let silent = format!("Kubernetes node {node} doesn't answer");
        simulation.edit("nodes", node, |object| {
            object["status"]["conditions"] = json!([{"type": "Ready", "status": "Unknown"}]);
        });

        nothing_happens(&mut simulation, 40).await;
        let next = next_action(&simulation);
        assert!(next.contains(&format!("node 101 is failing: {silent}")), "{next}");

        build(&simulation, "a");
        nothing_happens(&mut simulation, 40).await;
        let next = next_action(&simulation);
        assert!(next.contains(&silent), "{next}");

        // Kubernetes does this after five minutes. The grace period ends much later.
        let ends = clock::now() + jiff::SignedDuration::from_mins(10);
        simulation.edit("pods", BROKERS[1], |pod| {
            pod["metadata"]["deletionTimestamp"] = json!(ends.to_string());
        });
        nothing_happens(&mut simulation, 40).await;
        let next = next_action(&simulation);
        assert!(next.contains(&format!("fix: node 101 is failing: {silent}")), "{next}");
        assert!(next.contains("node.kubernetes.io/out-of-service"), "{next}");

        simulation.edit("nodes", node, |object| drop(object["status"].take()));
        simulation.kafka.state().unreachable.clear();
        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// A broker's Kubernetes node is lost, and its pod is marked for deletion. The operator neither deletes that pod by
/// force nor restarts others. It says what to do, and continues when Kubernetes has removed the pod.
#[test]
fn a_pod_on_a_lost_kubernetes_node_is_not_deleted_by_force() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().unreachable.insert(101);
        let deleted = json!(clock::now().to_string());
        simulation.edit("pods", BROKERS[1], |pod| {
            pod["metadata"]["deletionTimestamp"] = deleted;
            pod["status"]["conditions"][0]["status"] = json!("False");
        });

        build(&simulation, "a");
        nothing_happens(&mut simulation, 200).await;
        assert!(simulation.disruptions().is_empty());
        let ready = simulation.condition(CLUSTER.0, CLUSTER.1, "Ready");
        assert_eq!(ready["reason"], "NodesFailing", "{ready}");
        let nodes = status(&simulation)["nodes"].to_string();
        assert!(nodes.contains("node.kubernetes.io/out-of-service"), "{nodes}");

        simulation.kafka.state().unreachable.clear();
        simulation.settle().await.unwrap();
        // The broker started with the former revision, so it restarts once like all others.
        assert_eq!(simulation.disruptions(), once_each());
        simulation.assert_no_violations();
    });
}

#[test]
fn a_missing_image_stops_only_one_pod_and_reverting_it_repairs_that_pod() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"]["image"] = json!("registry.example.com/kafka:no-such");
        });
        ticks(&mut simulation, 60).await;

        assert_eq!(simulation.disruptions(), once(&[CONTROLLERS[1]]));
        assert_eq!(condition(&simulation, "Stalled"), "True RolloutHalted");
        assert_eq!(condition(&simulation, "Ready"), "False NodesFailing");
        let next = next_action(&simulation);
        assert!(
            next.contains("node 1 doesn't work with the new revision") && next.contains("no such image"),
            "{next}"
        );

        simulation.kill();
        nothing_happens(&mut simulation, 20).await;

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"].as_object_mut().unwrap().remove("image");
        });
        simulation.settle().await.unwrap();
        let mut expected = once(&[CONTROLLERS[1]]);
        expected.insert(CONTROLLERS[1].to_owned(), 2);
        assert_eq!(simulation.disruptions(), expected, "nobody else is restarted");
        assert_eq!(condition(&simulation, "Stalled"), "False Valid");
        simulation.assert_no_violations();
    });
}

#[test]
fn a_pause_also_applies_if_the_resource_is_rejected() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"]["maintenance"] = json!({"paused": true});
        });

        build(&simulation, "a");
        nothing_happens(&mut simulation, 20).await;
        assert_eq!(rollout(&simulation)["phase"], "Paused");
        assert_eq!(condition(&simulation, "Reconciling"), "False Paused");
        let next = next_action(&simulation);
        assert!(next.contains("would restart node 1"), "{next}");

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"]["maintenance"] = json!({"paused": false});
        });
        let begun = simulation.until(|simulation| simulation.disruptions().len() == 1).await;
        assert!(begun);

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"]["maintenance"] = json!({"paused": true});
            resource["spec"]["version"] = json!("4.1.9");
        });
        ticks(&mut simulation, 30).await;

        assert_eq!(simulation.disruptions().len(), 1);
        assert_eq!(condition(&simulation, "Stalled"), "True InvalidSpec");
        simulation.assert_no_violations();
    });
}

#[test]
fn outside_the_maintenance_window_only_requested_restarts_happen() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        change_brokers_outside_the_window(&simulation);

        nothing_happens(&mut simulation, 30).await;
        assert_eq!(condition(&simulation, "Reconciling"), "False MaintenanceWindowClosed");
        let next = next_action(&simulation);
        assert!(next.contains("T03:00:00Z"), "{next}");

        simulation.edit("pods", BROKERS[2], |pod| {
            pod["metadata"]["annotations"]["productionkafka.dev/restart"] = json!("please");
        });
        ticks(&mut simulation, 30).await;
        assert_eq!(simulation.disruptions(), once(&[BROKERS[2]]));

        Simulation::pass_time(3 * 3600);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.disruptions(), once(&BROKERS));
        simulation.assert_no_violations();
    });
}

/// Node certificates are valid for a year. From 30 days before a certificate expires, its node should restart in a
/// maintenance window; from 15 days before, the restart doesn't wait for one.
#[test]
fn a_certificate_that_nearly_expires_does_not_wait_for_a_maintenance_window() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            let window = json!({"cron": "0 3 1 5 *", "duration": "1h", "timeZone": "UTC"});
            resource["spec"]["maintenance"] = json!({"windows": [window]});
        });

        // After half of the lifetime there are new certificates, but nodes don't have to load them yet.
        Simulation::pass_time(190 * 24 * 3600);
        simulation.settle().await.unwrap();
        assert_eq!(condition(&simulation, "Reconciling"), "False Settled");

        Simulation::pass_time(146 * 24 * 3600);
        nothing_happens(&mut simulation, 30).await;
        assert_eq!(condition(&simulation, "Reconciling"), "False MaintenanceWindowClosed");

        Simulation::pass_time(13 * 24 * 3600);
        nothing_happens(&mut simulation, 10).await;

        Simulation::pass_time(2 * 24 * 3600);
        assert_quiet_after_one_restart_each(&mut simulation).await;
    });
}

#[test]
fn a_requested_restart_happens_exactly_once() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        Simulation::pass_time(60);
        let annotate = |simulation: &Simulation, value: &str| {
            simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
                resource["metadata"]["annotations"]["productionkafka.dev/restart"] = json!(value);
            });
        };

        annotate(&simulation, "tonight");
        nothing_happens(&mut simulation, 10).await;
        assert_eq!(condition(&simulation, "Stalled"), "True RequestUnreadable");

        annotate(&simulation, "2026-06-01T00:01:00Z");
        simulation.settle().await.unwrap();
        assert_eq!(condition(&simulation, "Stalled"), "False Valid");
        assert_eq!(simulation.disruptions(), once_each());
        simulation.stay_quiet().await.unwrap();
        assert_eq!(simulation.disruptions(), once_each());
        simulation.assert_no_violations();
    });
}

#[test]
fn a_pod_is_not_restarted_if_kubernetes_would_reject_its_replacement() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.api.state().no_more_pods = Some("denied by policy.example.com".into());

        build(&simulation, "a");
        nothing_happens(&mut simulation, 20).await;
        let next = next_action(&simulation);
        assert!(next.contains("denied by policy.example.com"), "{next}");

        simulation.api.state().no_more_pods =
            Some("pods \"x\" is forbidden: exceeded quota: q, requested: pods=1, used: pods=6, limited: pods=6".into());
        simulation.settle().await.unwrap();
        assert_eq!(simulation.disruptions().len(), 6, "what goes frees what comes");
        simulation.assert_no_violations();
    });
}

/// Kubernetes keeps a deleted PVC until its pod is gone, so a restart of the pod would delete the volume.
#[test]
fn a_pod_whose_volume_is_being_deleted_is_not_restarted() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let claim = "data-0-orders-brokers-101-0";
        simulation.delete_claim_in_use(claim);
        ticks(&mut simulation, 5).await;
        let is_reported =
            |simulation: &Simulation| next_action(simulation).contains(&format!("{claim} is being deleted"));
        assert!(
            is_reported(&simulation),
            "before anything restarts: {}",
            next_action(&simulation)
        );
        assert_eq!(simulation.gauge("leaving_volumes"), "1");

        build(&simulation, "a");
        ticks(&mut simulation, 60).await;
        assert_eq!(simulation.disruptions().get(BROKERS[1]), None);
        nothing_happens(&mut simulation, 20).await;
        assert!(is_reported(&simulation), "{}", next_action(&simulation));

        // A user deletes the pod deliberately.
        simulation.delete("pods", BROKERS[1]);
        simulation.edit("persistentvolumeclaims", claim, |claim| {
            claim["metadata"]["finalizers"] = json!([]);
        });
        simulation.settle().await.unwrap();
        assert_eq!(simulation.disruptions(), once_each(), "it came back as it was");
        assert_eq!(simulation.gauge("leaving_volumes"), "0");
        simulation.assert_no_violations();
    });
}

#[test]
fn a_disruption_budget_of_a_user_is_respected() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let selector = json!({"matchLabels": {"productionkafka.dev/cluster": "orders"}});
        let budget = json!({"spec": {"maxUnavailable": 0, "selector": selector}});
        simulation.put("poddisruptionbudgets", "freeze", budget);

        build(&simulation, "a");
        nothing_happens(&mut simulation, 20).await;
        let next = next_action(&simulation);
        assert!(next.contains("disruption budget"), "{next}");
        is_blocked_by(&simulation, "disruption budget");
        asks_seldom(&mut simulation).await;

        simulation.delete("poddisruptionbudgets", "freeze");
        assert_all_pods_restart(&mut simulation).await;
    });
}

/// An admission webhook may reject evictions, for example while changes are frozen.
#[test]
fn an_admission_policy_against_evictions_is_respected() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.deny("pods", CONTROLLERS[1], true);

        build(&simulation, "a");
        nothing_happens(&mut simulation, 20).await;
        let next = next_action(&simulation);
        assert!(
            next.starts_with("\"wait: ") && next.contains("denied the request"),
            "{next}"
        );
        assert!(condition(&simulation, "Ready").starts_with("True"));
        is_blocked_by(&simulation, "denied the request");
        asks_seldom(&mut simulation).await;
        is_blocked_by(&simulation, "denied the request");

        simulation.deny("pods", CONTROLLERS[1], false);
        simulation.settle().await.unwrap();
        assert_eq!(rollout(&simulation)["blockedBy"], Value::Null);
        assert_eq!(simulation.disruptions().len(), 6);
        simulation.assert_no_violations();
    });
}

/// The status says which restart is blocked, and why.
fn is_blocked_by(simulation: &Simulation, words: &str) {
    let status = rollout(simulation);
    let why = status["blockedBy"][0].as_str().unwrap_or_default();
    assert!(why.starts_with("restart node ") && why.contains(words), "{status}");
}

/// Checks that a rejected eviction is tried again at most six times in 40 seconds, with one status write for each
/// attempt.
async fn asks_seldom(simulation: &mut Simulation) {
    let status_writes = |simulation: &Simulation| {
        let lines = simulation.trace().into_iter();
        lines
            .filter(|line| line == "PATCH productionkafkas/orders/status")
            .count()
    };
    let attempts = |simulation: &Simulation| {
        let lines = simulation.trace().into_iter();
        lines.filter(|line| line.ends_with("/eviction?dryRun=All")).count()
    };

    let attempts_before = attempts(simulation);
    let status_writes_before = status_writes(simulation);
    ticks(simulation, 20).await;

    let asked = attempts(simulation) - attempts_before;
    assert!((1..=6).contains(&asked), "asked {asked} times");
    assert_eq!(status_writes(simulation) - status_writes_before, asked);
}

/// A pod is ready before its replicas are in sync. Drains must wait for both.
#[test]
fn drains_are_allowed_only_while_every_replica_is_in_sync() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let allowed = |simulation: &Simulation| {
            let max_unavailable =
                |name: &str| simulation.get("poddisruptionbudgets", name).unwrap()["spec"]["maxUnavailable"].clone();
            (max_unavailable("orders-controllers"), max_unavailable("orders-brokers"))
        };
        assert_eq!(allowed(&simulation), (json!(1), json!(1)));

        simulation.kafka.state().lagging.insert(101);
        ticks(&mut simulation, 20).await;
        assert_eq!(allowed(&simulation), (json!(1), json!(0)));

        simulation.kafka.state().lagging.clear();
        simulation.settle().await.unwrap();
        assert_eq!(allowed(&simulation), (json!(1), json!(1)));
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}
