//! The status lists the PVCs that the admission policy lets people delete.

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

fn unused(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["unusedClaims"].clone()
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

        scale(simulation, 3).await;
        let removed = json!(["data-0-orders-brokers-103-0"]);
        assert_eq!(unused(simulation), removed);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["maintenance"]["hibernated"] = json!(true);
        });
        let has_stopped = |now: &Simulation| now.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"] == "Hibernated";
        assert!(simulation.until(has_stopped).await);
        assert_eq!(unused(simulation), removed);
    });
}
