//! Reads mounted files, with errors that name them.

use super::NodeInitError;
use std::fs;
use std::path::{Path, PathBuf};

pub fn read(path: &Path) -> Result<String, NodeInitError> {
    fs::read_to_string(path).map_err(|source| unreadable(path, source))
}

pub fn unreadable(path: &Path, source: std::io::Error) -> NodeInitError {
    NodeInitError::ReadConfig {
        path: PathBuf::from(path),
        source,
    }
}
