//! The settings that a copy needs. Pure.
//!
//! Values are compared as they are in effect, whether the topic or its broker has them.

use crate::kafka::tiered_topics::{COPY_DISABLE, ENABLE, LOCAL_RETENTION, is_true};
use crate::kafka::{ConfigEntry, ConfigOp, ConfigSource};
use std::collections::{BTreeMap, BTreeSet};

const CLEANUP_POLICY: &str = "cleanup.policy";
const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
/// The size of the batch that ends a transaction. A `max.message.bytes` of at most this is meant to reject writes.
pub(crate) const MARKER_BYTES: usize = 78;
const SEGMENT_BYTES: &str = "segment.bytes";
const TIMESTAMP_TYPE: &str = "message.timestamp.type";
const RETENTION: [&str; 2] = ["retention.ms", "retention.bytes"];
const TIMESTAMP_LIMITS: [&str; 2] = ["message.timestamp.before.max.ms", "message.timestamp.after.max.ms"];

/// Settings that decide which records a topic accepts and keeps. They always follow. Others do if one of the two topics
/// has a value of its own.
const ESSENTIAL: [&str; 9] = [
    CLEANUP_POLICY,
    "retention.ms",
    "retention.bytes",
    "delete.retention.ms",
    "min.compaction.lag.ms",
    "max.compaction.lag.ms",
    MAX_MESSAGE_BYTES,
    "compression.type",
    TIMESTAMP_TYPE,
];
/// Beginnings of the names of settings that belong to a cluster, not to the topic's records.
const NOT_COPIED: [&str; 6] = [
    "min.insync.replicas",
    "unclean.leader.election.enable",
    "leader.replication.",
    "follower.replication.",
    "remote.",
    "local.retention.",
];

/// A limit that is lifted for a while, because the source has accepted a record before it had that limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lift {
    Times,
    Size,
    /// A compacted topic rejects records without a key. It keeps all records while it isn't compacted.
    Keys,
}

/// The settings of a topic.
#[derive(Clone, Debug, Default)]
pub struct Config {
    values: BTreeMap<String, String>,
    /// Those that the topic has itself.
    own: BTreeSet<String>,
}

/// The source's values of the settings that the copy has differently on purpose. `None` if the source has no such
/// setting.
pub type Originals = BTreeMap<String, Option<String>>;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// Kafka rejects all changes of a request for one of them, so these two lists are sent separately.
    pub essential: Vec<ConfigOp>,
    pub other: Vec<ConfigOp>,
    pub originals: Originals,
    /// Settings of the source's topic that this version of Kafka doesn't have.
    pub unknown: Vec<String>,
}

impl Config {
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
    pub(crate) fn ignore_write_block(&mut self) {
        if self.largest_batch().is_some_and(|limit| limit <= MARKER_BYTES) {
            self.values.remove(MAX_MESSAGE_BYTES);
            self.own.remove(MAX_MESSAGE_BYTES);
        }
    }

    pub fn min_in_sync(&self) -> Option<usize> {
        self.get("min.insync.replicas")?.parse().ok()
    }

