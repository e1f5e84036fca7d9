//! Creates JSON schemas of the operator's kinds from `crds/`, so that kubeconform finds misspelt fields in
//! examples. They don't include CEL rules, which only an API server evaluates.

use super::kubernetes_schemas;
use anyhow::{Context as _, Result, ensure};
use local_cluster::{digest, paths};
use serde_json::{Map, Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

/// Writes a schema file for each kind and version into a temporary folder.
pub fn folder() -> Result<TempDir> {
    let folder = tempfile::tempdir().context("make a folder for the schemas of our kinds")?;
    let crds = paths::repository().join("crds");

    let mut count = 0;
    for path in digest::files(&crds)? {
        let text = fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
        let definition: Value = serde_saphyr::from_str(&text).with_context(|| format!("parse {}", path.display()))?;
        count += write(folder.path(), &definition).with_context(|| format!("schemas of {}", path.display()))?;
    }

    ensure!(count > 0, "{} holds no definition", crds.display());
    Ok(folder)
}

/// Writes the schema of each version of a CRD, and returns their number.
fn write(folder: &Path, definition: &Value) -> Result<usize> {
    let text = |pointer: &str| definition.pointer(pointer).and_then(Value::as_str);
    let group = text("/spec/group").context("a group")?;
    let kind = text("/spec/names/kind").context("a kind")?;
    let versions = definition
        .pointer("/spec/versions")
        .and_then(Value::as_array)
        .context("versions")?;

    for version in versions {
        let name = version
            .get("name")
            .and_then(Value::as_str)
            .context("a version's name")?;
        let schema = version.pointer("/schema/openAPIV3Schema").context("a schema")?;
        let file = folder.join(kubernetes_schemas::file(kind, group, name));
        fs::write(&file, resource(schema).to_string()).with_context(|| format!("write {}", file.display()))?;
    }

    Ok(versions.len())
}

/// Adds the fields that every resource has, and that CRDs don't describe.
fn resource(schema: &Value) -> Value {
    let mut schema = strict(schema);
    if let Some(fields) = schema.get_mut("properties").and_then(Value::as_object_mut) {
        for (name, kind) in [("apiVersion", "string"), ("kind", "string"), ("metadata", "object")] {
            fields.insert(name.to_owned(), json!({"type": kind}));
        }
    }
    schema
}

/// Converts a structural schema to plain JSON schema: unknown fields are rejected, and `nullable` becomes a type.
fn strict(schema: &Value) -> Value {
    let Some(fields) = schema.as_object() else {
        return schema.clone();
    };
    let mut fields: Map<String, Value> = fields
        .iter()
        .map(|(name, value)| (name.clone(), inner(name, value)))
        .collect();

    let open = ["additionalProperties", "x-kubernetes-preserve-unknown-fields"];
    let allows_unknown_fields = open.iter().any(|name| fields.contains_key(*name));
    if fields.contains_key("properties") && !allows_unknown_fields {
        fields.insert("additionalProperties".to_owned(), json!(false));
    }

    if fields.get("nullable") == Some(&json!(true))
        && let Some(kind) = fields.get("type").cloned()
    {
        fields.insert("type".to_owned(), json!([kind, "null"]));
    }

    Value::Object(fields)
}

/// Converts the schemas inside a field. The names in `properties` are not keywords. `anyOf` and the like stay as
/// they are, because they only restrict the schema that contains them.
fn inner(name: &str, value: &Value) -> Value {
    match (name, value) {
        ("properties", Value::Object(properties)) => Value::Object(
            properties
                .iter()
                .map(|(name, schema)| (name.clone(), strict(schema)))
                .collect(),
        ),
        ("items" | "additionalProperties", schema) => strict(schema),
        _ => value.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_fields_are_rejected_at_every_depth() {
        let schema = json!({"properties": {
            "properties": {"type": "object", "properties": {"a": {"type": "string", "nullable": true}}},
            "list": {"items": {"properties": {}}},
            "map": {"additionalProperties": {"properties": {}}},
        }});
        let strict = resource(&schema);

        for pointer in [
            "",
            "/properties/properties",
            "/properties/list/items",
            "/properties/map/additionalProperties",
        ] {
            let place = strict.pointer(pointer).unwrap();
            assert_eq!(place["additionalProperties"], json!(false), "{pointer}");
        }

        let nullable_type = strict.pointer("/properties/properties/properties/a/type").unwrap();
        assert_eq!(nullable_type, &json!(["string", "null"]));
        assert_eq!(strict.pointer("/properties/metadata/type").unwrap(), "object");
    }

    #[test]
    fn every_crd_has_a_schema() {
        let folder = folder().unwrap();
        assert!(
            folder
                .path()
                .join("productionkafka-productionkafka.dev-v1alpha1.json")
                .exists()
        );
        let crds = digest::files(&paths::repository().join("crds")).unwrap();
        assert_eq!(digest::files(folder.path()).unwrap().len(), crds.len());
    }
}
