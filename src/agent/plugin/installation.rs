//! The directory of a plugin. It gets only regular files, only inside of it, and only up to a limit.

use super::error::{EXPANSION, LARGEST, MOST_FILES, Problem};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Component, Path};

/// What any archive may unpack to, in bytes.
const MIN_UNPACK_LIMIT: u64 = 1 << 20;

pub struct Installation<'a> {
    directory: &'a Path,
    entries: usize,
    bytes: u64,
    /// The size that the current archive may bring the plugin to.
    limit: u64,
    has_code: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    File,
    Directory,
    Other,
}

impl<'a> Installation<'a> {
    /// Removes what an earlier attempt has left.
    pub fn new(directory: &'a Path) -> Result<Self, Problem> {
        if directory.exists() {
            fs::remove_dir_all(directory)?;
        }
        fs::create_dir_all(directory)?;

        Ok(Self {
            directory,
            entries: 0,
            bytes: 0,
            limit: LARGEST,
            has_code: false,
        })
    }

    /// Returns how many bytes an archive of this size may have when it's unpacked.
    pub fn begin_archive(&mut self, size: u64) -> u64 {
        self.limit = (self.bytes + size.saturating_mul(EXPANSION).max(MIN_UNPACK_LIMIT)).min(LARGEST);
        self.limit - self.bytes
    }

    pub fn add(&mut self, path: &Path, kind: Kind, content: impl Read) -> Result<(), Problem> {
        let name = || format!("{:.100}", path.to_string_lossy());

        self.entries += 1;
        if self.entries > MOST_FILES {
            return Err(Problem::TooLarge);
        }

        let is_inside = path
            .components()
            .all(|component| matches!(component, Component::Normal(_) | Component::CurDir));
        if !is_inside {
            return Err(Problem::Outside(name()));
        }

        match kind {
            Kind::File => self.write(&self.directory.join(path), content),
            Kind::Directory => Ok(()),
            Kind::Other => Err(Problem::Link(name())),
        }
    }

    fn write(&mut self, path: &Path, content: impl Read) -> Result<(), Problem> {
        fs::create_dir_all(path.parent().unwrap_or(self.directory))?;

        // One byte beyond the limit is read, to tell a file that exceeds the limit from one that just fits.
        let mut limited = content.take(self.limit - self.bytes + 1);
        self.bytes += io::copy(&mut limited, &mut File::create(path)?)?;
        self.has_code |= path
            .extension()
            .is_some_and(|extension| extension == "jar" || extension == "class");

        match self.bytes {
            bytes if bytes > LARGEST => Err(Problem::TooLarge),
            bytes if bytes > self.limit => Err(Problem::Compression),
            _ => Ok(()),
        }
    }

    pub fn finish(self) -> Result<(), Problem> {
        if self.has_code { Ok(()) } else { Err(Problem::Empty) }
    }
}
