//! The PKCS#12 stores of a user. The suite `applications` opens them with Java.

use super::until_ready;
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::{Value, json};

fn data(simulation: &Simulation) -> Value {
    simulation.get("secrets", "app-kafka-credentials").unwrap()["data"].take()
}

async fn apply(simulation: &mut Simulation, patch: Value) {
    let mut spec = json!({"cluster": "orders", "authentication": {"type": "Mtls"}, "pkcs12": true});
    json_patch::merge(&mut spec, &patch);
    simulation.put_spec("KafkaUser", "app", &spec);
    until_ready(simulation, "app").await;
}

#[test]
fn stores_change_only_with_their_content_and_leave_with_the_field() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        apply(&mut simulation, json!({})).await;
        let first = data(&simulation);
        assert!(first["ca.p12"].is_string() && first["user.password"].is_string());

        apply(&mut simulation, json!({"quotas": {"producerByteRate": 1000}})).await;
        assert_eq!(data(&simulation), first);
        simulation.stay_quiet().await.unwrap();

        apply(
            &mut simulation,
            json!({"authentication": {"rotation": {"request": "now"}}}),
        )
        .await;
        let is_rotated = |simulation: &Simulation| data(simulation)["user.crt"] != first["user.crt"];
        assert!(simulation.until(is_rotated).await);
        assert_ne!(data(&simulation)["user.p12"], first["user.p12"]);

        apply(&mut simulation, json!({"pkcs12": false})).await;
        assert_eq!(data(&simulation).get("user.p12"), None);
    });
}
