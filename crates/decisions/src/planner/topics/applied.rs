//! What a resource has applied to its topic, as recorded in its status. Everything else that the topic has belongs to
//! others, and stays. Pure.

use super::ExistingTopic;
use crate::stored::users_and_topics::{applied_config, has_topic_without_id};
use productionkafka_api::KafkaTopic;
use productionkafka_kafka_client::{ConfigOp, TopicId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppliedConfig {
    /// The topic that the resource created, or to which it was completely applied.
    pub topic: Option<TopicId>,
    /// Names of the settings that the resource has set.
    pub config: BTreeSet<String>,
}

impl AppliedConfig {
    /// The record of a resource that was completely applied.
    pub fn all(topic: &KafkaTopic, found: &ExistingTopic) -> Self {
        Self {
            topic: Some(found.id),
            config: topic.spec.config.keys().cloned().collect(),
        }
    }

    /// What the status records about the existing topic. That is nothing if the status is about a deleted topic of the
    /// same name.
    pub fn recorded(topic: &KafkaTopic, found: Option<&ExistingTopic>) -> Self {
        let Some(status) = &topic.status else {
            return Self::default();
        };

        let recorded = Self {
            topic: status.topic_id.as_deref().and_then(TopicId::parse),
            config: status.applied_config.iter().cloned().collect(),
        };

        let Some(found) = found else { return recorded };
        match recorded.topic {
            Some(id) if id != found.id => Self::default(),
            None if has_topic_without_id(status) => Self {
                topic: Some(found.id),
                config: applied_config(topic, found.config.as_ref()),
            },
            _ => recorded,
        }
    }

    /// Records edits that Kafka has accepted. A default that the operator adds isn't the resource's, and would
    /// otherwise look like a setting that was removed from the spec.
    pub fn note(&mut self, topic: &KafkaTopic, edits: &[ConfigOp]) {
        for edit in edits {
            match edit {
                ConfigOp::Set { name, .. } if topic.spec.config.contains_key(name) => {
                    self.config.insert(name.clone());
                }
                ConfigOp::Set { .. } => {}
                ConfigOp::Delete { name } => {
                    self.config.remove(name);
                }
            }
        }
    }

    /// Describes each of the edits that undoes somebody's change of a setting which the resource had applied. `current`:
    /// the topic's own settings before them.
    pub fn reverts(&self, edits: &[ConfigOp], current: &BTreeMap<String, String>) -> Vec<String> {
        let revert = |edit: &ConfigOp| match edit {
            ConfigOp::Set { name, value } if self.config.contains(name) => {
                let found = current.get(name).map_or("unset", String::as_str);
                Some(format!(
                    "{name} was {found:.300} in Kafka, and is {value:.300} again: to change it, edit spec.config"
                ))
            }
            _ => None,
        };
        edits.iter().filter_map(revert).collect()
    }
}
