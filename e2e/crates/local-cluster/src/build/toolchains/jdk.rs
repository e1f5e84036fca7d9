//! Finds JDKs in `JAVA_HOME` and below `/usr/lib/jvm`.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context as _, Result};

use super::conda;
use crate::build::{cached, remove};
use crate::versions::{IMAGE_JAVA, JDK};

/// Home folder of the JDK that compiles: the newest of this computer, or one from conda-forge if that is too old.
pub fn home() -> Result<PathBuf> {
    match installed().into_iter().max() {
        Some((version, home)) if version >= JDK => Ok(home),
        _ => download(JDK).with_context(|| {
            format!("no JDK {JDK} or later is in JAVA_HOME or /usr/lib/jvm: install one, or micromamba")
        }),
    }
}

/// The JDK for the Kafka image: the version of `apache/kafka`, from this computer or from conda-forge. Without both,
/// the newest one.
pub fn of_image() -> Result<PathBuf> {
    if let Some((_, home)) = installed()
        .into_iter()
        .filter(|(version, _)| *version == IMAGE_JAVA)
        .max()
    {
        return Ok(home);
    }

    download(IMAGE_JAVA).or_else(|error| {
        println!(
            "the Kafka image gets another Java than apache/kafka; install JDK {IMAGE_JAVA} or micromamba: {error:#}"
        );
        home()
    })
}

fn download(version: u32) -> Result<PathBuf> {
    cached(&format!("jdk-{version}"), |entry| {
        let unpacked = entry.with_extension("unpacked");
        // Its dependencies are for desktops.
        let prefix = conda::unpack(&["--no-deps", &format!("openjdk={version}")], &unpacked)?;
        fs::rename(prefix.join("lib/jvm"), entry)?;
        remove(&unpacked)
    })
}

/// Major version and home folder of each JDK.
fn installed() -> Vec<(u32, PathBuf)> {
    let installed = fs::read_dir("/usr/lib/jvm")
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    let given = env::var_os("JAVA_HOME").map(PathBuf::from);
    installed
        .chain(given)
        .filter_map(|home| version(&home).map(|version| (version, home)))
        .collect()
}

/// Version from the JDK's `release` file, for example `25.0.3`.
pub fn full_version(home: &Path) -> Option<String> {
    let release = fs::read_to_string(home.join("release")).ok()?;
    let value = release.lines().find_map(|line| line.strip_prefix("JAVA_VERSION="))?;
    Some(value.trim_matches('"').to_owned())
}

/// Major version of a JDK, or `None` if it has no `jlink`.
fn version(home: &Path) -> Option<u32> {
    if !home.join("bin/jlink").is_file() {
        return None;
    }
    full_version(home)?.split(['.', '-', '+']).next()?.parse().ok()
}
