//! Builds the operator image from this checkout. It contains only a static binary and the jars for metrics.
//! `images/operator/Dockerfile` builds an image with the same content.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::json;

use super::pack::{Image, docker_archive};
use super::toolchains::{cargo, jdk, packages};
use super::{cached, remove};
use crate::{digest, exec, paths, progress, versions};

/// User and group of the process. 65532 is the usual id of an unprivileged user.
const USER: &str = "65532:65532";

/// Each process reads the binary's relocations when it starts. This shrinks them from 2.5 MB to 20 KB.
const PACKED_RELOCATIONS: &str = "link-arg=-Wl,-z,pack-relative-relocs";

/// A static binary also runs inside the Kafka image, whatever libc that has.
const STATIC: &str = "-Ctarget-feature=+crt-static";

/// Repository of the image in the charts' default values.
pub const REPOSITORY: &str = "localhost/productionkafka/operator";

/// It has the flags of a release.
pub const DOCKERFILE: &str = "images/operator/Dockerfile";

/// What the binary is compiled for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// With the profile `image`, and without paths of this computer, so that the same source gives the same bytes
    /// everywhere. Compiled dependencies are not shared with other checkouts.
    Release,
    /// Optimised, but quicker to compile than a release. For benchmarks, and for tests of the operator's memory.
    Measurement,
    /// Not optimised, so that the demo and the tests start soon.
    Suites,
}

impl Purpose {
    /// Locks the folder where Cargo compiles. Every source's binary has the same path in it.
    pub fn lock(self) -> Result<File> {
        super::lock(self.name())
    }

    /// The folder where Cargo compiles.
    fn target(self) -> Result<PathBuf> {
        match self {
            Self::Release | Self::Measurement => Ok(paths::cache()?.join(self.name())),
            Self::Suites => Ok(paths::cargo_target()),
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Release => "operator-release",
            Self::Measurement => "operator-target",
            Self::Suites => "operator-unoptimised",
        }
    }
}

/// Name of the image inside the cluster. Its tag is the crate's version, which both workspace members share.
pub fn image_name() -> String {
    format!("{REPOSITORY}:{}", env!("CARGO_PKG_VERSION"))
}

/// Variables with which Cargo compiles the profile `image` in minutes.
pub const UNOPTIMISED: [(&str, &str); 3] = [
    ("CARGO_PROFILE_IMAGE_OPT_LEVEL", "0"),
    ("CARGO_PROFILE_IMAGE_LTO", "off"),
    ("CARGO_PROFILE_IMAGE_CODEGEN_UNITS", "16"),
];

/// Builds the operator image. The archive in the checkout's `target` folder is replaced each time.
pub fn image_for(purpose: Purpose) -> Result<PathBuf> {
    let folder = paths::repository().join("target/e2e");
    let layer = folder.join("operator-image");
    // If the build is interrupted, no archive of other files may stay.
    let archive = archive();
    remove(&archive)?;
    fill_shared(&layer, &paths::repository(), purpose)?;
    docker_archive(&image_named(&image_name()), &[layer], &archive)?;
    Ok(archive)
}

/// The archive that [`image_for`] has written last.
pub fn archive() -> PathBuf {
    paths::repository().join("target/e2e/operator.tar")
}

/// The operator's binary in that image.
pub fn binary() -> PathBuf {
    paths::repository().join("target/e2e/operator-image/productionkafka")
}

/// Compiles the binary as for a release, which takes about 35 minutes. It needs less memory than [`binary`].
/// Cargo also gets `variables`.
pub fn binary_for_release(variables: &[(&str, &str)]) -> Result<PathBuf> {
    let _lock = Purpose::Release.lock()?;
    let target = Purpose::Release.target()?;
    let binary = target.join("productionkafka");
    // Another benchmark may be running it, and a running program can't be overwritten.
    remove(&binary)?;
    compile(&paths::repository(), &target, Purpose::Release, variables, &binary)?;
    Ok(binary)
}

/// The files of the checkout that the compiler reads for the binary.
pub fn inputs() -> Result<Vec<PathBuf>> {
    let purpose = Purpose::Suites;
    let target = purpose.target()?;
    let binary = tempfile::NamedTempFile::new()?;

    // Cargo writes the list with each build, also of another source. Its format is `binary: input input …`.
    let _lock = purpose.lock()?;
    compile(&paths::repository(), &target, purpose, &[], binary.path())?;
    let list = fs::read_to_string(target.join("debug/productionkafka.d")).context("read Cargo's list of inputs")?;
    let (_, inputs) = list.trim().split_once(": ").context("Cargo lists no inputs")?;

    let inputs = inputs.replace("\\ ", "\0");
    inputs
        .split(' ')
        .map(|input| fs::canonicalize(input.replace('\0', " ")).with_context(|| format!("find {input}")))
        .collect()
}

