//! Users in the simulation: credentials that are rotated while applications run, ACLs that somebody else has changed,
//! quotas, deleted users, and the cost of many users.

mod accepted;
mod acls;
mod application;
mod client_settings;
mod credential_rotation;
mod deleted_users;
mod failing_applications;
mod incidents;
mod key_stores;
mod many_users;
mod neighbours;
mod open_connections;
mod outliving_logins;
mod ownership;
mod partial_specs;
mod password_from;
mod reverts;
mod revoked_certificates;
mod share_groups;
pub(super) mod teams;
mod writes;

use super::simulation::{Simulation, secrets};
use serde_json::{Value, json};

/// Creates a user in the example's cluster.
fn put(simulation: &Simulation, name: &str, spec: &Value) {
    let mut object = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaUser", "metadata": {},
        "spec": {"cluster": "orders", "authentication": {"type": "ScramSha512"}},
    });
    object["spec"]
        .as_object_mut()
        .unwrap()
        .extend(spec.as_object().unwrap().clone());
    simulation.put("kafkausers", name, object);
}

pub fn topic(name: &str, operations: &[&str]) -> Value {
    json!({"resource": {"type": "Topic", "name": name}, "operations": operations})
}

/// A Secret with a password, and the annotation that names the `KafkaUser` that may have it.
fn password_of(user: &str, text: &str) -> Value {
    let annotations = json!({"productionkafka.dev/password-of": user});
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"annotations": annotations},
        "data": {"password": secrets::encoded(text)}})
}

/// The ACLs of a principal in Kafka, in short form.
fn rights_of(simulation: &Simulation, principal: &str) -> Vec<String> {
    let state = simulation.kafka.state();
    let own = state.acls.iter().filter(|acl| acl.principal == principal);
    own.map(|acl| {
        format!(
            "{:?} {:?} {} {}",
            acl.permission, acl.operation, acl.resource_name, acl.host
        )
    })
    .collect()
}

pub fn is_ready(simulation: &Simulation, name: &str) -> bool {
    let ready = simulation.condition("kafkausers", name, "Ready");
    let generation = simulation.get("kafkausers", name).unwrap()["metadata"]["generation"].clone();
    ready["status"] == "True" && ready["observedGeneration"] == generation
}

async fn until_ready(simulation: &mut Simulation, name: &str) {
    let ready = simulation.until(|simulation| is_ready(simulation, name)).await;
    assert!(ready, "{}", simulation.condition("kafkausers", name, "Ready"));
}

/// Waits until the current generation of the user is rejected for this reason.
async fn until_rejected(simulation: &mut Simulation, name: &str, reason: &str) {
    let is_rejected = |simulation: &Simulation| {
        let user = simulation.get("kafkausers", name).unwrap();
        let stalled = simulation.condition("kafkausers", name, "Stalled");
        stalled["reason"] == reason && stalled["observedGeneration"] == user["metadata"]["generation"]
    };
    let rejected = simulation.until(is_rejected).await;
    assert!(rejected, "{}", simulation.condition("kafkausers", name, "Stalled"));
}

/// The message of the user's condition `Ready`.
fn told(simulation: &Simulation, name: &str) -> String {
    let ready = simulation.condition("kafkausers", name, "Ready");
    ready["message"].as_str().unwrap_or_default().to_owned()
}

async fn until_deleted(simulation: &mut Simulation, name: &str) {
    simulation.delete("kafkausers", name);
    assert!(
        simulation
            .until(|simulation| simulation.get("kafkausers", name).is_none())
            .await
    );
}
