//! Nodes that gain or lose a role, in the simulation.

use super::{edit, is_settled, until_voting, voters};
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Nodes with both roles hand their votes over to dedicated controllers and continue as brokers. Each restarts once,
/// after it has lost its vote.
#[test]
fn nodes_with_both_roles_can_become_brokers() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        let mut dedicated = Value::Null;
        edit(&simulation, |pools| {
            dedicated = pools.as_array_mut().unwrap().remove(0);
            pools[0]["roles"] = json!(["Controller", "Broker"]);
        });
        simulation.settle().await.unwrap();
        let before = voters(&simulation);
        let pods: Vec<String> = before.iter().map(|id| format!("orders-brokers-{id}-0")).collect();

        edit(&simulation, |pools| {
            pools[0]["roles"] = json!(["Broker"]);
            pools.as_array_mut().unwrap().push(dedicated);
        });
        let handed_over = |simulation: &Simulation| {
            let now = voters(simulation);
            now.len() == 3 && now.is_disjoint(&before) && is_settled(simulation)
        };
        assert!(simulation.until(handed_over).await, "{:?}", voters(&simulation));
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        let disruptions = simulation.disruptions();
        assert_eq!(disruptions.keys().collect::<Vec<_>>(), pods.iter().collect::<Vec<_>>());
        assert!(disruptions.values().all(|times| *times == 1), "{disruptions:?}");
        simulation.assert_no_violations();
    });
}

/// A controller only registers as a broker after its restart, so the restarts can't wait for that.
#[test]
fn controllers_can_become_brokers_too() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = voters(&simulation);

        edit(&simulation, |pools| pools[0]["roles"] = json!(["Controller", "Broker"]));
        let all_registered = |simulation: &Simulation| simulation.kafka.state().registered.len() == 6;
        assert!(simulation.until(all_registered).await, "{:?}", simulation.taken());
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        let each_controller_once = [0, 1, 2].map(|id| (format!("orders-controllers-{id}-0"), 1));
        assert_eq!(simulation.disruptions(), BTreeMap::from(each_controller_once));
        assert_eq!(voters(&simulation), before);
        simulation.assert_no_violations();
    });
}

/// The brokers restart as controllers and take over the votes. Then the dedicated controllers are removed.
#[test]
fn brokers_can_take_over_from_the_controllers() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        edit(&simulation, |pools| {
            pools[0]["replicas"] = json!(0);
            pools[1]["roles"] = json!(["Controller", "Broker"]);
        });
        until_voting(&mut simulation, &[100, 101, 102]).await.unwrap();
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        let each_broker_once = [100, 101, 102].map(|id| (format!("orders-brokers-{id}-0"), 1));
        assert_eq!(simulation.disruptions(), BTreeMap::from(each_broker_once));
        simulation.assert_no_violations();
    });
}

/// Kafka lists brokers as observers, but a broker can't vote before its restart. The old voters are still complete.
#[test]
fn brokers_get_no_vote_before_they_restart_as_controllers() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["maintenance"] = json!({"paused": true});
            cluster["spec"]["nodePools"][0]["replicas"] = json!(0);
            cluster["spec"]["nodePools"][1]["roles"] = json!(["Controller", "Broker"]);
        });
        for _ in 0..30 {
            simulation.tick().await;
            let status = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].to_string();
            assert!(!status.contains("add voter"), "{status}");
        }

        let healthy = simulation.condition(CLUSTER.0, CLUSTER.1, "QuorumHealthy");
        assert_eq!(healthy["status"], "True", "{healthy}");
        let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].to_string();
        assert!(next.contains("paused"), "{next}");
        simulation.assert_no_violations();
    });
}

/// The nodes lose their only role before they restart with the other one.
#[test]
fn controllers_can_become_brokers_only() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        edit(&simulation, |pools| {
            let mut successors = pools[0].clone();
            successors["name"] = json!("voters");
            pools[0]["roles"] = json!(["Broker"]);
            pools.as_array_mut().unwrap().push(successors);
        });
        let is_done = |simulation: &Simulation| {
            let is_registered = simulation.kafka.state().registered.len() == 6;
            is_registered && voters(simulation).is_disjoint(&[0, 1, 2].into()) && is_settled(simulation)
        };
        let has_ended = simulation.until(is_done).await;
        let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].to_string();
        assert!(has_ended, "{next}");
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        assert_eq!(voters(&simulation).len(), 3);
        let restarted: Vec<String> = simulation.disruptions().into_keys().collect();
        assert_eq!(restarted, [0, 1, 2].map(|id| format!("orders-controllers-{id}-0")));
        simulation.assert_no_violations();
    });
}
