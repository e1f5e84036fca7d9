//! Finds the tiered topics, and checks once a minute that each broker uploads to the bucket and reads from it.

mod tiered_broker;
mod tiered_metrics;

use super::kafka::KafkaReading;
use crate::controller::context::Context;
use crate::controller::internal_acls;
use crate::error::{ReconcileError, in_kafka};
use futures::future::join_all;
use jiff::Timestamp;
use productionkafka_decisions::model::principals::EVERYONE;
use productionkafka_decisions::model::tiered_storage::METADATA_TOPIC;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::input::{BaseInput, ClusterInput};
use productionkafka_decisions::planner::cluster::snapshot::live::RemoteReadCheck;
use productionkafka_decisions::planner::cluster::snapshot::tiered_storage::{
    BrokerTiering, MetadataTopic, TieredStorageSnapshot,
};
use productionkafka_kafka_client::tiered_storage::tiered_topics::{RemoteRead, TieredTopics};
use productionkafka_kafka_client::{ConfigResource, KafkaAdmin, KafkaError, PartitionState, PartitionsView};
use productionkafka_runtime::scrape::ReadingQueue;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tiered_broker::BrokerCheck;

/// Brokers that one reconciliation checks. The metrics of each may take 1 MiB.
const MAX_CONCURRENT_CHECKS: usize = 8;

#[derive(Clone, Default)]
pub struct TieredStorageCache {
    snapshot: TieredStorageSnapshot,
    /// When the topics were last read, and how many partitions there were.
    read_at: Timestamp,
    partitions: usize,
}

impl TieredStorageCache {
    /// Returns the tiered topics, and the last checks of the brokers.
    pub async fn observe(&mut self, input: &BaseInput<'_>, kafka: &KafkaReading) -> TieredStorageSnapshot {
        if let (Some((admin, view)), Some(_)) = (kafka.admin_and_partitions(), &input.cluster.tiered_storage) {
            self.refresh(admin, input, view).await;
        } else {
            self.snapshot.topics = None;
            self.snapshot.metadata_topic = None;
        }
        self.snapshot.clone()
    }

    /// Reads the topics if that is due, and forgets the checks of former processes.
    async fn refresh(&mut self, admin: &dyn KafkaAdmin, input: &BaseInput<'_>, view: &PartitionsView) {
        self.follow_pods(input);
        self.snapshot.metadata_topic = None;
        let interval = input.cluster.timing.tiering_interval;
        let is_current = self.partitions == view.partitions.len() && is_recent(self.read_at, interval, input.now);
        if is_current && self.snapshot.topics.is_some() {
            return;
        }

        self.read_at = input.now;
        self.partitions = view.partitions.len();
        let topics = tiered_topics(admin, view).await;
        let topics =
            topics.inspect_err(|error| tracing::warn!(error = error.explain(), "can't find the tiered topics"));
        self.snapshot.topics = topics.ok().map(Arc::new);

        if view
            .partitions
            .iter()
            .any(|partition| partition.topic == METADATA_TOPIC)
        {
            match metadata_topic(admin).await {
                Ok(topic) => self.snapshot.metadata_topic = topic,
                Err(error) => tracing::warn!(error = %error.chain(), "can't check topic {METADATA_TOPIC}"),
            }
        }
    }

    fn follow_pods(&mut self, input: &BaseInput<'_>) {
        let mut known = std::mem::take(&mut self.snapshot.brokers);
        for node in input.nodes().iter().filter(|node| node.roles.broker) {
            if let Some(pod) = input.pod(node).filter(|pod| pod.ready && !pod.terminating) {
                let checks = known.remove(&node.id).filter(|checks| checks.process == pod.process);
                let checks = checks.unwrap_or_else(|| BrokerTiering::new(pod.process.clone()));
                self.snapshot.brokers.insert(node.id, checks);
            }
        }
    }

