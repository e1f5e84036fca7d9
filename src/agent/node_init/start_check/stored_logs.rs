//! The replicas on the volumes of a broker that doesn't run yet.

use crate::agent::node_init::checkpoint::{self, RECOVERY_POINTS};
use crate::agent::node_init::disks::log_directories::METADATA_PARTITION;
use crate::agent::node_init::segments::{self, Unflushed, ValidEnd};
use productionkafka_kafka_client::PartitionState;
use productionkafka_kafka_client::topics::internal_topics::PROBE_TOPIC;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Kafka writes this file once it has flushed all logs of a directory, and deletes it when it starts.
const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";

/// What has become of the writes that the last Kafka process hadn't flushed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnflushedWrites {
    /// Only the process has ended, so the kernel still has its writes.
    Kept,
    MayBeLost,
}

#[derive(Clone, Debug)]
pub struct Replica {
    pub path: PathBuf,
    /// `None` if Kafka hasn't written it yet.
    pub topic_id: Option<String>,
    /// `None` if no write can be lost.
    pub unflushed: Option<Unflushed>,
}

#[derive(Clone, Debug, Default)]
pub struct StoredReplicas {
    /// By name of the partition.
    pub replicas: BTreeMap<String, Replica>,
    /// The ends of the logs may be lost.
    pub has_crashed: bool,
    /// Then nobody knows which replicas are on it.
    pub has_unreadable_volume: bool,
}

impl Replica {
    pub fn valid_end(&self) -> io::Result<ValidEnd> {
        segments::valid_end(&self.path, self.unflushed)
    }
}

impl StoredReplicas {
    /// Reads none of the segments.
    pub fn list(directories: &[PathBuf], writes: UnflushedWrites) -> Self {
        let mut stored = Self::default();
        for directory in directories {
            if let Err(error) = stored.read_log_directory(directory, writes) {
                eprintln!("can't read the log directory {}: {error}", directory.display());
                stored.has_unreadable_volume = true;
            }
        }

        let logs = stored.replicas.len();
        for replica in stored.replicas.values_mut() {
            replica.unflushed = replica.unflushed.map(|unflushed| unflushed.among(logs));
        }
        stored
    }

    /// A snapshot may have the directory of an earlier topic with the same name.
    pub fn of(&self, partition: &PartitionState) -> Option<&Replica> {
        let topic_id = partition.topic_id.to_string();
        let replica = self.replicas.get(&partition.id().to_string());
        replica.filter(|replica| replica.topic_id.as_ref().is_none_or(|id| *id == topic_id))
    }

    fn read_log_directory(&mut self, directory: &Path, writes: UnflushedWrites) -> io::Result<()> {
        let is_flushed = is_unused(directory) || directory.join(CLEAN_SHUTDOWN).try_exists()?;
        let has_crashed = !is_flushed && writes == UnflushedWrites::MayBeLost;
        self.has_crashed |= has_crashed;

        // Without its recovery points, Kafka recovers all segments, too.
        let points = checkpoint::read(&directory.join(RECOVERY_POINTS)).unwrap_or_default();
        let points: BTreeMap<String, i64> = points.into_iter().map(|point| (point.key, point.offset)).collect();

        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = entry.path();
            let is_of_probe = name.rsplit_once('-').is_some_and(|(topic, _)| topic == PROBE_TOPIC);
            if name == METADATA_PARTITION || is_of_probe || !path.is_dir() {
                continue;
            }

            // The names of deleted and future replicas end with a word.
            let Some(key) = checkpoint::partition_key(&name) else {
                continue;
            };

            let replica = Replica {
                topic_id: topic_id(&path),
                unflushed: has_crashed.then(|| Unflushed::after(points.get(&key).copied().unwrap_or(0))),
                path,
            };
            self.replicas.insert(name, replica);
        }
        Ok(())
    }
}

/// Whether Kafka has never run on this log directory.
pub fn is_unused(directory: &Path) -> bool {
    matches!(directory.join(RECOVERY_POINTS).try_exists(), Ok(false))
}

/// Kafka registers a shutdown as clean only if every log directory says so
/// (`LogManager.readBrokerEpochFromCleanShutdownFiles`). An added volume would turn an orderly restart into a crash.
///
/// A volume that replaces a lost one is empty too, and must not be among the `added` ones.
pub fn extend_clean_shutdown(used: &[PathBuf], added: &[PathBuf]) -> io::Result<()> {
    let is_clean = |directory: &PathBuf| directory.join(CLEAN_SHUTDOWN).exists();
    let Some(first) = used.first() else { return Ok(()) };
    if !used.iter().all(is_clean) {
        return Ok(());
    }

    for directory in added.iter().filter(|directory| is_unused(directory)) {
        fs::copy(first.join(CLEAN_SHUTDOWN), directory.join(CLEAN_SHUTDOWN))?;
    }
    Ok(())
}

fn topic_id(replica: &Path) -> Option<String> {
    let text = fs::read_to_string(replica.join("partition.metadata")).ok()?;
    let id = text.lines().find_map(|line| line.strip_prefix("topic_id:"))?;
    Some(id.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tempfile::TempDir;

    fn volume_with(files: &[&str]) -> TempDir {
        let volume = tempfile::tempdir().unwrap();
        for file in files {
            fs::write(volume.path().join(file), file).unwrap();
        }
        volume
    }

    #[test]
    fn a_killed_process_is_no_crash() {
        let volume = volume_with(&[RECOVERY_POINTS]);
        let has_crashed = |writes| StoredReplicas::list(&[volume.path().to_owned()], writes).has_crashed;

        assert!(!has_crashed(UnflushedWrites::Kept));
        assert!(has_crashed(UnflushedWrites::MayBeLost));
    }

    #[test]
    fn no_start_waits_for_the_records_of_the_probe() {
        let volume = volume_with(&[RECOVERY_POINTS]);
        for topic in ["orders", PROBE_TOPIC] {
            fs::create_dir(volume.path().join(format!("{topic}-0"))).unwrap();
        }

        let stored = StoredReplicas::list(&[volume.path().to_owned()], UnflushedWrites::MayBeLost);

        assert_eq!(stored.replicas.keys().collect::<Vec<_>>(), ["orders-0"]);
    }

    #[test]
    fn an_added_volume_is_clean_only_if_it_is_unused_and_all_others_are_clean() {
        let clean = &[RECOVERY_POINTS, CLEAN_SHUTDOWN][..];
        let crashed = &[RECOVERY_POINTS][..];
        let empty = &[][..];

        for (files, is_clean) in [
            ([clean, clean, empty], true),
            ([clean, crashed, empty], false),
            ([clean, empty, empty], false),
            ([clean, clean, crashed], false),
        ] {
            let volumes = files.map(volume_with);
            let paths = volumes.each_ref().map(|volume| volume.path().to_owned());

            extend_clean_shutdown(&paths[..2], &paths[2..]).unwrap();
            assert_eq!(paths[2].join(CLEAN_SHUTDOWN).exists(), is_clean, "{files:?}");
        }
    }
}
