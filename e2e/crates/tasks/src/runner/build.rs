//! Compiles the operators once for several shards: for those of one run, or with `cargo e2e build` for other computers.

use super::choice::Batch;
use super::cluster;
use crate::cli::TestArgs;
use anyhow::{Context as _, Result, ensure};
use e2e_harness::suite::Suite;
use e2e_suites::plan::inputs::Inputs;
use e2e_suites::results::Snapshot;
use e2e_suites::suites;
use local_cluster::build::operator::Purpose;
use local_cluster::build::{prebuilt, remove};
use local_cluster::paths;
use std::fs;
use std::path::{Path, PathBuf};

const PURPOSES: [Purpose; 2] = [Purpose::Suites, Purpose::Measurement];

/// The file of a build with the digest of the checkout that it was compiled from. It is written last.
const SOURCE_FILE: &str = "source";

/// Name of this program in a build.
const RUNNER_FILE: &str = "e2e";

/// How the operator is compiled for suites that share a cluster.
pub fn purpose(batch: &[&Suite], arguments: &TestArgs) -> Purpose {
    if arguments.full || batch.iter().any(|suite| suites::MEASURING.contains(&suite.name)) {
        Purpose::Measurement
    } else {
        Purpose::Suites
    }
}

/// Fills a folder with this program, the checkout's operator without and with optimisation, and the released operators.
pub fn everything(folder: &Path) -> Result<()> {
    let source = digest_of_checkout()?;
    fs::create_dir_all(folder).with_context(|| format!("create {}", folder.display()))?;
    remove(&folder.join(SOURCE_FILE))?;

    let runner = folder.join(RUNNER_FILE);
    remove(&runner)?;
    fs::copy(std::env::current_exe()?, &runner).with_context(|| format!("write {}", runner.display()))?;

    for purpose in PURPOSES {
        prebuilt::add_operator(folder, purpose)?;
    }
    prebuilt::add_releases(folder)?;

    ensure!(
        digest_of_checkout()? == source,
        "the checkout has changed during the build"
    );
    fs::write(folder.join(SOURCE_FILE), &source).with_context(|| format!("write into {}", folder.display()))?;
    println!("the build is in {}", folder.display());
    Ok(())
}

/// The folder with the compiled operators for these suites. `None` for a single batch without `--built`, which
/// compiles its operator while its cluster starts.
pub fn for_batches(arguments: &TestArgs, in_lanes: &[&'static Suite], batches: &[Batch]) -> Result<Option<PathBuf>> {
    if let Some(folder) = &arguments.built {
        ensure_built_from(folder, &digest_of_checkout()?)?;
        prebuilt::cache_releases(folder)?;
        return Ok(Some(folder.clone()));
    }
    if batches.len() <= 1 && in_lanes.is_empty() {
        return Ok(None);
    }

    let source = digest_of_checkout()?;
    let folder = paths::repository().join("target/e2e/shards");
    remove(&folder)?;
    fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;

    for needed in PURPOSES {
        let needs_it = |suites: &[&Suite]| cluster::needs_operator(suites) && purpose(suites, arguments) == needed;
        if batches.iter().map(Vec::as_slice).chain([in_lanes]).any(needs_it) {
            prebuilt::add_operator(&folder, needed)?;
        }
    }
    fs::write(folder.join(SOURCE_FILE), source).with_context(|| format!("write into {}", folder.display()))?;
    Ok(Some(folder))
}

fn digest_of_checkout() -> Result<String> {
    Ok(Snapshot::take(&paths::repository())?.digest(&Inputs::WholeCheckout))
}

/// Results are kept for the files of the checkout, so the operator and the suites must be compiled from the same ones.
fn ensure_built_from(folder: &Path, checkout: &str) -> Result<()> {
    let source = fs::read_to_string(folder.join(SOURCE_FILE))
        .with_context(|| format!("{} has no complete build: run `cargo e2e build`", folder.display()))?;

    ensure!(
        source == checkout,
        "{} is built from other files than those of the checkout: run `cargo e2e build` again",
        folder.display()
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_build_or_one_of_other_files_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        assert!(ensure_built_from(folder.path(), "abc").is_err());

        fs::write(folder.path().join(SOURCE_FILE), "abc").unwrap();
        assert!(ensure_built_from(folder.path(), "abc").is_ok());
        assert!(ensure_built_from(folder.path(), "def").is_err());
    }

    #[test]
    fn the_shard_that_measures_memory_gets_the_optimised_operator() {
        let arguments = TestArgs::parse("");
        let with_security = [suites::find("smoke"), suites::find("security")].concat();

        assert!(purpose(&with_security, &arguments) == Purpose::Measurement);
        assert!(purpose(&suites::find("smoke"), &arguments) == Purpose::Suites);
    }
}
