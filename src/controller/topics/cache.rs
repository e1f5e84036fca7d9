//! What is remembered of a cluster's topics between reconciliations. All of it can be lost.

use super::snapshot::TopicsSnapshot;
use crate::controller::resource::ClusterMissing;
use jiff::Timestamp;
use productionkafka_api::{KafkaTopic, TeamResource};
use productionkafka_decisions::planner::teams::budget::TopicExtent;
use productionkafka_decisions::planner::teams::ledger::AmountsByTeam;
use productionkafka_decisions::planner::topics::applied::AppliedConfig;
use productionkafka_decisions::planner::topics::name_of;
use productionkafka_kafka_client::{TopicId, TopicPartition};
use std::collections::{BTreeMap, HashMap, HashSet};

/// How far the deletion of a topic's remote records is.
#[derive(Default)]
pub struct Emptying {
    pub checked_at: Option<Timestamp>,
    /// Since when the leaders with these epochs report no remote segment.
    pub empty_since: Option<Timestamp>,
    pub epochs: BTreeMap<TopicPartition, i32>,
}

#[derive(Default)]
pub struct TopicsCache {
    pub(crate) snapshot: TopicsSnapshot,
    /// Kafka was asked for something that it hasn't shown yet, or a topic waits for something else.
    pub(crate) pending: bool,
    pub(crate) cluster_missing: ClusterMissing,
    /// Topics whose deletion Kafka has accepted, until they're gone.
    pub(crate) deleted: HashSet<TopicId>,
    /// Tiered topics whose records are being deleted.
    pub(super) emptying: HashMap<TopicId, Emptying>,
    /// What Kafka was just asked to give the topics that count for a budget, and when.
    pub(super) sent: HashMap<String, (TopicExtent, Timestamp)>,
    /// What the teams use of their budgets for topics.
    pub(crate) declared: AmountsByTeam,
    /// Resources by name.
    pub(crate) resources: HashMap<String, CachedTopic>,
}

impl TopicsCache {
    pub(crate) fn of(&mut self, topic: &KafkaTopic) -> &mut CachedTopic {
        self.resources.entry(topic.full_name()).or_default()
    }

    /// What the resource has applied to the existing topic.
    pub(crate) fn applied(&self, topic: &KafkaTopic) -> AppliedConfig {
        let found = self.snapshot.topics.get(&name_of(topic));
        let is_of_other_topic =
            |applied: &AppliedConfig| applied.topic.zip(found).is_some_and(|(id, found)| id != found.id);

        let cached = self.resources.get(&topic.full_name());
        match cached.and_then(|cached| cached.applied.clone()) {
            Some(applied) if is_of_other_topic(&applied) => AppliedConfig::default(),
            Some(applied) => applied,
            None => AppliedConfig::recorded(topic, found),
        }
    }
}

/// What is remembered of one resource. It starts empty if the resource is deleted and created again, or names another
/// topic.
#[derive(Default)]
pub(crate) struct CachedTopic {
    pub(crate) uid: String,
    pub(crate) topic_name: String,
    /// The finalizer was added (`true`) or removed at this time, and the watch hasn't delivered that yet.
    pub(crate) finalizer: Option<(bool, jiff::Timestamp)>,
    /// When the finalizer last couldn't be written.
    pub(crate) finalizer_failed_at: Option<jiff::Timestamp>,
    /// Kafka was asked for a change of the topic that it hasn't shown yet.
    pub(crate) asked: bool,
    /// When Kafka created the topic. Forgotten once the topic is observed to be as specified.
    pub(crate) created: Option<jiff::Timestamp>,
    /// What the resource has applied, if that's newer than its status.
    pub(crate) applied: Option<AppliedConfig>,
    /// Hash of the last status written. The watch may not have delivered that status yet.
    pub(crate) said: Option<u64>,
    /// Generation of the resource when its topic last needed nothing.
    pub(crate) settled: Option<i64>,
    /// Generation of the resource when its topic last had all of it that can be applied.
    pub(crate) in_place: Option<i64>,
    /// When a group was last found to read the topic of the deleted resource.
    pub(super) read_at: Option<jiff::Timestamp>,
    /// The last change that Kafka rejected.
    pub(crate) refused: Option<RejectedChange>,
}

/// A change that Kafka rejected.
pub(crate) struct RejectedChange {
    pub(crate) generation: Option<i64>,
    pub(crate) problem: String,
    pub(crate) count: u32,
    pub(crate) retry: jiff::Timestamp,
}
