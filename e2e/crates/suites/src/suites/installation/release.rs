//! Runs the release as its workflow does, with a registry on loopback. Then it installs what was pushed, with the commands of
//! the release notes and outside of the checkout.
//!
//! Two optimised builds take longer than a shard, so the binary is only optimised with `--full`.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, Server, documented, install, resources};
use local_cluster::build::toolchains::{debian, packages};
use local_cluster::build::{operator, pack, sources};
use local_cluster::cluster::Spec;
use local_cluster::versions::DEFAULT_KAFKA;
use local_cluster::{digest, exec, paths};
use serde_json::json;
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

pub const SUITE: Suite = Suite {
    name: "release",
    about: "a release is pushed to a registry, and installed from there",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: false,
    namespaces: &[e2e_harness::setups::readme::NAMESPACE],
    run,
    bench: None,
};

const VERSION: &str = env!("CARGO_PKG_VERSION");

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the release", "its registry runs on the nodes of the local cluster");
        return Ok(report);
    }

    packages::for_release()?;
    let work = tempfile::tempdir()?;
    let (address, _registry) = registry(context, work.path())?;
    let files = work.path().join("release");

    if report.test("release: the image and the charts are pushed", || {
        publish(context, &address, work.path())
    }) {
        report.test("release: its binary is the one that the benchmarks measure", || {
            is_measured_binary(context, &files)
        });
        report.test(
            "release: the commands of the notes install the charts, up to a record",
            || {
                let notes = fs::read_to_string(files.join("notes.md"))?;
                let commands = documented::commands(&notes, "## Install\n").join("\n");
                install_with(
                    context,
                    &files,
                    &commands.replace("helm install", "helm install --plain-http"),
                )
            },
        );
        report.test("release: install.yaml installs the operator, up to a record", || {
            install_with(context, &files, "kubectl apply --server-side -f install.yaml")
        });
    }

    // The file doesn't exist if `--only` has left out the release.
    let manifest = files.join("install.yaml");
    if manifest.exists() {
        resources::clean(context, e2e_harness::setups::readme::NAMESPACE)?;
        context.kubectl(&["delete", "--ignore-not-found", "-f", &manifest.to_string_lossy()])?;
    }

    report.test("the Dockerfile's command links a binary for arm64 that starts", arm64);
    Ok(report)
}

/// Serves one folder of images at the same loopback address in each network: that of this computer, of the control plane, and
/// of each node.
fn registry(context: &Context, work: &Path) -> Result<(String, Vec<Server>)> {
    let program = debian::program("docker-registry", "docker-registry")?;
    let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string();
    let config = work.join("registry.yaml");
    let settings = json!({"version": "0.1", "http": {"addr": address}, "storage": {"filesystem": {"rootdirectory": work.join("images")}}});
    fs::write(&config, settings.to_string())?;
    let mut places = vec![Command::new("env"), context.command(&["env"])?];
    for node in Spec::read(&context.target().name)?.node_list() {
        places.push(context.command(&["nsenter", &format!("--net=/run/netns/{}", node.name)])?);
    }
    let servers = places
        .iter_mut()
        .map(|place| Server::start(place.arg(&program).arg("serve").arg(&config)));
    Ok((address, servers.collect::<Result<_>>()?))
}

fn program() -> String {
    format!("productionkafka-linux-{}", pack::architecture())
}

fn publish(context: &Context, registry: &str, work: &Path) -> Result<()> {
    let common = format!("release --tag v{VERSION} --image-repository {registry}/Owner/productionkafka-operator");
    for step in [
        "--only-image --to built",
        "--built built --to release --push --without-advisories",
    ] {
        let mut release = Command::new(std::env::current_exe()?);
        release.envs(context.variables_for_release().iter().copied());
        exec::run(release.args(common.split(' ').chain(step.split(' '))).current_dir(work))?;
    }
    Ok(())
}

fn is_measured_binary(context: &Context, files: &Path) -> Result<()> {
    let released = digest::file(&files.join(program()))?;
    let measured = operator::binary_for_release(context.variables_for_release())?;
    ensure!(
        released == digest::file(&measured)?,
        "the benchmarks measure another binary"
    );
    Ok(())
}

fn install_with(context: &Context, files: &Path, commands: &str) -> Result<()> {
    e2e_harness::setups::readme::remove(context)?;
    let run = |commands: &str| context.sh(&format!("set -e\ncd '{}'\n{commands}", files.display()));
    run("sha256sum --check SHA256SUMS")?;
    run(commands)?;
    run("kubectl wait --for=condition=Established crd --all && kubectl apply -f dev.yaml")?;
    e2e_harness::setups::readme::tutorial(context)?;

    let image = fs::read_to_string(files.join("image.txt"))?;
    let pods = install::pods(context)?;
    let mut containers = pods.iter().flat_map(|pod| &pod.spec.containers);
    ensure!(
        containers.any(|container| container.image.contains(image.trim())),
        "the operator doesn't run {image}"
    );
    run(&format!("./{} plan dev.yaml", program())).map(drop)
}

/// The shell command of the `RUN` instruction that compiles the operator.
fn compile_command(dockerfile: &str) -> Result<String> {
    let instructions = dockerfile.replace("\\\n", "");
    let instruction = instructions
        .lines()
        .filter_map(|line| line.strip_prefix("RUN "))
        .find(|instruction| instruction.contains("cargo build"))
        .context("the Dockerfile has no RUN instruction with `cargo build`")?;

    let words: Vec<&str> = instruction
        .split_whitespace()
        .skip_while(|word| word.starts_with("--mount"))
        .collect();
    Ok(words.join(" "))
}

/// Compiles as the Dockerfile does, without Docker, and without optimisation, which would take a quarter of an hour.
fn arm64() -> Result<()> {
    let folder = paths::cache()?.join("operator-arm64");
    sources::copy(&folder)?;

    let dockerfile = fs::read_to_string(folder.join(operator::DOCKERFILE))?;
    let mut shell = Command::new("sh");
    shell
        .args(["-c", &compile_command(&dockerfile)?])
        .env("TARGETARCH", "arm64")
        .env("PROFILE", "image")
        .envs(operator::UNOPTIMISED)
        .env_remove("CARGO_TARGET_DIR");
    exec::quietly(shell.current_dir(&folder))?;

    let mut emulated = Command::new(debian::program("qemu-user-static", "qemu-aarch64-static")?);
    emulated
        .arg(folder.join("productionkafka"))
        .arg("render")
        .arg(paths::repository().join("examples/dev.yaml"));
    let rendered = exec::output(&mut emulated)?;
    ensure!(rendered.contains("kind: StatefulSet"), "it has printed {rendered}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_that_compiles_the_operator_is_found_in_the_dockerfile() {
        let dockerfile = fs::read_to_string(paths::repository().join(operator::DOCKERFILE)).unwrap();

        let command = compile_command(&dockerfile).unwrap();

        assert!(command.contains("$TARGETARCH"), "{command}");
        assert!(command.ends_with(" productionkafka"), "{command}");
        assert!(!command.contains("--mount"), "{command}");
    }
}
