//! The programs of `e2e/programs/neighbours`, which send the requests of a UI, a schema registry and KEDA, and OpenTofu. They need no
//! image of their own.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use super::applications;
use crate::build::cached;
use crate::build::toolchains::{go, java};
use crate::versions::DEFAULT_KAFKA;
use crate::{digest, exec, paths};

/// `docs/neighbours.md` names these versions.
const OPENTOFU_PACKAGES: [&str; 2] = ["opentofu=1.11.5", "terraform-provider-kubernetes=3.1.0"];

pub fn source() -> PathBuf {
    paths::repository().join("e2e/programs/neighbours")
}

/// An interpreter that has confluent-kafka.
pub fn python() -> Result<PathBuf> {
    Ok(applications::python_with_librdkafka()?.join("bin/python"))
}

/// A folder with `bin/tofu`, and with the Kubernetes provider in `plugins`.
pub fn opentofu() -> Result<PathBuf> {
    applications::environment(&OPENTOFU_PACKAGES)
}

/// It runs with the libraries of the Kafka image.
pub fn jar() -> Result<PathBuf> {
    let sources = source().join("java");
    let key = digest::key(&sources, &[DEFAULT_KAFKA])?;
    cached(&format!("neighbours-{key}.jar"), |jar| java::jar(&sources, jar))
}

/// The program that prints a group's lag as KEDA computes it.
pub fn keda() -> Result<PathBuf> {
    let module = source().join("keda");
    cached(&format!("keda-{}", digest::key(&module, &[])?), |program| {
        exec::quietly(
            go::command(&module)
                .args(["build", "-buildvcs=false", "-o"])
                .arg(program),
        )
    })
}

/// Runs the linters and type checkers of the programs in Python and Go.
pub fn lint() -> Result<()> {
    let linters = applications::python_linters()?.join("bin");
    let programs = source().join("python");

    let mut ruff = Command::new(linters.join("ruff"));
    exec::quietly(ruff.args(["check", "--no-cache", "."]).current_dir(&programs))?;

    let mut mypy = Command::new(linters.join("python"));
    mypy.args(["-m", "mypy", "--strict", "--cache-dir=/dev/null", "--python-executable"]);
    exec::quietly(mypy.arg(python()?).arg(".").current_dir(&programs))?;

    exec::quietly(go::command(&source().join("keda")).args(["vet", "."]))
}
