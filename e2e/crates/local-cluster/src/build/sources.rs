//! The build context of the operator's image: the files that `images/operator/Dockerfile.dockerignore` lets through.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

use super::operator::DOCKERFILE;
use super::remove;
use crate::{exec, paths};

pub const DOCKERIGNORE: &str = "images/operator/Dockerfile.dockerignore";

/// The files and folders of the build context, relative to the checkout.
pub fn context() -> Result<Vec<String>> {
    let path = paths::repository().join(DOCKERIGNORE);
    let text = fs::read_to_string(path).with_context(|| format!("read {DOCKERIGNORE}"))?;
    included(&text)
}

/// Accepts only a file that ignores everything and then lists paths. Other patterns would need Docker's own rules.
fn included(dockerignore: &str) -> Result<Vec<String>> {
    let mut lines = dockerignore.lines();
    ensure!(lines.next() == Some("**"), "{DOCKERIGNORE} must begin with **");

    let mut included = Vec::new();
    for line in lines.filter(|line| !line.starts_with('#')) {
        match line.strip_prefix('!') {
            Some(path) if !path.contains(['*', '?', '[']) => included.push(path.to_owned()),
            _ => bail!("{DOCKERIGNORE} has the line {line:?}: write each file or folder as !PATH"),
        }
    }
    Ok(included)
}

/// Copies the build context and the Dockerfile into `to`. The files keep their times, so that Cargo compiles only what
/// has changed.
pub fn copy(to: &Path) -> Result<()> {
    for name in context()?.iter().map(String::as_str).chain([DOCKERFILE]) {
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
    fn a_dockerignore_file_with_other_patterns_is_rejected() {
        assert_eq!(
            included("**\n# why\n!src\n!e2e/crates\n").unwrap(),
            ["src", "e2e/crates"]
        );

        for text in ["!src\n", "**\n!src\nsrc/cli\n", "**\n!e2e/*\n"] {
            assert!(included(text).is_err(), "{text}");
        }
    }
}
