//! Installs the npm packages that drive a browser and that check JavaScript.

use super::{cached, packages};
use crate::{digest, exec, paths, versions};
use anyhow::Result;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A folder with `node_modules`, and with copies of the project's scripts, which find their imports there.
pub fn scripts() -> Result<PathBuf> {
    packages::for_npm()?;
    let install = |to: &Path| {
        exec::quietly(
            Command::new("npm")
                .args(["install", "--ignore-scripts", "--no-audit", "--prefix"])
                .arg(to)
                .args(versions::BROWSER_TOOLS),
        )
    };
    let folder = cached(
        &format!(
            "browser-{:.12}",
            digest::hex(versions::BROWSER_TOOLS.concat().as_bytes())
        ),
        install,
    )?;
    for (from, name) in [("e2e/browser", "visit.mjs"), ("src/overview/page", "page.js")] {
        std::fs::copy(paths::repository().join(from).join(name), folder.join(name))?;
    }
    Ok(folder)
}
