//! The files that the operator's image is compiled from.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};

use super::operator::DOCKERFILE;
use super::remove;
use crate::{exec, paths};

/// Files and folders that the image is compiled from. `images/operator/Dockerfile.dockerignore` lists the same
/// ones.
const SOURCES: [&str; 9] = [
    "Cargo.toml",
    "Cargo.lock",
    "rust-toolchain.toml",
    "src",
    "e2e/Cargo.toml",
    "e2e/local-cluster",
    "e2e/scale",
    "e2e/src",
    "e2e/suites",
];

/// Copies them and the Dockerfile into `to`. They keep their times, so that Cargo compiles only what has changed.
pub fn copy(to: &Path) -> Result<()> {
    for name in SOURCES.into_iter().chain([DOCKERFILE]) {
        let target = to.join(name);
        fs::create_dir_all(target.parent().context("a parent")?)?;
        remove(&target)?;
        let mut copy = Command::new("cp");
        exec::quietly(copy.arg("-Rp").arg(paths::repository().join(name)).arg(&target))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_match_the_dockerignore_file() {
        let path = paths::repository().join("images/operator/Dockerfile.dockerignore");
        let text = fs::read_to_string(path).unwrap();
        let included: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix('!')).collect();
        assert_eq!(included, SOURCES);
    }

    #[test]
    fn a_copy_has_the_profile_of_the_image() {
        let folder = tempfile::tempdir().unwrap();
        copy(folder.path()).unwrap();
        assert!(
            fs::read_to_string(folder.path().join(DOCKERFILE))
                .unwrap()
                .contains("--profile image")
        );
    }
}
