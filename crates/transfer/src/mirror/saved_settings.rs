//! Values of settings that the mirror remembers for each copy.
//!
//! They are the notes of a consumer group of their own, as JSON in the first partition of each topic. So Kafka deletes
//! them with the topic.

use super::topic_config::Originals;
use productionkafka_kafka_client::groups::coordinators::Coordinator;
use productionkafka_kafka_client::{CommittedOffset, KafkaClient, KafkaError, LogPosition, Positions, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// By the name of the copy.
pub type ByTopic = BTreeMap<String, Originals>;

#[derive(Default)]
pub struct SavedSettings {
    pub readable: ByTopic,
    /// Topics whose committed offset has another note.
    pub unreadable: BTreeSet<String>,
}

impl SavedSettings {
    pub fn parse(positions: Positions) -> Self {
        let mut saved = Self::default();
        for (id, position) in positions {
            match serde_json::from_str::<Originals>(&position.note) {
                Ok(values) if values.is_empty() => {}
                Ok(values) => {
                    saved.readable.insert(id.topic, values);
                }
                Err(_) => {
                    saved.unreadable.insert(id.topic);
                }
            }
        }
        saved
    }

    pub fn of(&self, topic: &str) -> Originals {
        self.readable.get(topic).cloned().unwrap_or_default()
    }

    /// Stores these values in the group, and remembers them.
    pub async fn update(&mut self, target: &KafkaClient, group: &str, changed: ByTopic) -> Result<(), KafkaError> {
        store(target, group, &changed).await?;
        self.unreadable.retain(|topic| !changed.contains_key(topic));
        self.readable.extend(changed);
        Ok(())
    }
}

pub fn to_positions(by_topic: &ByTopic) -> Positions {
    let mut positions = Positions::new();
    for (topic, values) in by_topic {
        let position = CommittedOffset {
            next: LogPosition::at(0),
            note: serde_json::to_string(values).unwrap_or_default(),
        };
        positions.insert(TopicPartition::new(topic.clone(), 0), position);
    }
    positions
}

pub async fn read(target: &KafkaClient, group: &str) -> Result<SavedSettings, KafkaError> {
    Ok(SavedSettings::parse(target.positions(group, None).await?))
}

pub async fn store(target: &KafkaClient, group: &str, by_topic: &ByTopic) -> Result<(), KafkaError> {
    let mut coordinator = Coordinator::of_group(group);
    target.set_positions(&mut coordinator, to_positions(by_topic)).await
}
