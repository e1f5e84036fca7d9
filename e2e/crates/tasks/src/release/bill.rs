//! Writes the bill of materials of the operator image in `CycloneDX` format.

use anyhow::{Context as _, Result, ensure};
use local_cluster::build::{crates, pack, sources};
use local_cluster::{exec, versions};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

/// Writes `sbom.cdx.json` into `to`. It lists every crate in the binary, and the JMX exporter's jar.
pub fn write(work: &Path, to: &Path) -> Result<()> {
    let source = work.join("source");
    sources::copy(&source)?;

    let cyclonedx = crates::program("cargo-cyclonedx", versions::CYCLONEDX)?;
    let mut command = Command::new(cyclonedx);
    command.args([
        "cyclonedx",
        "--format",
        "json",
        "--spec-version",
        "1.5",
        "--override-filename",
        "bill",
    ]);
    command.args(["--target", &format!("{}-unknown-linux-gnu", std::env::consts::ARCH)]);
    command.arg("--manifest-path").arg(source.join("Cargo.toml"));
    command.env("SOURCE_DATE_EPOCH", pack::EPOCH.to_string());
    exec::quietly(&mut command)?;

    let text = fs::read_to_string(source.join("bill.json")).context("the bill of materials")?;
    let mut bill: Value = serde_json::from_str(&text.replace(&source.display().to_string(), "/source"))?;
    let components = bill
        .get_mut("components")
        .and_then(Value::as_array_mut)
        .context("components")?;
    components.push(exporter());
    println!("sbom.cdx.json: {} components", components.len());
    ensure!(components.len() > 50, "too few to be all");

    // The serial number is random, and the file must be reproducible.
    if let Some(fields) = bill.as_object_mut() {
        fields.remove("serialNumber");
    }
    fs::write(to.join("sbom.cdx.json"), serde_json::to_vec_pretty(&bill)?).context("write sbom.cdx.json")
}

fn exporter() -> Value {
    let version = versions::JMX_EXPORTER;
    json!({
        "type": "library", "group": "io.prometheus.jmx", "name": "jmx_prometheus_javaagent", "version": version,
        "bom-ref": format!("pkg:maven/io.prometheus.jmx/jmx_prometheus_javaagent@{version}"),
        "purl": format!("pkg:maven/io.prometheus.jmx/jmx_prometheus_javaagent@{version}"),
        "hashes": [{"alg": "SHA-256", "content": versions::JMX_EXPORTER_SHA256}],
        "licenses": [{"license": {"id": "Apache-2.0"}}],
    })
}
