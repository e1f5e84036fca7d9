//! Why a plugin can't be installed. The status of the resource quotes these messages.

use std::io;
use thiserror::Error;

/// Largest download, and largest plugin, in bytes.
pub const LARGEST: u64 = 2 << 30;
/// Files and directories of a plugin, at most.
pub const MOST_FILES: usize = 20_000;
/// An archive may grow by this factor. Jars are compressed already, so real ones hardly grow.
pub const EXPANSION: u64 = 50;

#[derive(Debug, Error)]
#[error("{what}: {problem}")]
pub struct PluginError {
    what: String,
    problem: Problem,
}

impl PluginError {
    pub fn of(what: impl ToString) -> impl FnOnce(Problem) -> Self {
        move |problem| Self {
            what: what.to_string(),
            problem,
        }
    }
}

#[derive(Debug, Error)]
pub enum Problem {
    #[error("the download failed: {0}; check the url, and that a rule in egress allows it")]
    Download(String),
    #[error("the checksum differs from sha512 in the spec, so nothing was unpacked; the file has {0}")]
    Checksum(String),
    #[error("{0:?} is a link or a special file, which a plugin may not have")]
    Link(String),
    #[error("{0:?} is outside of the plugin's directory")]
    Outside(String),
    #[error("it is larger than {} GiB, or has more than {MOST_FILES} files", LARGEST >> 30)]
    TooLarge,
    #[error("it unpacks to more than {EXPANSION} times its size")]
    Compression,
    #[error("it isn't a .tar.gz, .tar, .zip or .jar file")]
    Format,
    #[error("the plugin has no .jar or .class file: check its directory or url")]
    Empty,
    #[error(transparent)]
    Zip(#[from] zip::result::ZipError),
    #[error(transparent)]
    Io(#[from] io::Error),
}
