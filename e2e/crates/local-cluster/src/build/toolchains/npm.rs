//! Installs npm packages into the cache, without running their scripts.

use crate::build::cached;
use crate::versions::NODE;
use crate::{digest, exec};
use anyhow::{Context as _, Result, ensure};
use std::path::PathBuf;
use std::process::Command;

/// Returns the folder that contains `node_modules`.
pub fn install(name: &str, versions: &[&str]) -> Result<PathBuf> {
    require_node()?;

    let entry = format!("{name}-{:.12}", digest::hex(versions.concat().as_bytes()));
    cached(&entry, |to| {
        let flags = ["install", "--ignore-scripts", "--no-audit", "--prefix"];
        exec::quietly(Command::new("npm").args(flags).arg(to).args(versions))
    })
}

/// The Node.js of Debian is too old for the packages, so it isn't installed.
pub fn require_node() -> Result<()> {
    let advice = format!("Node.js {NODE} or later is needed: install it from https://nodejs.org");
    let printed = exec::output(Command::new("node").args(["--print", "parseInt(process.versions.node)"]));

    let installed: u32 = printed.context(advice.clone())?.trim().parse()?;
    ensure!(installed >= NODE, "{advice} (found version {installed})");
    Ok(())
}