    /// Whether the cleanup policy deletes old records. Kafka rejects `DeleteRecords` for other topics.
    pub fn deletes(&self) -> bool {
        self.get(CLEANUP_POLICY).is_some_and(|policy| policy != "compact")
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

/// The settings with which the copy of this topic is created.
pub fn initial(source: &Config) -> BTreeMap<String, String> {
    let mut values = BTreeMap::new();
    for name in ESSENTIAL {
        if let Some(value) = source.get(name) {
            values.insert(name.to_owned(), value.to_owned());
        }
    }

    for (name, value) in overrides(source, &BTreeSet::new(), 0) {
        values.insert(name.to_owned(), value);
    }
    values
}

/// See [`Config::tiering`].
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

impl Plan {
    /// For a cluster with tiered storage. Tiering is never switched off, because that would delete records.
    pub fn add_tiering(&mut self, source: &Config, target: &Config) {
        let mut differing = source.tiering();
        differing.retain(|name, value| target.get(name) != Some(value.as_str()));

        // Kafka rejects a request that names a setting twice, and the source's own segment size follows anyway.
        if source
            .own_value(SEGMENT_BYTES)
            .or(target.own_value(SEGMENT_BYTES))
            .is_some()
        {
            differing.remove(SEGMENT_BYTES);
        }

        // Kafka rejects a retention below the local one, so both have to change in one request.
        let list = if self.essential.is_empty() {
            &mut self.other
        } else {
            &mut self.essential
        };
        list.extend(differing.into_iter().map(|(name, value)| ConfigOp::Set { name, value }));
    }
}

fn belongs_to_cluster(name: &str) -> bool {
    NOT_COPIED.iter().any(|prefix| name.starts_with(prefix))
}

/// The values that the copy has differently on purpose.
fn overrides(source: &Config, lifts: &BTreeSet<Lift>, largest: usize) -> BTreeMap<&'static str, String> {
    // With `LogAppendTime`, the copy would replace the times of the records.
    let mut values = BTreeMap::from([(TIMESTAMP_TYPE, "CreateTime".to_owned())]);

    for lift in lifts {
        match lift {
            Lift::Times => values.extend(TIMESTAMP_LIMITS.map(|name| (name, i64::MAX.to_string()))),
            Lift::Size => {
                let size = largest.max(source.largest_batch().unwrap_or(0));
                values.insert(MAX_MESSAGE_BYTES, size.to_string());
            }
            Lift::Keys => {
                // With this policy, retention would delete old records that the compacted source keeps.
                values.insert(CLEANUP_POLICY, "delete".to_owned());
                values.extend(RETENTION.map(|name| (name, "-1".to_owned())));
            }
        }
    }
    values
}

/// What has to change in the copy. `largest`: the largest batch that the mirror copies, in bytes.
pub fn plan(source: &Config, target: &Config, lifts: &BTreeSet<Lift>, largest: usize) -> Plan {
    let overrides = overrides(source, lifts, largest);
    let own = source.own.iter().chain(&target.own).map(String::as_str);
    let names: BTreeSet<&str> = own.chain(ESSENTIAL).chain(overrides.keys().copied()).collect();

    let mut plan = Plan::default();
    for name in names {
        if belongs_to_cluster(name) {
            continue;
        }

        let original = source.get(name);
        let Some(current) = target.get(name) else {
            if original.is_some() {
                plan.unknown.push(name.to_owned());
            }
            continue;
        };

        let wanted = overrides.get(name).map(String::as_str).or(original);
        if wanted != original {
            plan.originals.insert(name.to_owned(), original.map(str::to_owned));
        }

        // A setting that the source doesn't have stays as it is, except for the limits that `Lift::Times` sets.
        let is_managed = wanted.is_some() || TIMESTAMP_LIMITS.contains(&name);
        if !is_managed || wanted == Some(current) {
            continue;
        }

        let op = change(name.to_owned(), wanted.map(str::to_owned));
        if ESSENTIAL.contains(&name) || overrides.contains_key(name) {
            plan.essential.push(op);
        } else {
            plan.other.push(op);
        }
    }
    plan
}

/// Sets a value, or removes the topic's own.
pub fn change(name: String, value: Option<String>) -> ConfigOp {
    match value {
        Some(value) => ConfigOp::Set { name, value },
        None => ConfigOp::Delete { name },
    }
}

/// The name of the setting that is changed, and its new value.
pub fn setting(op: &ConfigOp) -> (String, Option<String>) {
    match op {
        ConfigOp::Set { name, value } => (name.clone(), Some(value.clone())),
        ConfigOp::Delete { name } => (name.clone(), None),
    }
}

/// What these changes would have corrected, for a message.
pub fn differences(target: &Config, ops: &[ConfigOp]) -> String {
    let mut differences = Vec::new();
    for (name, wanted) in ops.iter().map(setting) {
        let current = target.get(&name).unwrap_or_default();
        let wanted = wanted.as_deref().unwrap_or("the default");
        differences.push(format!("{name} is {current} here and should be {wanted}"));
    }
    differences.join(", ")
}

/// Whether the copy deletes records without these changes that it would keep with them.
pub fn keeps_less(target: &Config, ops: &[ConfigOp]) -> bool {
    // A negative value means that there is no limit.
    let limit = |value: &str| value.parse().unwrap_or(u64::MAX);

    ops.iter().map(setting).any(|(name, wanted)| {
        let (Some(current), Some(wanted)) = (target.get(&name), wanted) else {
            return false;
        };

        if name == CLEANUP_POLICY {
            // Each policy removes records that the other one keeps.
            current.split(',').any(|policy| !wanted.contains(policy))
        } else {
            RETENTION.contains(&name.as_str()) && target.deletes() && limit(current) < limit(&wanted)
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Settings as `name=value`. A `!` before one says that the topic has it itself.
    fn config(text: &str) -> Config {
        let entry = |word: &str| {
            let (name, value) = word.split_once('=').unwrap();
            let source = if name.starts_with('!') {
                ConfigSource::DynamicTopic
            } else {
                ConfigSource::StaticBroker
            };
            ConfigEntry {
                name: name.trim_start_matches('!').to_owned(),
                value: Some(value.to_owned()),
                source,
                read_only: false,
                sensitive: false,
                synonyms: Vec::new(),
            }
        };

        Config::of(text.split_whitespace().map(entry).collect())
    }

    #[test]
    fn effective_values_follow_unless_they_belong_to_the_cluster_or_are_unknown_here() {
        let source = config(
            "retention.ms=-1 cleanup.policy=delete,compact !segment.ms=5 flush.ms=1 !min.insync.replicas=1 \
             !message.format.version=2.8",
        );
        let target =
            config("retention.ms=7 cleanup.policy=compact,delete segment.ms=9 flush.ms=2 min.insync.replicas=2");

        let plan = plan(&source, &target, &BTreeSet::new(), 0);
        assert_eq!(
            differences(&target, &plan.essential),
            "retention.ms is 7 here and should be -1"
        );
        assert_eq!(
            differences(&target, &plan.other),
            "segment.ms is 9 here and should be 5"
        );
        assert_eq!(plan.unknown, ["message.format.version"]);

        let names: Vec<String> = initial(&source).into_keys().collect();
        assert_eq!(names, [CLEANUP_POLICY, TIMESTAMP_TYPE, "retention.ms"]);
    }

    #[test]
    fn a_copy_that_may_not_be_changed_keeps_less_only_if_it_deletes_more() {
        let source = config("retention.ms=7 cleanup.policy=delete");
        for (target, is_less) in [
            ("retention.ms=6 cleanup.policy=delete", true),
            ("retention.ms=-1 cleanup.policy=delete", false),
            ("retention.ms=7 cleanup.policy=compact", true),
        ] {
            let target = config(target);
            assert_eq!(
                keeps_less(&target, &plan(&source, &target, &BTreeSet::new(), 0).essential),
                is_less
            );
        }
    }

    #[test]
    fn lifted_limits_keep_all_records_and_can_be_restored() {
        let source = config("cleanup.policy=compact retention.ms=7 message.timestamp.type=LogAppendTime");
        let mut target = config(
            "cleanup.policy=compact retention.ms=7 message.timestamp.type=CreateTime !message.timestamp.after.max.ms=1",
        );

        let lifted = plan(&source, &target, &[Lift::Keys, Lift::Times].into(), 0);
        target.apply(&lifted.essential);
        assert_eq!(
            (target.get(CLEANUP_POLICY), target.get("retention.ms")),
            (Some("delete"), Some("-1"))
        );
        let originals: Vec<_> = lifted.originals.values().map(Option::as_deref).collect();
        assert_eq!(originals, [Some("compact"), None, Some("LogAppendTime"), Some("7")]);

        let later = plan(&source, &target, &BTreeSet::new(), 0);
        assert_eq!(
            (later.essential.len(), later.other.len(), later.originals.len()),
            (2, 1, 1)
        );
    }

    #[test]
    fn a_copy_becomes_tiered_like_its_original_and_stays_so() {
        let tiered = config("!remote.storage.enable=true local.retention.ms=1000 local.retention.bytes=-2");
        let local = config("remote.storage.enable=false local.retention.ms=5 local.retention.bytes=-2");
        let changes = |source: &Config, target: &Config| {
            let mut plan = plan(source, target, &BTreeSet::new(), 0);
            plan.add_tiering(source, target);
            differences(target, &[plan.essential, plan.other].concat())
        };

        assert_eq!(
            changes(&tiered, &local),
            "local.retention.ms is 5 here and should be 1000, remote.storage.enable is false here and should be true"
        );
        assert_eq!(changes(&local, &tiered), "");
        assert!(tiered.offloads() && !local.offloads());
        assert_eq!(tiered.cluster_specific().len(), 3);
    }

    #[test]
    fn a_tiered_copy_gets_the_segment_size_of_its_original_once() {
        for size in ["segment.bytes=1024", "!segment.bytes=1024"] {
            let source = config(&format!("!remote.storage.enable=true {size}"));
            let target = config("!remote.storage.enable=true segment.bytes=2048");
            let mut plan = plan(&source, &target, &BTreeSet::new(), 0);
            plan.add_tiering(&source, &target);

            assert_eq!(
                differences(&target, &[plan.essential, plan.other].concat()),
                "segment.bytes is 2048 here and should be 1024"
            );
            assert_eq!(tiering(&source.cluster_specific())[SEGMENT_BYTES], "1024");
        }
    }
}
