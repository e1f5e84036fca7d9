//! Kafka's checkpoint files: a line with the version, one with the number of entries, and a line for each entry that
//! ends with an offset (`CheckpointFile`).

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

/// In each log directory: up to which offset each partition is flushed. Kafka creates the file when it starts.
pub const RECOVERY_POINTS: &str = "recovery-point-offset-checkpoint";
/// In each log directory: up to which offset each partition is acknowledged.
pub const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";
/// In each log directory: up to which offset each partition is compacted.
pub const CLEANED_OFFSETS: &str = "cleaner-offset-checkpoint";
/// In each replica: the offset at which each leader epoch begins.
pub const LEADER_EPOCHS: &str = "leader-epoch-checkpoint";

const VERSION: &str = "0";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// A topic and partition, or an epoch.
    pub key: String,
    pub offset: i64,
}

/// A missing or empty file has no entries.
pub fn read(path: &Path) -> io::Result<Vec<Entry>> {
    let text = match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        result => result?,
    };
    let entry = |line: &str| {
        let (key, offset) = line.rsplit_once(' ')?;
        Some(Entry {
            key: key.to_owned(),
            offset: offset.parse().ok()?,
        })
    };

    let mut lines = text.lines();
    let has_known_version = lines.next().is_none_or(|version| version == VERSION);
    let entries: Option<Vec<Entry>> = lines.skip(1).map(entry).collect();
    match entries {
        Some(entries) if has_known_version => Ok(entries),
        _ => Err(io::Error::other(format!("{} has an unknown format", path.display()))),
    }
}

/// Replaces the file in one step, if `change` changes its entries.
pub fn edit(path: &Path, change: impl FnOnce(&mut Vec<Entry>)) -> io::Result<()> {
    let before = read(path)?;
    let mut entries = before.clone();
    change(&mut entries);
    if entries == before {
        return Ok(());
    }

    let lines: String = entries
        .iter()
        .map(|entry| format!("{} {}\n", entry.key, entry.offset))
        .collect();
    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(format!("{VERSION}\n{}\n{lines}", entries.len()).as_bytes())?;
    file.sync_all()?;
    fs::rename(temporary, path)
}

/// The key of a replica's directory among the recovery points: `orders-3` has the key `orders 3`.
pub fn partition_key(name: &str) -> Option<String> {
    let (topic, partition) = name.rsplit_once('-')?;
    let partition: u32 = partition.parse().ok()?;
    Some(format!("{topic} {partition}"))
}
