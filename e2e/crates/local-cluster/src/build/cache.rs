//! The cache of built programs and images.

use crate::{paths, progress};
use anyhow::{Context as _, Result};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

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

    let _step = progress::step(format!("preparing {name}"));
    let _lock = lock(name)?;

    // Another command may have built the entry while this one waited for the lock.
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