/// Starts a cluster with `start`, and builds the operator image at the same time if it has a `purpose`. On a new
/// machine both take minutes, and the cluster's images spend much of theirs on downloads. If both fail, the cluster's
/// error is returned. `after_build` is called as soon as Cargo's folder is free, whether the cluster is up or not.
pub fn image_beside(
    purpose: Option<Purpose>,
    after_build: impl FnOnce() + Send,
    start: impl FnOnce() -> Result<()>,
) -> Result<Option<PathBuf>> {
    thread::scope(|scope| {
        let building = scope.spawn(move || {
            let built = purpose.map(image_for).transpose();
            after_build();
            built
        });
        let started = start();
        let built = building
            .join()
            .unwrap_or_else(|_| bail!("building the operator image crashed"));

        started?;
        built
    })
}

/// Name and configuration of the image.
pub fn image_named(name: &str) -> Image {
    Image {
        name: name.to_owned(),
        config: json!({"User": USER, "Entrypoint": ["/productionkafka"], "Env": ["PATH=/"], "WorkingDir": "/"}),
        ..Image::default()
    }
}

/// Writes the image's files into a folder. It shares compiled dependencies with other builds for this purpose.
pub fn fill_shared(layer: &Path, source: &Path, purpose: Purpose) -> Result<()> {
    // Held until the binary is copied.
    let _lock = purpose.lock()?;
    fill(layer, source, &purpose.target()?, purpose)
}

/// A Kafka pod has 128 MiB for the binary and the jars.
const LARGEST_BINARY: u64 = 125 << 20;

/// Writes the image's files into the folder `layer`: the binary, compiled from `source` in `target`, and the jars
/// for metrics.
pub fn fill(layer: &Path, source: &Path, target: &Path, purpose: Purpose) -> Result<()> {
    remove(layer)?;
    fs::create_dir_all(layer)?;
    compile(source, target, purpose, &[], &layer.join("productionkafka"))?;
    let jar = exporter()?;
    fs::copy(&jar, layer.join("jmx_prometheus_javaagent.jar")).with_context(|| format!("copy {}", jar.display()))?;
    compile_metrics_agent(source, layer)
}

fn compile_metrics_agent(source: &Path, layer: &Path) -> Result<()> {
    // Versions up to 0.3.0 don't have it.
    let script = source.join("images/operator/metrics-agent/build.sh");
    if !script.exists() {
        return Ok(());
    }

    packages::for_maven()?;
    let mut shell = Command::new("sh");
    shell.arg(script).arg(fs::canonicalize(layer)?);
    exec::quietly(shell.env("JAVA_HOME", jdk::home()?)).context("compile the metrics agent")
}

/// Compiles the operator from `source` in the folder `target`, and copies its binary to `to`.
fn compile(source: &Path, target: &Path, purpose: Purpose, variables: &[(&str, &str)], to: &Path) -> Result<()> {
    fs::create_dir_all(target)?;
    let dockerfile = fs::read_to_string(source.join(DOCKERFILE))
        .with_context(|| format!("read {DOCKERFILE} in {}", source.display()))?;
    let profile = match purpose {
        Purpose::Release => release_profile(&fs::read_to_string(source.join("Cargo.toml"))?),
        Purpose::Measurement => "release",
        Purpose::Suites => "dev",
    };

    let mut cargo = cargo::command();
    cargo.current_dir(source).envs(variables.iter().copied());
    cargo.args([
        "rustc",
        "--quiet",
        "--locked",
        "--profile",
        profile,
        &cargo::config_flag(),
    ]);
    cargo.args(["--package", "productionkafka", "--bin", "productionkafka"]);
    cargo.arg("--target-dir").arg(target);

    if purpose == Purpose::Suites {
        // The unit tests enable it. Without it here, they would compile all that depends on tokio again.
        cargo.args(["--features", "tokio/test-util"]);
    }

    let mut output = target.to_owned();
    if purpose == Purpose::Release {
        let triple = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
        cargo.args(["--target", &triple, "--"]);
        output.push(triple);

        let places = [(source, "/source"), (target, "/target"), (&cargo_home()?, "/cargo")];
        let remap = |flag: &str| {
            places
                .map(|(path, name)| format!("{flag}={}={name}", path.display()))
                .join(" ")
        };
        cargo.env("RUSTFLAGS", format!("{STATIC} {}", remap("--remap-path-prefix")));
        cargo.env("CFLAGS", remap("-ffile-prefix-map"));
    } else {
        // This build is repeated after each change. Without LTO it takes much less time, and the binary is larger.
        cargo.env("CARGO_PROFILE_RELEASE_LTO", "off");

        // A released version is compiled once. The setting also keeps its files apart from those of the checkout.
        let is_checkout = source == paths::repository();
        cargo.env("CARGO_BUILD_INCREMENTAL", is_checkout.to_string());

        // Only the binary gets the flag. In RUSTFLAGS, it would make Cargo compile all dependencies again.
        cargo.args(["--", STATIC]);
        if purpose == Purpose::Suites {
            // As in a release.
            cargo.args(["-Cpanic=abort", "-Cstrip=symbols"]);
            // Unoptimised code has many identical functions. Only LLD, the linker for x86-64, can merge them.
            if cfg!(target_arch = "x86_64") {
                cargo.arg("-Clink-arg=-Wl,--icf=all");
            }
        }
    }
    if packs_relocations(&dockerfile) {
        cargo.args(["-C", PACKED_RELOCATIONS]);
    }

    let _step = progress::announce("compiling the operator");
    exec::run(&mut cargo).context("compile the operator")?;

    let folder = if purpose == Purpose::Suites { "debug" } else { profile };
    let binary = output.join(folder).join("productionkafka");
    let bytes = fs::copy(&binary, to).with_context(|| format!("copy {}", binary.display()))?;
    ensure!(
        bytes <= LARGEST_BINARY,
        "{} has {bytes} bytes, so it doesn't fit into the volume `tools`, and the kubelet would evict Kafka's pods",
        binary.display()
    );
    Ok(())
}

