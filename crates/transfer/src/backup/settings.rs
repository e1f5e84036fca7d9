//! What the operator passes to the pods of a backup or a restore.

use crate::mirror::settings::selects;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{ObjectStorage, Pattern, TopicWildcard};
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;

/// Prefixes of the topics to which the pods write their reports.
pub const BACKUP_PREFIX: &str = "__productionkafka-backup-";
pub const RESTORE_PREFIX: &str = "__productionkafka-restore-";
/// This odd value of `max.message.bytes` shows that a topic has the temporary settings of a restore.
pub const UNFINISHED_MARKER: &str = "104857599";

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    /// The name of the `KafkaBackup` or `KafkaRestore`.
    pub name: String,
    pub uid: String,
    pub generation: i64,
    /// The uid of the `ProductionKafka`.
    #[serde(default)]
    pub cluster_uid: String,
    /// The uid of another `KafkaBackup` whose URL this backup may take over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub take_over_from: Option<String>,
    /// Brokers, as `host:port`.
    pub bootstrap: Vec<String>,
    pub storage: ObjectStorage,
    pub topics: Vec<Pattern>,
    #[serde(default)]
    pub exclude_topics: Vec<TopicWildcard>,
    pub groups: Vec<Pattern>,
    pub task: Task,
    /// Restored topics can be tiered.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_tiered_storage: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Task {
    Backup(Schedule),
    Restore(Request),
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Schedule {
    pub interval: SignedDuration,
    /// `None` keeps the retention that the bucket has.
    pub retention: Option<SignedDuration>,
    /// The retention of a rejected edit. It counts only if it's longer than the one in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub least_retention: Option<SignedDuration>,
    pub pods: i32,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Request {
    pub until: Option<Timestamp>,
    /// `None` ends only transactions there.
    pub end_at_checkpoint: Option<bool>,
    pub accept_loss: Vec<TopicWildcard>,
    pub prefix: String,
    pub dry_run: bool,
}

impl Request {
    pub fn accepts_loss(&self, topic: &str) -> bool {
        self.accept_loss.iter().any(|accepted| accepted.matches(topic))
    }

    /// The name that a saved topic or group gets.
    pub fn target(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }
}

impl Settings {
    pub fn read(file: &Path) -> io::Result<Self> {
        Ok(serde_json::from_slice(&std::fs::read(file)?)?)
    }

    /// What a running backup pod takes from settings of a later generation. The storage and the number of pods need
    /// other mounts and pods, so they stay. Nothing that was written for another URL applies.
    pub fn updated(&self, mut later: Self) -> Option<Self> {
        let (Task::Backup(own), Task::Backup(schedule)) = (&self.task, &mut later.task) else {
            return None;
        };
        if later.generation == self.generation || later.storage.url != self.storage.url {
            return None;
        }

        schedule.pods = own.pods;
        later.storage = self.storage.clone();
        Some(later)
    }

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

    /// Without its offsets, a source connector would repeat or skip records after a restore. So `*` includes them.
    pub fn saves_topic(&self, name: &str) -> bool {
        let has_connect_offsets = name.starts_with("__connect-") && name.strip_suffix(".offset").is_some();
        let is_selected = |pattern: &Pattern| selects(pattern, name) || (pattern.name == "*" && has_connect_offsets);
        let is_excluded = self.exclude_topics.iter().any(|excluded| excluded.matches(name));
        self.topics.iter().any(is_selected) && !is_excluded
    }

    /// The operator's own groups are left out, because mirrors commit offsets of another cluster in them.
    pub fn has_group(&self, name: &str) -> bool {
        !name.starts_with("__productionkafka-") && self.groups.iter().any(|pattern| pattern.matches(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_backup_saves_what_is_named_and_the_offsets_of_connect() {
        let topics = json!([{"name": "*"}, {"name": "__named"}, {"name": "__consumer_offsets"}]);
        let settings: Settings = serde_json::from_value(json!({
            "name": "all", "uid": "1", "generation": 1, "bootstrap": [], "storage": {"url": "s3://a"},
            "topics": topics, "excludeTopics": ["*-repartition", "tmp.*", "scratch", "*cache*"], "groups": [],
            "task": {"restore": {}},
        }))
        .unwrap();

        for name in [
            "orders",
            "_schemas",
            "__named",
            "__connect-pipes.offset",
            "scratch-2",
            "a.tmp.b",
        ] {
            assert!(settings.saves_topic(name), "{name}");
        }
        for name in [
            "__other",
            "__consumer_offsets",
            "__connect-pipes.config",
            "__productionkafka-backup-1_0",
            "mm2-offset-syncs.__productionkafka-mm2-east_.internal",
            "totals-repartition",
            "tmp.1",
            "scratch",
            "a-cache-b",
        ] {
            assert!(!settings.saves_topic(name), "{name}");
        }
    }
}
