//! What the pods of backups and restores report. Each writes into a topic of its own, from which the operator reads
//! the last record.

use super::checkpoint::Loss;
use crate::stored;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{RestorePhase, RestoredTopic, SavedTopic};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The most entries in a list of messages.
pub const LISTED: usize = 10;
/// The most entries in a list of topics.
pub const LISTED_TOPICS: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct BackupReport {
    /// `metadata.generation` of the `KafkaBackup`.
    pub generation: i64,
    pub url: String,
    pub verified_at: Option<Timestamp>,
    /// What has failed in the last round.
    pub problems: Vec<String>,
    /// Nothing is saved until somebody corrects the first problem.
    pub is_stalled: bool,
    /// How long a quota has paused the pod since its last report.
    pub throttled_seconds: u64,
    /// Only the first pod reports this field and the following ones, for all pods.
    pub complete_until: Option<Timestamp>,
    /// The last known `complete_until`, which a new partition doesn't reset. The alert `KafkaBackupOld` depends on it.
    pub last_complete_until: Option<Timestamp>,
    pub restorable_from: Option<Timestamp>,
    /// The retention with which `restorable_from` was computed.
    pub retention: Option<SignedDuration>,
    pub last_checkpoint: Option<Timestamp>,
    pub bytes: Option<i64>,
    pub topics: Vec<SavedTopic>,
    /// Lost checkpoints and objects of deleted topics. The list is kept here, because the bucket could lose it, too.
    #[serde(deserialize_with = "stored::backup::bucket_losses")]
    pub bucket_losses: Vec<Loss>,
    /// The most recent losses, the newest first.
    pub losses: Vec<Loss>,
    pub loss_count: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RestoreReport {
    /// `metadata.generation` of the `KafkaRestore`.
    pub generation: i64,
    pub phase: RestorePhase,
    /// It is stored before the first record is written.
    pub begun: Option<Begun>,
    pub pin: Option<Pin>,
    /// The ids of the saved topics that may have records of this restore, and aren't finished. `None` until the restore
    /// has begun.
    pub started: Option<BTreeSet<String>>,
    /// The ids of the saved topics that are completely restored. The restore never changes them again.
    pub finished: BTreeSet<String>,
    pub finished_records: i64,
    /// By topic, the original values of the settings that the restore overrides until the topic is finished.
    pub lifted: BTreeMap<String, BTreeMap<String, String>>,
    /// Messages about skipped objects of finished topics, and about committed offsets that weren't restored.
    pub finished_gaps: Vec<String>,
    pub verified_records: Option<i64>,
    pub checkpoint: Option<Timestamp>,
    pub topics: Vec<RestoredTopic>,
    pub records: Option<i64>,
    pub restored_records: Option<i64>,
    pub obstacles: Vec<String>,
    /// The message while the restore waits for free space on a volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// Messages about what the backup is missing.
    pub gaps: Vec<String>,
    pub notes: Vec<String>,
}

impl RestoreReport {
    pub fn has_started(&self, topic_id: &str) -> bool {
        self.started.as_ref().is_some_and(|started| started.contains(topic_id))
    }
}

/// Pins the checkpoints and deletions that a plan uses, so that a restore writes what its dry run has shown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Pin {
    /// The URL, the topics and the restore point that the pin is valid for.
    pub request: String,
    pub last_checkpoint: Timestamp,
    pub planned_at: Timestamp,
    pub is_dry_run: bool,
}

/// The last checkpoint and the producer of a restore's first attempt, which every later attempt must reuse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Begun {
    /// Later checkpoints are ignored.
    pub last_checkpoint: Timestamp,
    pub producer_id: i64,
    pub producer_epoch: i16,
}

/// Shortens a list of messages to `LISTED` entries. If some are left out, the last entry says how many.
pub fn listed(mut texts: Vec<String>) -> Vec<String> {
    texts.dedup();

    if texts.len() > LISTED {
        let more = texts.split_off(LISTED - 1).len();
        texts.push(format!("and {more} more"));
    }

    texts.iter().map(|text| format!("{text:.1000}")).collect()
}
