//! Runs commands inside a running cluster: in its network, mount and process namespaces, with KUBECONFIG and PATH
//! set.

use std::env;
use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use anyhow::{Context as _, Result, bail};

use super::spec::Spec;
use super::state::State;
use crate::paths;

/// Whether the cluster is running and its start is complete.
pub fn is_up(name: &str) -> Result<bool> {
    let folder = paths::cluster(name)?;
    Ok(folder.join("ready").exists() && State::read(&folder).is_some_and(|state| state.is_alive()))
}

/// A command inside the cluster `name`, in the caller's working directory.
pub fn command(name: &str, words: &[String]) -> Result<Command> {
    if !is_up(name)? {
        bail!("cluster {name} is not up: start it with `cargo e2e --name {name} up`");
    }

    let spec = Spec::read(name)?;
    let state = State::read(&spec.folder).context("read the cluster's state")?;
    let inner = state.inner().context("find the cluster's first process")?;

    let mut command = Command::new("nsenter");
    command
        .arg(format!("--target={}", inner.pid))
        .args(["--net", "--mount", "--pid", "--"]);
    // `nsenter` forks. `setpriv` makes the command inside end when `nsenter` is killed.
    command
        .args(["setpriv", "--pdeathsig", "TERM", "env", "-C"])
        .arg(env::current_dir()?);
    command
        .args(words)
        .env("KUBECONFIG", spec.admin_kubeconfig())
        // All local clusters have the same address, so kubectl and Helm would share their cache of API resources.
        .env("KUBECACHEDIR", spec.folder.join("kubectl-cache"))
        // kubectl then ends before its first garbage collection.
        .env("GOGC", "800")
        .env("PATH", path(&spec)?);
    Ok(command)
}

/// Replaces this process by the command, so that the caller gets its exit status and signals.
pub fn replace(mut command: Command) -> Result<()> {
    Err(command.exec()).with_context(|| format!("start `{}`", crate::exec::describe(&command)))
}

/// PATH with the cluster's programs first, so that `kubectl` has the cluster's version.
fn path(spec: &Spec) -> Result<OsString> {
    let existing = env::var_os("PATH").unwrap_or_default();
    let all = spec.program_folders.iter().cloned().chain(env::split_paths(&existing));
    env::join_paths(all).context("put the cluster's programs on PATH")
}
