//! Runs `docker build` without Docker and without a registry: with buildah, on local stand-ins for the Dockerfile's
//! base images.
//!
//! The stand-ins have this computer's Rust toolchain or JDK, and the distribution's C compiler or C library. They have
//! fewer programs than the real images, so a build that needs another one fails here first.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::operator::DOCKERFILE;
use super::pack::{Image, docker_archive};
use super::toolchains::{conda, debian, jdk, packages};
use super::{cached, remove};
use crate::{digest, exec, paths, versions};

/// The image store of one build. It is deleted with this value, together with the Dockerfile's cache mounts, so each
/// build compiles everything.
pub struct Buildah {
    folder: tempfile::TempDir,
}

impl Buildah {
    /// Installs buildah, and gives it the base images.
    pub fn start() -> Result<Self> {
        let dockerfile = fs::read_to_string(paths::repository().join(DOCKERFILE))?;
        let bases = [rust_image(&dockerfile)?, jdk_image(&dockerfile)?];
        let buildah = Self {
            folder: tempfile::tempdir_in(paths::cache()?)?,
        };
        buildah.write_scripts()?;

        for base in bases {
            let mut pull = buildah.command("pull");
            exec::quietly(pull.arg(format!("docker-archive:{}", base.display())))?;
        }
        Ok(buildah)
    }

    /// The folder with `buildah`, and with a program `docker` that knows only the command `build`.
    pub fn programs(&self) -> PathBuf {
        self.folder.path().join("bin")
    }

    fn command(&self, subcommand: &str) -> Command {
        let mut command = Command::new(self.programs().join("buildah"));
        command.arg(subcommand);
        command
    }

    fn write_scripts(&self) -> Result<()> {
        let folder = self.folder.path().display();
        // The program finds its libraries only where it was installed, so it can't move into the cache.
        let program =
            conda::unpack(&[versions::BUILDAH_PACKAGE], &self.folder.path().join("conda"))?.join("bin/buildah");
        // buildah doesn't start without this helper, although it creates no network here.
        let helpers = debian::unpacked("netavark")?.join("usr/lib/podman");

        let policy = json!({"default": [{"type": "insecureAcceptAnything"}]});
        fs::write(self.folder.path().join("policy.json"), policy.to_string())?;

        let buildah = format!(
            r#"#!/bin/sh
subcommand=$1; shift
export TMPDIR='{folder}' CONTAINERS_HELPER_BINARY_DIR='{helpers}'
exec '{program}' --root '{folder}/images' --runroot '{folder}/run' --storage-driver vfs \
  "$subcommand" --signature-policy '{folder}/policy.json' "$@"
"#,
            helpers = helpers.display(),
            program = program.display(),
        );

        // buildah's default limits may be above this computer's. The CAs are those with which it reaches crates.io.
        let docker = format!(
            r#"#!/bin/bash
[ "$1" = build ] || {{ echo "docker $*: not expected by the suite" >&2; exit 1; }}
shift
exec '{folder}/bin/buildah' build --format docker --isolation chroot --pull=never \
  --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)" --ulimit nproc=4096:4096 \
  --volume {CERTIFICATES}:{CERTIFICATES}:ro "$@"
"#
        );

        fs::create_dir_all(self.programs())?;
        for (name, text) in [("buildah", buildah), ("docker", docker)] {
            let path = self.programs().join(name);
            fs::write(&path, text)?;
            fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
        }
        Ok(())
    }
}

const CERTIFICATES: &str = "/etc/ssl/certs/ca-certificates.crt";

/// The base image of a stage, such as `rust:1.100.1-bookworm`.
fn base_of<'a>(dockerfile: &'a str, stage: &str) -> Option<&'a str> {
    let end = format!(" AS {stage}");
    let instruction = dockerfile
        .lines()
        .find_map(|line| line.strip_prefix("FROM ")?.strip_suffix(&end))?;
    instruction.split(' ').find(|word| !word.starts_with("--"))
}

fn in_checkout(program: &str, arguments: &[&str]) -> Result<String> {
    let mut command = Command::new(program);
    let printed = exec::output(command.args(arguments).current_dir(paths::repository()))?;
    Ok(printed.trim().to_owned())
}

