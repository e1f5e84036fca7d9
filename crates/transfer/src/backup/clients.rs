//! The connections of a pod to Kafka, and its reports.

use super::error::StartError;
use super::segment::LARGEST_BATCH;
use super::settings::Settings;
use productionkafka_kafka_client::client::bootstrap::{self, ConnectionError};
use productionkafka_kafka_client::{ClientOptions, ClusterMetadata, KafkaClient, KafkaError, LogDir, Transport};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// Partitions that are read or written at the same time. Each takes the memory of one object.
pub(super) const LANES: usize = 6;
const FIRST_RETRY_INTERVAL: Duration = Duration::from_millis(100);
const MAX_RETRY_INTERVAL: Duration = Duration::from_secs(5);

pub struct Clients {
    pub admin: KafkaClient,
    /// One client for each concurrent partition, because a broker answers one request of a connection at a time.
    pub lanes: Vec<KafkaClient>,
    report_topic: String,
}

impl Clients {
    /// `tls`: a directory with the client certificate.
    pub async fn new(settings: &Settings, pod: i32, tls: &Path) -> Result<Self, ConnectionError> {
        let options = || ClientOptions {
            client_id: "productionkafka-backup".to_owned(),
            max_fetch: Some(LARGEST_BATCH + (1 << 20)),
            ..ClientOptions::default()
        };

        let transport = Transport::Tls(bootstrap::tls_config(tls).await?);
        let endpoints = bootstrap::endpoints(&settings.bootstrap)?;
        let admin = KafkaClient::new(transport, endpoints, options());

        // Lanes don't retry: their callers do, after they have looked up the leader again.
        let lane_options = || ClientOptions {
            retries: 0,
            attempt_timeout: Duration::from_secs(30),
            call_timeout: Duration::from_secs(40),
            ..options()
        };
        let lanes = (0..LANES).map(|_| admin.sibling(lane_options())).collect();

        Ok(Self {
            admin,
            lanes,
            report_topic: settings.report_topic(pod),
        })
    }

    /// Describes these topics, or all, and updates the addresses of the brokers.
    pub async fn metadata(&self, topics: Option<Vec<String>>) -> Result<ClusterMetadata, KafkaError> {
        let metadata = self.admin.layout(topics).await?;
        self.admin.use_brokers(&metadata);
        Ok(metadata)
    }

    /// The longest time for which a quota has paused one lane since the last call.
    pub fn take_throttled_seconds(&self) -> u64 {
        let times = self.lanes.iter().map(KafkaClient::take_throttle_time);
        times.max().unwrap_or_default().as_secs()
    }

    /// The log directories of each broker.
    pub async fn log_dirs(&self, metadata: &ClusterMetadata) -> BTreeMap<i32, Result<Vec<LogDir>, KafkaError>> {
        let brokers = metadata.brokers.iter().filter_map(|broker| broker.node_id);
        self.admin.log_dirs_of(brokers.collect()).await
    }

    /// Reads the last report of the previous process. Retries until Kafka answers.
    pub async fn last_report<R: DeserializeOwned + Default>(&self) -> Result<R, StartError> {
        let read = async || {
            self.metadata(Some(Vec::new())).await?;
            crate::mirror::create_report_topic(&self.admin, &self.report_topic).await?;
            self.admin.value_before(&self.report_topic, None).await
        };

        let Some(value) = until_kafka_answers("read the last report", read).await else {
            return Ok(R::default());
        };
        serde_json::from_slice(&value.bytes).map_err(|source| StartError::UnreadableReport {
            topic: self.report_topic.clone(),
            source,
        })
    }

    /// Appends the report to the pod's report topic. Retries until Kafka has accepted it.
    pub async fn report(&self, report: &impl Serialize) {
        let value = serde_json::to_vec(report).unwrap_or_default();
        let write = async || {
            let metadata = self.metadata(Some(vec![self.report_topic.clone()])).await?;
            if metadata.topics.is_empty() {
                crate::mirror::create_report_topic(&self.admin, &self.report_topic).await?;
            }

            self.admin.append(&self.report_topic, &value, None).await
        };

        until_kafka_answers("write the report", write).await;
    }
}

async fn until_kafka_answers<T>(what: &str, call: impl AsyncFn() -> Result<T, KafkaError>) -> T {
    let mut retry_interval = FIRST_RETRY_INTERVAL;
    loop {
        match call().await {
            Ok(answer) => return answer,
            Err(error) => tracing::warn!(error = error.explain(), "can't {what}; trying again"),
        }

        tokio::time::sleep(retry_interval).await;
        retry_interval = (retry_interval * 2).min(MAX_RETRY_INTERVAL);
    }
}
