//! Rules for the settings of tiered topics. A removed line must not delete remote records.

use crate::model::{Cluster, ClusterState, Finding};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::TopicReason;
use productionkafka_kafka_client::tiered_storage::tiered_topics::{
    COPY_DISABLE, DELETE_ON_DISABLE, ENABLE, LOCAL_RETENTION, is_true,
};
use std::collections::{BTreeMap, BTreeSet};

type Config = BTreeMap<String, String>;

fn has(config: &Config, key: &str) -> bool {
    is_true(config.get(key).map(String::as_str))
}

fn invalid_setting(reason: TopicReason, key: &str, message: String) -> ReadyState {
    ReadyState::invalid(reason, &Finding::error(format!("spec.config[{key}]"), message))
}

pub fn is_tiered(config: &Config) -> bool {
    has(config, ENABLE)
}

/// Why a topic can't become tiered yet. `current`: its own settings, if it exists.
pub fn missing_storage(
    wanted: &Config,
    current: Option<&Config>,
    cluster: &Cluster,
    state: &ClusterState,
) -> Option<ReadyState> {
    let switches_on = has(wanted, ENABLE) && !current.is_some_and(|current| has(current, ENABLE));
    if !switches_on || cluster.has_tiered_storage(state) {
        return None;
    }

    let name = &cluster.names.cluster;
    unconfigured_storage(wanted, cluster).or_else(|| {
        let message = format!("wait: not all nodes of ProductionKafka {name} have started with tiered storage yet");
        Some(ReadyState::waiting(TopicReason::TieredStorageMissing, &message))
    })
}

pub fn unconfigured_storage(wanted: &Config, cluster: &Cluster) -> Option<ReadyState> {
    (has(wanted, ENABLE) && cluster.tiered_storage.is_none()).then(|| {
        let name = &cluster.names.cluster;
        let message = format!("ProductionKafka {name} has no spec.tieredStorage: add it there");
        invalid_setting(TopicReason::TieredStorageMissing, ENABLE, message)
    })
}

/// Why the settings for tiering in `wanted` aren't applied to an existing topic. `applied`: the keys that the resource has set.
pub fn edit_rejection(wanted: &Config, current: &Config, applied: &BTreeSet<String>) -> Option<ReadyState> {
    silent_deletion(wanted, current, applied).or_else(|| local_retention_without_uploads(wanted))
}

/// Rejects an edit that would delete remote records without saying so. `applied`: the keys that the resource has set.
pub fn silent_deletion(wanted: &Config, current: &Config, applied: &BTreeSet<String>) -> Option<ReadyState> {
    let is_switched_off = wanted.contains_key(ENABLE) && !has(wanted, ENABLE);
    let is_removed = applied.contains(ENABLE) && !wanted.contains_key(ENABLE);
    let is_silent = is_removed || is_switched_off && !has(wanted, DELETE_ON_DISABLE);
    if !is_tiered(current) || !is_silent {
        return None;
    }

    let message = format!(
        "switching it off deletes all records in the bucket. To keep them, set it to true, \
         and {COPY_DISABLE} to true; to delete them, set it to false, and {DELETE_ON_DISABLE} to true"
    );
    Some(invalid_setting(TopicReason::WouldDeleteRemoteRecords, ENABLE, message))
}

/// Kafka rejects this too, but advises equal retentions. Lowering the whole retention would delete the history.
pub fn local_retention_without_uploads(wanted: &Config) -> Option<ReadyState> {
    if !has(wanted, ENABLE) || !has(wanted, COPY_DISABLE) {
        return None;
    }

    let number = |key: &str| wanted.get(key)?.trim().parse::<i64>().ok();
    let key = LOCAL_RETENTION.into_iter().find(|key| {
        let values = number(key).zip(number(key.trim_start_matches("local.")));
        values.is_some_and(|(local, whole)| local >= 0 && local != whole)
    })?;

    let message = format!("Kafka allows no local retention with {COPY_DISABLE}: remove {key}");
    Some(invalid_setting(TopicReason::KafkaRefused, key, message))
}

/// The operator sets no default, because Kafka rejects a local retention above the topic's whole one.
pub fn warning(config: &Config, cluster: &Cluster) -> Option<String> {
    let is_limited = |key: &&str| {
        let value = config.get(*key).or_else(|| cluster.config.get(&format!("log.{key}")));
        value.is_some_and(|value| !value.trim().starts_with('-'))
    };

    let saves_nothing = has(config, ENABLE) && !has(config, COPY_DISABLE) && !LOCAL_RETENTION.iter().any(is_limited);
    saves_nothing.then(|| {
        "; warning: without local.retention.ms or local.retention.bytes, all records also stay on the volumes"
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;

    fn config(text: &str) -> Config {
        let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn remote_records_are_deleted_only_by_an_edit_that_says_so() {
        let current = config("remote.storage.enable=true remote.log.delete.on.disable=true retention.ms=-1");
        let applied = current.keys().cloned().collect();

        for (wanted, is_rejected) in [
            ("", true),
            ("retention.ms=-1 remote.log.delete.on.disable=true", true),
            ("retention.ms=-1 remote.storage.enable=false", true),
            ("remote.storage.enable=TRUE retention.ms=1000", false),
            ("remote.storage.enable=false remote.log.delete.on.disable=true", false),
        ] {
            let rejection = silent_deletion(&config(wanted), &current, &applied);
            assert_eq!(rejection.is_some(), is_rejected, "{wanted}");
        }

        assert_eq!(
            silent_deletion(&config(""), &current, &BTreeSet::new()),
            None,
            "set by hand"
        );
        assert_eq!(silent_deletion(&config(""), &config("retention.ms=-1"), &applied), None);
    }

    #[test]
    fn a_topic_that_keeps_everything_local_gets_a_warning() {
        let mut cluster = valid_cluster();
        assert!(warning(&config("remote.storage.enable=true"), &cluster).is_some());
        assert!(warning(&config("remote.storage.enable=true local.retention.bytes=1"), &cluster).is_none());

        cluster.config.insert("log.local.retention.ms".into(), "1000".into());
        assert!(warning(&config("remote.storage.enable=true"), &cluster).is_none());
        assert!(warning(&config("remote.storage.enable=true local.retention.ms=-2"), &cluster).is_some());
    }
}
