//! The directory of a plugin. It gets only regular files, only inside of it, and only up to a limit.

use super::error::{EXPANSION, LARGEST, MOST_FILES, Problem};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Component, Path};

/// What any archive may unpack to, in bytes.
const SMALL: u64 = 1 << 20;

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
        self.limit = (self.bytes + size.saturating_mul(EXPANSION).max(SMALL)).min(LARGEST);
        self.limit - self.bytes
    }

    pub fn add(&mut self, path: &Path, kind: Kind, content: impl Read) -> Result<(), Problem> {
        let name = || format!("{:.100}", path.to_string_lossy());
        self.entries += 1;
        if self.entries > MOST_FILES {
            return Err(Problem::TooLarge);
        }
        if !path
            .components()
            .all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
        {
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
        self.bytes += io::copy(&mut content.take(self.limit - self.bytes + 1), &mut File::create(path)?)?;
        self.has_code |= path.extension().is_some_and(|end| end == "jar" || end == "class");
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
