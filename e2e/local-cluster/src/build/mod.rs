//! Builds Go programs and images, and keeps them in a cache.
//!
//! The name of a cache entry contains a key of its sources and settings. An entry is built under another name and
//! then renamed, so that a crash leaves no incomplete entry. A lock per entry prevents two commands from building
//! the same one.

pub mod archive;
pub mod conda;
pub mod crates;
pub mod debian;
pub mod go;
pub mod java;
pub mod jdk;
pub mod kafka;
pub mod kafka_variants;
pub mod ledger;
pub mod mirror;
pub mod oci;
pub mod operator;
pub mod pack;
pub mod packages;
pub mod peers;
pub mod released;
pub mod servers;
pub mod sources;
pub mod store;
pub mod system;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context as _, Result, anyhow};

use crate::paths;
use crate::versions::Kafka;

/// Everything that a cluster needs to start.
#[derive(Clone, Debug)]
pub struct Artefacts {
    pub programs: go::Programs,
    /// Folder with the unpacked images that every node starts with.
    pub store: PathBuf,
}

/// Builds whatever isn't in the cache. Go programs and Kafka images are built at the same time, because one needs
/// the CPU and the other mostly the network.
pub fn all(kafka: &[Kafka]) -> Result<Artefacts> {
    packages::for_cluster()?;
    if kafka.iter().any(|kafka| !kafka::is_cached(*kafka)) {
        packages::for_images()?;
    }
    let (programs, kafka_images) = thread::scope(|scope| {
        let images = scope.spawn(|| {
            kafka
                .iter()
                .map(|kafka| kafka::image(*kafka))
                .collect::<Result<Vec<_>>>()
        });
        let programs = go::all();
        (
            programs,
            images
                .join()
                .unwrap_or_else(|_| Err(anyhow!("building the Kafka image crashed"))),
        )
    });
    let programs = programs?;
    let mut archives = vec![system::pause()?];
    archives.extend(kafka_images?);
    let store = store::unpacked(&archives)?;
    Ok(Artefacts { programs, store })
}

/// Locks `what` until the returned file is dropped or the process ends.
pub fn lock(what: &str) -> Result<File> {
    let folder = paths::built()?.join(".locks");
    fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;
    let path = folder.join(what);
    let file = File::create(&path).with_context(|| format!("open {}", path.display()))?;
    file.lock().with_context(|| format!("lock {}", path.display()))?;
    Ok(file)
}

/// Returns the cache entry `name`. If it doesn't exist, `make` builds it at the path that it gets.
pub fn cached(name: &str, make: impl FnOnce(&Path) -> Result<()>) -> Result<PathBuf> {
    let entry = paths::built()?.join(name);
    if entry.exists() {
        return Ok(entry);
    }
    let _lock = lock(name)?;
    if entry.exists() {
        return Ok(entry);
    }
    let scratch = paths::built()?.join(format!(".making-{name}"));
    remove(&scratch)?;
    make(&scratch).with_context(|| format!("build {name}"))?;
    fs::rename(&scratch, &entry).with_context(|| format!("move {} into place", entry.display()))?;
    Ok(entry)
}

/// Removes a file or folder. It is fine if it doesn't exist.
pub fn remove(path: &Path) -> Result<()> {
    let Ok(metadata) = path.symlink_metadata() else {
        return Ok(());
    };
    let removed = if metadata.is_dir() {
        fs::remove_dir_all(path)
    } else {
        fs::remove_file(path)
    };
    removed.with_context(|| format!("remove {}", path.display()))
}
