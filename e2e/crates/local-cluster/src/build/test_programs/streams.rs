//! Programs that use Kafka Streams. They run with the libraries of the Kafka image, which lack only Streams itself.

use std::path::PathBuf;

use anyhow::Result;

use super::kafka_jars;
use crate::build::cached;
use crate::build::toolchains::{java, packages};
use crate::versions::DEFAULT_KAFKA;
use crate::{digest, paths};

/// The jar of the application with a state store, and that of Streams.
pub fn jars() -> Result<[PathBuf; 2]> {
    jars_of("streams")
}

/// The jar of a folder of `e2e/programs`, and that of Streams.
pub fn jars_of(folder: &str) -> Result<[PathBuf; 2]> {
    let libraries = cached(&format!("streams-libraries-{DEFAULT_KAFKA}"), |entry| {
        packages::for_maven()?;
        kafka_jars::download("kafka-streams", DEFAULT_KAFKA, entry)
    })?;
    let library = |name: &str| libraries.join(format!("{name}-{DEFAULT_KAFKA}.jar"));

    let source = paths::repository().join("e2e/programs").join(folder);
    let key = digest::key(&source, &[DEFAULT_KAFKA])?;
    let application = cached(&format!("{folder}-{key}.jar"), |jar| {
        java::jar_against(&source, &[library("kafka-clients"), library("kafka-streams")], jar)
    })?;
    Ok([application, library("kafka-streams")])
}
