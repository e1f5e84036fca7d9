//! The PVCs that the admission policy lets people delete have an annotation, and the status lists them.

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

fn unused(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["unusedClaims"].clone()
}

fn is_marked(simulation: &Simulation, node: i32) -> bool {
    let name = format!("data-0-orders-brokers-{node}-0");
    let claim = simulation.get("persistentvolumeclaims", &name).unwrap();
    claim["metadata"]["annotations"]["productionkafka.dev/unused"] == "true"
}

async fn scale(simulation: &mut Simulation, brokers: u8) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["nodePools"][1]["replicas"] = json!(brokers);
    });
    simulation.settle().await.unwrap();
}

#[test]
fn only_the_claim_of_a_removed_broker_is_unused_also_during_hibernation() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        scale(simulation, 4).await;
        assert_eq!(unused(simulation), Value::Null);
        assert!(!is_marked(simulation, 103));

        scale(simulation, 3).await;
        let removed = json!(["data-0-orders-brokers-103-0"]);
        assert_eq!(unused(simulation), removed);
        assert!(is_marked(simulation, 103) && !is_marked(simulation, 102));

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["maintenance"]["hibernated"] = json!(true);
        });
        let has_stopped = |now: &Simulation| now.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"] == "Hibernated";
        assert!(simulation.until(has_stopped).await);
        assert_eq!(unused(simulation), removed);
        assert!(is_marked(simulation, 103) && !is_marked(simulation, 102));
    });
}

#[test]
fn a_claim_in_use_loses_the_mark() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        scale(simulation, 4).await;
        simulation.edit("persistentvolumeclaims", "data-0-orders-brokers-102-0", |claim| {
            claim["metadata"]["annotations"]["productionkafka.dev/unused"] = json!("true");
        });
        simulation.settle().await.unwrap();
        assert!(!is_marked(simulation, 102));
    });
}
