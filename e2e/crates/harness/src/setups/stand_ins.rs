//! A computer with Docker and kind, as far as README.md and the demo use them. The local cluster stands in for kind's.
//!
//! Commands run outside of the cluster's network, where a build can download crates. Only kubectl and Helm enter it.

use crate::Context;
use anyhow::{Context as _, Result};
use local_cluster::build::buildah::Buildah;
use local_cluster::build::operator;
use local_cluster::exec;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

const CLUSTER: &str = "productionkafka-demo";
const UNEXPECTED: &str = r#"*) echo "$0 $*: not expected by the suite" >&2; exit 1;;"#;

#[derive(Clone, Copy)]
pub enum Image<'a> {
    /// The local cluster has it already. The stand-ins only check that the commands name the image that the chart installs.
    Loaded,
    BuiltBy(&'a Buildah),
}

pub struct StandIns {
    folder: TempDir,
}

impl StandIns {
    pub fn new(context: &Context, image: Image<'_>) -> Result<Self> {
        let stand_ins = Self {
            folder: tempfile::tempdir().context("a folder for scripts")?,
        };
        let folder = stand_ins.folder.path().display();
        let runner = format!(
            "'{}' --name {}",
            std::env::current_exe()?.display(),
            context.target().name
        );

        // Without a current context, a command that doesn't name one fails.
        context.sh(&format!(
            "set -e
             kubectl config view --raw > {folder}/kubeconfig
             export KUBECONFIG={folder}/kubeconfig
             kubectl config rename-context \"$(kubectl config current-context)\" kind-{CLUSTER}
             kubectl config unset current-context"
        ))?;
        for program in ["kubectl", "helm"] {
            let line = format!(r#"exec {runner} sh -- env KUBECONFIG={folder}/kubeconfig {program} "$@""#);
            stand_ins.write(program, &line)?;
        }

        stand_ins.write("docker", &docker(image))?;
        stand_ins.write("kind", &kind(image, &runner))?;
        Ok(stand_ins)
    }

    fn write(&self, program: &str, script: &str) -> Result<()> {
        let path = self.folder.path().join(program);
        fs::write(&path, format!("#!/bin/sh\n{script}\n"))?;
        Ok(fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?)
    }

    /// The shell reads the commands from its standard input. Returns what they have printed.
    pub fn type_into(&self, shell: &str, checkout: &Path, commands: &str) -> Result<String> {
        let folder = self.folder.path().display();
        fs::write(self.folder.path().join("typed"), commands)?;

        let line = format!("PATH={folder}:$PATH {shell} < {folder}/typed");
        exec::output(Command::new("sh").args(["-c", &line]).current_dir(checkout))
    }
}

fn docker(image: Image<'_>) -> String {
    let name = operator::image_name();
    let build = match image {
        Image::Loaded => r#"test -f "$3""#.to_owned(),
        Image::BuiltBy(buildah) => format!(r#"exec '{}/docker' "$@" </dev/null"#, buildah.programs().display()),
    };

    format!(
        r#"case "$*" in
           version | 'buildx version') ;;
           'build -f images/operator/Dockerfile -t {name} .') {build};;
           {UNEXPECTED}
           esac"#
    )
}

fn kind(image: Image<'_>, runner: &str) -> String {
    let name = operator::image_name();
    let load = match image {
        Image::Loaded => String::new(),
        Image::BuiltBy(buildah) => format!(
            r#"'{}/buildah' push "$3" "docker-archive:$0.tar:$3" && {runner} load "$0.tar""#,
            buildah.programs().display()
        ),
    };

    format!(
        r#"case "$*" in
           version) echo 'kind v0.28.0 go1.24.2 linux/amd64';;
           'get clusters') cat "$0.clusters" 2>/dev/null;;
           'create cluster --name {CLUSTER}') set -C; echo "$4" > "$0.clusters";;
           'load docker-image {name} --name {CLUSTER}') {load};;
           {UNEXPECTED}
           esac"#
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::paths;

    #[test]
    fn only_the_image_of_the_chart_is_accepted() {
        let accepts = |script: &str, arguments: &str| {
            let mut shell = Command::new("sh");
            shell.args(["-c", script, "stand-in"]).args(arguments.split(' '));
            exec::succeeds(shell.current_dir(paths::repository()))
        };
        let image = operator::image_name();

        for (script, arguments) in [
            (
                docker(Image::Loaded),
                format!("build -f images/operator/Dockerfile -t {image} ."),
            ),
            (
                kind(Image::Loaded, ""),
                format!("load docker-image {image} --name {CLUSTER}"),
            ),
        ] {
            assert!(accepts(&script, &arguments), "{arguments}");
            assert!(!accepts(&script, &arguments.replace("/operator:", "/other:")));
            assert!(!accepts(&script, "delete cluster"));
        }
    }
}
