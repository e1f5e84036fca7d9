//! The settings of a topic, and what they mean for its records. This module does no I/O.

use crate::configs::{ConfigEntry, ConfigOp, ConfigSource};
use crate::tiered_storage::tiered_topics::{COPY_DISABLE, ENABLE, LOCAL_RETENTION, is_true};
use std::collections::{BTreeMap, BTreeSet};

pub const CLEANUP_POLICY: &str = "cleanup.policy";
pub const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
/// The size of the batch that ends a transaction. A `max.message.bytes` of at most this is meant to reject writes.
pub const MARKER_BYTES: usize = 78;
pub const MIN_IN_SYNC: &str = "min.insync.replicas";
pub const RETENTION_BYTES: &str = "retention.bytes";
pub const RETENTION_MS: &str = "retention.ms";
pub const SEGMENT_BYTES: &str = "segment.bytes";
pub const TIMESTAMP_TYPE: &str = "message.timestamp.type";

/// Settings that decide which records a topic accepts and keeps. A copy gets them even if they are the broker's
/// defaults.
pub const ESSENTIAL: [&str; 9] = [
    CLEANUP_POLICY,
    RETENTION_MS,
    RETENTION_BYTES,
    "delete.retention.ms",
    "min.compaction.lag.ms",
    "max.compaction.lag.ms",
    MAX_MESSAGE_BYTES,
    "compression.type",
    TIMESTAMP_TYPE,
];
/// Beginnings of the names of settings that belong to a cluster, not to the topic's records.
const NOT_COPIED: [&str; 6] = [
    MIN_IN_SYNC,
    "unclean.leader.election.enable",
    "leader.replication.",
    "follower.replication.",
    "remote.",
    "local.retention.",
];

/// A value of `cleanup.policy`: a list with `compact`, `delete`, both or neither.
#[derive(Clone, Copy, Debug)]
pub struct CleanupPolicy<'a>(&'a str);

impl<'a> CleanupPolicy<'a> {
    pub const fn new(value: &'a str) -> Self {
        Self(value)
    }

    /// The policy among these settings of a topic.
    pub fn of(values: &'a BTreeMap<String, String>) -> Option<Self> {
        values.get(CLEANUP_POLICY).map(String::as_str).map(Self)
    }

    /// Whether records beyond the retention are deleted.
    pub fn applies_retention(self) -> bool {
        self.0.contains("delete")
    }

    pub fn compacts(self) -> bool {
        self.0.contains("compact")
    }

    pub fn only_compacts(self) -> bool {
        self.0 == "compact"
    }

    /// Compaction and retention each remove records that the other one keeps.
    pub fn removes_records_kept_by(self, other: Self) -> bool {
        self.0.split(',').any(|policy| !other.0.contains(policy.trim()))
    }
}

/// The settings of a topic.
#[derive(Clone, Debug, Default)]
pub struct TopicConfig {
    values: BTreeMap<String, String>,
    /// Those that the topic has itself.
    own: BTreeSet<String>,
}

