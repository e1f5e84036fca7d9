//! An observation of a cluster's topics in Kafka. Partitions are taken from the last observation of the cluster if that
//! is recent enough, otherwise Kafka is asked for them. Configurations are read in batches: all of them once a minute,
//! and single ones if they aren't known.

use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::resource_cache::Completeness;
use jiff::Timestamp;
use productionkafka_api::{ConditionType, KafkaTopic};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::settings::retention::RetentionSetting;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::reasons::{Reason, TopicReason};
use productionkafka_decisions::planner::teams::is_within;
use productionkafka_decisions::planner::topics::{self, ExistingTopic};
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::configs::{ConfigEntry, ConfigQuery, ConfigResource, ConfigSource};
use productionkafka_kafka_client::views::PartitionState;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// What a reconciliation needs to know.
#[derive(Clone, Copy)]
pub struct Interest<'a> {
    /// Topics that have a resource.
    pub managed: &'a [String],
    /// The settings of topics with these prefixes are needed, too.
    pub prefixes: &'a [String],
    /// Whether a change is on its way to the brokers.
    pub pending: bool,
    /// How many replicas a partition may miss without counting as under-replicated.
    pub planned_missing: usize,
}

/// How long an observation is valid if no change is pending.
const MAX_AGE: Duration = Duration::from_mins(1);
/// How long it's valid while a change is pending.
const MAX_AGE_WHILE_PENDING: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub struct TopicsSnapshot {
    /// When the partitions were last observed.
    pub at: Option<Timestamp>,
    /// When all configurations were last read.
    configs_at: Option<Timestamp>,
    pub topics: HashMap<String, ExistingTopic>,
}

impl TopicsSnapshot {
    /// Observes again what is too old. Returns whether anything was learnt. `managed`: the topics whose configurations
    /// are needed.
    pub async fn refresh(
        &mut self,
        admin: &dyn KafkaAdmin,
        known: Option<&KafkaSnapshot>,
        Interest {
            managed,
            prefixes,
            pending,
            planned_missing,
        }: Interest<'_>,
        now: Timestamp,
    ) -> Result<bool, ReconcileError> {
        let mut learnt = false;

        let newer = known.filter(|known| self.at.is_none_or(|at| at < known.at) && known.problem.is_none());
        if let Some(kafka) = newer
            && let Some(view) = kafka.partitions.as_ref()
        {
            self.take_in(&view.partitions, planned_missing, kafka.at);
            learnt = true;
        }

        let max_age = if pending { MAX_AGE_WHILE_PENDING } else { MAX_AGE };
        if is_older(self.at, max_age, now) {
            let view = admin
                .partitions_without_copies()
                .await
                .map_err(in_kafka("read the topics"))?;
            self.take_in(&view.partitions, planned_missing, now);
            learnt = true;
        }

        let reads_all = is_older(self.configs_at, MAX_AGE, now);
        let needs_config = |name: &&String| {
            self.topics
                .get(*name)
                .is_some_and(|found| reads_all || found.config.is_none())
        };
        let with_prefix = self.topics.keys().filter(|name| is_within(name, prefixes));
        let names: BTreeSet<&String> = managed.iter().chain(with_prefix).filter(needs_config).collect();
        let resources: Vec<ConfigResource> = names
            .into_iter()
            .map(|name| ConfigResource::Topic(name.clone()))
            .collect();
        if !resources.is_empty() {
            let described = admin.describe_configs(resources).await;
            let described = described.map_err(in_kafka("read the topics' configuration"))?;
            for (resource, entries) in described {
                if let (ConfigResource::Topic(name), Ok(entries)) = (resource, entries)
                    && let Some(found) = self.topics.get_mut(&name)
                {
                    found.config = Some(topic_settings(entries));
                    learnt = true;
                }
            }
        }

        if reads_all {
            self.configs_at = Some(now);
        }
        Ok(learnt)
    }

