//! Compiles small Java programs.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use super::{jdk, packages};
use crate::build::{kafka, remove};
use crate::versions::{self, DEFAULT_KAFKA, IMAGE_JAVA};
use crate::{digest, exec};

/// Compiles the Java files in `sources` against the client library of Kafka, and packs them into `jar`.
pub fn jar(sources: &Path, jar: &Path) -> Result<()> {
    packages::for_images()?;

    let work = tempfile::tempdir()?;
    let libraries = work.path().join("libs");
    let release = versions::kafka(DEFAULT_KAFKA).context("the default release is known")?;
    kafka::libraries(release, &libraries).context("fetch the libraries of Kafka")?;

    // The other jars refer to missing classes, and javac would warn about them.
    let clients = [libraries.join(format!("kafka-clients-{DEFAULT_KAFKA}.jar"))];
    jar_against(sources, &clients, jar)
}

/// Like [`jar`], with the given libraries.
pub fn jar_against(sources: &Path, libraries: &[PathBuf], jar: &Path) -> Result<()> {
    jar_with_lints(sources, libraries, "-Xlint:all", jar)
}

pub(crate) fn jar_with_lints(sources: &Path, libraries: &[PathBuf], lints: &str, jar: &Path) -> Result<()> {
    let work = tempfile::tempdir()?;
    let classes = work.path().join("classes");
    let files = digest::files(sources)?;
    let files = files.iter().filter(|path| path.extension() == Some("java".as_ref()));
    let home = jdk::home()?;

    let mut compile = Command::new(home.join("bin/javac"));
    compile.args(["--release", &IMAGE_JAVA.to_string(), lints, "-Werror", "-cp"]);
    compile.arg(std::env::join_paths(libraries)?);
    compile.arg("-d").arg(&classes).args(files);
    exec::quietly(&mut compile).context("compile Java")?;

    remove(jar)?;
    let mut pack = Command::new(home.join("bin/jar"));
    pack.arg("--create")
        .arg("--file")
        .arg(jar)
        .arg("-C")
        .arg(&classes)
        .arg(".");
    exec::quietly(&mut pack).context("pack the classes")
}
