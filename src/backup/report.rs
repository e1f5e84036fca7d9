//! What the pods of backups and restores report. Each writes into a topic of its own, from which the operator reads
//! the last record.

use super::checkpoint::Loss;
use crate::api::{RestorePhase, RestoredTopic, SavedTopic};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Entries of each list of texts.
pub const LISTED: usize = 10;
/// Entries of each list of topics.
pub const LISTED_TOPICS: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct BackupReport {
    /// Of the resource.
    pub generation: i64,
    pub url: String,
    pub verified_at: Option<Timestamp>,
    /// What has failed in the last round.
    pub problems: Vec<String>,
    /// Nothing is saved until somebody corrects the first problem.
    pub is_stalled: bool,
    /// How long a quota has paused the pod since its last report.
    pub throttled_seconds: u64,
    /// Only the first pod reports the rest, for all of them.
    pub complete_until: Option<Timestamp>,
    /// The same, but it stays while a new partition makes that unknown. The alert for an old backup depends on it.
    pub last_complete_until: Option<Timestamp>,
    pub restorable_from: Option<Timestamp>,
    /// The one that `restorable_from` follows.
    pub retention: Option<SignedDuration>,
    pub last_checkpoint: Option<Timestamp>,
    pub bytes: Option<i64>,
    pub topics: Vec<SavedTopic>,
    /// What the bucket has lost. It can't be relied on to keep this list.
    pub bucket_losses: Vec<Loss>,
    /// The newest ones first.
    pub losses: Vec<Loss>,
    pub loss_count: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RestoreReport {
    /// Of the resource.
    pub generation: i64,
    pub phase: RestorePhase,
    /// It is stored before the first record is written.
    pub begun: Option<Begun>,
    pub pin: Option<Pin>,
    /// The ids of the saved topics that may have records of this restore, and aren't finished. `None` for a restore
    /// that version 0.2.0 has begun, which began all of them.
    pub started: Option<BTreeSet<String>>,
    /// The ids of those that applications may use. They are never touched again.
    pub finished: BTreeSet<String>,
    pub finished_records: i64,
    /// By topic, its own values of the settings that are changed until it is finished.
    pub lifted: BTreeMap<String, BTreeMap<String, String>>,
    /// The objects that finished topics have skipped, and the positions that their groups haven't got.
    pub finished_gaps: Vec<String>,
    pub verified_records: Option<i64>,
    pub checkpoint: Option<Timestamp>,
    pub topics: Vec<RestoredTopic>,
    pub records: Option<i64>,
    pub restored_records: Option<i64>,
    pub obstacles: Vec<String>,
    /// Why it pauses until the volumes have room.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// What the backup doesn't have.
    pub gaps: Vec<String>,
    pub notes: Vec<String>,
}

impl RestoreReport {
    pub fn has_started(&self, topic_id: &str) -> bool {
        self.begun.is_some() && self.started.as_ref().is_none_or(|started| started.contains(topic_id))
    }
}

/// The state of the backup that the status shows. A restore uses that of its dry run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Pin {
    /// The address, the topics and the moment that it is for.
    pub request: String,
    pub last_checkpoint: Timestamp,
    pub planned_at: Timestamp,
    pub is_dry_run: bool,
}

/// What every later attempt of a restore has to use, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Begun {
    /// Later checkpoints are ignored.
    pub last_checkpoint: Timestamp,
    pub producer_id: i64,
    pub producer_epoch: i16,
}

/// The first texts. If there are more, the last entry says how many.
pub fn listed(mut texts: Vec<String>) -> Vec<String> {
    texts.dedup();

    if texts.len() > LISTED {
        let more = texts.split_off(LISTED - 1).len();
        texts.push(format!("and {more} more"));
    }

    texts.iter().map(|text| format!("{text:.1000}")).collect()
}
