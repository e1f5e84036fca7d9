//! The fields in which a cluster's spec differs from the one in Kubernetes.

use super::lasting_edits;
use super::report::shortened;
use crate::error::ReconcileError;
use crate::k8s::request::bounded;
use kube::Api;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::text::changed_fields::{self, ChangedField};
use serde::Serialize;
use serde_json::Value;

/// People sometimes put secrets there, and a plan ends up in the log of a pipeline.
const HIDDEN_VALUES: [&str; 2] = [".env", "tieredStorage"];

/// One line for each field.
#[derive(Default)]
pub struct SpecChanges {
    pub fields: Vec<String>,
    /// What a revert doesn't undo.
    pub lasting: Vec<String>,
    /// The version changes, or when its feature levels rise.
    pub affects_upgrade: bool,
}

/// A new cluster has none.
pub async fn of(client: &kube::Client, wanted: &ProductionKafka) -> Result<SpecChanges, ReconcileError> {
    let ClusterKey { namespace, name } = ClusterKey::of(wanted);
    let api: Api<ProductionKafka> = Api::namespaced(client.clone(), &namespace);
    let Some(live) = bounded("get", "ProductionKafka", &namespace, &name, api.get_opt(&name)).await? else {
        return Ok(SpecChanges::default());
    };

    Ok(SpecChanges {
        fields: changes_between(&live.spec, &wanted.spec),
        lasting: lasting_edits::between(&live.spec, &wanted.spec),
        affects_upgrade: live.spec.version != wanted.spec.version || live.spec.upgrade != wanted.spec.upgrade,
    })
}

fn changes_between<S: Serialize>(old: &S, new: &S) -> Vec<String> {
    changed_fields::between_specs(old, new).iter().map(line).collect()
}

fn line(field: &ChangedField) -> String {
    let ChangedField { path, old, new } = field;
    if field.is_item() {
        return format!("{path} is {}", if old.is_null() { "added" } else { "removed" });
    }
    if HIDDEN_VALUES.iter().any(|hidden| path.contains(hidden)) {
        return format!("{path} changes");
    }
    format!("{path}: {} → {}", text(old), text(new))
}

fn text(value: &Value) -> String {
    match value {
        Value::Null => "(not set)".to_owned(),
        Value::String(text) => shortened(text),
        other => shortened(&other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn each_changed_field_has_one_line_and_no_variable_shows_its_value() {
        let pool = |replicas: u8, token: &str| json!({"name": "a", "replicas": replicas, "template": {"env": [{"name": "T", "value": token}]}});
        let old = json!({"nodePools": [pool(3, "first")], "listeners": [{"name": "old", "port": 1}]});
        let new = json!({"nodePools": [pool(4, "second")], "listeners": [{"name": "new", "port": 1}], "logging": {"format": "Json"}});

        assert_eq!(
            changes_between(&old, &new),
            [
                "spec.listeners[new] is added",
                "spec.listeners[old] is removed",
                "spec.logging.format: (not set) → Json",
                "spec.nodePools[a].replicas: 3 → 4",
                "spec.nodePools[a].template.env[T].value changes",
            ]
        );
    }
}
