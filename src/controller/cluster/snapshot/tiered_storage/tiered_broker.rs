//! One check of a broker with tiered storage: what its plugin has to do, and whether it reads from the bucket.

use super::tiered_metrics;
use crate::controller::context::Context;
use futures::future::join_all;
use productionkafka_decisions::model::state::observed_state::UploadedSegments;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::snapshot::tiered_storage::BrokerTiering;
use productionkafka_decisions::planner::cluster::snapshot::tiered_work::{Replicas, TieredMetrics, due_work};
use productionkafka_kafka_client::tiered_storage::tiered_topics::{RemoteRead, TieredLog, TieredTopics};
use productionkafka_kafka_client::{
    KafkaAdmin, KafkaError, PartitionState, PartitionsView, Reassignment, TopicPartition,
};
use productionkafka_runtime::scrape::ReadingQueue;
use std::collections::BTreeMap;

pub struct BrokerCheck<'a> {
    pub context: &'a Context,
    pub admin: &'a dyn KafkaAdmin,
    pub input: &'a ClusterInput,
    pub topics: &'a TieredTopics,
    pub broker: i32,
}

impl BrokerCheck<'_> {
    pub async fn run(self, view: &PartitionsView, queue: &ReadingQueue, checks: &mut BrokerTiering) {
        // The metrics come first, so that an upload between the two readings doesn't count as due.
        let metrics = queue.run(self.metrics()).await;

        let is_complete = self
            .check_and_record(view, metrics, checks)
            .await
            .unwrap_or_else(|error| {
                tracing::warn!(
                    broker = self.broker,
                    error = error.explain(),
                    "can't try a read from the bucket"
                );
                false
            });
        checks.unanswered = if is_complete {
            0
        } else {
            checks.unanswered.saturating_add(1)
        };
    }

    /// Returns whether the broker and its exporter have reported everything.
    async fn check_and_record(
        &self,
        view: &PartitionsView,
        metrics: Option<TieredMetrics>,
        checks: &mut BrokerTiering,
    ) -> Result<bool, KafkaError> {
        // The view leaves out the replicas that a reassignment is still copying.
        let moves = match &metrics {
            Some(metrics) if !metrics.state_loads.is_empty() => self.admin.list_partition_reassignments().await?,
            _ => BTreeMap::new(),
        };
        let replicas = self.read_tiered_replicas(view, &moves).await?;
        let is_complete = metrics.is_some() && !replicas.lacks_leader;

        let in_sync = replicas.leaders.iter().chain(&replicas.followers);
        checks.uploaded = Some(in_sync.map(uploaded).max().unwrap_or(UploadedSegments::Nothing));

        if let Some(metrics) = metrics {
            let now = self.context.now();
            let stall_timeout = self.input.cluster.timing.tiering_stall_timeout;
            checks
                .pending
                .record(due_work(self.topics, &replicas, &metrics), now, stall_timeout);
            checks.record_uploads(metrics.uploads, self.topics, now, stall_timeout);
            checks.record_fetch_errors(metrics.fetch_errors);
        }

        let read = self.probe_remote_reads(&replicas, checks).await?;
        checks.record_read(read);
        Ok(is_complete)
    }

    async fn metrics(&self) -> Option<TieredMetrics> {
        let pod = self.input.pod(&self.input.node(self.broker)?)?;
        tiered_metrics::read(self.context, pod).await
    }

    async fn read_tiered_replicas(
        &self,
        view: &PartitionsView,
        moves: &BTreeMap<TopicPartition, Reassignment>,
    ) -> Result<Replicas, KafkaError> {
        let is_own = |partition: &&PartitionState| {
            let is_added = || {
                moves
                    .get(&partition.id())
                    .is_some_and(|ongoing| ongoing.adding.contains(&self.broker))
            };
            self.topics.contains_key(&partition.topic) && (partition.replicas.contains(&self.broker) || is_added())
        };
        let mut partitions: BTreeMap<_, _> = view
            .partitions
            .iter()
            .filter(is_own)
            .map(|partition| (partition.id(), partition))
            .collect();
        let asked = partitions.values().copied().cloned().collect();

        let mut replicas = Replicas::default();
        for log in self.admin.tiered_logs(self.broker, asked).await? {
            match partitions.remove(&log.partition) {
                Some(partition) if partition.leader == Some(self.broker) => replicas.leaders.push(log),
                Some(partition) if partition.isr.contains(&self.broker) => replicas.followers.push(log),
                // Without a leader, a replica stands still for another reason.
                Some(partition) if partition.leader.is_some() => replicas.out_of_sync.push(log),
                _ => {}
            }
        }

        replicas.lacks_leader = partitions
            .values()
            .any(|partition| partition.leader == Some(self.broker));
        Ok(replicas)
    }

    /// Each partition is read from its leader. A broker that leads none with remote records reads those that it follows.
    async fn probe_remote_reads(
        &self,
        replicas: &Replicas,
        checks: &mut BrokerTiering,
    ) -> Result<RemoteRead, KafkaError> {
        let leads_any = replicas.leaders.iter().any(TieredLog::has_remote_records);
        let logs = if leads_any {
            &replicas.leaders
        } else {
            &replicas.followers
        };
        let remote: Vec<&TieredLog> = logs.iter().filter(|log| log.has_remote_records()).collect();

        let records = checks.turns.next_records(&remote);
        let requests: Vec<_> = records
            .iter()
            .map(|from| self.admin.read_remote_record(self.broker, from.clone()))
            .collect();

        let mut outcome = RemoteRead::NothingRemote;
        for (from, read) in records.into_iter().zip(join_all(requests).await) {
            outcome = read?;
            if outcome != RemoteRead::Succeeded {
                checks.turns.failed = Some(from);
                return Ok(outcome);
            }
        }

        checks.turns.failed = None;
        Ok(outcome)
    }
}

const fn uploaded(log: &TieredLog) -> UploadedSegments {
    if log.has_remote_records() {
        UploadedSegments::OnlyRemote
    } else if log.uploaded_end > log.start {
        UploadedSegments::AlsoLocal
    } else {
        UploadedSegments::Nothing
    }
}
