//! The topics that get the records. One that exists is never changed. One that the restore creates accepts and keeps
//! every record at first, and gets its saved settings at the end.

use crate::backup::checkpoint::Topic;
use crate::backup::clients::Clients;
use crate::backup::error::Obstacles;
use crate::backup::plan::Plan;
use crate::backup::settings::UNFINISHED_MARKER;
use crate::kafka::log_client::{Edge, by_leader};
use crate::kafka::views::NewTopic;
use crate::kafka::{ClusterMetadata, ConfigChange, ConfigResource, ErrorCode, KafkaAdmin, KafkaError, TopicPartition};
use crate::mirror::describe_topics;
use crate::mirror::topic_config::{Config, change};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const RETENTION: &str = "retention.ms";
const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
const NO_LIMIT: &str = "9223372036854775807";
const WHILE_RESTORING: [(&str, &str); 8] = [
    (MAX_MESSAGE_BYTES, UNFINISHED_MARKER),
    (RETENTION, "-1"),
    ("retention.bytes", "-1"),
    ("cleanup.policy", "delete"),
    ("compression.type", "producer"),
    ("message.timestamp.type", "CreateTime"),
    ("message.timestamp.before.max.ms", NO_LIMIT),
    ("message.timestamp.after.max.ms", NO_LIMIT),
];
/// Brokers learn of a new topic a moment after the controller has created it.
const METADATA_DELAY: Duration = Duration::from_millis(500);

pub struct Topics<'a> {
    pub clients: &'a Clients,
    pub plan: &'a Plan,
    pub prefix: &'a str,
}

/// A negative or missing value means that there is no limit.
fn limit(value: Option<&str>) -> i64 {
    value
        .and_then(|text| text.parse().ok())
        .filter(|number| *number >= 0)
        .unwrap_or(i64::MAX)
}

