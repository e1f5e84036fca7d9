//! The topics that get the records. One that exists is never changed. One that the restore creates accepts and keeps every record
//! at first, and gets its saved settings at the end.

use crate::backup::checkpoint::Topic;
use crate::backup::clients::Clients;
use crate::backup::error::Obstacles;
use crate::backup::plan::Plan;
use crate::kafka::log_client::{Edge, by_leader};
use crate::kafka::views::NewTopic;
use crate::kafka::{ClusterMetadata, ConfigChange, ConfigResource, ErrorCode, KafkaAdmin, KafkaError, TopicPartition};
use crate::mirror::describe_topics;
use crate::mirror::topic_config::{Config, change};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const RETENTION: &str = "retention.ms";
/// This odd limit also shows that a restore has created the topic, and hasn't finished it.
const UNFINISHED: (&str, &str) = ("max.message.bytes", "104857599");
const NO_LIMIT: &str = "9223372036854775807";
const WHILE_RESTORING: [(&str, &str); 8] = [
    UNFINISHED,
    (RETENTION, "-1"),
    ("retention.bytes", "-1"),
    ("cleanup.policy", "delete"),
    ("compression.type", "producer"),
    ("message.timestamp.type", "CreateTime"),
    ("message.timestamp.before.max.ms", NO_LIMIT),
    ("message.timestamp.after.max.ms", NO_LIMIT),
];

pub struct Topics<'a> {
    pub clients: &'a Clients,
    pub plan: &'a Plan,
    pub prefix: &'a str,
}

/// A negative limit is none.
fn limit(value: Option<&str>) -> i64 {
    value
        .and_then(|text| text.parse().ok())
        .filter(|number| *number >= 0)
        .unwrap_or(i64::MAX)
}

