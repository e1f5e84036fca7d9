//! The state of Kafka: quorum, brokers, partitions and features.

use crate::planner::capacity::Usage;
use productionkafka_kafka_client::views::{ClusterView, FeaturesView, PartitionState, PartitionsView, QuorumView};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// `controller.quorum.fetch.timeout.ms`. A replica that was caught up within this time counts as caught up.
pub const FETCH_TIMEOUT_MS: i64 = 2_000;

/// The state of Kafka as observed at one time.
#[derive(Clone, Debug, Default)]
pub struct KafkaSnapshot {
    pub at: jiff::Timestamp,
    pub quorum: Option<QuorumView>,
    pub brokers: Option<ClusterView>,
    pub partitions: Option<PartitionsView>,
    /// `min.insync.replicas` of the topics that are missing a replica.
    pub topic_minimums: Arc<BTreeMap<String, usize>>,
    pub features: Option<FeaturesView>,
    /// Log directories that a broker has taken offline, by broker. The list is empty if the broker doesn't report which
    /// ones.
    pub failed_dirs: BTreeMap<i32, Vec<String>>,
    /// Controllers answer, but none of them is active or follows an active one.
    pub leaderless: bool,
    /// Why something couldn't be read.
    pub problem: Option<String>,
}

impl KafkaSnapshot {
    /// Brokers that are registered and not fenced.
    pub fn all_serving(&self) -> impl Iterator<Item = i32> {
        let brokers = self.brokers.iter().flat_map(|view| &view.brokers);
        brokers.filter(|broker| !broker.fenced).map(|broker| broker.id)
    }

    /// The log directories that a broker has taken offline. One without established replicas only shows in the disk usage.
    pub fn offline_dirs<'a>(kafka: Option<&'a Self>, usage: Option<&'a Usage>, broker: i32) -> Option<&'a Vec<String>> {
        let with_replicas = kafka.and_then(|kafka| kafka.failed_dirs.get(&broker));
        with_replicas.or_else(|| usage?.failed_dirs.get(&broker))
    }

    pub fn stale_brokers(&self) -> BTreeSet<i32> {
        self.quorum
            .as_ref()
            .map_or_default(|quorum| quorum.with_stale_metadata(self.all_serving()))
    }

    /// Memory of the partitions, in bytes.
    pub fn partitions_bytes(&self) -> usize {
        let partitions = self.partitions.iter().flat_map(|view| &view.partitions);
        let bytes = |partition: &PartitionState| {
            let ids = partition.replicas.len()
                + partition.isr.len()
                + partition.elr.as_ref().map_or(0, Vec::len)
                + partition.offline.len();
            size_of::<PartitionState>() + partition.topic.len() + ids * size_of::<i32>()
        };
        partitions.map(bytes).sum()
    }

    /// The same observation without its partitions, which may be most of it.
    #[must_use]
    pub fn without_partitions(&self) -> Self {
        Self {
            at: self.at,
            quorum: self.quorum.clone(),
            brokers: self.brokers.clone(),
            partitions: None,
            topic_minimums: Arc::clone(&self.topic_minimums),
            features: self.features.clone(),
            failed_dirs: self.failed_dirs.clone(),
            leaderless: self.leaderless,
            problem: self.problem.clone(),
        }
    }
}
