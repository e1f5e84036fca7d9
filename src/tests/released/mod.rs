//! Compatibility with earlier releases: names that manifests, scripts and dashboards use, and the state of existing
//! clusters.

mod backup;
mod interface;
mod schema;
mod stored;

use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).to_owned()
}