    /// Checks the brokers that have waited longest, for the next status. It takes seconds if the bucket hangs.
    pub async fn check_brokers(&mut self, context: &Context, admin: &dyn KafkaAdmin, input: &ClusterInput) {
        let (Some(topics), Some(view)) = (self.snapshot.topics.clone(), input.partitions()) else {
            return;
        };
        if topics.is_empty() {
            // Nothing would end the last problems, and they block the replacement of volumes.
            for checks in self.snapshot.brokers.values_mut() {
                *checks = BrokerTiering::new(checks.process.take());
            }
            return;
        }

        let now = context.now();
        let interval = input.cluster.timing.tiering_interval;
        let mut due: Vec<_> = self.snapshot.brokers.iter_mut().collect();
        due.retain(|(_, checks)| checks.checked_at.is_none_or(|at| !is_recent(at, interval, now)));
        due.sort_by_key(|(_, checks)| checks.checked_at);

        let queue = &ReadingQueue::default();
        let mut running = Vec::new();
        for (id, checks) in due.into_iter().take(MAX_CONCURRENT_CHECKS) {
            checks.checked_at = Some(now);
            let check = BrokerCheck {
                context,
                admin,
                input,
                topics: &topics,
                broker: *id,
            };
            running.push(check.run(view, queue, checks));
        }
        join_all(running).await;
    }
}

pub async fn tiered_topics(admin: &dyn KafkaAdmin, view: &PartitionsView) -> Result<TieredTopics, KafkaError> {
    let names: BTreeSet<&String> = view.partitions.iter().map(|partition| &partition.topic).collect();
    admin.tiered_topics(names.into_iter().cloned().collect()).await
}

/// Tries a read on each of these brokers now. A partition that one can't read is also tried on its other replicas.
pub async fn remote_reads(
    admin: &dyn KafkaAdmin,
    brokers: &[i32],
) -> Result<BTreeMap<i32, RemoteReadCheck>, KafkaError> {
    let view = admin.partitions().await?;
    let topics = tiered_topics(admin, &view).await?;

    let mut running = Vec::new();
    for broker in brokers {
        running.push(remote_read(admin, *broker, in_sync_on(*broker, &view, &topics)));
    }
    let checks: Result<Vec<RemoteReadCheck>, KafkaError> = join_all(running).await.into_iter().collect();
    Ok(brokers.iter().copied().zip(checks?).collect())
}

async fn remote_read(
    admin: &dyn KafkaAdmin,
    broker: i32,
    partitions: Vec<PartitionState>,
) -> Result<RemoteReadCheck, KafkaError> {
    let read = admin.remote_read(broker, partitions.clone()).await?;
    let failed = partitions
        .iter()
        .find(|partition| read.partition() == Some(&partition.id()));
    let Some(failed) = failed else {
        return Ok(RemoteReadCheck { read, works_on: None });
    };

    let others: Vec<i32> = failed.isr.iter().copied().filter(|id| *id != broker).collect();
    let requests: Vec<_> = others
        .iter()
        .map(|id| admin.remote_read(*id, vec![failed.clone()]))
        .collect();
    let mut answers = others.into_iter().zip(join_all(requests).await);
    let works_on = answers.find_map(|(id, answer)| matches!(answer, Ok(RemoteRead::Succeeded)).then_some(id));
    Ok(RemoteReadCheck { read, works_on })
}

fn in_sync_on(broker: i32, view: &PartitionsView, topics: &TieredTopics) -> Vec<PartitionState> {
    let tiered = view
        .partitions
        .iter()
        .filter(|partition| topics.contains_key(&partition.topic));
    tiered
        .filter(|partition| partition.isr.contains(&broker))
        .cloned()
        .collect()
}

async fn metadata_topic(admin: &dyn KafkaAdmin) -> Result<Option<MetadataTopic>, ReconcileError> {
    let described = admin.describe_configs(vec![ConfigResource::Topic(METADATA_TOPIC.to_owned())]);
    let described = described.await.map_err(in_kafka("read the topics' configuration"))?;
    let acls = internal_acls::acls_of(admin, EVERYONE.to_owned()).await?;

    // The broker that was asked may not know a new topic yet.
    let config = described.into_values().find_map(Result::ok);
    Ok(config.map(|config| MetadataTopic {
        config,
        acls_of_everyone: acls.into_iter().collect(),
    }))
}
