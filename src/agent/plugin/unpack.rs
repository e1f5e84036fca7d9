//! Reads the entries of archives and directories.

use super::error::Problem;
use super::installation::{Installation, Kind};
use flate2::read::MultiGzDecoder;
use std::fs::{self, File};
use std::io::{self, BufReader, Read, Seek};
use std::path::{Path, PathBuf};
use tar::EntryType;

/// The format follows from the content, because many addresses don't end with the name of their file.
pub fn archive(name: &str, mut file: File, installation: &mut Installation<'_>) -> Result<(), Problem> {
    let room = installation.begin_archive(file.metadata()?.len());

    let mut head = Vec::new();
    file.rewind()?;
    (&file).take(512).read_to_end(&mut head)?;
    file.rewind()?;

    let name = Path::new(name);
    let file = BufReader::new(file);
    match head.as_slice() {
        [b'P', b'K', ..] if name.extension().is_some_and(|extension| extension == "jar") => {
            installation.add(name, Kind::File, file)
        }
        [b'P', b'K', ..] => zip(file, installation),
        [0x1f, 0x8b, ..] => {
            // This also limits headers, and entries that aren't written.
            let mut plain = MultiGzDecoder::new(file).take(room.saturating_mul(2));
            let unpacked = tar(&mut plain, installation);
            if plain.limit() == 0 {
                Err(Problem::Compression)
            } else {
                unpacked
            }
        }
        _ if head.get(257..262) == Some(b"ustar") => tar(file, installation),
        _ => Err(Problem::Format),
    }
}

fn tar(plain: impl Read, installation: &mut Installation<'_>) -> Result<(), Problem> {
    for entry in tar::Archive::new(plain).entries()? {
        let entry = entry?;
        let kind = match entry.header().entry_type() {
            EntryType::Regular => Kind::File,
            EntryType::Directory => Kind::Directory,
            EntryType::XGlobalHeader => continue,
            _ => Kind::Other,
        };

        let path = entry.path()?.into_owned();
        installation.add(&path, kind, entry)?;
    }
    Ok(())
}

fn zip(file: impl Read + Seek, installation: &mut Installation<'_>) -> Result<(), Problem> {
    let mut archive = zip::ZipArchive::new(file)?;
    for index in 0..archive.len() {
        let entry = archive.by_index(index)?;
        let kind = if entry.is_symlink() {
            Kind::Other
        } else if entry.is_dir() {
            Kind::Directory
        } else {
            Kind::File
        };

        let path = PathBuf::from(String::from_utf8_lossy(entry.name_raw()).replace('\\', "/"));
        installation.add(&path, kind, entry)?;
    }
    Ok(())
}

/// Copies the directory `inner` of `root`.
pub fn directory(root: &Path, inner: &Path, installation: &mut Installation<'_>) -> Result<(), Problem> {
    for entry in fs::read_dir(root.join(inner))? {
        let entry = entry?;
        let path = inner.join(entry.file_name());
        let kind = entry.file_type()?;

        if kind.is_dir() {
            installation.add(&path, Kind::Directory, io::empty())?;
            directory(root, &path, installation)?;
        } else if entry.path().is_file() {
            // Images link jars that several plugins share. The copy is a regular file.
            installation.add(&path, Kind::File, File::open(entry.path())?)?;
        } else {
            installation.add(&path, Kind::Other, io::empty())?;
        }
    }
    Ok(())
}

/// Copies only the jars that are directly in the directory.
pub fn jars(directory: &Path, installation: &mut Installation<'_>) -> Result<(), Problem> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        if path.extension().is_some_and(|extension| extension == "jar") && path.is_file() {
            installation.add(Path::new(&entry.file_name()), Kind::File, File::open(path)?)?;
        }
    }
    Ok(())
}
