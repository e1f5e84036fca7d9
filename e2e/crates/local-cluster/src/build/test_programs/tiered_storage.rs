//! A storage manager for tiered storage, and the client that judges what Kafka has kept.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use super::{kafka_jars, servers};
use crate::build::cached;
use crate::build::toolchains::{java, packages};
use crate::versions::DEFAULT_KAFKA;
use crate::{digest, exec, paths};

pub const IMAGE: &str = "localhost/storage-plugin:1";

/// An image that has the jars of these files at its root, like those that are made for Strimzi.
pub fn image(files: &[PathBuf], checksums: &str) -> Result<PathBuf> {
    servers::build(IMAGE, checksums, |layer| {
        std::fs::create_dir_all(layer)?;
        for file in files {
            if file.extension() == Some("jar".as_ref()) {
                exec::quietly(Command::new("cp").arg(file).arg(layer))?;
            } else {
                exec::quietly(
                    Command::new("tar")
                        .args(["--strip-components=1", "-xf"])
                        .arg(file)
                        .arg("-C")
                        .arg(layer),
                )?;
            }
        }
        Ok(())
    })
}

pub fn plugin() -> Result<PathBuf> {
    jar("plugin")
}

pub fn client() -> Result<PathBuf> {
    jar("client")
}

fn jar(name: &str) -> Result<PathBuf> {
    let libraries = cached(&format!("storage-libraries-{DEFAULT_KAFKA}"), |entry| {
        packages::for_maven()?;
        kafka_jars::download("kafka-storage-api", DEFAULT_KAFKA, entry)
    })?;
    let library = |name: &str| libraries.join(format!("{name}-{DEFAULT_KAFKA}.jar"));

    let source = paths::repository().join("e2e/programs/tiered-storage").join(name);
    let key = digest::key(&source, &[DEFAULT_KAFKA])?;
    cached(&format!("tiered-storage-{name}-{key}.jar"), |jar| {
        java::jar_against(&source, &[library("kafka-clients"), library("kafka-storage-api")], jar)
    })
}
