//! Provisions the volumes of the local cluster: one directory for each PersistentVolume, in a folder that all nodes
//! share. A volume's size is only a number, unless its StorageClass is `bounded`. Such a volume is a tmpfs of that size.
//! With the StorageClass `ext4`, it is a file system on a loop device.
//!
//! It calls kubectl, because a Kubernetes client library would add minutes of compiling to the first start.

mod objects;
mod plan;

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, SyncSender};
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context as _, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use super::kubeconfig::kubectl_as;
use super::spec::Spec;
use super::volumes;
use crate::{build, exec};
use objects::Object;
use plan::{Action, Backing, Directory};

const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Reconciles after each change of a PVC or PersistentVolume, until the cluster ends.
pub fn run(name: &str) -> Result<()> {
    let spec = Spec::read(name)?;
    let (sender, changes) = mpsc::sync_channel(1);

    for resource in ["persistentvolumeclaims", "persistentvolumes"] {
        let mut command = kubectl(&spec)?;
        command.args(["get", resource, "--all-namespaces", "--watch", "--output=name"]);
        let sender = sender.clone();
        thread::spawn(move || {
            loop {
                if let Err(error) = watch(&mut command, &sender) {
                    eprintln!("watch {resource}: {error:#}");
                }
                thread::sleep(RETRY_INTERVAL);
            }
        });
    }

    while changes.recv().is_ok() {
        while let Err(error) = reconcile(&spec) {
            eprintln!("{error:#}");
            thread::sleep(RETRY_INTERVAL);
        }
    }
    Ok(())
}

fn kubectl(spec: &Spec) -> Result<Command> {
    kubectl_as(spec, &spec.kubeconfig("provisioner"))
}

/// Signals each line of a watch. kubectl begins with the existing objects, so nothing is missed between two watches.
fn watch(command: &mut Command, sender: &SyncSender<()>) -> Result<()> {
    let mut child = command.stdout(Stdio::piped()).spawn()?;
    let output = BufReader::new(child.stdout.take().context("the output is piped")?);

    for _ in output.lines().map_while(Result::ok) {
        // If the channel is full, a reconciliation is due anyway.
        let _ = sender.try_send(());
    }

    child.wait()?;
    Ok(())
}

/// Tries every action, and returns the first error.
fn reconcile(spec: &Spec) -> Result<()> {
    #[derive(Deserialize)]
    struct List {
        items: Vec<Object>,
    }

    let listed = exec::output(kubectl(spec)?.args(["get", "pvc,pv,sc", "--all-namespaces", "--output=json"]))?;
    let objects: List = serde_json::from_str(&listed).context("parse the list of volumes")?;

    let mut result = Ok(());
    for action in plan::actions(&objects.items, &spec.folder.join("volumes")) {
        result = result.and(apply(spec, &action));
    }
    result
}

fn apply(spec: &Spec, action: &Action<'_>) -> Result<()> {
    match action {
        Action::Create { directory, volume } => {
            prepare(directory)?;
            let create = ["create", "--validate=false", "--filename=-"];
            exec::output_with_input(kubectl(spec)?.args(create), &volume.to_string()).map(drop)
        }
        Action::Expand {
            directory,
            volume,
            namespace,
            claim,
        } => {
            prepare(directory)?;

            // The PVC's status comes last, because it says that the expansion is complete.
            let capacity = json!({"capacity": {"storage": directory.size}});
            patch(spec, &["pv", volume], &json!({"spec": capacity}))?;
            let status = ["pvc", claim, "--namespace", namespace, "--subresource=status"];
            patch(spec, &status, &json!({"status": capacity}))
        }
        Action::Delete { path, volume } => {
            if is_mounted(path) {
                exec::quietly(Command::new("umount").arg("--lazy").arg(path))?;
            }
            build::remove(path)?;
            exec::quietly(kubectl(spec)?.args(["delete", "pv", volume, "--wait=false", "--ignore-not-found"]))
        }
    }
}

fn patch(spec: &Spec, object: &[&str], patch: &Value) -> Result<()> {
    let flags = ["--type=merge", "--patch", &patch.to_string()];
    exec::quietly(kubectl(spec)?.arg("patch").args(object).args(flags))
}

/// Creates the directory if it is missing, and gives one with a file system of its own its size.
fn prepare(directory: &Directory<'_>) -> Result<()> {
    let path = &directory.path;
    fs::create_dir_all(path).with_context(|| format!("create {}", path.display()))?;
    if directory.backing == Backing::Shared {
        return Ok(());
    }

    let bytes = plan::bytes(directory.size).with_context(|| format!("{} is not a size", directory.size))?;
    if directory.backing == Backing::Ext4 {
        return if is_mounted(path) {
            Ok(())
        } else {
            volumes::mount_file_system(path, bytes)
        };
    }

    let remount = if is_mounted(path) { "remount," } else { "" };
    let options = format!("{remount}size={bytes}");
    exec::quietly(
        Command::new("mount")
            .args(["-t", "tmpfs", "-o", &options, "tmpfs"])
            .arg(path),
    )
}

fn is_mounted(path: &Path) -> bool {
    exec::succeeds(Command::new("mountpoint").arg(path))
}
