//! Finds the differences between the wanted and the current dynamic configuration. Only differences are sent: setting
//! `min.insync.replicas` again, even to the same value, deletes the eligible leader replicas (KIP-966). Pure.
//!
//! The resource determines the cluster-wide defaults of the brokers. An override that it doesn't name is removed,
//! unless that would delete records. The configuration of a single broker isn't changed.

use crate::model::Cluster;
use crate::model::settings::config_values::is_same;
use crate::model::settings::dynamic_config;
use crate::model::settings::retention::RETENTION_SETTINGS;
use productionkafka_kafka_client::configs::{ConfigEntry, ConfigOp, ConfigSource};
use std::collections::BTreeMap;

/// Cluster-wide overrides that reassignments and tools set temporarily.
const THROTTLE_KEYS: [&str; 3] = [
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];

/// An event has 1,024 bytes.
const MAX_VALUE_CHARS: usize = 200;

/// The configuration that each broker runs with, by id.
pub type Brokers = BTreeMap<i32, Vec<ConfigEntry>>;

/// The size of this thread pool differs between nodes, and is set in the configuration file of each.
const PER_NODE_POOL: &str = "num.recovery.threads.per.data.dir";

/// The changes that make the brokers' defaults match the resource, one for each key; empty if they match. `current` is
/// the cluster-wide configuration. Thread pools change in steps, starting from the sizes that the `brokers` run with.
pub fn edits(cluster: &Cluster, current: &[ConfigEntry], brokers: &Brokers) -> Vec<ConfigOp> {
    let wanted = cluster.dynamic_config();
    let overrides = defaults(current);

    // Setting `min.insync.replicas` again, even to the same value, deletes the eligible leader replicas.
    let is_already_set = |name: &str, value: &str| {
        let current_value = overrides.get(name).copied().flatten();
        current_value.is_some_and(|current_value| is_same(current_value, value))
    };
    let mut edits: Vec<ConfigOp> = wanted
        .iter()
        .map(|(name, value)| (name, stepped(name, value, brokers)))
        .filter(|(name, value)| !is_already_set(name, value))
        .map(|(name, value)| ConfigOp::Set {
            name: name.clone(),
            value,
        })
        .collect();

    let left_over = overrides
        .iter()
        .filter(|(name, _)| !wanted.contains_key(**name) && !THROTTLE_KEYS.contains(name))
        .filter(|(name, value)| !keeps_more_than_default(name, **value));
    edits.extend(left_over.filter_map(|(name, value)| removed(name, *value, brokers)));

    edits
}

/// Kafka's default would delete what such an override keeps, and nobody has asked for that: validation rejects the removal
/// of such a key from the resource, so this one was set by hand, or by a rejected edit that was undone.
fn keeps_more_than_default(name: &str, value: Option<&str>) -> bool {
    let setting = RETENTION_SETTINGS.iter().find(|setting| setting.broker_key == name);
    setting.is_some_and(|setting| value.is_none_or(|value| setting.keeps_less(setting.default, value)))
}

/// Whether Kafka would delete something with this value that it keeps with the `current` cluster-wide configuration.
pub fn lowers_retention(name: &str, value: &str, current: &[ConfigEntry]) -> bool {
    let setting = RETENTION_SETTINGS.iter().find(|setting| setting.broker_key == name);
    let in_force = defaults(current).get(name).copied().flatten();
    setting
        .zip(in_force)
        .is_some_and(|(setting, in_force)| setting.keeps_less(value, in_force))
}

/// What an edit does to the `current` cluster-wide configuration, for an event. It has no value of a secret.
pub fn describe(edit: &ConfigOp, current: &[ConfigEntry]) -> String {
    let key = edit.name();
    let entry = current
        .iter()
        .find(|entry| entry.source == ConfigSource::DynamicDefaultBroker && entry.name == key);
    let is_secret = entry.is_some_and(|entry| entry.sensitive);
    let shown = |value: Option<&String>| match value {
        Some(value) if !is_secret => format!("{value:.MAX_VALUE_CHARS$}"),
        _ => "(hidden)".to_owned(),
    };

    let old = entry.map_or_else(|| "(not set)".to_owned(), |entry| shown(entry.value.as_ref()));
    match edit {
        ConfigOp::Set { value, .. } => {
            let new = shown(Some(value));
            format!("broker setting {key}: changed from {old} to {new} to match the resource")
        }
        ConfigOp::Delete { .. } => {
            format!("broker setting {key}: changed from {old} to Kafka's default, because the resource doesn't have it")
        }
    }
}

/// The configuration that is set for all brokers.
fn defaults(current: &[ConfigEntry]) -> BTreeMap<&str, Option<&str>> {
    current
        .iter()
        .filter(|entry| entry.source == ConfigSource::DynamicDefaultBroker)
        .map(|entry| (entry.name.as_str(), entry.value.as_deref()))
        .collect()
}

