//! Generates a Markdown table of all fields of each kind from the definitions, like `kubectl explain --recursive`, but
//! readable without a cluster.

use crate::k8s::definitions::schema_of;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use serde_json::Value;
use std::fmt::Write as _;

const HEAD: &str = "\
# Reference of all fields

Made from the types by `productionkafka crd --reference`; `kubectl explain productionkafka.spec` says the same.
`[]` is an entry of a list, `{}` a value of a map. Fields without a default can be left out unless they are required.
Affinity, tolerations, spread constraints and selectors are [those of Kubernetes](https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/pod-v1/#scheduling).
";

const TABLE_HEAD: &str = "| field | type | default | description |\n|---|---|---|---|\n";

const KUBERNETES_FIELDS: [&str; 5] = [
    "affinity",
    "tolerations",
    "topologySpreadConstraints",
    "podSelector",
    "namespaceSelector",
];

/// The schema without the fields that the operator rejects for this kind. They stay in the CRD, because the API server
/// would otherwise drop them in silence, or reject a manifest that has their harmless value.
fn documented_schema(definition: &CustomResourceDefinition) -> Value {
    let rejected: &[&str] = match definition.spec.names.kind.as_str() {
        "KafkaConnect" => &[],
        "KafkaRestore" => &["valueFrom", "kmsKeyId"],
        _ => &["valueFrom", "uncleanLeaderElection"],
    };
    without_keys(schema_of(definition), rejected)
}

fn without_keys(value: Value, keys: &[&str]) -> Value {
    let Value::Object(fields) = value else { return value };

    let kept = fields.into_iter().filter(|(key, _)| !keys.contains(&key.as_str()));
    Value::Object(kept.map(|(key, field)| (key, without_keys(field, keys))).collect())
}

/// One page for all kinds.
pub fn markdown<'a>(definitions: impl IntoIterator<Item = &'a CustomResourceDefinition>) -> String {
    let mut text = HEAD.to_owned();
    for definition in definitions {
        let schema = documented_schema(definition);
        for part in ["spec", "status"] {
            let _ = write!(text, "\n## {} {part}\n\n{TABLE_HEAD}", definition.spec.names.kind);
            fields(property(&schema, part), "", &mut text);
        }
    }
    text
}

pub fn page_name(definition: &CustomResourceDefinition) -> String {
    format!("{}.md", definition.spec.names.kind.to_lowercase())
}

/// The page of one kind. Each field of its spec or status that has fields itself gets a heading.
pub fn page(definition: &CustomResourceDefinition) -> String {
    let schema = documented_schema(definition);
    let mut text = format!(
        "# {}\n\n<!-- `make crds` generates this page from the types in crates/api/src. -->\n\n{}\n\n\
         The [API reference](../reference.md) explains the notation.\n",
        definition.spec.names.kind,
        about(&schema)
    );

    for part in ["spec", "status"] {
        let root = property(&schema, part);
        let _ = write!(text, "\n## {part}\n\n{TABLE_HEAD}");

        let mut sections = String::new();
        for (name, field) in properties(root) {
            let mut rows = String::new();
            below(field, name, &mut rows);

            let mut label = format!("`{name}`");
            if !rows.is_empty() {
                label = format!("[{label}](#{part}{})", name.to_lowercase());
                let _ = write!(sections, "\n### {part}.{name}\n\n{TABLE_HEAD}{rows}");
            }
            text.push_str(&row(root, name, &label));
        }
        text.push_str(&sections);
    }
    text
}

fn properties(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema
        .get("properties")
        .and_then(Value::as_object)
        .into_iter()
        .flatten()
}

fn property<'a>(schema: &'a Value, name: &str) -> &'a Value {
    schema.pointer(&format!("/properties/{name}")).unwrap_or(&Value::Null)
}

/// Adds one line for each property, followed by the properties below it.
fn fields(schema: &Value, path: &str, text: &mut String) {
    for (name, field) in properties(schema) {
        let path = if path.is_empty() {
            name.clone()
        } else {
            format!("{path}.{name}")
        };
        text.push_str(&row(schema, name, &format!("`{path}`")));

        if !KUBERNETES_FIELDS.contains(&name.as_str()) {
            below(field, &path, text);
        }
    }
}

fn row(parent: &Value, name: &str, label: &str) -> String {
    let field = property(parent, name);
    let mut required = parent.get("required").and_then(Value::as_array).into_iter().flatten();

    let default = match field.get("default") {
        Some(default) => code(default),
        None if required.any(|required| required == name) => "required".to_owned(),
        None => String::new(),
    };
    format!(
        "| {label} | {} | {default} | {} |\n",
        allowed_values(field),
        about(field)
    )
}

fn below(schema: &Value, path: &str, text: &mut String) {
    fields(schema, path, text);
    if let Some(items) = schema.get("items") {
        below(items, &format!("{path}[]"), text);
    }
    if let Some(values) = schema.get("additionalProperties").filter(|values| values.is_object()) {
        below(values, &format!("{path}{{}}"), text);
    }
}

/// The allowed values: the choices of an enum, the range of a number, or the type.
fn allowed_values(schema: &Value) -> String {
    let word = |field: &str| schema.get(field).and_then(Value::as_str);
    if let Some(choices) = schema.get("enum").and_then(Value::as_array) {
        let choices = choices.iter().filter(|choice| !choice.is_null());
        return choices.map(code).collect::<Vec<_>>().join(", ");
    }

    match word("type") {
        Some("array") => format!("list of {}", schema.get("items").map_or_default(allowed_values)),
        Some("object") if schema.get("additionalProperties").is_some() => "map".to_owned(),
        Some("integer") => {
            let bound = |field: &str| schema.get(field).and_then(Value::as_f64);
            match (bound("minimum"), bound("maximum")) {
                (Some(least), Some(most)) => format!("integer {least} to {most}"),
                (Some(least), None) => format!("integer from {least}"),
                _ => "integer".to_owned(),
            }
        }
        Some(other) => other.to_owned(),
        None if schema.get("x-kubernetes-int-or-string").is_some() => "quantity".to_owned(),
        None => "any".to_owned(),
    }
}

fn code(value: &Value) -> String {
    match value {
        Value::Object(fields) if fields.len() > 2 => "see below".to_owned(),
        Value::String(text) => format!("`{text}`"),
        other => format!("`{other}`"),
    }
}

/// The description in one line.
fn about(schema: &Value) -> String {
    let text = schema.get("description").and_then(Value::as_str).unwrap_or_default();
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    line.replace('|', "\\|")
}

#[cfg(test)]
mod tests {
    use super::super::all;
    use super::*;
    use std::path::Path;

    #[test]
    fn the_pages_in_the_repository_match_the_types() {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference");
        for definition in all() {
            let written = std::fs::read_to_string(directory.join(page_name(&definition))).unwrap();
            assert!(
                written == page(&definition),
                "docs/reference isn't what the types say: run `make crds`"
            );
        }
    }

    #[test]
    fn both_forms_have_nested_fields() {
        let [cluster, ..] = all();
        for text in [page(&cluster), markdown([&cluster])] {
            for line in [
                "| `nodePools[].replicas` |",
                "| `tuning.profile` | `Balanced`, `Throughput`,",
                "| `conditions[].reason` |",
            ] {
                assert!(text.contains(line), "{line}");
            }
        }
    }
}
