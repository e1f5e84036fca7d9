//! Stores the source's values of settings that a copy has differently on purpose, and restores them when this cluster takes
//! over. The source may be gone by then.
//!
//! They are the notes of a consumer group of their own, as JSON in the first partition of each topic. So Kafka deletes them
//! with the topic.

use super::clients::Clients;
use super::settings::{Settings, own_prefix};
use super::topic_config::{Originals, change};
use crate::kafka::coordinators::Coordinator;
use crate::kafka::{
    CommittedOffset, ConfigChange, ConfigResource, ErrorCode, KafkaAdmin, KafkaError, LogPosition, TopicPartition,
};
use std::collections::BTreeMap;

/// By the name of the copy.
pub type Overrides = BTreeMap<String, Originals>;

pub fn group(settings: &Settings) -> String {
    format!("{}settings", own_prefix(&settings.name))
}

pub async fn read(clients: &Clients) -> Result<Overrides, KafkaError> {
    let notes = clients
        .target
        .positions(&group(&clients.settings), None)
        .await?
        .into_iter();
    let notes = notes.filter_map(|(id, position)| Some((id.topic, serde_json::from_str(&position.note).ok()?)));
    Ok(notes
        .filter(|(_, originals): &(String, Originals)| !originals.is_empty())
        .collect())
}

pub async fn store(clients: &Clients, overrides: &Overrides) -> Result<(), KafkaError> {
    let note = |(topic, originals): (&String, &Originals)| {
        let position = CommittedOffset {
            next: LogPosition::at(0),
            note: serde_json::to_string(originals).unwrap_or_default(),
        };
        (TopicPartition::new(topic.clone(), 0), position)
    };
    let positions = overrides.iter().map(note).collect();
    let mut group = Coordinator::of_group(&group(&clients.settings));
    clients.target.set_positions(&mut group, positions).await
}

/// Gives the copies the values that their originals had.
pub async fn restore(clients: &Clients) -> Result<(), KafkaError> {
    let changes = read(clients).await?.into_iter().map(|(topic, originals)| ConfigChange {
        resource: ConfigResource::Topic(topic),
        ops: originals.into_iter().map(|(name, value)| change(name, value)).collect(),
    });
    let changes: Vec<ConfigChange> = changes.collect();
    let (mut done, mut rejected) = (Overrides::new(), Ok(()));
    for (resource, outcome) in clients.target.incremental_alter_configs(changes, false).await? {
        let ConfigResource::Topic(topic) = resource else {
            continue;
        };
        match outcome {
            // Without the ACL, a `KafkaTopic` manages the topic, and the mirror has changed nothing.
            Err(error) if error.code != ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                let (api, address) = ("IncrementalAlterConfigs", format!("the cluster for topic {topic}"));
                rejected = Err(KafkaError::Broker { api, address, error });
            }
            _ => drop(done.insert(topic, Originals::new())),
        }
    }
    store(clients, &done).await?;
    rejected
}
