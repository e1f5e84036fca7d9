//! Keeps archives on a broker's volume, so that a restart doesn't depend on their server. A failure only costs a
//! download: the volume may be full, and the broker has its own check for that.

use super::download::{Archive, hex};
use aws_lc_rs::digest::{Context, SHA512};
use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::path::Path;

/// The file of an earlier download, if it still has its checksum.
pub fn open(directory: &Path, archive: &Archive) -> Option<File> {
    let mut file = File::open(directory.join(archive.sha512())).ok()?;
    (checksum(&mut file).ok()? == archive.sha512()).then_some(file)
}

fn checksum(file: &mut File) -> io::Result<String> {
    let mut digest = Context::new(&SHA512);
    let mut buffer = vec![0; 1 << 16];
    loop {
        let read = file.read(&mut buffer)?;
        if read == 0 {
            return Ok(hex(digest));
        }
        digest.update(buffer.get(..read).unwrap_or_default());
    }
}

pub fn store(directory: &Path, archive: &Archive, download: &mut File) {
    let path = directory.join(archive.sha512());
    if let Err(error) = copy(download, directory, &path) {
        eprintln!(
            "warning: the next start downloads {} again: {error}",
            archive.file_name()
        );
        remove(&path);
    }
}

fn copy(from: &mut File, directory: &Path, to: &Path) -> io::Result<u64> {
    fs::create_dir_all(directory)?;
    from.rewind()?;
    io::copy(from, &mut File::create(to)?)
}

/// Call this once the plugin is installed. After a wrong edit, the former archives are then still there.
pub fn keep_only(directory: &Path, archives: &[Archive]) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        if archives.iter().all(|archive| entry.file_name() != archive.sha512()) {
            remove(&entry.path());
        }
    }
}

fn remove(path: &Path) {
    if let Err(error) = fs::remove_file(path) {
        eprintln!("warning: can't delete {}: {error}", path.display());
    }
}
