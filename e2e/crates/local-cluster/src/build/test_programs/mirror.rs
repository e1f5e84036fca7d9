//! The program that tests and measures mirrors and backups on real Kafka, and the releases of Kafka that it starts.
//! The packages in `e2e/programs/mirror` are compiled against the libraries of the default release.

use std::path::{Path, PathBuf};

use anyhow::Result;

use super::kafka_jars;
use crate::build::cached;
use crate::build::toolchains::{java, packages};
use crate::versions::{DEFAULT_KAFKA, MIRROR_MAKER, OLD_SOURCES};
use crate::{digest, paths};

const BROKER: &str = "kafka_2.13";

/// Beginnings of the names of the jars that the program imports from.
const IMPORTED: [&str; 4] = [
    "kafka-clients-",
    "jackson-annotations-",
    "jackson-core-",
    "jackson-databind-",
];

/// Folder, Maven artefact and version of each set of jars.
const SETS: [(&str, &str, &str); 5] = [
    ("tools", "kafka-tools", DEFAULT_KAFKA),
    ("kafka", BROKER, DEFAULT_KAFKA),
    ("2.8", BROKER, OLD_SOURCES[0]),
    ("3.9", BROKER, OLD_SOURCES[1]),
    ("mirror-maker", "connect-mirror", MIRROR_MAKER),
];

pub struct Program {
    pub class_path: String,
    /// Has a folder of jars for each release.
    pub libraries: PathBuf,
}

fn source() -> PathBuf {
    paths::repository().join("e2e/programs/mirror")
}

/// Downloads and compiles what isn't cached.
pub fn program() -> Result<Program> {
    let libraries = libraries()?;
    let current = libraries.join("kafka");
    let key = digest::key(&source(), &[DEFAULT_KAFKA, "1"])?;
    let jar = cached(&format!("mirror-tests-{key}.jar"), |jar| {
        java::jar_against(&source(), &imported(&current)?, jar)
    })?;

    Ok(Program {
        class_path: format!("{}:{}/*", jar.display(), current.display()),
        libraries,
    })
}

fn imported(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut jars = digest::files(folder)?;
    jars.retain(|jar| {
        let name = jar.file_name().unwrap_or_default().to_string_lossy();
        IMPORTED.iter().any(|start| name.starts_with(start))
    });
    Ok(jars)
}

fn libraries() -> Result<PathBuf> {
    let versions = SETS.map(|(_, _, version)| version).join("-");
    let recipe = digest::file(&kafka_jars::pom())?;
    cached(&format!("mirror-libraries-{versions}-{recipe:.12}"), |entry| {
        packages::for_maven()?;
        for (folder, artefact, version) in SETS {
            kafka_jars::download(artefact, version, &entry.join(folder))?;
        }
        Ok(())
    })
}
