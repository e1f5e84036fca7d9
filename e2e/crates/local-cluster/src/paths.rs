//! Paths of the checkout, of the cache outside of it, and of each cluster's folder.
//!
//! This program writes nothing into the checkout except Cargo's own `target` folder.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

/// The root of the checkout that this program was built from.
pub fn repository() -> PathBuf {
    let member = Path::new(env!("CARGO_MANIFEST_DIR"));
    member.ancestors().nth(3).unwrap_or(member).to_path_buf()
}

/// The folder where Cargo compiles this checkout.
pub fn cargo_target() -> PathBuf {
    repository().join(env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()))
}

/// `$XDG_CACHE_HOME/productionkafka`, by default `~/.cache/productionkafka`.
pub fn cache() -> Result<PathBuf> {
    let base = match env::var_os("XDG_CACHE_HOME").filter(|value| !value.is_empty()) {
        Some(base) => PathBuf::from(base),
        None => PathBuf::from(env::var_os("HOME").context("neither XDG_CACHE_HOME nor HOME is set")?).join(".cache"),
    };
    Ok(base.join("productionkafka"))
}

/// Built programs and images: one entry per version and build recipe.
pub fn built() -> Result<PathBuf> {
    Ok(cache()?.join("built"))
}

/// Parent folder of all cluster folders.
pub fn clusters() -> Result<PathBuf> {
    Ok(cache()?.join("clusters"))
}

/// Folder of one cluster: its configuration, logs, and the data of etcd, containerd and volumes.
pub fn cluster(name: &str) -> Result<PathBuf> {
    Ok(clusters()?.join(name))
}

/// Path of the alert rules in Prometheus's own format.
pub fn alert_rules() -> PathBuf {
    repository().join("charts/productionkafka/rules/alerts.yaml")
}