impl TopicConfig {
    pub fn of(entries: Vec<ConfigEntry>) -> Self {
        let mut config = Self::default();
        for entry in entries {
            let Some(mut value) = entry.value else { continue };

            // `compact,delete` and `delete,compact` mean the same.
            if entry.name == CLEANUP_POLICY {
                let policies: BTreeSet<&str> = value.split(',').map(str::trim).collect();
                value = Vec::from_iter(policies).join(",");
            }

            if entry.source == ConfigSource::DynamicTopic {
                config.own.insert(entry.name.clone());
            }
            config.values.insert(entry.name, value);
        }
        config
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// The settings that belong to the topic's records, in whichever cluster it is.
    pub fn portable(mut self) -> BTreeMap<String, String> {
        self.values.retain(|name, _| {
            ESSENTIAL.contains(&name.as_str()) || (self.own.contains(name) && !belongs_to_cluster(name))
        });
        self.values
    }

    /// The value that the topic has itself.
    pub fn own_value(&self, name: &str) -> Option<&str> {
        if self.own.contains(name) { self.get(name) } else { None }
    }

    /// The names of the settings that the topic has itself.
    pub fn own_names(&self) -> impl Iterator<Item = &str> {
        self.own.iter().map(String::as_str)
    }

    /// The topic's own settings that [`Self::portable`] leaves out, without the throttles of a move.
    pub fn cluster_specific(&self) -> BTreeMap<String, String> {
        let mut values = self.values.clone();
        values.retain(|name, _| self.own.contains(name) && belongs_to_cluster(name) && !name.contains("throttled"));
        values.extend(self.tiering());
        values
    }

    /// The switch, the local retention and the segment size of a tiered topic, also if they are its broker's defaults.
    /// Empty for others.
    pub fn tiering(&self) -> BTreeMap<String, String> {
        tiering(&self.values)
    }

    pub fn offloads(&self) -> bool {
        offloads(&self.values)
    }

    pub fn largest_batch(&self) -> Option<usize> {
        self.get(MAX_MESSAGE_BYTES)?.parse().ok()
    }

    /// Forgets a size limit that closes the source for a move, so that the copy keeps its own.
    pub fn ignore_write_block(&mut self) {
        if self.largest_batch().is_some_and(|limit| limit <= MARKER_BYTES) {
            self.values.remove(MAX_MESSAGE_BYTES);
            self.own.remove(MAX_MESSAGE_BYTES);
        }
    }

    pub fn min_in_sync(&self) -> Option<usize> {
        self.get(MIN_IN_SYNC)?.parse().ok()
    }

    pub fn cleanup_policy(&self) -> Option<CleanupPolicy<'_>> {
        CleanupPolicy::of(&self.values)
    }

    /// Whether records beyond the retention are deleted. An empty policy keeps them.
    pub fn applies_retention(&self) -> bool {
        self.cleanup_policy().is_some_and(CleanupPolicy::applies_retention)
    }

    /// Whether records can be deleted. Kafka rejects `DeleteRecords` for a topic that is only compacted.
    pub fn deletes(&self) -> bool {
        self.cleanup_policy().is_some_and(|policy| !policy.only_compacts())
    }

    /// Notes changes that Kafka has accepted.
    pub fn apply(&mut self, ops: &[ConfigOp]) {
        for op in ops {
            if let ConfigOp::Set { name, value } = op {
                self.values.insert(name.clone(), value.clone());
            }
        }
    }
}

/// See [`TopicConfig::tiering`].
pub fn tiering(values: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    if !is_true(values.get(ENABLE).map(String::as_str)) {
        return BTreeMap::new();
    }

    // Kafka uploads only full segments, and those of another cluster's default size may not fit the volumes.
    let names = LOCAL_RETENTION.into_iter().chain([ENABLE, SEGMENT_BYTES]);
    names
        .filter_map(|name| Some((name.to_owned(), values.get(name)?.clone())))
        .collect()
}

/// Whether a topic with these settings keeps only a part of its records on the volumes.
pub fn offloads(values: &BTreeMap<String, String>) -> bool {
    let value = |name: &str| values.get(name).map(String::as_str);
    let is_limited = |name: &&str| value(name).is_some_and(|limit| !limit.starts_with('-'));
    is_true(value(ENABLE)) && !is_true(value(COPY_DISABLE)) && LOCAL_RETENTION.iter().any(is_limited)
}

pub fn belongs_to_cluster(name: &str) -> bool {
    NOT_COPIED.iter().any(|prefix| name.starts_with(prefix))
}

/// Sets a value, or removes the topic's own.
pub fn change(name: String, value: Option<String>) -> ConfigOp {
    match value {
        Some(value) => ConfigOp::Set { name, value },
        None => ConfigOp::Delete { name },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_policy_has_retention_compaction_both_or_neither() {
        let policies = ["delete", "compact", "compact,delete", ""].map(CleanupPolicy::new);

        assert_eq!(
            policies.map(CleanupPolicy::applies_retention),
            [true, false, true, false]
        );
        assert_eq!(policies.map(CleanupPolicy::compacts), [false, true, true, false]);
        assert_eq!(policies.map(CleanupPolicy::only_compacts), [false, true, false, false]);
        assert_eq!(
            policies.map(|policy| policy.removes_records_kept_by(CleanupPolicy::new("compact"))),
            [true, false, true, false]
        );
    }
}
