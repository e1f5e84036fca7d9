//! The topic in which a mirror stores its reports. The last record counts.
//!
//! Only the newest pod can write one: each gets a higher producer epoch, and the topic's leader rejects lower ones. The
//! records aren't part of transactions, because their readers expect the last offset to be a report, not a
//! marker.

use super::Report;
use crate::mirror::settings::{Revision, Settings, own_prefix};
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::groups::coordinators::Transactional;
use productionkafka_kafka_client::records::Origin;
use productionkafka_kafka_client::views::NewTopic;
use productionkafka_kafka_client::{ErrorCode, KafkaAdmin, KafkaClient, KafkaError};
use std::time::Duration;
use thiserror::Error;
use tokio::time::Instant;

/// Kafka deletes old reports in segments of this size, in bytes, but never the last segment.
const SEGMENT_BYTES: &str = "1048576";
/// Kafka forgets a transactional id that wasn't used for seven days, and its next producer would fence nobody.
const MAX_EPOCH_AGE: Duration = Duration::from_hours(6);
/// A pod that hasn't reported for this time counts as gone.
const GONE_AFTER: SignedDuration = SignedDuration::from_mins(2);

#[derive(Debug, Error)]
pub enum ReportError {
    #[error("another pod of this mirror has started, so this one stops: {}", .0.explain())]
    Fenced(KafkaError),
    #[error(
        "this pod has generation {ours} of the KafkaMirror, and another one already has {theirs}; it starts once \
         that pod is gone"
    )]
    Outdated { ours: i64, theirs: i64 },
    #[error(
        "the last record of topic {0} isn't a report: delete the topic, after you've made sure that spec.role is right"
    )]
    Invalid(String),
    #[error("read or write the mirror's own report: {}", .0.explain())]
    Kafka(KafkaError),
}

impl From<KafkaError> for ReportError {
    fn from(error: KafkaError) -> Self {
        match error.code() {
            Some(ErrorCode::INVALID_PRODUCER_EPOCH | ErrorCode::PRODUCER_FENCED) => Self::Fenced(error),
            _ => Self::Kafka(error),
        }
    }
}

pub struct ReportWriter {
    topic: String,
    transactional: Transactional,
    /// `None` after a write that Kafka may have stored.
    sequence: Option<i32>,
    epoch_begun: Instant,
}

/// The last report of a topic.
#[derive(Default)]
pub struct LastReport {
    pub report: Option<Report>,
    /// The offset of the next one.
    pub end: i64,
}

impl ReportWriter {
    /// Creates the topic if it's missing. Earlier pods are fenced with the first report.
    pub async fn start(client: &KafkaClient, settings: &Settings) -> Result<(Self, LastReport), ReportError> {
        let topic = settings.own_name();
        client.use_brokers(&client.layout(Some(Vec::new())).await?);

        // This comes before the producer starts, so that an outdated pod doesn't fence the current one.
        let last = read(client, &topic, None).await?;
        match &last.report {
            None => create(client, &topic).await?,
            Some(report) => reject_outdated(&settings.revision, report)?,
        }

        let transactional_id = format!("{}report", own_prefix(&settings.name));
        let writer = Self {
            topic,
            transactional: client.start_producer(&transactional_id).await?,
            sequence: Some(0),
            epoch_begun: Instant::now(),
        };
        Ok((writer, last))
    }

    /// Returns the offset of the report.
    pub async fn write(&mut self, client: &KafkaClient, report: &Report) -> Result<i64, ReportError> {
        // If Kafka has stored a write that seemed to fail, it would drop the next report with that sequence number as a
        // duplicate. So the number is only put back after a success, and otherwise a new epoch begins.
        let sequence = match self.sequence.take() {
            Some(sequence) if self.epoch_begun.elapsed() < MAX_EPOCH_AGE => sequence,
            _ => {
                client.use_brokers(&client.layout(Some(Vec::new())).await?);
                client.restart_producer(&mut self.transactional).await?;
                self.epoch_begun = Instant::now();
                0
            }
        };

        let origin = Origin {
            producer: self.transactional.producer,
            sequence,
            is_transactional: false,
        };
        let value = serde_json::to_vec(report).unwrap_or_default();
        let offset = client.append(&self.topic, &value, Some(origin)).await?;

        self.sequence = Some(sequence + 1);
        Ok(offset)
    }
}

/// Fails if a pod with a newer generation of the `KafkaMirror` has reported recently, because this pod could undo a
/// change of the role. An old report doesn't count: restoring Kubernetes from a backup lowers the generation.
fn reject_outdated(own: &Revision, last: &Report) -> Result<(), ReportError> {
    let is_running = last
        .at
        .is_some_and(|written_at| Timestamp::now().duration_since(written_at) < GONE_AFTER);
    let is_newer = last.revision.uid == own.uid && last.revision.generation > own.generation;

    if is_running && is_newer {
        return Err(ReportError::Outdated {
            ours: own.generation,
            theirs: last.revision.generation,
        });
    }
    Ok(())
}

/// Creates a topic that keeps only its last records, unless it exists.
pub async fn create(client: &KafkaClient, topic: &str) -> Result<(), KafkaError> {
    let config = [
        // The cluster's default may be compaction, and Kafka then rejects reports, which have no key.
        ("cleanup.policy", "delete"),
        ("retention.bytes", SEGMENT_BYTES),
        ("retention.ms", "-1"),
        ("segment.bytes", SEGMENT_BYTES),
    ];
    let config = config.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let new_topic = NewTopic {
        name: topic.to_owned(),
        partitions: Some(1),
        replication_factor: None,
        config: config.into(),
    };

    let outcomes = client.create_topics(vec![new_topic], false).await?;
    match outcomes.into_values().next() {
        Some(Err(error)) if error.code != ErrorCode::TOPIC_ALREADY_EXISTS => {
            Err(KafkaError::of_topic("CreateTopics", topic, error))
        }
        _ => Ok(()),
    }
}

/// The last report, or the last one before an offset.
pub async fn read(client: &KafkaClient, topic: &str, before: Option<i64>) -> Result<LastReport, ReportError> {
    let Some(value) = client.value_before(topic, before).await? else {
        return Ok(LastReport::default());
    };

    // To ignore the record would give the mirror the role in its spec, even if the other cluster has taken over.
    let report = Report::parse(&value.bytes).ok_or_else(|| ReportError::Invalid(topic.to_owned()))?;
    Ok(LastReport {
        report: Some(report),
        end: value.offset + 1,
    })
}
