//! A folder with compiled operators, so that several clusters or computers test one build.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::operator::{self, Purpose};
use super::pack::docker_archive;
use super::{cached, released, remove};
use crate::{exec, paths, versions};

/// The releases that suites upgrade from.
const RELEASES: [&str; 2] = [versions::FIRST_RELEASE, versions::LAST_RELEASE];

/// Holds the cache entries of these releases.
const RELEASED_FOLDER: &str = "released";

/// Compiles the operator of this checkout into the folder.
pub fn add_operator(folder: &Path, purpose: Purpose) -> Result<()> {
    operator::fill_shared(&layer(folder, purpose), &paths::repository(), purpose)
}

/// Compiles the releases that suites upgrade from, unless they are cached, and copies them into the folder.
pub fn add_releases(folder: &Path) -> Result<()> {
    for commit in RELEASES {
        let release = released::operator(commit, Purpose::Suites)?
            .with_context(|| format!("the release {commit} isn't in the history: fetch all commits"))?;

        let entry = release.archive.parent().context("the release has a folder")?;
        let name = entry.file_name().context("the release's folder has a name")?;
        replace_with_copy(entry, &folder.join(RELEASED_FOLDER).join(name))?;
    }
    Ok(())
}

/// Copies the folder's releases into this computer's cache, where the suites find them.
pub fn cache_releases(folder: &Path) -> Result<()> {
    let releases = folder.join(RELEASED_FOLDER);
    // A build for this computer has none.
    if !releases.exists() {
        return Ok(());
    }

    for entry in fs::read_dir(&releases).with_context(|| format!("list {}", releases.display()))? {
        let entry = entry?;
        cached(&entry.file_name().to_string_lossy(), |scratch| {
            replace_with_copy(&entry.path(), scratch)
        })?;
    }
    Ok(())
}

/// Like [`operator::image_for`], with the folder's binary instead of a new one.
pub fn image_for(folder: &Path, purpose: Purpose) -> Result<PathBuf> {
    let built = layer(folder, purpose);
    ensure!(built.is_dir(), "there is no operator in {}", built.display());

    // Suites also run the binary outside of the cluster.
    let binary = operator::binary();
    let layer = binary.parent().context("the binary has a folder")?;
    let archive = operator::archive();

    // A suite that runs side by side may be using both.
    let _lock = super::lock("operator-image")?;
    if archive.exists() && exec::succeeds(Command::new("diff").arg("-rq").arg(&built).arg(layer)) {
        return Ok(archive);
    }

    remove(&archive)?;
    replace_with_copy(&built, layer)?;
    let image = operator::image_named(&operator::image_name());
    docker_archive(&image, &[layer.to_owned()], &archive)?;
    Ok(archive)
}

fn layer(folder: &Path, purpose: Purpose) -> PathBuf {
    folder.join(match purpose {
        Purpose::Release => "operator-release",
        Purpose::Measurement => "operator-optimised",
        Purpose::Suites => "operator-unoptimised",
    })
}

/// Keeps links and modes: the charts link to the CRDs, and the binary is executable.
fn replace_with_copy(from: &Path, to: &Path) -> Result<()> {
    let parent = to.parent().context("the copy has a folder")?;
    fs::create_dir_all(parent).with_context(|| format!("create {}", parent.display()))?;

    remove(to)?;
    exec::quietly(Command::new("cp").arg("-a").arg(from).arg(to))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_keeps_links_and_nothing_of_what_it_replaces() {
        let folder = tempfile::tempdir().unwrap();
        let from = folder.path().join("from");
        let to = folder.path().join("deeper/to");
        fs::create_dir(&from).unwrap();
        std::os::unix::fs::symlink("../crds", from.join("files")).unwrap();

        replace_with_copy(&from, &to).unwrap();
        fs::write(to.join("stale"), "").unwrap();
        replace_with_copy(&from, &to).unwrap();

        assert_eq!(fs::read_link(to.join("files")).unwrap(), Path::new("../crds"));
        assert_eq!(fs::read_dir(&to).unwrap().count(), 1);
    }
}
