//! Writes a kubeconfig file for each program that connects to the API server.
//!
//! Outside of the cluster, the API server's address may belong to somebody else. So the files name their certificates by
//! a path that only exists inside. Elsewhere, a client fails while it reads them, before it opens a connection.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};
use serde_json::json;

use super::pki;
use super::spec::Spec;

/// URL of the API server.
fn server(spec: &Spec) -> Result<String> {
    Ok(format!(
        "https://{}",
        SocketAddr::new(spec.addresses().control.parse()?, 6443)
    ))
}

/// kubectl as the administrator, for processes inside the cluster's namespaces.
pub fn kubectl(spec: &Spec) -> Result<Command> {
    kubectl_as(spec, &spec.admin_kubeconfig())
}

/// Like [`kubectl`], as the user of a kubeconfig file.
pub fn kubectl_as(spec: &Spec, kubeconfig: &Path) -> Result<Command> {
    let mut kubectl = Command::new(spec.program("kubectl")?);
    kubectl
        .arg(format!("--kubeconfig={}", kubeconfig.display()))
        .env("HOME", &spec.folder);
    Ok(kubectl)
}

/// Writes a kubeconfig file for every identity. The files are JSON, which is valid YAML and needs no care with
/// quoting. It must run inside the cluster's namespaces, where `/run` is private.
pub fn write(spec: &Spec) -> Result<()> {
    let inside = format!("/run/only-inside-cluster-{}", spec.name);
    symlink(spec.certificates(), &inside).with_context(|| format!("create {inside}"))?;

    for identity in pki::identities(spec) {
        let certificate = format!("{inside}/{}.crt", identity.file);
        let key = format!("{inside}/{}.key", identity.file);
        let config = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "local",
            "clusters": [{"name": "local", "cluster": {
                "server": server(spec)?, "certificate-authority": format!("{inside}/ca.crt")}}],
            "users": [{"name": identity.file, "user": {"client-certificate": certificate, "client-key": key}}],
            "contexts": [{"name": "local", "context": {"cluster": "local", "user": identity.file}}],
        });

        let path = spec.kubeconfig(&identity.file);
        fs::write(&path, serde_json::to_vec_pretty(&config)?).with_context(|| format!("write {}", path.display()))?;
    }
    Ok(())
}
