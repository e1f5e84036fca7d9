//! Finds the fields that a server-side apply would remove: those that `managedFields` lists as the operator's and that
//! the desired object doesn't contain. Pure.

use serde_json::{Map, Value};

/// Paths of the fields that `manager` has applied to `live` and that aren't in `wanted`.
pub(crate) fn removed(live: &Value, wanted: &Value, manager: &str) -> Vec<String> {
    let entries = live.pointer("/metadata/managedFields").and_then(Value::as_array);
    let is_ours = |entry: &&Value| {
        let says = |field: &str, value: &str| entry.get(field).and_then(Value::as_str) == Some(value);
        says("manager", manager) && says("operation", "Apply") && entry.get("subresource").is_none()
    };
    let owned = entries.into_iter().flatten().filter(is_ours);
    let owned = owned.filter_map(|entry| entry.get("fieldsV1")?.as_object());

    let mut found = Vec::new();
    for fields in owned {
        collect_removed_fields(fields, Some(live), wanted, "", &mut found);
    }
    found
}

/// Keys of `fieldsV1`: `f:name` is a field, and `k:{…}` is a list item with these key fields. `.` and `v:…` don't
/// belong to a path and are skipped.
fn collect_removed_fields(
    fields: &Map<String, Value>,
    live: Option<&Value>,
    wanted: &Value,
    path: &str,
    found: &mut Vec<String>,
) {
    for (step, below) in fields {
        let (current, next, path) = if let Some(name) = step.strip_prefix("f:") {
            let path = if path.is_empty() {
                name.to_owned()
            } else {
                format!("{path}.{name}")
            };
            let current = live.and_then(|live| live.get(name));
            if current.is_some_and(|value| is_default(name, value)) {
                continue;
            }
            (current, wanted.get(name), path)
        } else if let Some(keys) = step.strip_prefix("k:") {
            let Ok(Value::Object(keys)) = serde_json::from_str(keys) else {
                continue;
            };
            let current = live.and_then(|live| item(live, &keys));
            (current, item(wanted, &keys), format!("{path}[{}]", label(&keys)))
        } else {
            continue;
        };

        match (next, below.as_object()) {
            (None, _) => found.push(path),
            (Some(next), Some(below)) => collect_removed_fields(below, current, next, &path, found),
            _ => {}
        }
    }
}

/// Whether the API server sets this value again. The operator owns such fields once it has applied a live pod template,
/// which it does while a node waits for its restart.
fn is_default(field: &str, value: &Value) -> bool {
    match field {
        "successThreshold" | "timeoutSeconds" => *value == 1,
        "failureThreshold" => *value == 3,
        "periodSeconds" => *value == 10,
        "defaultMode" => *value == 0o644,
        "dnsPolicy" => *value == "ClusterFirst",
        "restartPolicy" => *value == "Always",
        "schedulerName" => *value == "default-scheduler",
        "terminationMessagePath" => *value == "/dev/termination-log",
        "resources" | "securityContext" => value.as_object().is_some_and(Map::is_empty),
        // A copy of `serviceAccountName`.
        "serviceAccount" => true,
        _ => false,
    }
}

/// Finds the list item with these keys. A key that the item doesn't contain matches, since the API server sets its
/// default.
fn item<'a>(list: &'a Value, keys: &Map<String, Value>) -> Option<&'a Value> {
    let has_keys = |item: &&Value| {
        let same = |(key, value): (&String, &Value)| item.get(key).is_none_or(|own| own == value);
        keys.iter().all(same)
    };
    list.as_array()?.iter().find(has_keys)
}

fn label(keys: &Map<String, Value>) -> String {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    keys.values().map(text).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_default_of_the_api_server_is_not_removed() {
        let owned = json!({"f:containers": {"k:{\"name\":\"kafka\"}": {
            "f:readinessProbe": {"f:successThreshold": {}, "f:periodSeconds": {}},
        }}});
        let live = json!({
            "metadata": {"managedFields": [{"manager": "productionkafka", "operation": "Apply", "fieldsV1": owned}]},
            "containers": [{"name": "kafka", "readinessProbe": {"successThreshold": 1, "periodSeconds": 5}}],
        });
        let wanted = json!({"containers": [{"name": "kafka", "readinessProbe": {}}]});

        assert_eq!(
            removed(&live, &wanted, "productionkafka"),
            ["containers[kafka].readinessProbe.periodSeconds"]
        );
    }

    #[test]
    fn fields_that_the_operator_applied_and_does_not_want_are_removed() {
        let owned = json!({
            "f:metadata": {"f:labels": {"f:a": {}, "f:b": {}}},
            "f:spec": {
                "f:containers": {"k:{\"name\":\"kafka\"}": {".": {}, "f:name": {}, "f:image": {}, "f:ports":
                    {"k:{\"containerPort\":9092,\"protocol\":\"TCP\"}": {"f:containerPort": {}}}}},
                "f:tolerations": {},
            },
        });
        let live = json!({"metadata": {"managedFields": [
            {"manager": "productionkafka", "operation": "Apply", "fieldsV1": owned},
            {"manager": "productionkafka", "operation": "Apply", "subresource": "status", "fieldsV1": {"f:status": {}}},
            {"manager": "kubectl", "operation": "Apply", "fieldsV1": {"f:data": {}}},
        ]}});

        let whole = json!({
            "metadata": {"labels": {"a": "1", "b": "2"}},
            "spec": {
                "containers": [{"name": "kafka", "image": "i", "ports": [{"containerPort": 9092}]}],
                "tolerations": [],
            },
        });
        assert_eq!(removed(&live, &whole, "productionkafka"), Vec::<String>::new());

        let less = json!({
            "metadata": {"labels": {"a": "1"}},
            "spec": {"containers": [{"name": "kafka", "image": "i", "ports": []}]},
        });
        assert_eq!(
            removed(&live, &less, "productionkafka"),
            [
                "metadata.labels.b",
                "spec.containers[kafka].ports[9092,TCP]",
                "spec.tolerations"
            ]
        );
    }
}
