//! Downloads jars of Kafka with Maven, for the programs that are compiled against them.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::build;
use crate::build::toolchains::jdk;
use crate::{exec, paths};

pub(super) fn pom() -> PathBuf {
    paths::repository().join("e2e/programs/kafka-jars/pom.xml")
}

/// Downloads an artefact of Kafka with its dependencies.
pub(super) fn download(artefact: &str, version: &str, to: &Path) -> Result<()> {
    let mut maven = Command::new("mvn");
    maven.args(["-B", "-q", "-f"]).arg(pom());
    maven.env("JAVA_HOME", jdk::home()?).args([
        format!("-Dmaven.repo.local={}", paths::cache()?.join("maven").display()),
        format!("-Dkafka.artifact={artefact}"),
        format!("-Dkafka.version={version}"),
        format!("-Dlibs.dir={}", to.display()),
    ]);

    // Two Maven processes must not write to the same local repository.
    let _lock = build::lock("maven")?;
    exec::quietly(maven.arg("prepare-package")).with_context(|| format!("download {artefact} {version}"))
}
