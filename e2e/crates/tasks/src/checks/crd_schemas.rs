//! Creates JSON schemas of the operator's kinds from `crds/`, so that kubeconform finds misspelt fields in
//! examples. They don't include CEL rules, which only an API server evaluates.

// The conversion of `productionkafka crd --schema-dir`. These checks run before the operator is compiled.
#[path = "../../../../../src/cli/crd/json_schema.rs"]
mod json_schema;

use super::kubernetes_schemas;
use anyhow::{Context as _, Result, ensure};
use local_cluster::{digest, paths};
use serde_json::Value;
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
        fs::write(&file, json_schema::resource(schema).to_string())
            .with_context(|| format!("write {}", file.display()))?;
    }

    Ok(versions.len())
}

#[cfg(test)]
mod tests {
    use super::*;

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
