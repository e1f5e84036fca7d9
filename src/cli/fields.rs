//! Checks the fields of a resource against its definition, like the API server: unknown fields are rejected, and an
//! empty field gets its default.

use crate::model::similar_names::nearest;
use kube::CustomResourceExt;
use serde_json::{Map, Value};

/// Removes empty fields from the spec, and returns the fields that the definition doesn't have.
pub fn checked<K: CustomResourceExt>(resource: &mut Value) -> Vec<String> {
    let definition = serde_json::to_value(K::crd()).unwrap_or_default();
    let schema = definition.pointer("/spec/versions/0/schema/openAPIV3Schema/properties/spec");

    let mut unknown = Vec::new();
    if let (Some(schema), Some(spec)) = (schema, resource.get_mut("spec")) {
        walk(spec, schema, "spec", &mut unknown);
    }
    unknown
}

fn walk(value: &mut Value, schema: &Value, path: &str, unknown: &mut Vec<String>) {
    match value {
        Value::Object(fields) => object(fields, schema, path, unknown),
        Value::Array(items) => {
            let Some(schema) = schema.get("items") else { return };
            for (index, item) in items.iter_mut().enumerate() {
                walk(item, schema, &format!("{path}[{index}]"), unknown);
            }
        }
        Value::Number(number) => {
            if let Some(whole) = whole(number) {
                *value = whole.into();
            }
        }
        _ => {}
    }
}

/// Converts `3.0` and `3e0` to the integer 3, like `kubectl`.
fn whole(number: &serde_json::Number) -> Option<i64> {
    let float = number
        .as_f64()
        .filter(|float| number.is_f64() && float.fract() == 0.0)?;
    format!("{float:.0}").parse().ok()
}

fn object(fields: &mut Map<String, Value>, schema: &Value, path: &str, unknown: &mut Vec<String>) {
    let keeps_unknown_fields = schema.get("x-kubernetes-preserve-unknown-fields").is_some();

    if let Some(schema) = schema.get("additionalProperties") {
        for (key, value) in fields {
            walk(value, schema, &format!("{path}[{key}]"), unknown);
        }
        return;
    }

    let Some(known) = schema.get("properties").and_then(Value::as_object) else {
        return;
    };

    fields.retain(|_, value| !value.is_null());
    for (key, value) in fields {
        let path = format!("{path}.{key}");
        match known.get(key) {
            Some(schema) => walk(value, schema, &path, unknown),
            None if keeps_unknown_fields => {}
            None => unknown.push(match nearest(key, known.keys().map(String::as_str)) {
                Some(meant) => format!("{path} (is {meant} meant?)"),
                None => path,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::ProductionKafka;
    use serde_json::json;

    #[test]
    fn unknown_fields_are_reported_and_empty_ones_removed() {
        let mut resource = json!({"spec": {
            "tunning": {"profile": "Latency"},
            "tuning": null,
            "highAvailability": {"replicationFactor": 3.0},
            "nodePools": [{
                "name": "a",
                "replica": 3,
                "template": {"labels": {"any": "x"}, "affinity": {"nodeAfinity": {}}},
            }],
            "zzz": 1,
        }});

        assert_eq!(
            checked::<ProductionKafka>(&mut resource),
            [
                "spec.nodePools[0].replica (is replicas meant?)",
                "spec.nodePools[0].template.affinity.nodeAfinity (is nodeAffinity meant?)",
                "spec.tunning (is tuning meant?)",
                "spec.zzz"
            ]
        );

        assert!(resource["spec"].get("tuning").is_none());
        assert_eq!(resource["spec"]["highAvailability"]["replicationFactor"], json!(3));
    }
}