/// The Cargo profile of a tagged release. Version 0.1.0 has only `release`.
fn release_profile(manifest: &str) -> &'static str {
    if manifest.contains("[profile.image]") {
        "image"
    } else {
        "release"
    }
}

/// Whether the Dockerfile packs relocations, and this computer's glibc can read them.
fn packs_relocations(dockerfile: &str) -> bool {
    let glibc = Command::new("getconf").arg("GNU_LIBC_VERSION").output();
    dockerfile.contains(PACKED_RELOCATIONS)
        && glibc.is_ok_and(|glibc| reads_packed_relocations(&String::from_utf8_lossy(&glibc.stdout)))
}

/// A static binary with an older glibc than 2.36 would crash at its start.
fn reads_packed_relocations(glibc: &str) -> bool {
    let minor = glibc
        .trim()
        .strip_prefix("glibc 2.")
        .and_then(|minor| minor.parse::<u32>().ok());
    minor.is_some_and(|minor| minor >= 36)
}

/// Folder where Cargo keeps the sources of dependencies.
fn cargo_home() -> Result<PathBuf> {
    let home = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".cargo"));
    let given = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    given.or_else(home).context("neither CARGO_HOME nor HOME is set")
}

/// Downloads the exporter from Maven Central and checks its SHA-256 digest.
fn exporter() -> Result<PathBuf> {
    cached(&format!("jmx-exporter-{}.jar", versions::JMX_EXPORTER), |scratch| {
        packages::for_maven()?;
        let folder = tempfile::tempdir_in(scratch.parent().unwrap_or(Path::new("/tmp")))?;

        let mut maven = Command::new("mvn");
        maven
            .args([
                "-B",
                "-q",
                "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy",
            ])
            .env("JAVA_HOME", jdk::home()?);
        maven.arg(format!(
            "-Dmaven.repo.local={}",
            paths::cache()?.join("maven").display()
        ));
        maven.arg(format!(
            "-Dartifact=io.prometheus.jmx:jmx_prometheus_javaagent:{}",
            versions::JMX_EXPORTER
        ));
        maven
            .arg(format!("-DoutputDirectory={}", folder.path().display()))
            .current_dir(folder.path());

        // Two Maven processes must not write to the same local repository.
        let _lock = super::lock("maven")?;
        exec::quietly(&mut maven)?;

        let jars = digest::files(folder.path())?;
        let jar = jars.first().context("Maven copied the jar")?;
        let found = digest::file(jar)?;
        if found != versions::JMX_EXPORTER_SHA256 {
            bail!(
                "the JMX exporter has SHA-256 {found}, expected {}",
                versions::JMX_EXPORTER_SHA256
            );
        }
        fs::rename(jar, scratch).context("keep the jar")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCKERFILE: &str = include_str!("../../../../../images/operator/Dockerfile");

    #[test]
    fn relocations_are_packed_only_with_a_glibc_that_reads_them() {
        for (glibc, reads) in [
            ("glibc 2.36\n", true),
            ("glibc 2.35\n", false),
            ("glibc 2.4", false),
            ("", false),
        ] {
            assert_eq!(reads_packed_relocations(glibc), reads, "{glibc}");
        }
    }

    #[test]
    fn the_dockerfile_packs_relocations() {
        assert!(DOCKERFILE.contains(PACKED_RELOCATIONS));
    }

    #[test]
    fn a_release_is_compiled_with_the_profile_image() {
        assert_eq!(release_profile(include_str!("../../../../../Cargo.toml")), "image");
        assert_eq!(release_profile("[profile.release]"), "release");
    }
}
