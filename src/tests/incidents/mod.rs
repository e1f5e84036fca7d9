//! Incidents in which two or three things come together. Each test says what must happen.

mod hibernation;
mod listeners;
mod mistakes;
mod records;
mod retention;
mod rolling_updates;
mod volumes;

use super::simulation::{CLUSTER, Fault, Simulation, on_one_thread};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const CONTROLLERS: [&str; 3] = [
    "orders-controllers-0-0",
    "orders-controllers-1-0",
    "orders-controllers-2-0",
];
const BROKERS: [&str; 3] = ["orders-brokers-100-0", "orders-brokers-101-0", "orders-brokers-102-0"];
const CLAIMS: &str = "persistentvolumeclaims";
const BAD_IMAGE: &str = "registry.example.com/kafka:4.3.2-no-such";
const DAY: i64 = 86_400;

fn spec(simulation: &Simulation, change: impl FnOnce(&mut Value)) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| change(&mut cluster["spec"]));
}

fn annotate(simulation: &Simulation, name: &str, value: &str) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["metadata"]["annotations"][name] = json!(value);
    });
}

fn status(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone()
}

fn says(simulation: &Simulation, kind: &str) -> Value {
    simulation.condition(CLUSTER.0, CLUSTER.1, kind)
}

/// One line for people who read a failed test.
fn told(simulation: &Simulation) -> String {
    let conditions = ["Ready", "Reconciling", "Stalled", "FullyReplicated"].map(|kind| {
        let condition = says(simulation, kind);
        format!("{kind}={} {}", condition["status"], condition["reason"])
    });
    format!("{} | next {}", conditions.join("; "), status(simulation)["nextAction"])
}

pub(super) async fn ticks(simulation: &mut Simulation, count: usize) {
    for _ in 0..count {
        simulation.tick().await;
    }
}

fn image(simulation: &Simulation, pod: &str) -> String {
    let pod = simulation.get("pods", pod).unwrap_or_default();
    let image = pod["spec"]["containers"][0]["image"].as_str();
    image.unwrap_or_default().to_owned()
}

/// Names of what a pod mounts, by the field of its volumes that has them.
fn mounts(simulation: &Simulation, pod: &str, field: &str) -> Vec<String> {
    let pod = simulation.get("pods", pod).unwrap_or_default();
    let volumes = pod["spec"]["volumes"].as_array().cloned().unwrap_or_default();
    let names = volumes.iter().filter_map(|volume| volume.pointer(field)?.as_str());
    names.map(str::to_owned).collect()
}

fn claims(simulation: &Simulation, pod: &str) -> Vec<String> {
    mounts(simulation, pod, "/persistentVolumeClaim/claimName")
}

fn voters(simulation: &Simulation) -> Vec<i32> {
    simulation.kafka.quorum().0.into_iter().map(|(id, _)| id).collect()
}

fn add_fast_class(simulation: &Simulation) {
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {}, "provisioner": "x"});
    simulation.put("storageclasses", "fast", class);
}

/// The simulation begins on a Monday.
fn only_on_saturdays(spec: &mut Value) {
    spec["maintenance"]["windows"] = json!([{"cron": "0 2 * * 6", "duration": "4h", "timeZone": "UTC"}]);
}

/// Somebody deletes the resource, and creates it again once all that it owned is gone.
pub(super) async fn created_again(simulation: &mut Simulation, between: impl FnOnce(&Simulation, &mut Value)) {
    let mut resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
    simulation.delete(CLUSTER.0, CLUSTER.1);
    ticks(simulation, 10).await;

    between(simulation, &mut resource["spec"]);
    ticks(simulation, 10).await;

    let again = json!({
        "apiVersion": resource["apiVersion"], "kind": resource["kind"], "metadata": {}, "spec": resource["spec"],
    });
    simulation.put(CLUSTER.0, CLUSTER.1, again);
    ticks(simulation, 80).await;
}

/// A cluster whose rolling update has halted at its first controller: the new image can't be pulled.
async fn halted() -> Simulation {
    let mut simulation = Simulation::ready().await;
    spec(&simulation, |spec| spec["image"] = json!(BAD_IMAGE));
    let halted = |simulation: &Simulation| status(simulation)["rollout"]["phase"] == "Halted";
    assert!(simulation.until(halted).await, "{}", told(&simulation));
    simulation
}

/// The operator restarts in a namespace that has more resources of this kind than it has memory for. Their names begin
/// with `filler`, and they are the newest.
pub(super) fn restart_short_of_memory(simulation: &mut Simulation, plural: &str) {
    let (kind, spec) = match plural {
        "kafkausers" => (
            "KafkaUser",
            json!({"cluster": "other", "authentication": {"type": "External"}}),
        ),
        _ => ("KafkaTopic", json!({"cluster": "other", "partitions": 1})),
    };

    Simulation::pass_time(60);
    for number in 0..510 {
        let annotations = json!({"productionkafka.dev/note": "x".repeat(if number < 500 { 8_000 } else { 1 })});
        let object = json!({
            "apiVersion": "productionkafka.dev/v1alpha1", "kind": kind,
            "metadata": {"annotations": annotations}, "spec": spec,
        });
        simulation.put(plural, &format!("filler-{number:03}"), object);
    }

    simulation.kill();
    simulation.memory = Some(4 << 20);
}
