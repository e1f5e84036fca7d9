//! The settings that a copy needs. Pure.
//!
//! Values are compared as they are in effect, whether the topic or its broker has them.

use crate::kafka::{ConfigEntry, ConfigOp, ConfigSource};
use std::collections::{BTreeMap, BTreeSet};

const POLICY: &str = "cleanup.policy";
const LARGEST_BATCH: &str = "max.message.bytes";
const TIME_TYPE: &str = "message.timestamp.type";
const RETENTION: [&str; 2] = ["retention.ms", "retention.bytes"];
const TIME_LIMITS: [&str; 2] = ["message.timestamp.before.max.ms", "message.timestamp.after.max.ms"];

/// Settings that decide which records a topic accepts and keeps. They always follow. Others do if one of the two topics
/// has a value of its own.
const ESSENTIAL: [&str; 9] = [
    POLICY,
    "retention.ms",
    "retention.bytes",
    "delete.retention.ms",
    "min.compaction.lag.ms",
    "max.compaction.lag.ms",
    LARGEST_BATCH,
    "compression.type",
    TIME_TYPE,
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

/// The source's values of the settings that the copy has differently on purpose. `None` if the source has no such setting.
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
            if entry.name == POLICY {
                let words: BTreeSet<&str> = value.split(',').map(str::trim).collect();
                value = Vec::from_iter(words).join(",");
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
        let is_portable = |name: &str| !NOT_COPIED.iter().any(|start| name.starts_with(start));
        self.values
            .retain(|name, _| ESSENTIAL.contains(&name.as_str()) || (self.own.contains(name) && is_portable(name)));
        self.values
    }

    pub fn largest_batch(&self) -> Option<usize> {
        self.get(LARGEST_BATCH)?.parse().ok()
    }

    pub fn min_in_sync(&self) -> Option<usize> {
        self.get("min.insync.replicas")?.parse().ok()
    }

    /// Kafka rejects `DeleteRecords` for other topics.
    pub fn deletes(&self) -> bool {
        self.get(POLICY).is_some_and(|policy| policy != "compact")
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
pub fn initial(theirs: &Config) -> BTreeMap<String, String> {
    let known = ESSENTIAL.iter().filter_map(|name| Some((*name, theirs.get(name)?)));
    let known = known.map(|(name, value)| (name, value.to_owned()));
    let all = known.chain(overrides(theirs, &BTreeSet::new(), 0));
    all.map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The values that the copy has differently on purpose. With the broker's time, it would replace the times of the records.
fn overrides(theirs: &Config, lifts: &BTreeSet<Lift>, largest: usize) -> BTreeMap<&'static str, String> {
    let mut values = BTreeMap::from([(TIME_TYPE, "CreateTime".to_owned())]);
    for lift in lifts {
        match lift {
            Lift::Times => values.extend(TIME_LIMITS.map(|name| (name, i64::MAX.to_string()))),
            Lift::Size => {
                let size = largest.max(theirs.largest_batch().unwrap_or(0));
                values.insert(LARGEST_BATCH, size.to_string());
            }
            Lift::Keys => {
                values.insert(POLICY, "delete".to_owned());
                values.extend(RETENTION.map(|name| (name, "-1".to_owned())));
            }
        }
    }
    values
}

/// What has to change in the copy. `largest`: the largest batch that the mirror copies, in bytes.
pub fn plan(theirs: &Config, ours: &Config, lifts: &BTreeSet<Lift>, largest: usize) -> Plan {
    let overrides = overrides(theirs, lifts, largest);
    let own = theirs.own.iter().chain(&ours.own).map(String::as_str);
    let names: BTreeSet<&str> = own.chain(ESSENTIAL).chain(overrides.keys().copied()).collect();
    let mut plan = Plan::default();
    for name in names {
        if NOT_COPIED.iter().any(|start| name.starts_with(start)) {
            continue;
        }
        let original = theirs.get(name);
        let Some(current) = ours.get(name) else {
            plan.unknown.extend(original.map(|_| name.to_owned()));
            continue;
        };
        let wanted = overrides.get(name).map(String::as_str).or(original);
        if wanted != original {
            plan.originals.insert(name.to_owned(), original.map(str::to_owned));
        }
        if wanted != Some(current) && (wanted.is_some() || TIME_LIMITS.contains(&name)) {
            let is_essential = ESSENTIAL.contains(&name) || overrides.contains_key(name);
            let list = if is_essential {
                &mut plan.essential
            } else {
                &mut plan.other
            };
            list.push(change(name.to_owned(), wanted.map(str::to_owned)));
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
pub fn differences(ours: &Config, ops: &[ConfigOp]) -> String {
    let difference = |(name, wanted): (String, Option<String>)| {
        let (current, wanted) = (
            ours.get(&name).unwrap_or_default(),
            wanted.as_deref().unwrap_or("the default"),
        );
        format!("{name} is {current} here and should be {wanted}")
    };
    ops.iter().map(setting).map(difference).collect::<Vec<_>>().join(", ")
}

/// Whether the copy deletes records without these changes that it would keep with them.
pub fn keeps_less(ours: &Config, ops: &[ConfigOp]) -> bool {
    // A negative limit is none.
    let limit = |value: &str| value.parse().unwrap_or(u64::MAX);
    ops.iter()
        .map(setting)
        .any(|(name, wanted)| match ours.get(&name).zip(wanted) {
            Some((current, wanted)) if name == POLICY => current.split(',').any(|policy| !wanted.contains(policy)),
            Some((current, wanted)) => {
                RETENTION.contains(&name.as_str()) && ours.deletes() && limit(current) < limit(&wanted)
            }
            None => false,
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
        let theirs = config(
            "retention.ms=-1 cleanup.policy=delete,compact !segment.ms=5 flush.ms=1 !min.insync.replicas=1 \
             !message.format.version=2.8",
        );
        let ours = config("retention.ms=7 cleanup.policy=compact,delete segment.ms=9 flush.ms=2 min.insync.replicas=2");
        let plan = plan(&theirs, &ours, &BTreeSet::new(), 0);
        assert_eq!(
            differences(&ours, &plan.essential),
            "retention.ms is 7 here and should be -1"
        );
        assert_eq!(differences(&ours, &plan.other), "segment.ms is 9 here and should be 5");
        assert_eq!(plan.unknown, ["message.format.version"]);
        let names: Vec<String> = initial(&theirs).into_keys().collect();
        assert_eq!(names, [POLICY, TIME_TYPE, "retention.ms"]);
    }

    #[test]
    fn a_copy_that_may_not_be_changed_keeps_less_only_if_it_deletes_more() {
        let theirs = config("retention.ms=7 cleanup.policy=delete");
        for (ours, is_less) in [
            ("retention.ms=6 cleanup.policy=delete", true),
            ("retention.ms=-1 cleanup.policy=delete", false),
            ("retention.ms=7 cleanup.policy=compact", true),
        ] {
            let ours = config(ours);
            assert_eq!(
                keeps_less(&ours, &plan(&theirs, &ours, &BTreeSet::new(), 0).essential),
                is_less
            );
        }
    }

    #[test]
    fn lifted_limits_keep_all_records_and_can_be_restored() {
        let theirs = config("cleanup.policy=compact retention.ms=7 message.timestamp.type=LogAppendTime");
        let mut ours = config(
            "cleanup.policy=compact retention.ms=7 message.timestamp.type=CreateTime !message.timestamp.after.max.ms=1",
        );
        let lifted = plan(&theirs, &ours, &[Lift::Keys, Lift::Times].into(), 0);
        ours.apply(&lifted.essential);
        assert_eq!(
            (ours.get(POLICY), ours.get("retention.ms")),
            (Some("delete"), Some("-1"))
        );
        let originals: Vec<_> = lifted.originals.values().map(Option::as_deref).collect();
        assert_eq!(originals, [Some("compact"), None, Some("LogAppendTime"), Some("7")]);
        let later = plan(&theirs, &ours, &BTreeSet::new(), 0);
        assert_eq!(
            (later.essential.len(), later.other.len(), later.originals.len()),
            (2, 1, 1)
        );
    }
}
