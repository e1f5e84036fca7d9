//! Stores the source's values of settings that a copy has differently on purpose, and restores them when this cluster
//! takes over. The source may be gone by then.

use super::clients::Clients;
use super::position::unreadable_note;
use super::saved_settings::{self, ByTopic};
use super::settings::{Settings, own_prefix};
use super::topic_config::Originals;
use productionkafka_kafka_client::topics::topic_config::change;
use productionkafka_kafka_client::{ConfigChange, ConfigResource, ErrorCode, KafkaAdmin, KafkaError};

pub fn group(settings: &Settings) -> String {
    format!("{}settings", own_prefix(&settings.name))
}

/// Gives the copies the values that their originals had.
pub async fn restore(clients: &Clients) -> Result<(), KafkaError> {
    let group = group(&clients.settings);
    let saved = saved_settings::read(&clients.target, &group).await?;

    let mut changes = Vec::new();
    for (topic, originals) in saved.readable {
        changes.push(ConfigChange {
            resource: ConfigResource::Topic(topic),
            ops: originals.into_iter().map(|(name, value)| change(name, value)).collect(),
        });
    }

    let mut restored = ByTopic::new();
    let mut result = match saved.unreadable.first() {
        None => Ok(()),
        Some(topic) => Err(unreadable_note(format!(
            "the saved settings of topic {topic}; give it the settings of its original, and delete its offset from \
             group {group}"
        ))),
    };
    for (resource, outcome) in clients.target.incremental_alter_configs(changes, false).await? {
        let ConfigResource::Topic(topic) = resource else {
            continue;
        };

        // Without the ACL, a `KafkaTopic` manages the topic, and the mirror has changed nothing.
        if let Err(error) = outcome
            && error.code != ErrorCode::TOPIC_AUTHORIZATION_FAILED
        {
            result = Err(KafkaError::of_topic("IncrementalAlterConfigs", &topic, error));
        } else {
            restored.insert(topic, Originals::new());
        }
    }

    // The notes of restored topics are emptied, so that another call doesn't undo later changes of their settings.
    saved_settings::store(&clients.target, &group, &restored).await?;
    result
}
