//! A Kafka image with a connector for tests, `e2e/connector`, on its class path.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

use super::{cached, java, kafka, pack, remove};
use crate::versions::{self, DEFAULT_KAFKA};
use crate::{digest, paths};

/// Name of the image inside the cluster.
pub const IMAGE: &str = "localhost/kafka-with-a-connector:1";

/// Builds the image, and returns its docker archive.
pub fn image() -> Result<PathBuf> {
    let source = paths::repository().join("e2e/connector");
    let kafka = kafka::image(versions::kafka(DEFAULT_KAFKA).context("the default release is known")?)?;
    let key = digest::key(&source, &[&kafka.to_string_lossy()])?;
    cached(&format!("image-connector-{key}.tar"), |archive| {
        let layer = archive.with_extension("layer");
        remove(&layer)?;
        let libraries = layer.join("opt/kafka/libs");
        fs::create_dir_all(&libraries)?;
        java::jar(&source, &libraries.join("counter.jar"))?;
        pack::on_top_of(&kafka, IMAGE, &layer, archive)?;
        remove(&layer)
    })
}
