//! Derives what a broker's storage plugin has to do from its offsets and metrics.

use super::tiered_operations::{Operation, Work, WorkSample};
use super::tiered_storage::UploadSample;
use productionkafka_kafka_client::tiered_storage::tiered_topics::{TieredLog, TieredTopics, Uploads};
use std::collections::BTreeMap;

/// Values above 0, by topic or partition. Kafka creates each counter when it first has something to count.
pub type Counts = BTreeMap<String, i64>;

pub struct TieredMetrics {
    pub uploads: BTreeMap<String, UploadSample>,
    pub upload_errors: Counts,
    pub fetch_errors: Counts,
    pub delete_errors: Counts,
    pub segments_to_delete: Counts,
    pub state_loads: Counts,
    pub state_errors: Counts,
    /// The first offset of the active segment of each partition that also has closed ones.
    pub active_segments: Counts,
}

/// The broker's replicas of tiered partitions.
#[derive(Default)]
pub struct Replicas {
    pub leaders: Vec<TieredLog>,
    pub followers: Vec<TieredLog>,
    pub out_of_sync: Vec<TieredLog>,
    /// The broker hasn't reported a partition that it leads.
    pub lacks_leader: bool,
}

pub fn due_work(topics: &TieredTopics, replicas: &Replicas, metrics: &TieredMetrics) -> BTreeMap<Work, WorkSample> {
    let count = |counts: &Counts, name: &str| counts.get(name).copied().unwrap_or(0);
    let mut due = BTreeMap::new();
    let mut add = |operation, name, position, errors| {
        due.insert(Work { operation, name }, WorkSample { position, errors });
    };

    for log in &replicas.leaders {
        let name = log.partition.to_string();
        let topic = &log.partition.topic;
        let closed_end = count(&metrics.active_segments, &name);

        if log.uploaded_end.max(log.start) < closed_end && topics.get(topic) == Some(&Uploads::AtOnce) {
            add(
                Operation::Upload,
                name,
                log.uploaded_end,
                count(&metrics.upload_errors, topic),
            );
        }
    }

    // Each attempt empties the log and moves it to the leader's local start, so only a first record counts as progress.
    for log in &replicas.out_of_sync {
        let topic = &log.partition.topic;
        if log.end <= log.local_start && metrics.state_loads.contains_key(topic) {
            add(
                Operation::LoadState,
                log.partition.to_string(),
                0,
                count(&metrics.state_errors, topic),
            );
        }
    }

    // While one partition is stuck, the topic's backlog reaches no new low, whatever the others delete.
    for (topic, segments) in &metrics.segments_to_delete {
        if topics.contains_key(topic) {
            add(
                Operation::Delete,
                topic.clone(),
                -segments,
                count(&metrics.delete_errors, topic),
            );
        }
    }
    due
}