/// Removes an override that the resource doesn't name. A thread pool gets Kafka's default size instead, in steps, and
/// keeps that override: without it, a broker would return to the size in the file that it read at start.
fn removed(name: &str, current_value: Option<&str>, brokers: &Brokers) -> Option<ConfigOp> {
    let name = name.to_owned();
    let Some(default_size) = default_pool_size(&name, brokers) else {
        return Some(ConfigOp::Delete { name });
    };

    let value = stepped(&name, default_size, brokers);
    (current_value != Some(value.as_str())).then_some(ConfigOp::Set { name, value })
}

/// Kafka's default size of a thread pool.
fn default_pool_size<'b>(name: &str, brokers: &'b Brokers) -> Option<&'b str> {
    if !dynamic_config::is_pool(name) || name == PER_NODE_POOL {
        return None;
    }

    let default = brokers
        .values()
        .flatten()
        .filter(|entry| entry.name == name)
        .flat_map(|entry| &entry.synonyms)
        .find(|synonym| synonym.source == ConfigSource::Default)?;
    default.value.as_deref()
}

/// The value to request next. Kafka rejects a change that more than doubles or halves a thread pool.
fn stepped(name: &str, wanted: &str, brokers: &Brokers) -> String {
    let sizes = brokers.values().filter_map(|entries| pool_size(name, entries));
    let smallest = sizes.clone().min();
    let largest = sizes.max();

    match (smallest.zip(largest), wanted.trim().parse()) {
        (Some((smallest, largest)), Ok(wanted)) => dynamic_config::step(smallest, largest, wanted).to_string(),
        _ => wanted.to_owned(),
    }
}

/// The size of a thread pool, unless it is set for this broker alone.
fn pool_size(name: &str, entries: &[ConfigEntry]) -> Option<u32> {
    if !dynamic_config::is_pool(name) {
        return None;
    }

    let entry = entries
        .iter()
        .find(|entry| entry.name == name && entry.source != ConfigSource::DynamicBroker)?;
    entry.value.as_ref()?.trim().parse().ok()
}