    /// Reads what these topics keep, and what they would inherit. A deletion can't be undone, so it must not be decided by an
    /// earlier observation.
    pub async fn read_retention(&mut self, admin: &dyn KafkaAdmin, names: Vec<String>) -> Result<(), ReconcileError> {
        for found in self.topics.values_mut() {
            found.inherited = None;
        }
        if names.is_empty() {
            return Ok(());
        }

        let query = ConfigQuery {
            keys: Some(RetentionSetting::topic_keys().map(str::to_owned).collect()),
            synonyms: true,
        };
        let resources = names.into_iter().map(ConfigResource::Topic).collect();
        let described = admin.query_configs(resources, query).await;

        for (resource, entries) in described.map_err(in_kafka("read the topics' retention"))? {
            if let (ConfigResource::Topic(name), Ok(entries)) = (resource, entries)
                && let Some(found) = self.topics.get_mut(&name)
                && let Some(config) = &mut found.config
            {
                found.inherited = Some(broker_settings(&entries));
                config.retain(|key, _| RetentionSetting::of_topic_key(key).is_none());
                config.extend(topic_settings(entries));
            }
        }
        Ok(())
    }

    /// Replaces everything except the known configurations.
    pub fn take_in<'a>(
        &mut self,
        partitions: impl IntoIterator<Item = &'a PartitionState>,
        planned_missing: usize,
        at: Timestamp,
    ) {
        let mut before = std::mem::take(&mut self.topics);
        for partition in partitions {
            let replicas = i32::try_from(partition.replicas.len()).unwrap_or(i32::MAX);
            let found = self
                .topics
                .entry(partition.topic.clone())
                .or_insert_with(|| ExistingTopic {
                    id: partition.topic_id,
                    config: before
                        .remove(&partition.topic)
                        .filter(|found| found.id == partition.topic_id)
                        .and_then(|found| found.config),
                    replicas: (replicas, replicas),
                    ..ExistingTopic::default()
                });

            found.partitions = found.partitions.saturating_add(1);
            found.replicas = (found.replicas.0.min(replicas), found.replicas.1.max(replicas));
            if partition.isr.len() + planned_missing < partition.replicas.len() {
                found.under_replicated += 1;
            }
        }

        self.at = Some(at);
    }
}

/// The settings of the topic itself, without defaults.
fn topic_settings(entries: Vec<ConfigEntry>) -> BTreeMap<String, String> {
    entries
        .into_iter()
        .filter(|entry| entry.source == ConfigSource::DynamicTopic)
        .filter_map(|entry| Some((entry.name, entry.value?)))
        .collect()
}

/// The brokers' values behind these settings of a topic. Kafka lists the one with the highest precedence first.
fn broker_settings(entries: &[ConfigEntry]) -> BTreeMap<String, String> {
    let inherited = |entry: &ConfigEntry| {
        let mut of_brokers = entry
            .synonyms
            .iter()
            .filter(|synonym| synonym.source != ConfigSource::DynamicTopic);
        of_brokers.find_map(|synonym| Some((synonym.name.clone(), synonym.value.clone()?)))
    };
    entries.iter().filter_map(inherited).collect()
}

/// Topics whose replication factor differs from their KafkaTopic, with the wanted factor. KafkaTopics that are invalid
/// or being deleted are left out.
pub fn changed_replication_factors(
    context: &Context,
    cluster: &Cluster,
    kafka: &KafkaSnapshot,
) -> BTreeMap<String, usize> {
    let selection = context.stores.select_topics(cluster);
    let topics = selection.objects;
    let specifies_factor = |topic: &Arc<KafkaTopic>| {
        topic.spec.replication_factor.is_some()
            && !topics::is_deleted(topic)
            && (selection.completeness != Completeness::Unknown || topics::was_applied(topic))
    };
    if !topics.iter().any(specifies_factor) {
        return BTreeMap::new();
    }

    let owners = topics::owners(&topics);
    let mut snapshot = TopicsSnapshot::default();
    snapshot.take_in(kafka.partitions.iter().flat_map(|view| &view.partitions), 0, kafka.at);

    let wanted = topics
        .iter()
        .filter(|topic| specifies_factor(topic))
        .filter_map(|topic| {
            if topics::rejection(topic, cluster, &owners).is_some() || !awaits_reassignment(topic) {
                return None;
            }

            let name = topics::name_of(topic);
            let factor = topics::other_factor(topic, snapshot.topics.get(&name)?)?;
            Some((name, usize::try_from(factor).ok()?))
        });
    wanted.collect()
}

/// Only the reconciliation of the topics knows whether Kafka and the team's budget accept this spec, and its status says so.
fn awaits_reassignment(topic: &KafkaTopic) -> bool {
    let mut conditions = topic.status.iter().flat_map(|status| &status.conditions);
    conditions.any(|condition| {
        condition.is(ConditionType::Ready)
            && condition.observed_generation == topic.metadata.generation
            && condition.reason == Reason::from(TopicReason::Reassigning).name()
    })
}
