//! The settings that a copy needs. Pure.
//!
//! Values are compared as they are in effect, whether the topic or its broker has them. The essential settings always
//! follow. Others do if one of the two topics has a value of its own.

use productionkafka_kafka_client::ConfigOp;
use productionkafka_kafka_client::topics::topic_config::{
    CLEANUP_POLICY, CleanupPolicy, ESSENTIAL, MAX_MESSAGE_BYTES, RETENTION_BYTES, RETENTION_MS, SEGMENT_BYTES,
    TIMESTAMP_TYPE, TopicConfig, belongs_to_cluster, change,
};
use std::collections::{BTreeMap, BTreeSet};

const RETENTION: [&str; 2] = [RETENTION_MS, RETENTION_BYTES];
const TIMESTAMP_LIMITS: [&str; 2] = ["message.timestamp.before.max.ms", "message.timestamp.after.max.ms"];

/// A limit that is lifted for a while, because the source has accepted a record before it had that limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lift {
    Times,
    Size,
    /// A compacted topic rejects records without a key. It keeps all records while it isn't compacted.
    Keys,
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

/// The settings with which the copy of this topic is created.
pub fn initial(source: &TopicConfig) -> BTreeMap<String, String> {
    let mut values = BTreeMap::new();
    for name in ESSENTIAL {
        if let Some(value) = source.get(name) {
            values.insert(name.to_owned(), value.to_owned());
        }
    }

    for (name, value) in overridden_values(source, &BTreeSet::new(), 0) {
        values.insert(name.to_owned(), value);
    }
    values
}

impl Plan {
    /// For a cluster with tiered storage. Tiering is never switched off, because that would delete records.
    pub fn add_tiering(&mut self, source: &TopicConfig, target: &TopicConfig) {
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

/// The values that the copy has differently on purpose.
fn overridden_values(source: &TopicConfig, lifts: &BTreeSet<Lift>, largest: usize) -> BTreeMap<&'static str, String> {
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
pub fn plan(source: &TopicConfig, target: &TopicConfig, lifts: &BTreeSet<Lift>, largest: usize) -> Plan {
    let overrides = overridden_values(source, lifts, largest);
    let is_essential = |name: &str| ESSENTIAL.contains(&name) || overrides.contains_key(name);

    let own = source.own_names().chain(target.own_names());
    let mut compared: BTreeSet<&str> = own.chain(ESSENTIAL).chain(overrides.keys().copied()).collect();
    compared.retain(|name| !belongs_to_cluster(name));

    let mut plan = Plan::default();
    for name in compared {
        let on_source = source.get(name);
        let Some(here) = target.get(name) else {
            if on_source.is_some() {
                plan.unknown.push(name.to_owned());
            }
            continue;
        };

        let wanted = overrides.get(name).map(String::as_str).or(on_source);
        if wanted != on_source {
            plan.originals.insert(name.to_owned(), on_source.map(str::to_owned));
        }

        if needs_change(name, here, wanted) {
            let changes = if is_essential(name) {
                &mut plan.essential
            } else {
                &mut plan.other
            };
            changes.push(change(name.to_owned(), wanted.map(str::to_owned)));
        }
    }
    plan
}

/// `wanted` is `None` if the source's version of Kafka has no such setting.
fn needs_change(name: &str, here: &str, wanted: Option<&str>) -> bool {
    match wanted {
        Some(wanted) => wanted != here,
        // The value stays then, unless the mirror may have set it to lift a limit.
        None => TIMESTAMP_LIMITS.contains(&name),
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
pub fn differences(target: &TopicConfig, ops: &[ConfigOp]) -> String {
    let mut differences = Vec::new();
    for (name, wanted) in ops.iter().map(setting) {
        let current = target.get(&name).unwrap_or_default();
        let wanted = wanted.as_deref().unwrap_or("the default");
        differences.push(format!("{name} is {current} here and should be {wanted}"));
    }
    differences.join(", ")
}

/// A negative value means that there is no limit.
pub fn limit(value: &str) -> u64 {
    value.parse().unwrap_or(u64::MAX)
}

/// Whether the copy deletes records without these changes that it would keep with them.
pub fn keeps_less(target: &TopicConfig, ops: &[ConfigOp]) -> bool {
    ops.iter().map(setting).any(|(name, wanted)| {
        let (Some(current), Some(wanted)) = (target.get(&name), wanted) else {
            return false;
        };

        if name == CLEANUP_POLICY {
            CleanupPolicy::new(current).removes_records_kept_by(CleanupPolicy::new(&wanted))
        } else {
            RETENTION.contains(&name.as_str()) && target.applies_retention() && limit(current) < limit(&wanted)
        }
    })
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use productionkafka_kafka_client::topics::topic_config::tiering;
    use productionkafka_kafka_client::{ConfigEntry, ConfigSource};

    /// Settings as `name=value`. A `!` before one says that the topic has it itself.
    pub fn config(text: &str) -> TopicConfig {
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

        TopicConfig::of(text.split_whitespace().map(entry).collect())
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
            ("retention.ms=6 cleanup.policy=", false),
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
        let changes = |source: &TopicConfig, target: &TopicConfig| {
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
