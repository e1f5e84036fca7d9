//! Reads and writes samples of what the operator stores, with every field set. A renamed field would be lost on the way.
//! Never change a file in `samples/`: add one for a release that stores more.

use super::root;
use productionkafka_api::json::typed;
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaRestore, KafkaTopic, KafkaUser, ProductionKafka,
};
use productionkafka_decisions::model::ClusterState;
use productionkafka_decisions::model::state::observed_state::ObservedState;
use productionkafka_decisions::planner::cluster::certificates::node_certificates::PreviousCertificate;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// Serves for every text, because some texts are times.
const TEXT: &str = "2026-01-01T00:00:00Z";

fn read(path: &str) -> Value {
    let text = std::fs::read_to_string(root().join("src/tests/released").join(path)).unwrap();
    serde_json::from_str(&text).unwrap()
}

/// The paths of the values in `stored` that `written` doesn't have.
fn lost(stored: &Value, written: &Value, path: &str) -> Vec<String> {
    match stored {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| lost(field, &written[name], &format!("{path}.{name}")))
            .collect(),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .flat_map(|(index, item)| lost(item, &written[index], &format!("{path}[{index}]")))
            .collect(),
        _ if stored == written => Vec::new(),
        _ => vec![path.to_owned()],
    }
}

fn lost_by<T: Serialize + DeserializeOwned>(stored: &Value) -> Vec<String> {
    let parsed: T = serde_json::from_str(&stored.to_string()).unwrap();
    lost(stored, &json!(parsed), "")
}

#[test]
fn the_cluster_state_of_the_last_release_loses_no_field() {
    let nothing = Vec::<String>::new();

    assert_eq!(lost_by::<ClusterState>(&read("samples/identity-0.6.0.json")), nothing);
    assert_eq!(lost_by::<ObservedState>(&read("samples/observed-0.6.0.json")), nothing);
}

#[test]
fn the_cluster_state_of_version_0_5_0_loses_no_field() {
    let nothing = Vec::<String>::new();

    assert_eq!(lost_by::<ClusterState>(&read("samples/identity-0.5.0.json")), nothing);
    let mut lost = lost_by::<ObservedState>(&read("samples/observed-0.5.0.json"));
    lost.sort();
    let expected = [
        // Only the sample has another value here than in `throttledWrites`. The release copies it from there.
        ".deniedWrites.untilPercent",
        // No rule asks any more which topics inherit a setting.
        ".tieredStorage.inheriting.log.retention.ms",
    ];
    assert_eq!(lost, expected);
    assert_eq!(
        lost_by::<Vec<PreviousCertificate>>(&read("samples/former-0.5.0.json")),
        nothing
    );
}

/// A value with every field of the schema, and if possible none with its default.
fn full_sample(schema: &Value) -> Value {
    if let Some(variants) = schema["enum"].as_array() {
        let mut variants = variants.iter().filter(|variant| !variant.is_null());
        return variants.next_back().unwrap().clone();
    }

    match schema["type"].as_str() {
        Some("object") if schema["additionalProperties"].is_object() => {
            json!({"7": full_sample(&schema["additionalProperties"])})
        }
        Some("object") => {
            let fields = schema["properties"].as_object().into_iter().flatten();
            fields.map(|(name, field)| (name.clone(), full_sample(field))).collect()
        }
        Some("array") => json!([full_sample(&schema["items"])]),
        Some("boolean") => json!(schema["default"] != true),
        Some("integer") => json!(7),
        Some("number") => json!(7.5),
        _ => json!(TEXT),
    }
}

/// This also covers `accepted.json`, which is the spec of a `ProductionKafka`.
#[test]
fn resources_with_every_field_of_the_last_release_lose_none() {
    let interface = read("interfaces/0.6.0.json");

    macro_rules! lost_by_kinds {
        ($($kind:ident),*) => {[$({
            let schema = &interface["schemas"][concat!(stringify!($kind), " v1alpha1")]["properties"];
            let stored = json!({
                "metadata": {}, "spec": full_sample(&schema["spec"]), "status": full_sample(&schema["status"]),
            });
            assert!(stored["spec"].is_object() && stored["status"].is_object());
            let parsed: $kind = typed(&stored).unwrap();
            lost(&stored, &json!(parsed), stringify!($kind))
        }),*].concat()};
    }

    let lost = lost_by_kinds!(
        KafkaBackup,
        KafkaConnect,
        KafkaConnector,
        KafkaMirror,
        KafkaRestore,
        KafkaTopic,
        KafkaUser,
        ProductionKafka
    );
    let expected = [
        // The schema doesn't say that this is like `3/3`, so the sample has a text that no release writes.
        "ProductionKafka.status.brokers",
        // The schema doesn't list the values of these, so the sample has one that no release writes.
        "ProductionKafka.status.nodes[0].phase",
        "ProductionKafka.status.nodes[0].reason",
        "ProductionKafka.status.outOfService[0].phase",
        "ProductionKafka.status.probe.failures[0].fault",
    ];
    assert_eq!(lost, expected);
}
