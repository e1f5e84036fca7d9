//! Starts a long-running program of the cluster, and writes its output to a file.

use std::fs::{self, File};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result};

use super::spec::Spec;
use crate::exec;

/// Starts `command` and doesn't wait for it. It ends with the cluster's namespaces.
///
/// The output goes to `log/NAME.log`. The process id inside the cluster is written to `pid/NAME`, so that a suite
/// can stop a single program.
pub fn start(spec: &Spec, name: &str, command: &mut Command) -> Result<()> {
    let log = spec.logs().join(format!("{name}.log"));
    let file = File::create(&log).with_context(|| format!("create {}", log.display()))?;

    // Most of them are Go programs. With more memory, they spend less time on garbage collection.
    command.env("GOGC", "300");
    command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
    let child = command
        .spawn()
        .with_context(|| format!("start `{}`", exec::describe(command)))?;

    let pids = spec.folder.join("pid");
    fs::create_dir_all(&pids)?;
    fs::write(pids.join(name), child.id().to_string()).with_context(|| format!("note the process of {name}"))
}