/// The broker to send the changes to. Each broker compares all thread pools with its own sizes, so this is one that
/// accepts the changes, if there is one.
pub fn validating_broker(current: &[ConfigEntry], edits: &[ConfigOp], brokers: &Brokers) -> Option<i32> {
    let mut after = defaults(current);
    for edit in edits {
        match edit {
            ConfigOp::Set { name, value } => after.insert(name, Some(value)),
            ConfigOp::Delete { name } => after.remove(name.as_str()),
        };
    }

    let accepts = |entries: &[ConfigEntry]| {
        after.iter().all(|(name, value)| {
            let new = value.and_then(|value| value.trim().parse().ok());
            let pair = pool_size(name, entries).zip(new);
            pair.is_none_or(|(now, new)| dynamic_config::accepts(now, new))
        })
    };

    let accepting = brokers.iter().find(|(_, entries)| accepts(entries));
    accepting.or(brokers.first_key_value()).map(|(id, _)| *id)
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;
    use productionkafka_kafka_client::configs::ConfigSynonym;

    const MIN_ISR: &str = "min.insync.replicas";

    fn entry(name: &str, value: &str, source: ConfigSource) -> ConfigEntry {
        ConfigEntry {
            name: name.into(),
            value: Some(value.into()),
            source,
            read_only: false,
            sensitive: false,
            synonyms: Vec::new(),
        }
    }

    pub fn set(name: &str, value: &str) -> ConfigOp {
        ConfigOp::Set {
            name: name.into(),
            value: value.into(),
        }
    }

    pub fn delete(name: &str) -> ConfigOp {
        ConfigOp::Delete { name: name.into() }
    }

    /// A cluster with one broker, which runs with `entries`.
    fn running(entries: &[ConfigEntry]) -> Brokers {
        Brokers::from([(100, entries.to_vec())])
    }

    fn with(config: &[(&str, &str)]) -> Cluster {
        let mut cluster = valid_cluster();
        cluster.config = config
            .iter()
            .map(|(key, value)| ((*key).into(), (*value).into()))
            .collect();
        cluster
    }

    #[test]
    fn an_equal_value_is_never_sent_again() {
        let cluster = with(&[("log.retention.ms", "1000"), ("num.partitions", "3")]);
        let held = [
            entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
            entry("log.retention.ms", "1000", ConfigSource::DynamicDefaultBroker),
        ];

        assert_eq!(edits(&cluster, &held, &Brokers::new()), []);
        for current in [
            vec![],
            vec![entry(MIN_ISR, "1", ConfigSource::DynamicDefaultBroker)],
            vec![entry(MIN_ISR, "2", ConfigSource::StaticBroker)],
        ] {
            assert!(
                edits(&cluster, &current, &Brokers::new()).contains(&set(MIN_ISR, "2")),
                "{current:?}"
            );
        }
    }

    #[test]
    fn overrides_that_the_resource_does_not_name_are_removed_except_throttles() {
        let held = [
            entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
            entry("log.retention.ms", "1000", ConfigSource::DynamicDefaultBroker),
            entry(THROTTLE_KEYS[0], "1000", ConfigSource::DynamicDefaultBroker),
            entry("num.io.threads", "8", ConfigSource::Default),
        ];
        assert_eq!(edits(&with(&[]), &held, &Brokers::new()), [delete("log.retention.ms")]);
    }

    #[test]
    fn an_override_stays_if_its_removal_would_delete_records() {
        for (key, value, stays) in [
            ("log.retention.ms", "2592000000", true),
            ("log.retention.ms", "-1", true),
            ("log.retention.ms", "604800000", false),
            ("log.retention.bytes", "1000000", false),
            ("log.cleanup.policy", "compact", true),
            ("log.cleanup.policy", "compact,delete", false),
            ("log.cleaner.min.compaction.lag.ms", "1000", true),
        ] {
            let held = [
                entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
                entry(key, value, ConfigSource::DynamicDefaultBroker),
            ];
            assert_eq!(
                edits(&with(&[]), &held, &Brokers::new()).is_empty(),
                stays,
                "{key}={value}"
            );
        }
    }

    #[test]
    fn the_description_of_an_edit_has_no_secret() {
        let held = [ConfigEntry {
            sensitive: true,
            ..entry("a", "old-secret", ConfigSource::DynamicDefaultBroker)
        }];

        for edit in [set("a", "new-secret"), delete("a")] {
            let note = describe(&edit, &held);
            assert!(note.contains("from (hidden)") && !note.contains("-secret"), "{note}");
        }
    }

    #[test]
    fn thread_pools_change_in_steps() {
        let cluster = with(&[("num.io.threads", "40")]);
        let held = |size: &str| {
            [
                entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
                entry("num.io.threads", size, ConfigSource::DynamicDefaultBroker),
            ]
        };
        let runs = |size: &str| running(&[entry("num.io.threads", size, ConfigSource::DynamicDefaultBroker)]);

        assert_eq!(
            edits(&cluster, &held("8")[..1], &runs("8")),
            [set("num.io.threads", "16")]
        );
        assert_eq!(edits(&cluster, &held("32"), &runs("32")), [set("num.io.threads", "40")]);
        assert_eq!(edits(&cluster, &held("40"), &runs("40")), []);
    }

    /// Kafka rejects a change that more than doubles one of these, and all changes in the same request.
    #[test]
    fn cleaner_and_remote_threads_change_in_steps_too() {
        for pool in [
            "log.cleaner.threads",
            "remote.log.reader.threads",
            "remote.log.manager.copier.thread.pool.size",
            "remote.log.manager.expiration.thread.pool.size",
            "remote.log.manager.follower.thread.pool.size",
        ] {
            let held = [entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker)];
            let runs = running(&[entry(pool, "1", ConfigSource::Default)]);
            assert_eq!(edits(&with(&[(pool, "4")]), &held, &runs), [set(pool, "2")]);
        }
    }

    /// The old size is in the file that each broker has read, so a broker would return to it without an override in
    /// Kafka.
    #[test]
    fn a_thread_pool_that_is_removed_from_the_resource_gets_kafkas_default_size() {
        let runs = |size: &str| {
            let default = ConfigSynonym {
                name: "num.io.threads".into(),
                value: Some("8".into()),
                source: ConfigSource::Default,
            };
            running(&[ConfigEntry {
                synonyms: vec![default],
                ..entry("num.io.threads", size, ConfigSource::DynamicDefaultBroker)
            }])
        };
        let held = |size: &str| {
            [
                entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
                entry("num.io.threads", size, ConfigSource::DynamicDefaultBroker),
            ]
        };
        let edits = |size: &str| edits(&with(&[]), &held(size), &runs(size));

        assert_eq!(edits("40"), [set("num.io.threads", "20")]);
        assert_eq!(edits("10"), [set("num.io.threads", "8")]);
        assert_eq!(edits("8"), []);
    }

    /// One broker started with Kafka's default sizes and has rejected all changes.
    #[test]
    fn brokers_with_different_pool_sizes_converge_by_way_of_one_that_accepts() {
        let cluster = with(&[("num.io.threads", "40")]);
        let io = |size: &str| vec![entry("num.io.threads", size, ConfigSource::DynamicDefaultBroker)];
        let held = [
            entry(MIN_ISR, "2", ConfigSource::DynamicDefaultBroker),
            io("40").remove(0),
        ];
        let brokers = Brokers::from([(100, io("8")), (101, io("40"))]);

        let first = edits(&cluster, &held, &brokers);
        assert_eq!(first, [set("num.io.threads", "20")]);
        assert_eq!(validating_broker(&held, &first, &brokers), Some(101));

        let brokers = Brokers::from([(100, io("8")), (101, io("20"))]);
        let second = edits(&cluster, &held, &brokers);
        assert_eq!(second, [set("num.io.threads", "16")]);
        assert_eq!(validating_broker(&held, &second, &brokers), Some(100));
        assert_eq!(validating_broker(&held, &second, &Brokers::new()), None);
    }
}
