//! Compatibility with earlier releases: names that manifests, scripts and dashboards use, and the state of existing
//! clusters.

mod backup;
mod busy;
mod formats;
mod interface;
mod schema;
mod stored;

use std::io::Write as _;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).to_owned()
}

/// Writes the baseline of this version. If it replaced that of a release, the tests would compare the code with itself.
fn record(folder: &Path, text: &str) -> std::io::Result<()> {
    let path = folder.join(concat!(env!("CARGO_PKG_VERSION"), ".json"));
    std::fs::File::create_new(path)?.write_all(text.as_bytes())
}

#[test]
fn a_baseline_is_never_overwritten() {
    let folder = tempfile::tempdir().unwrap();
    record(folder.path(), "first").unwrap();

    let error = record(folder.path(), "second").unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::AlreadyExists);
}