fn jdk_image(dockerfile: &str) -> Result<PathBuf> {
    const HOME: &str = "opt/java/openjdk";
    let base = base_of(dockerfile, "jars").context("the Dockerfile has no stage jars")?;

    let entry = format!("image-jdk-{:.12}.tar", digest::hex(base.as_bytes()));
    cached(&entry, |archive| {
        println!("assembling a stand-in for {base}");
        let layer = archive.with_extension("layer");
        remove(&layer)?;
        add_packages(&layer, &["libstdc++6", "zlib1g", "busybox-static"])?;

        let mut link = Command::new(jdk::home()?.join("bin/jlink"));
        link.args([
            "--add-modules",
            "java.se,jdk.compiler,jdk.jartool,jdk.httpserver,jdk.zipfs",
            "--output",
        ]);
        exec::quietly(link.arg(layer.join(HOME)))?;

        pack_stand_in(base, &["PATH=/usr/bin", &format!("JAVA_HOME=/{HOME}")], &layer, archive)
    })
}

fn rust_image(dockerfile: &str) -> Result<PathBuf> {
    let base = base_of(dockerfile, "build").context("the Dockerfile has no stage build")?;

    let compiler = in_checkout("rustc", &["--version"])?;
    let version = compiler.split(' ').nth(1).context("the version of rustc")?;
    ensure!(
        base.starts_with(&format!("rust:{version}-")),
        "the Dockerfile compiles with {base}, but rust-toolchain.toml selects {compiler}: use one version"
    );

    let entry = format!("image-rust-{:.12}.tar", digest::hex(format!("{base} 1").as_bytes()));
    cached(&entry, |archive| {
        println!("assembling a stand-in for {base}");
        let layer = archive.with_extension("layer");
        remove(&layer)?;
        add_c_compiler(&layer)?;
        add_rust(&layer, version)?;

        let variables = [
            "PATH=/usr/local/cargo/bin:/usr/bin",
            "RUSTUP_HOME=/usr/local/rustup",
            "CARGO_HOME=/usr/local/cargo",
        ];
        pack_stand_in(base, &variables, &layer, archive)
    })
}

fn pack_stand_in(base: &str, variables: &[&str], layer: &Path, archive: &Path) -> Result<()> {
    let image = Image {
        name: format!("docker.io/library/{base}"),
        config: json!({"Env": variables}),
        modes: BTreeMap::from([("/tmp".to_owned(), 0o1777)]),
        ..Image::default()
    };
    docker_archive(&image, &[layer.to_owned()], archive)?;
    remove(layer)
}

fn add_packages(layer: &Path, names: &[&str]) -> Result<()> {
    packages::for_images()?;
    let all = debian::with_dependencies(names)?;
    debian::layer(layer, &all.iter().map(String::as_str).collect::<Vec<_>>())?;
    Ok(())
}

fn add_c_compiler(layer: &Path) -> Result<()> {
    add_packages(layer, &["gcc", "libc6-dev", "busybox-static"])?;

    // The package's installation script would create it.
    symlink("gcc", layer.join("usr/bin/cc"))?;
    Ok(())
}

/// Copies rustup and the toolchain to where the real image has them.
fn add_rust(layer: &Path, version: &str) -> Result<()> {
    let copy = |from: &Path, to: &Path| exec::quietly(Command::new("cp").arg("-RH").arg(from).arg(to));

    let programs = layer.join("usr/local/cargo/bin");
    fs::create_dir_all(&programs)?;
    let rustup = in_checkout("sh", &["-c", "command -v rustup"])?;
    copy(Path::new(&rustup), &programs)?;
    for proxy in ["cargo", "rustc"] {
        symlink("rustup", programs.join(proxy))?;
    }

    let home = layer.join("usr/local/rustup");
    let name = format!("{version}-{}-unknown-linux-gnu", std::env::consts::ARCH);
    let toolchain = home.join("toolchains").join(&name);
    fs::create_dir_all(&toolchain)?;
    let installed = in_checkout("rustc", &["--print", "sysroot"])?;
    for folder in ["bin", "lib"] {
        copy(&Path::new(&installed).join(folder), &toolchain)?;
    }

    let settings = format!("version = \"12\"\ndefault_toolchain = \"{name}\"\nprofile = \"minimal\"\n");
    fs::write(home.join("settings.toml"), settings)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dockerfile_compiles_with_the_toolchain_of_the_checkout() {
        let base = base_of(include_str!("../../../../../images/operator/Dockerfile"), "build").unwrap();
        let (version, _) = base.strip_prefix("rust:").unwrap().split_once('-').unwrap();

        let toolchain = include_str!("../../../../../rust-toolchain.toml");
        assert!(toolchain.contains(&format!("channel = \"{version}\"")), "{base}");
    }
}
