//! Reads `min.insync.replicas` of the topics that are missing a replica, because it decides whether they take writes. A
//! healthy cluster causes no request.

use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::views::PartitionsView;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// People lower a minimum during an incident, and then look at the status.
const MAX_AGE: SignedDuration = SignedDuration::from_secs(15);

#[derive(Clone, Debug, Default)]
pub struct TopicMinimums {
    by_topic: Arc<BTreeMap<String, usize>>,
    requested: BTreeSet<String>,
    requested_at: Timestamp,
}

impl TopicMinimums {
    /// Returns the minimum of each such topic.
    pub async fn observe(
        &mut self,
        admin: &dyn KafkaAdmin,
        view: &PartitionsView,
        now: Timestamp,
    ) -> Arc<BTreeMap<String, usize>> {
        self.refresh(admin, view, now).await;
        Arc::clone(&self.by_topic)
    }

    async fn refresh(&mut self, admin: &dyn KafkaAdmin, view: &PartitionsView, now: Timestamp) {
        let degraded = view
            .partitions
            .iter()
            .filter(|partition| partition.isr.len() < partition.replicas.len());
        let topics: BTreeSet<&str> = degraded.map(|partition| partition.topic.as_str()).collect();
        if topics.is_empty() {
            *self = Self::default();
            return;
        }

        let has_new_topic = topics.iter().any(|topic| !self.requested.contains(*topic));
        if !has_new_topic && is_recent(self.requested_at, MAX_AGE, now) {
            return;
        }
        self.requested = topics.into_iter().map(str::to_owned).collect();
        self.requested_at = now;

        match admin
            .min_in_sync_replicas(self.requested.iter().cloned().collect())
            .await
        {
            Ok(answers) => {
                // A topic that was deleted in the meantime has an error.
                let known = answers
                    .into_iter()
                    .filter_map(|(topic, minimum)| Some((topic, minimum.ok()?)));
                self.by_topic = Arc::new(known.collect());
            }
            Err(error) => tracing::warn!(
                error = error.explain(),
                "can't read min.insync.replicas of topics; the status uses their last values, or the cluster's default"
            ),
        }
    }
}
