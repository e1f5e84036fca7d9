//! What the operator passes to the mirror's pod.

use crate::connect::Worker;
use productionkafka_api::{KafkaMirrorSpec, Partitioner, Pattern};
use productionkafka_kafka_client::topics::internal_topics::{OPERATOR_PREFIX, belongs_to_cluster};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// Beginning of the names of the topic with the mirror's report, of its groups and of its transactional ids.
pub const PREFIX: &str = "__productionkafka-mirror-";
/// Format of the time that the commands write as their request.
pub const REQUEST_FORMAT: &str = "%Y-%m-%dT%H-%M-%SZ";
/// Why a pattern selects nothing, as the end of a sentence about it.
pub const BELONGS_TO_CLUSTER: &str =
    "belongs to Kafka or to the operator, and means nothing in another cluster: remove it";
/// The pod's memory limit unless `spec.resources` has another one, in bytes.
const DEFAULT_MEMORY_LIMIT: u64 = 256 * 1024 * 1024;
/// Kafka's default of `offsets.retention.minutes`.
const DEFAULT_OFFSETS_RETENTION_MINUTES: u32 = 7 * 24 * 60;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    /// Name of the `KafkaMirror`.
    pub name: String,
    /// Brokers of the cluster that gets the copies, as `host:port`.
    pub bootstrap: Vec<String>,
    /// Its role is `Standby` only if Kafka rejects writes of applications to the topics.
    pub spec: KafkaMirrorSpec,
    #[serde(default)]
    pub revision: Revision,
    /// The pod's memory limit in bytes, if `spec.resources` has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<u64>,
    /// `offsets.retention.minutes` of the cluster that gets the copies, if it isn't Kafka's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offsets_retention_minutes: Option<u32>,
    /// The cluster that gets the copies can have tiered topics.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_tiered_storage: bool,
    /// The one that the cluster of the copies gives to its applications.
    #[serde(default)]
    pub partitioner: Partitioner,
    /// With these, MirrorMaker copies the records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirror_maker: Option<WorkerSettings>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerSettings {
    pub workers: Vec<Worker>,
    /// Directory with the certificate for their REST API.
    pub tls: PathBuf,
    /// The settings `source.cluster.*` and `target.cluster.*` of the connector. They refer to files that the workers
    /// have.
    pub logins: BTreeMap<String, String>,
}

/// The version of the `KafkaMirror` that the settings come from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revision {
    pub uid: String,
    pub generation: i64,
}

/// Name of the mirror's topic, and of the group and the transactional id with which it copies.
pub fn own_name(mirror: &str) -> String {
    format!("{PREFIX}{mirror}")
}

/// Beginning of the names of the mirror's other groups and transactional ids. No name of a resource has a colon.
pub fn own_prefix(mirror: &str) -> String {
    format!("{PREFIX}{mirror}:")
}

/// The group of the mirror's workers, and the beginning of their topics and transactional ids. No name of a resource
/// has an underscore.
pub fn workers_prefix(mirror: &str) -> String {
    format!("__productionkafka-mm2-{mirror}_")
}

/// The topic in which MirrorMaker notes which offsets records have got. It chooses the name itself.
pub fn offset_syncs_topic(mirror: &str) -> String {
    format!("mm2-offset-syncs.{}.internal", workers_prefix(mirror))
}

/// Whether a pattern of a mirror or a backup selects a topic. By convention, a name that begins with `__` is internal
/// to some program, so only a pattern that begins like that selects it.
pub fn selects(pattern: &Pattern, topic: &str) -> bool {
    let is_named = !topic.starts_with("__") || pattern.name.starts_with("__");
    is_named && pattern.matches(topic) && !belongs_to_cluster(topic)
}

impl Settings {
    pub fn own_name(&self) -> String {
        own_name(&self.name)
    }

    /// Name of the copy of this topic of the source; `None` if it isn't copied.
    pub fn copy_of(&self, topic: &str) -> Option<String> {
        let is_selected = self.spec.topics.iter().any(|pattern| selects(pattern, topic));
        if !is_selected || self.why_never_copied(topic).is_some() {
            return None;
        }

        Some(format!("{}{topic}", self.prefix()))
    }

    /// Why no pattern can select a topic, as the end of a sentence about it.
    pub fn why_never_copied(&self, topic: &str) -> Option<&'static str> {
        if belongs_to_cluster(topic) {
            Some(BELONGS_TO_CLUSTER)
        } else if self.mirror_maker.is_some() && topic.starts_with("__") {
            Some("begins with __, and MirrorMaker copies no such topic: name it in a mirror without spec.mirrorMaker")
        } else {
            None
        }
    }

    /// Name of the source's topic that is copied into this one, if there can be one.
    pub fn original_of<'a>(&self, copy: &'a str) -> Option<&'a str> {
        let original = copy.strip_prefix(self.prefix())?;
        let is_copied = self.copy_of(original).is_some();
        is_copied.then_some(original)
    }

    pub fn prefix(&self) -> &str {
        self.spec.topic_prefix.as_deref().unwrap_or_default()
    }

    /// Whether the positions of this group follow.
    pub fn has_group(&self, name: &str) -> bool {
        let is_selected = match &self.spec.groups {
            Some(patterns) => patterns.iter().any(|pattern| pattern.matches(name)),
            None => true,
        };
        is_selected && !name.starts_with(OPERATOR_PREFIX)
    }

    /// The largest record batch that is copied, in bytes. All other limits on memory follow from it.
    pub fn largest_batch(&self) -> usize {
        const MIN_BYTES: u64 = 4 * 1024 * 1024;
        const MAX_BYTES: u64 = 1024 * 1024 * 1024;

        let bytes = (self.memory.unwrap_or(DEFAULT_MEMORY_LIMIT) / 8).clamp(MIN_BYTES, MAX_BYTES);
        usize::try_from(bytes).unwrap_or(usize::MAX)
    }

    /// Time after which unchanged positions are stored again, so that Kafka doesn't delete them.
    pub fn renewal(&self) -> Duration {
        let minutes = self
            .offsets_retention_minutes
            .unwrap_or(DEFAULT_OFFSETS_RETENTION_MINUTES)
            .max(1);
        let retention = Duration::from_mins(minutes.into());
        (retention / 4).min(Duration::from_hours(6))
    }
}
