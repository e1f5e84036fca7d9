//! The folder that contains all PersistentVolumes.
//!
//! Brokers report the free space of its file system. The operator warns below 15 % and moves no replicas below 10 %,
//! however large the disk is. On a full disk, the folder therefore gets a file system of its own, in a sparse file.

use super::spec::Spec;
use crate::exec;
use anyhow::{Context as _, Result};
use nix::sys::statvfs::statvfs;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

/// Share of the disk that must be free for volumes to use it directly, in percent. Images and records take some more.
const MIN_FREE_PERCENT: u64 = 20;

/// Creates the folder. Must run inside the cluster's namespaces: the mount and its loop device end with them.
pub fn prepare(spec: &Spec) -> Result<()> {
    let folder = spec.folder.join("volumes");
    fs::create_dir_all(&folder)?;

    let disk = statvfs(&folder).with_context(|| format!("read the free space of {}", folder.display()))?;
    let free = disk.blocks_available().saturating_mul(100) / disk.blocks().max(1);
    if free < MIN_FREE_PERCENT
        && let Err(error) = mount_file_system(&folder, disk.blocks_available().saturating_mul(disk.fragment_size()))
    {
        println!("only {free} % of the disk is free, so tests that move replicas may fail: {error:#}");
    }
    Ok(())
}

/// Mounts a new file system on the folder. It is in a sparse file, whose space is free once it is unmounted.
pub(super) fn mount_file_system(folder: &Path, bytes: u64) -> Result<()> {
    let file = folder.with_extension("ext4");
    File::create(&file)?.set_len(bytes)?;
    exec::quietly(
        Command::new("mkfs.ext4")
            .args(["-q", "-m0", "-O^has_journal"])
            .arg(&file),
    )?;

    exec::quietly(
        Command::new("mount")
            .arg("-oloop,discard,nobarrier,noinit_itable")
            .arg(&file)
            .arg(folder),
    )?;
    fs::remove_file(&file).with_context(|| format!("remove {}", file.display()))
}
