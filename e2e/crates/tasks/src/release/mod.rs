//! `cargo e2e release --to DIR` builds the files of a release: the operator image, the command line, a bill of
//! materials, charts that install the image by its digest, `install.yaml`, and the release notes.
//!
//! It releases the binary that the benchmarks measure. It compiles a copy of the source in another folder, too, and
//! fails unless both images have the same digest.
//!
//! An image for several architectures is built in two steps. `--only-image` runs on a computer of each architecture.
//! `--built` then puts their files together.
//!
//! Without `--push`, it only prints the commands that push the image and the charts.

pub mod artifacts;
mod bill;
mod charts;
mod image;
mod krew;
mod notes;
mod push;

use crate::checks;
use crate::cli::ReleaseArgs;
use anyhow::{Context as _, Result, ensure};
use artifacts::{Registry, VERSION};
use local_cluster::digest;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::ExitCode;

pub fn release(arguments: &ReleaseArgs) -> Result<ExitCode> {
    let to = std::path::absolute(&arguments.to)?;
    fs::create_dir_all(&to).with_context(|| format!("create {}", to.display()))?;
    check_tag(arguments.tag.as_deref())?;

    let registry = Registry::of(arguments);
    let work = tempfile::tempdir().context("a folder to work in")?;
    if arguments.only_image {
        image::build(&registry.image, work.path(), &to)?;
        return Ok(ExitCode::SUCCESS);
    }

    check_dependencies(arguments)?;
    let parts = if let Some(parts) = &arguments.built {
        std::path::absolute(parts)?
    } else {
        let parts = work.path().join("parts");
        fs::create_dir_all(&parts)?;
        image::build(&registry.image, work.path(), &parts)?;
        parts
    };

    let built = image::combine(&registry.image, &parts, &to)?;
    let charts = charts::write(&registry, &built.digest, work.path(), &to)?;
    krew::write(&to, arguments.download_url.as_deref())?;
    notes::write(&registry, &to)?;
    bill::write(work.path(), &to)?;
    write_checksums(&to)?;
    println!("the release is in {}", to.display());

    push::all(&registry, (&built, &charts), arguments)?;
    Ok(ExitCode::SUCCESS)
}

/// Fails unless the Git tag names the version of this code.
fn check_tag(tag: Option<&str>) -> Result<()> {
    let expected = format!("v{VERSION}");
    let found = tag.unwrap_or(&expected);
    ensure!(
        found == expected,
        "the tag is {found}, but the version in Cargo.toml is {VERSION}: change one of them"
    );
    Ok(())
}

fn check_dependencies(arguments: &ReleaseArgs) -> Result<()> {
    let deny_checks = if arguments.without_advisories {
        println!("published vulnerabilities of the dependencies are NOT checked");
        checks::OF_THE_SOURCE
    } else {
        &["all"]
    };
    checks::dependencies(deny_checks).context("what the release is compiled from")
}

/// Writes `SHA256SUMS` for all other files in the folder.
fn write_checksums(folder: &Path) -> Result<()> {
    let mut lines = String::new();
    for file in digest::files(folder)? {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name != "SHA256SUMS" {
            writeln!(lines, "{}  {name}", digest::file(&file)?)?;
        }
    }
    fs::write(folder.join("SHA256SUMS"), lines).context("write SHA256SUMS")
}

#[cfg(test)]
mod tests {
    use crate::release::artifacts::Registry;
    use crate::release::artifacts::VERSION;
    use clap::Parser as _;

    use super::*;
    use crate::cli::{Cli, Command};

    fn registry(words: &[&str]) -> Registry {
        let cli = Cli::try_parse_from([&["e2e", "release", "--to", "x"], words].concat()).unwrap();
        let Command::Release(arguments) = cli.command else {
            panic!("not a release")
        };
        Registry::of(&arguments)
    }

    #[test]
    fn charts_are_beside_the_image_unless_another_repository_is_given() {
        let found = registry(&["--image-repository", "ghcr.io/Some-Owner/operator"]);
        assert_eq!(found.image, "ghcr.io/some-owner/operator");
        assert_eq!(found.charts, "ghcr.io/some-owner/charts");

        let found = registry(&["--repository", "r.example/a/b", "--chart-repository", "r.example/c"]);
        assert_eq!(
            (found.image.as_str(), found.charts.as_str()),
            ("r.example/a/b", "r.example/c")
        );
    }

    #[test]
    fn the_tag_names_the_version() {
        assert!(check_tag(None).is_ok());
        assert!(check_tag(Some(&format!("v{VERSION}"))).is_ok());
        assert!(check_tag(Some(VERSION)).is_err());
        assert!(check_tag(Some("v0.0.1")).is_err());
    }
}
