//! Builds a released version of the operator from the repository's history, for upgrade tests and benchmarks.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail};

use super::operator::Purpose;
use super::pack::docker_archive;
use super::{cached, operator, remove};
use crate::{digest, exec, paths};

/// Tag of the image.
pub const TAG: &str = "released";

pub struct Released {
    pub archive: PathBuf,
    /// Folder of the charts.
    pub charts: PathBuf,
}

/// Builds the operator of a commit. `None` if it isn't cached and the commit is missing, as in a shallow clone.
pub fn operator(commit: &str, purpose: Purpose) -> Result<Option<Released>> {
    let name = match purpose {
        Purpose::Release => format!("release-image-{commit}"),
        Purpose::Measurement => format!("release-{commit}"),
        Purpose::Suites => format!("release-unoptimised-{commit}"),
    };

    // The archive contains the image's name.
    let name = format!("{name}-{:.8}", digest::hex(operator::REPOSITORY.as_bytes()));
    if !paths::built()?.join(&name).exists() && !is_in_history(commit)? {
        return Ok(None);
    }

    let entry = cached(&name, |entry| make(entry, commit, purpose))?;
    Ok(Some(Released {
        archive: entry.join("operator.tar"),
        charts: entry.join("charts"),
    }))
}

impl Released {
    /// Unpacks the operator's binary from the image into a folder.
    pub fn unpack_binary(&self, folder: &Path) -> Result<PathBuf> {
        const NAME: &str = "productionkafka";
        let mut image = tar::Archive::new(File::open(&self.archive)?);
        let mut layer = tar::Archive::new(entry_named(&mut image, "layer.tar")?);
        let binary = folder.join(NAME);
        entry_named(&mut layer, NAME)?.unpack(&binary)?;
        Ok(binary)
    }
}

fn entry_named<'a, R: Read>(archive: &'a mut tar::Archive<R>, name: &str) -> Result<tar::Entry<'a, R>> {
    for entry in archive.entries()? {
        let entry = entry?;
        if entry.path()?.ends_with(name) {
            return Ok(entry);
        }
    }
    bail!("the image of the release has no {name}")
}

fn git(words: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.arg("-C").arg(paths::repository()).args(words);
    git
}

fn is_in_history(commit: &str) -> Result<bool> {
    let commit = format!("{commit}^{{commit}}");
    let mut git = git(&["cat-file", "-e", &commit]);
    let status = git.stderr(Stdio::null()).status().context("ask git for the release")?;
    Ok(status.success())
}

fn make(entry: &Path, commit: &str, purpose: Purpose) -> Result<()> {
    println!("compiling the released operator (minutes, only the first time)");

    let source = entry.join("source");
    let layer = entry.join("layer");
    fs::create_dir_all(&source)?;
    let archive = entry.join("source.tar");
    exec::quietly(git(&["archive", "--output"]).arg(&archive).arg(commit))?;
    // With the times of the commit, Cargo could take what it has compiled from another commit for up to date.
    exec::quietly(
        Command::new("tar")
            .args(["--touch", "-xf"])
            .arg(&archive)
            .arg("-C")
            .arg(&source),
    )?;

    operator::fill_shared(&layer, &source, purpose)?;
    let image = operator::image_named(&format!("{}:{TAG}", operator::REPOSITORY));
    docker_archive(&image, std::slice::from_ref(&layer), &entry.join("operator.tar"))?;

    // The charts link to files in the folders beside them.
    for folder in ["charts", "crds", "examples"] {
        fs::rename(source.join(folder), entry.join(folder)).with_context(|| format!("keep {folder} of the release"))?;
    }

    for path in [archive, source, layer] {
        remove(&path)?;
    }
    Ok(())
}
