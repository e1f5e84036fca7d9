//! Checks the dashboards without a cluster. Prometheus answers their queries from prepared histories, and Grafana's
//! library computes the text and colour of each tile. The situations are in `e2e/programs/dashboards`.

use anyhow::{Context as _, Result};
use local_cluster::build::cached;
use local_cluster::build::toolchains::npm;
use local_cluster::{digest, exec, paths};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// Checks that no tile is green without current data, and that no panel mixes up clusters.
pub fn judged(prometheus: &Path, promtool: &Path) -> Result<()> {
    let folder = workspace()?;

    let dashboards = paths::repository().join("charts/productionkafka/dashboards");
    let mut check = Command::new("node");
    check.arg(folder.path().join("main.ts"));
    exec::quietly(check.arg(dashboards).arg(prometheus).arg(promtool))
}

/// Runs the type checker and the linter on the program.
pub fn lints() -> Result<()> {
    let folder = workspace()?;

    run(folder.path(), "tsc", "--project .")?;
    run(folder.path(), "oxlint", "--deny-warnings --ignore-pattern node_modules")
}

fn sources() -> PathBuf {
    paths::repository().join("e2e/programs/dashboards")
}

/// A copy of the program beside its libraries, so that nothing is installed into the checkout.
fn workspace() -> Result<TempDir> {
    let folder = tempfile::tempdir().context("create a folder for the check of the dashboards")?;
    copy_sources(folder.path())?;

    let libraries = libraries()?;
    symlink(&libraries, folder.path().join("node_modules")).with_context(|| format!("link {}", libraries.display()))?;
    Ok(folder)
}

/// Installs the locked npm packages into the cache, without running their scripts.
fn libraries() -> Result<PathBuf> {
    npm::require_node()?;

    let lock = digest::file(&sources().join("package-lock.json"))?;
    let entry = cached(&format!("dashboards-{lock:.12}"), |to| {
        copy_sources(to)?;

        let flags = ["ci", "--ignore-scripts", "--no-audit"];
        exec::quietly(Command::new("npm").args(flags).current_dir(to))
    })?;
    Ok(entry.join("node_modules"))
}

fn copy_sources(to: &Path) -> Result<()> {
    fs::create_dir_all(to).with_context(|| format!("create {}", to.display()))?;

    for entry in fs::read_dir(sources()).context("list the sources of the check of the dashboards")? {
        let entry = entry?;
        let path = entry.path();
        if path.is_file() {
            fs::copy(&path, to.join(entry.file_name())).with_context(|| format!("copy {}", path.display()))?;
        }
    }
    Ok(())
}

fn run(folder: &Path, program: &str, flags: &str) -> Result<()> {
    let mut command = Command::new(folder.join("node_modules/.bin").join(program));
    exec::quietly(command.args(flags.split(' ')).current_dir(folder))
}