impl Topics<'_> {
    fn all(&self) -> impl Iterator<Item = (String, &Topic)> {
        self.plan
            .topics
            .iter()
            .map(|(name, topic)| (format!("{}{name}", self.prefix), topic))
    }

    async fn layout(&self) -> Result<ClusterMetadata, KafkaError> {
        self.clients
            .layout(Some(self.all().map(|(name, _)| name).collect()))
            .await
    }

    /// An offset of each partition of a topic.
    async fn offsets(&self, layout: &ClusterMetadata, name: &str, edge: Edge) -> Result<Vec<i64>, KafkaError> {
        let ids = layout
            .topics
            .get(name)
            .into_iter()
            .flat_map(|topic| topic.partitions.keys())
            .map(|number| TopicPartition::new(name, *number));
        let logs: Result<Vec<_>, _> = ids
            .map(|id| {
                layout
                    .log(&id)
                    .ok_or_else(|| KafkaError::missing("Metadata", &format!("a leader of {id}")))
            })
            .collect();
        self.clients
            .admin
            .log_offsets(edge, &by_leader(&logs?))
            .await
            .into_values()
            .collect()
    }

    /// What is wrong with the topics that exist. `has_begun`: they may have records of this restore.
    pub async fn obstacles(&self, has_begun: bool) -> Result<Vec<String>, KafkaError> {
        let (layout, mut all) = (self.layout().await?, Vec::new());
        for (name, saved) in self.all().filter(|(name, _)| layout.topics.contains_key(name)) {
            let ends = self.offsets(&layout, &name, Edge::End).await?;
            if !has_begun && ends.iter().any(|end| *end > 0) {
                all.push(format!(
                    "topic {name} has or had records: restore with a spec.prefix, or delete the topic"
                ));
            } else if i32::try_from(ends.len()).is_ok_and(|count| count < saved.partition_count) {
                all.push(format!(
                    "topic {name} has {} partitions, and needs {}: add them",
                    ends.len(),
                    saved.partition_count
                ));
            } else if let Some(setting) = self.harmful_setting(saved, &config(self.clients, &name).await?) {
                all.push(format!(
                    "topic {name} would change or delete restored records: change its {setting}, or delete the topic"
                ));
            }
        }
        Ok(all)
    }

    /// Records that the saved topic would have deleted by now may expire, unless that is all of them.
    fn harmful_setting(&self, saved: &Topic, config: &Config) -> Option<&'static str> {
        let was = |name: &str| saved.config.get(name).map(String::as_str);
        let is_lower = |name: &str| config.deletes() && limit(config.get(name)) < limit(was(name));
        let age = Timestamp::now().as_millisecond() - self.plan.checkpoint.as_millisecond();
        let mut policies = config.get("cleanup.policy").into_iter().flat_map(|all| all.split(','));
        let settings = [
            (
                "message.timestamp.type",
                config.get("message.timestamp.type") == Some("LogAppendTime"),
            ),
            (
                "cleanup.policy",
                was("cleanup.policy").is_some_and(|former| policies.any(|policy| !former.contains(policy))),
            ),
            (
                RETENTION,
                is_lower(RETENTION) || (config.deletes() && limit(config.get(RETENTION)) < age),
            ),
            ("retention.bytes", is_lower("retention.bytes")),
        ];
        settings
            .into_iter()
            .find_map(|(name, is_harmful)| (is_harmful && !is_unfinished(config)).then_some(name))
    }

    /// Creates the missing topics, or only checks that Kafka would.
    pub async fn create(&self, is_dry_run: bool) -> Result<(), Obstacles> {
        let (layout, mut obstacles) = (self.layout().await?, Vec::new());
        let config: BTreeMap<_, _> = WHILE_RESTORING
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into();
        for (name, saved) in self.all().filter(|(name, _)| !layout.topics.contains_key(name)) {
            let new = NewTopic {
                name,
                partitions: Some(saved.partition_count),
                replication_factor: None,
                config: config.clone(),
            };
            for (name, outcome) in self.clients.admin.create_topics(vec![new], is_dry_run).await? {
                obstacles.extend(
                    outcome
                        .err()
                        .map(|error| format!("Kafka doesn't create topic {name}: {error}")),
                );
            }
        }
        // Brokers learn of a new topic a moment later.
        if !is_dry_run
            && layout
                .errors
                .values()
                .any(|error| error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        Obstacles::unless_empty(obstacles)
    }

    /// Gives the created topics their settings. Returns what differs from the backup.
    pub async fn finish(&self) -> Result<Vec<String>, Obstacles> {
        let (layout, mut notes) = (self.layout().await?, Vec::new());
        for (name, saved) in self.all() {
            let (current, mut wanted) = (config(self.clients, &name).await?, saved.config.clone());
            for (setting, _) in wanted.extract_if(.., |setting, _| current.get(setting).is_none()) {
                notes.push(format!("topic {name}: this Kafka has no setting {setting}"));
            }
            let is_own = is_unfinished(&current);
            if is_own && saved.config.is_empty() {
                wanted.extend([RETENTION, "retention.bytes"].map(|setting| (setting.to_owned(), "-1".to_owned())));
                notes.push(format!(
                    "topic {name} has no saved settings, so it keeps all records until you set them"
                ));
            }
            let value = |setting: &str| {
                if is_own {
                    saved.config.get(setting).map(String::as_str)
                } else {
                    current.get(setting)
                }
            };
            let (deletes, retention) = (value("cleanup.policy") != Some("compact"), limit(value(RETENTION)));
            if deletes && self.has_expired_records(&layout, &name, retention).await? {
                wanted.insert(RETENTION.into(), "-1".into());
                let then = if is_own {
                    "so it has no time limit until you set one"
                } else {
                    "and Kafka deletes them"
                };
                notes.push(format!(
                    "topic {name} has records that are older than its {RETENTION} of {retention}, {then}"
                ));
            }
            if is_own {
                self.configure(name, &wanted).await?;
            }
        }
        Ok(notes)
    }

    async fn has_expired_records(
        &self,
        layout: &ClusterMetadata,
        name: &str,
        retention: i64,
    ) -> Result<bool, KafkaError> {
        let oldest = Timestamp::now().as_millisecond() - retention;
        if oldest <= 0 {
            return Ok(false);
        }
        let (first_kept, ends) = (
            self.offsets(layout, name, Edge::Time(oldest)).await?,
            self.offsets(layout, name, Edge::End).await?,
        );
        Ok(first_kept
            .into_iter()
            .zip(ends)
            .any(|(first, end)| first != 0 && end > 0))
    }

    async fn configure(&self, name: String, wanted: &BTreeMap<String, String>) -> Result<(), Obstacles> {
        let settings: BTreeSet<&str> = WHILE_RESTORING
            .iter()
            .map(|(name, _)| *name)
            .chain(wanted.keys().map(String::as_str))
            .collect();
        let ops = settings
            .into_iter()
            .map(|setting| change(setting.to_owned(), wanted.get(setting).cloned()))
            .collect();
        let outcomes = self
            .clients
            .admin
            .incremental_alter_configs(
                vec![ConfigChange {
                    resource: ConfigResource::Topic(name.clone()),
                    ops,
                }],
                false,
            )
            .await?;
        let errors = outcomes.into_values().filter_map(Result::err);
        Obstacles::unless_empty(
            errors
                .map(|error| {
                    format!(
                        "Kafka rejects the saved settings of topic {name}: {error}; set them by hand, also {}",
                        UNFINISHED.0
                    )
                })
                .collect(),
        )
    }
}

fn is_unfinished(config: &Config) -> bool {
    config.get(UNFINISHED.0) == Some(UNFINISHED.1)
}

pub async fn config(clients: &Clients, topic: &str) -> Result<Config, KafkaError> {
    let described = describe_topics(&clients.admin, vec![topic.to_owned()])
        .await
        .remove(topic);
    described.ok_or_else(|| KafkaError::missing("DescribeConfigs", &topic))?
}
