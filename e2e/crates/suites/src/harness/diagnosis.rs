//! Prints the state of the cluster after a failed test: conditions, pods, events and the end of the operator's log.
//! It only reads, and skips what it can't read.

use super::{Context, RELEASE};
use anyhow::Result;
use serde_json::Value;

/// Number of lines of the operator's log to print.
const LOG_LINES: &str = "--tail=40";

/// Prints the operator's resources, pods and warnings in `namespace`, and the end of the operator's log.
pub fn print(context: &Context, namespace: &str, operator_namespace: &str) {
    println!("  ---- state of {namespace}");
    let list = kinds(context).and_then(|kinds| context.kubectl_json(&["-n", namespace, "get", &kinds]));
    if let Ok(list) = list {
        for item in items(&list) {
            println!("  {}", summary(item));
        }
    }

    for pod_namespace in [namespace, operator_namespace] {
        show(context, &["-n", pod_namespace, "get", "pods", "-o", "wide"]);
    }

    let warnings = [
        "-n",
        namespace,
        "get",
        "events",
        "--field-selector=type=Warning",
        "--sort-by=.lastTimestamp",
    ];
    show(context, &warnings);

    println!("  ---- last lines of the operator");
    let deployment = format!("deployment/{RELEASE}");
    show(context, &["-n", operator_namespace, "logs", &deployment, LOG_LINES]);
    println!("  ----");
}

fn show(context: &Context, arguments: &[&str]) {
    if let Ok(text) = context.kubectl(arguments) {
        let lines: Vec<&str> = text.lines().collect();
        for line in lines.get(lines.len().saturating_sub(40)..).unwrap_or_default() {
            println!("  {line}");
        }
    }
}

/// The items of a Kubernetes list. Empty if there are none.
pub fn items(list: &Value) -> &[Value] {
    list.pointer("/items")
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}

/// Kind, name, conditions and next action of a resource on one line.
pub fn summary(resource: &Value) -> String {
    let text = |pointer: &str| {
        resource
            .pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or("-")
            .to_owned()
    };

    let conditions: Vec<String> = resource
        .pointer("/status/conditions")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .map(|condition| {
            let field = |name: &str| condition.get(name).and_then(Value::as_str).unwrap_or("-").to_owned();
            format!(
                "{}={} {} ({})",
                field("type"),
                field("status"),
                field("reason"),
                field("message")
            )
        })
        .collect();

    format!(
        "{} {}: {}; next: {}",
        text("/kind"),
        text("/metadata/name"),
        conditions.join("; "),
        text("/status/nextAction")
    )
}

/// The condition `kind` of a resource, if its status is up to date with the spec.
pub fn condition<'a>(resource: &'a Value, kind: &str) -> Option<&'a Value> {
    let generation = resource.pointer("/metadata/generation");
    if resource.pointer("/status/observedGeneration") != generation {
        return None;
    }

    let conditions = resource.pointer("/status/conditions").and_then(Value::as_array)?;
    conditions
        .iter()
        .find(|condition| condition.get("type") == Some(&kind.into()))
}

/// Whether the condition `kind` is True and up to date with the spec.
pub fn holds(resource: &Value, kind: &str) -> bool {
    condition(resource, kind).is_some_and(|condition| condition.get("status") == Some(&"True".into()))
}

/// The operator's kinds that the API server knows, as kubectl takes them. Empty without CRDs. A released operator may
/// have fewer kinds.
pub fn kinds(context: &Context) -> Result<String> {
    let names = context.kubectl(&["api-resources", "--api-group=productionkafka.dev", "-o", "name"])?;
    Ok(names.split_whitespace().collect::<Vec<_>>().join(","))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_condition_of_an_older_generation_is_ignored() {
        let resource = |observed: i64| {
            json!({"metadata": {"generation": 2}, "status": {"observedGeneration": observed,
                "conditions": [{"type": "Ready", "status": "True"}, {"type": "Stalled", "status": "False"}]}})
        };

        assert!(holds(&resource(2), "Ready"));
        assert!(!holds(&resource(1), "Ready"));
        assert!(!holds(&resource(2), "Stalled"));
        assert!(!holds(&json!({}), "Ready"));
    }
}
