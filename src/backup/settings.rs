//! What the operator passes to the pods of a backup or a restore.

use crate::api::{ObjectStorage, Pattern};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// Beginnings of the names of the topics in which the pods report.
pub const BACKUP_PREFIX: &str = "__productionkafka-backup-";
pub const RESTORE_PREFIX: &str = "__productionkafka-restore-";

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    /// Of the resource.
    pub name: String,
    pub uid: String,
    pub generation: i64,
    /// Brokers, as `host:port`.
    pub bootstrap: Vec<String>,
    pub storage: ObjectStorage,
    pub topics: Vec<Pattern>,
    pub groups: Vec<Pattern>,
    pub task: Task,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Task {
    Backup(Schedule),
    Restore(Request),
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Schedule {
    pub interval: SignedDuration,
    pub retention: SignedDuration,
    pub pods: i32,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Request {
    pub until: Option<Timestamp>,
    pub prefix: String,
    pub dry_run: bool,
}

impl Settings {
    pub fn report_topic(&self, pod: i32) -> String {
        format!("{}{pod}", self.report_prefix())
    }

    pub fn report_prefix(&self) -> String {
        let prefix = match self.task {
            Task::Backup(_) => BACKUP_PREFIX,
            Task::Restore(_) => RESTORE_PREFIX,
        };
        format!("{prefix}{}_", self.uid)
    }

    /// An internal topic is only saved if a pattern names it as one of Connect.
    pub fn saves_topic(&self, name: &str) -> bool {
        let is_internal = name.starts_with("__") || name.starts_with("mm2-offset-syncs.__");

        self.topics.iter().any(|pattern| {
            let is_for_connect = pattern.name.starts_with("__connect-");
            pattern.matches(name) && (!is_internal || is_for_connect)
        })
    }

    /// The operator's own groups are left out: the positions of mirrors are offsets of another cluster.
    pub fn has_group(&self, name: &str) -> bool {
        !name.starts_with("__productionkafka-") && self.groups.iter().any(|pattern| pattern.matches(name))
    }
}
