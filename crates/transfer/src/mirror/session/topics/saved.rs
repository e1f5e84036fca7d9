//! Keeps what the mirror remembers about the settings of its copies up to date.

use super::pair::Pair;
use crate::mirror::clients::Clients;
use crate::mirror::saved_settings::{self, ByTopic, SavedSettings};
use crate::mirror::session::state::SessionContext;
use crate::mirror::settings::{Settings, own_prefix};
use crate::mirror::topic_config::{self, Originals};
use crate::mirror::{overrides, retention};
use productionkafka_kafka_client::topics::topic_config::TopicConfig;
use productionkafka_kafka_client::{ConfigOp, KafkaError};
use tokio::time::Instant;

/// What Kafka has stored.
#[derive(Default)]
pub struct Saved {
    /// What a takeover has to restore.
    originals: SavedSettings,
    /// See [`retention::shared_values`].
    shared_values: SavedSettings,
    read_at: Option<Instant>,
}

fn group_of_shared_values(settings: &Settings) -> String {
    format!("{}retention", own_prefix(&settings.name))
}

/// Also stores the values again, so that Kafka doesn't delete them.
async fn renewed(clients: &Clients, group: &str) -> Result<SavedSettings, KafkaError> {
    let saved = saved_settings::read(&clients.target, group).await?;
    saved_settings::store(&clients.target, group, &saved.readable).await?;

    for topic in &saved.unreadable {
        tracing::warn!(
            "the note of topic {topic} in group {group} can't be read; it's replaced from the source cluster"
        );
    }
    Ok(saved)
}

impl Saved {
    pub async fn read_if_due(&mut self, clients: &Clients) -> Result<(), KafkaError> {
        let settings = &clients.settings;
        if self.read_at.is_none_or(|at| at.elapsed() >= settings.renewal()) {
            self.originals = renewed(clients, &overrides::group(settings)).await?;
            self.shared_values = renewed(clients, &group_of_shared_values(settings)).await?;
            self.read_at = Some(Instant::now());
        }
        Ok(())
    }

    pub fn kept_values(&self, name: &str, source: &TopicConfig, target: &TopicConfig) -> Vec<ConfigOp> {
        retention::kept_values(source, target, &self.originals.of(name), &self.shared_values.of(name))
    }

    /// Has to happen before the copies are changed.
    pub async fn store_originals(&mut self, shared: &SessionContext, pairs: &[Pair<'_>]) -> Result<(), KafkaError> {
        let mut changed = ByTopic::new();
        for pair in pairs {
            let Some(plan) = &pair.plan else { continue };
            let before = self.originals.of(pair.name);

            // What is about to be restored stays listed until that has happened.
            let pending = plan.essential.iter().chain(&plan.other).map(topic_config::setting);
            let mut wanted: Originals = pending.filter(|(name, _)| before.contains_key(name)).collect();
            wanted.extend(plan.originals.clone());

            let is_missing = is_new(shared, pair) && !wanted.is_empty();
            if wanted != before || is_missing || self.originals.unreadable.contains(pair.name) {
                changed.insert(pair.name.to_owned(), wanted);
            }
        }

        let Clients { settings, target, .. } = &*shared.clients;
        self.originals
            .update(target, &overrides::group(settings), changed)
            .await
    }

    /// Has to happen after the copies are changed.
    pub async fn store_shared_values(&mut self, shared: &SessionContext, pairs: &[Pair<'_>]) -> Result<(), KafkaError> {
        let mut changed = ByTopic::new();
        for pair in pairs {
            let Some(source) = &pair.source_config else { continue };
            let before = self.shared_values.of(pair.name);

            let wanted = retention::shared_values(source, &pair.target_config, before.clone());
            if wanted != before || is_new(shared, pair) {
                changed.insert(pair.name.to_owned(), wanted);
            }
        }

        let Clients { settings, target, .. } = &*shared.clients;
        let group = group_of_shared_values(settings);
        self.shared_values.update(target, &group, changed).await
    }
}

/// Kafka has deleted the notes of an earlier copy with the same name.
fn is_new(shared: &SessionContext, pair: &Pair<'_>) -> bool {
    !shared.state().has_limits(pair.name, pair.copy.id)
}
