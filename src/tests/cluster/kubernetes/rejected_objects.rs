//! Kubernetes rejects one object of a cluster. The status names it with the reason, and everything else is still
//! reconciled.

use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use serde_json::json;

const CLAIM: &str = "data-0-orders-brokers-100-0";

/// How many broker pods a drain may evict.
fn budget(simulation: &Simulation) -> i64 {
    let budget = simulation.get("poddisruptionbudgets", "orders-brokers").unwrap();
    budget["spec"]["maxUnavailable"].as_i64().unwrap()
}

/// A cluster in which an admission webhook rejects a larger PVC for broker 100.
async fn rejected() -> Simulation {
    let mut simulation = Simulation::ready().await;
    simulation.deny("persistentvolumeclaims", CLAIM, true);
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["nodePools"][1]["storage"]["volumes"] = json!([{"size": "7Gi"}]);
    });

    let is_reported =
        |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling")["reason"] == "Failing";
    assert!(simulation.until(is_reported).await);
    simulation
}

#[test]
fn drains_are_blocked_while_a_broker_lags() {
    on_one_thread(async {
        let mut simulation = rejected().await;
        assert_eq!(budget(&simulation), 1);

        simulation.kafka.state().lagging.insert(101);
        assert!(simulation.until(|simulation| budget(simulation) == 0).await);
        let replicated = simulation.condition(CLUSTER.0, CLUSTER.1, "FullyReplicated");
        assert_eq!(replicated["status"], "False", "{replicated}");

        simulation.kafka.state().lagging.clear();
        assert!(simulation.until(|simulation| budget(simulation) == 1).await);
    });
}

/// The rejected object is the identity ConfigMap, on which everything else depends.
#[test]
fn disruption_budgets_are_updated_although_the_identity_is_rejected() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.deny("configmaps", "orders-identity", true);
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["nodePools"][1]["replicas"] = json!(4);
        });
        let is_reported = |simulation: &Simulation| {
            let reconciling = simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling");
            reconciling["message"].to_string().contains("orders-identity")
        };
        assert!(simulation.until(is_reported).await);

        simulation.kafka.state().lagging.insert(101);
        assert!(simulation.until(|simulation| budget(simulation) == 0).await);

        simulation.kafka.state().lagging.clear();
        simulation.deny("configmaps", "orders-identity", false);
        simulation.settle().await.unwrap();
        assert!(simulation.get("statefulsets", "orders-brokers-103").is_some());
        simulation.assert_no_violations();
    });
}

#[test]
fn a_restart_continues_and_the_status_names_the_rejected_object() {
    on_one_thread(async {
        let mut simulation = rejected().await;
        let message = simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling")["message"].to_string();
        assert!(message.contains(CLAIM) && message.contains("no labels"), "{message}");

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/restart"] = json!(clock::now().to_string());
        });
        let all_restarted = |simulation: &Simulation| simulation.disruptions().len() == 6;
        assert!(simulation.until(all_restarted).await, "{:?}", simulation.taken());
        let is_finished =
            |simulation: &Simulation| simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["rollout"].is_null();
        assert!(simulation.until(is_finished).await);

        let mut writes = 0;
        for tick in 0..40 {
            if tick == 10 {
                writes = simulation.writes();
            }
            simulation.tick().await;
        }
        let again = simulation.trace().split_off(writes);
        assert!(
            !again.iter().any(|call| call.contains("/status")),
            "the status says it once: {again:?}"
        );

        simulation.deny("persistentvolumeclaims", CLAIM, false);
        simulation.settle().await.unwrap();
        assert_eq!(
            simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling")["status"],
            "False"
        );
        simulation.assert_no_violations();
    });
}

#[test]
fn a_new_broker_waits_for_its_rejected_certificate() {
    for secret in ["orders-brokers-103-tls", "orders-brokers-103-server-tls"] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            simulation.deny("secrets", secret, true);

            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["nodePools"][1]["replicas"] = json!(4);
            });
            for _ in 0..20 {
                simulation.tick().await;
            }

            assert_eq!(simulation.get("statefulsets", "orders-brokers-103"), None);
            let message = simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling")["message"].to_string();
            assert!(message.contains(secret) && message.contains("no labels"), "{message}");

            simulation.deny("secrets", secret, false);
            let has_joined = |simulation: &Simulation| simulation.kafka.state().registered.contains(&103);
            assert!(simulation.until(has_joined).await);
            simulation.settle().await.unwrap();
            assert_eq!(simulation.taken(), [""; 0]);
            simulation.assert_no_violations();
        });
    }
}
