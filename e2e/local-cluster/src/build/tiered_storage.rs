//! A storage manager for tiered storage, and the client that judges what Kafka has kept.

use std::path::PathBuf;

use anyhow::Result;

use super::{cached, java, mirror, packages};
use crate::versions::DEFAULT_KAFKA;
use crate::{digest, paths};

pub fn plugin() -> Result<PathBuf> {
    jar("plugin")
}

pub fn client() -> Result<PathBuf> {
    jar("client")
}

fn jar(name: &str) -> Result<PathBuf> {
    let libraries = cached(&format!("storage-libraries-{DEFAULT_KAFKA}"), |entry| {
        packages::for_maven()?;
        mirror::download("kafka-storage-api", DEFAULT_KAFKA, entry)
    })?;
    let library = |name: &str| libraries.join(format!("{name}-{DEFAULT_KAFKA}.jar"));

    let source = paths::repository().join("e2e/tiered-storage").join(name);
    let key = digest::key(&source, &[DEFAULT_KAFKA])?;
    cached(&format!("tiered-storage-{name}-{key}.jar"), |jar| {
        java::jar_against(&source, &[library("kafka-clients"), library("kafka-storage-api")], jar)
    })
}
