//! The topic in which a mirror stores its reports. The last record counts.
//!
//! Only the newest pod can write one: each gets a higher producer epoch, and the topic's leader rejects lower ones. The
//! records aren't part of transactions, because readers of format 1 expect the last offset to be a report, not a marker.

use super::report::Report;
use super::settings::{Revision, Settings, own_prefix};
use crate::kafka::coordinators::Transactional;
use crate::kafka::records::Origin;
use crate::kafka::views::NewTopic;
use crate::kafka::{ErrorCode, KafkaAdmin, KafkaClient, KafkaError};
use jiff::{SignedDuration, Timestamp};
use std::time::Duration;
use thiserror::Error;
use tokio::time::Instant;

/// Kafka deletes old reports in segments of this size, in bytes, but never the last segment.
const SEGMENT: &str = "1048576";
/// Kafka forgets a transactional id that wasn't used for seven days, and its next producer would fence nobody.
const NEW_EPOCH: Duration = Duration::from_hours(6);
/// A pod that hasn't reported for this time counts as gone.
const SILENT: SignedDuration = SignedDuration::from_mins(2);

#[derive(Debug, Error)]
pub enum ReportError {
    #[error("another pod of this mirror has started, so this one stops: {}", .0.explain())]
    Fenced(KafkaError),
    #[error(
        "this pod has generation {ours} of the KafkaMirror, and another one already has {theirs}; it starts once that pod is gone"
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
    own: Transactional,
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
        let last = read(client, &topic, None).await?;
        match &last.report {
            None => create(client, &topic).await?,
            Some(report) => check(&settings.revision, report)?,
        }
        let writer = Self {
            topic,
            own: client
                .start_producer(&format!("{}report", own_prefix(&settings.name)))
                .await?,
            sequence: Some(0),
            epoch_begun: Instant::now(),
        };
        Ok((writer, last))
    }

    /// Returns the offset of the report.
    pub async fn write(&mut self, client: &KafkaClient, report: &Report) -> Result<i64, ReportError> {
        let known = self.sequence.take().filter(|_| self.epoch_begun.elapsed() < NEW_EPOCH);
        if known.is_none() {
            client.use_brokers(&client.layout(Some(Vec::new())).await?);
            client.restart_producer(&mut self.own).await?;
            self.epoch_begun = Instant::now();
        }
        let origin = Origin {
            producer: self.own.producer,
            sequence: known.unwrap_or(0),
            is_transactional: false,
        };
        let value = serde_json::to_vec(report).unwrap_or_default();
        let offset = client.append(&self.topic, &value, Some(origin)).await?;
        self.sequence = Some(origin.sequence + 1);
        Ok(offset)
    }
}

/// A pod with older settings, on a Kubernetes node that was cut off, would undo a change of the role. If no pod has
/// the newer ones any more, Kubernetes was restored from a backup.
fn check(ours: &Revision, last: &Report) -> Result<(), ReportError> {
    let theirs = &last.revision;
    let is_running = last.at.is_some_and(|at| Timestamp::now().duration_since(at) < SILENT);
    if is_running && ours.uid == theirs.uid && ours.generation < theirs.generation {
        return Err(ReportError::Outdated {
            ours: ours.generation,
            theirs: theirs.generation,
        });
    }
    Ok(())
}

/// Creates a topic that keeps only its last records, unless it exists.
pub async fn create(client: &KafkaClient, topic: &str) -> Result<(), KafkaError> {
    let config = [
        ("retention.bytes", SEGMENT),
        ("retention.ms", "-1"),
        ("segment.bytes", SEGMENT),
    ];
    let config = config.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let new = NewTopic {
        name: topic.to_owned(),
        partitions: Some(1),
        replication_factor: None,
        config: config.into(),
    };
    match client.create_topics(vec![new], false).await?.into_values().next() {
        Some(Err(error)) if error.code != ErrorCode::TOPIC_ALREADY_EXISTS => Err(KafkaError::Broker {
            api: "CreateTopics",
            address: format!("the cluster for topic {topic}"),
            error,
        }),
        _ => Ok(()),
    }
}

/// The last report, or the last one before an offset.
pub async fn read(client: &KafkaClient, topic: &str, before: Option<i64>) -> Result<LastReport, ReportError> {
    let Some(value) = client.value_before(topic, before).await? else {
        return Ok(LastReport::default());
    };
    let report = Report::parse(&value.bytes).ok_or_else(|| ReportError::Invalid(topic.to_owned()))?;
    Ok(LastReport {
        report: Some(report),
        end: value.offset + 1,
    })
}