impl Topics<'_> {
    /// The saved topics, with their names in this cluster.
    fn targets(&self) -> impl Iterator<Item = (String, &Topic)> {
        self.plan
            .topics
            .iter()
            .map(|(name, topic)| (format!("{}{name}", self.prefix), topic))
    }

    async fn metadata(&self) -> Result<ClusterMetadata, KafkaError> {
        let names = self.targets().map(|(name, _)| name).collect();
        self.clients.metadata(Some(names)).await
    }

    /// An offset of each partition of a topic.
    async fn offsets(&self, metadata: &ClusterMetadata, name: &str, edge: Edge) -> Result<Vec<i64>, KafkaError> {
        let mut logs = Vec::new();
        if let Some(topic) = metadata.topics.get(name) {
            for number in topic.partitions.keys() {
                let id = TopicPartition::new(name, *number);
                let Some(log) = metadata.log(&id) else {
                    return Err(KafkaError::missing("Metadata", &format!("a leader of {id}")));
                };
                logs.push(log);
            }
        }

        let offsets = self.clients.admin.log_offsets(edge, &by_leader(&logs)).await;
        offsets.into_values().collect()
    }

    /// What is wrong with the topics that exist. `has_begun`: they may have records of this restore.
    pub async fn obstacles(&self, has_begun: bool) -> Result<Vec<String>, KafkaError> {
        let metadata = self.metadata().await?;

        let mut obstacles = Vec::new();
        for (name, saved) in self.targets() {
            if !metadata.topics.contains_key(&name) {
                continue;
            }

            // The n-th record must get the offset n, so deleted records are in the way, too.
            let end_offsets = self.offsets(&metadata, &name, Edge::End).await?;
            if !has_begun && end_offsets.iter().any(|end| *end > 0) {
                obstacles.push(format!(
                    "topic {name} has or had records: restore with a spec.prefix, or delete the topic"
                ));
                continue;
            }

            if i32::try_from(end_offsets.len()).is_ok_and(|count| count < saved.partition_count) {
                obstacles.push(format!(
                    "topic {name} has {} partitions, and needs {}: add them",
                    end_offsets.len(),
                    saved.partition_count
                ));
                continue;
            }

            let current = config(self.clients, &name).await?;
            let checkpoint_age_ms = Timestamp::now().as_millisecond() - self.plan.checkpoint.as_millisecond();
            if let Some(setting) = harmful_setting(saved, &current, checkpoint_age_ms) {
                obstacles.push(format!(
                    "topic {name} would change or delete restored records: change its {setting}, or delete the topic"
                ));
            }
        }

        Ok(obstacles)
    }

    /// Creates the missing topics, or only checks that Kafka would.
    pub async fn create(&self, is_dry_run: bool) -> Result<(), Obstacles> {
        let metadata = self.metadata().await?;
        let config = BTreeMap::from(WHILE_RESTORING.map(|(name, value)| (name.to_owned(), value.to_owned())));

        let mut obstacles = Vec::new();
        for (name, saved) in self.targets() {
            if metadata.topics.contains_key(&name) {
                continue;
            }

            let topic = NewTopic {
                name,
                partitions: Some(saved.partition_count),
                replication_factor: None,
                config: config.clone(),
            };
            for (name, outcome) in self.clients.admin.create_topics(vec![topic], is_dry_run).await? {
                if let Err(error) = outcome {
                    obstacles.push(format!("Kafka doesn't create topic {name}: {error}"));
                }
            }
        }

        let was_any_missing = metadata
            .errors
            .values()
            .any(|error| error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        if was_any_missing && !is_dry_run {
            tokio::time::sleep(METADATA_DELAY).await;
        }

        Obstacles::unless_empty(obstacles)
    }

    /// Gives the created topics their settings. Returns what differs from the backup.
    pub async fn finish(&self) -> Result<Vec<String>, Obstacles> {
        let metadata = self.metadata().await?;

        let mut notes = Vec::new();
        for (name, saved) in self.targets() {
            notes.extend(self.finish_topic(&metadata, &name, saved).await?);
        }
        Ok(notes)
    }

    async fn finish_topic(
        &self,
        metadata: &ClusterMetadata,
        name: &str,
        saved: &Topic,
    ) -> Result<Vec<String>, Obstacles> {
        let current = config(self.clients, name).await?;
        let is_created_by_restore = is_unfinished(&current);
        let mut wanted = saved.config.clone();
        let mut notes = Vec::new();

        // Kafka rejects all settings of a topic if it doesn't know one of them.
        for (setting, _) in wanted.extract_if(.., |setting, _| current.get(setting).is_none()) {
            notes.push(format!("topic {name}: this Kafka has no setting {setting}"));
        }

        // The cluster's default retention could delete records that the saved topic kept.
        if is_created_by_restore && saved.config.is_empty() {
            wanted.insert(RETENTION.to_owned(), "-1".to_owned());
            wanted.insert("retention.bytes".to_owned(), "-1".to_owned());
            notes.push(format!(
                "topic {name} has no saved settings, so it keeps all records until you set them"
            ));
        }

        let final_value = |setting: &str| {
            if is_created_by_restore {
                saved.config.get(setting).map(String::as_str)
            } else {
                current.get(setting)
            }
        };
        let deletes = final_value("cleanup.policy") != Some("compact");
        let retention = limit(final_value(RETENTION));

        // Restored records keep their timestamps, so Kafka would delete the old ones right after the restore.
        if deletes && self.has_expired_records(metadata, name, retention).await? {
            wanted.insert(RETENTION.to_owned(), "-1".to_owned());

            let then = if is_created_by_restore {
                "so it has no time limit until you set one"
            } else {
                "and Kafka deletes them"
            };
            notes.push(format!(
                "topic {name} has records that are older than its {RETENTION} of {retention}, {then}"
            ));
        }

        if is_created_by_restore {
            self.configure(name, &wanted).await?;
        }
        Ok(notes)
    }

    async fn has_expired_records(
        &self,
        metadata: &ClusterMetadata,
        name: &str,
        retention_ms: i64,
    ) -> Result<bool, KafkaError> {
        // In ListOffsets, negative timestamps have special meanings.
        let cutoff_ms = Timestamp::now().as_millisecond() - retention_ms;
        if cutoff_ms <= 0 {
            return Ok(false);
        }

        let first_kept_offsets = self.offsets(metadata, name, Edge::Time(cutoff_ms)).await?;
        let end_offsets = self.offsets(metadata, name, Edge::End).await?;

        // Kafka answers -1 if no record is recent enough, also for an empty partition.
        let mut partitions = first_kept_offsets.into_iter().zip(end_offsets);
        Ok(partitions.any(|(first_kept, end)| first_kept != 0 && end > 0))
    }

    /// Sets the wanted settings, and removes the other temporary ones.
    async fn configure(&self, name: &str, wanted: &BTreeMap<String, String>) -> Result<(), Obstacles> {
        let mut settings: BTreeSet<&str> = wanted.keys().map(String::as_str).collect();
        for (setting, _) in WHILE_RESTORING {
            settings.insert(setting);
        }

        let ops = settings
            .into_iter()
            .map(|setting| change(setting.to_owned(), wanted.get(setting).cloned()))
            .collect();
        let changes = vec![ConfigChange {
            resource: ConfigResource::Topic(name.to_owned()),
            ops,
        }];
        let outcomes = self.clients.admin.incremental_alter_configs(changes, false).await?;

        let mut obstacles = Vec::new();
        for error in outcomes.into_values().filter_map(Result::err) {
            obstacles.push(format!(
                "Kafka rejects the saved settings of topic {name}: {error}; set them by hand, also {MAX_MESSAGE_BYTES}"
            ));
        }
        Obstacles::unless_empty(obstacles)
    }
}

/// The first setting of an existing topic that would change or delete restored records.
fn harmful_setting(saved: &Topic, current: &Config, checkpoint_age_ms: i64) -> Option<&'static str> {
    if is_unfinished(current) {
        return None;
    }

    // The broker would replace each timestamp with the time of the restore.
    if current.get("message.timestamp.type") == Some("LogAppendTime") {
        return Some("message.timestamp.type");
    }

    // A policy that the saved topic didn't have removes records that it kept.
    let saved_value = |setting: &str| saved.config.get(setting).map(String::as_str);
    if let Some(saved_policies) = saved_value("cleanup.policy")
        && let Some(policies) = current.get("cleanup.policy")
        && policies.split(',').any(|policy| !saved_policies.contains(policy))
    {
        return Some("cleanup.policy");
    }

    // Retention only applies with the policy `delete`.
    if !current.deletes() {
        return None;
    }

    // Records that the saved topic would have deleted by now may expire, unless that is all of them.
    let is_lower = |setting: &str| limit(current.get(setting)) < limit(saved_value(setting));
    if is_lower(RETENTION) || limit(current.get(RETENTION)) < checkpoint_age_ms {
        return Some(RETENTION);
    }
    if is_lower("retention.bytes") {
        return Some("retention.bytes");
    }

    None
}

fn is_unfinished(config: &Config) -> bool {
    config.get(MAX_MESSAGE_BYTES) == Some(UNFINISHED_MARKER)
}

pub async fn config(clients: &Clients, topic: &str) -> Result<Config, KafkaError> {
    let mut described = describe_topics(&clients.admin, vec![topic.to_owned()]).await;
    described
        .remove(topic)
        .ok_or_else(|| KafkaError::missing("DescribeConfigs", &topic))?
}
