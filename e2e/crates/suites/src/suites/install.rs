//! Installs as a new user does, from nothing but the checkout: the image from the unchanged Dockerfile, the operator with
//! the commands of README.md, and the command line with `cargo install --git`.
//!
//! buildah stands in for Docker, and the local cluster for kind.

use super::readme::{self, NAMESPACE};
use crate::harness::suite::Suite;
use crate::harness::{Context, Report, diagnosis, install};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::buildah::Buildah;
use local_cluster::build::{from_git, operator};
use local_cluster::cluster::containerd;
use local_cluster::versions::DEFAULT_KAFKA;
use local_cluster::{exec, paths};
use std::process::Command;
use std::time::Instant;

pub const SUITE: Suite = Suite {
    name: "install",
    about: "the Dockerfile's image and `cargo install --git`, up to a record and a status",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: false,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the installation", "it replaces an image of the local cluster");
        return Ok(report);
    }

    readme::remove(context)?;
    let is_built = report.setup("the README's docker build creates the image", || build(context));
    let is_running = is_built
        && report.test("with that image, the README and the tutorial lead to a record", || {
            readme::install_and_use(context)
        });
    if is_running {
        report.test("the program of cargo install --git shows the status", || {
            status_from_git(context)
        });
    }

    if !report.failed.is_empty() {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
    }
    readme::remove(context)?;

    // The image of the other suites has the same name.
    if operator::archive().exists() {
        containerd::load(&context.target().name, &operator::archive())?;
    }
    Ok(report)
}

/// Runs the README's command outside of the cluster's network, because it downloads crates, and loads the image.
fn build(context: &Context) -> Result<()> {
    let script = readme::script()?;
    let line = script
        .lines()
        .find(|line| line.starts_with("docker build "))
        .context("README.md has no docker build")?;

    let buildah = Buildah::start()?;
    let started = Instant::now();
    let mut shell = Command::new("sh");
    shell.current_dir(paths::repository());
    exec::run(shell.args(["-c", &format!("PATH='{}':$PATH; {line}", buildah.programs().display())]))?;
    println!("          docker build has taken {:.0?}", started.elapsed());

    containerd::load(&context.target().name, &buildah.save(&operator::image_name())?)
}

fn status_from_git(context: &Context) -> Result<()> {
    let root = tempfile::tempdir()?;
    let program = from_git::install(root.path())?;

    // A volume is a folder of this computer. If its disk is nearly full, the status has a warning and the exit code 3.
    let command = format!(
        "cd / && '{}' status dev -n {NAMESPACE} || [ $? = 3 ]",
        program.display()
    );
    let status = context.sh(&command)?;
    println!("{status}");
    ensure!(
        status.contains("1/1 brokers"),
        "the status doesn't show the running broker"
    );
    Ok(())
}
