//! The connections of a pod to Kafka, and its reports.

use super::segment::LARGEST_BATCH;
use super::settings::Settings;
use crate::kafka::bootstrap::{self, ConnectionError};
use crate::kafka::{ClientOptions, ClusterMetadata, KafkaClient, KafkaError, Transport};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::path::Path;
use std::time::Duration;

/// Partitions that are read or written at the same time. Each takes the memory of one object.
const LANES: usize = 6;

pub struct Clients {
    pub admin: KafkaClient,
    /// Each has connections of its own, because a broker answers one request of a connection at a time.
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
        let admin = KafkaClient::new(
            Transport::Tls(bootstrap::tls_config(tls).await?),
            bootstrap::endpoints(&settings.bootstrap)?,
            options(),
        );
        let lane = |_| {
            admin.sibling(ClientOptions {
                retries: 0,
                attempt_timeout: Duration::from_secs(30),
                call_timeout: Duration::from_secs(40),
                ..options()
            })
        };
        Ok(Self {
            lanes: (0..LANES).map(lane).collect(),
            admin,
            report_topic: settings.report_topic(pod),
        })
    }

    /// These topics, or all.
    pub async fn layout(&self, of: Option<Vec<String>>) -> Result<ClusterMetadata, KafkaError> {
        let layout = self.admin.layout(of).await?;
        self.admin.use_brokers(&layout);
        Ok(layout)
    }

    /// The report of the previous process. It waits until Kafka answers.
    pub async fn last_report<R: DeserializeOwned + Default>(&self) -> R {
        let read = async || {
            self.layout(Some(Vec::new())).await?;
            crate::mirror::create_report_topic(&self.admin, &self.report_topic).await?;
            self.admin.value_before(&self.report_topic, None).await
        };
        let last = until_kafka_answers("read the last report", read).await;
        last.and_then(|value| serde_json::from_slice(&value.bytes).ok())
            .unwrap_or_default()
    }

    /// Waits until Kafka has the report.
    pub async fn report(&self, report: &impl Serialize) {
        let value = serde_json::to_vec(report).unwrap_or_default();
        let write = async || {
            if self
                .layout(Some(vec![self.report_topic.clone()]))
                .await?
                .topics
                .is_empty()
            {
                crate::mirror::create_report_topic(&self.admin, &self.report_topic).await?;
            }
            self.admin.append(&self.report_topic, &value, None).await
        };
        until_kafka_answers("write the report", write).await;
    }
}

async fn until_kafka_answers<T>(what: &str, call: impl AsyncFn() -> Result<T, KafkaError>) -> T {
    let mut pause = Duration::from_millis(100);
    loop {
        match call().await {
            Ok(answer) => return answer,
            Err(error) => tracing::warn!(error = error.explain(), "can't {what}; trying again"),
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(Duration::from_secs(5));
    }
}
