//! Reads where the logs of replicas end. This also works for partitions without a leader.

use super::client::KafkaClient;
use super::endpoint::Target;
use super::errors::KafkaError;
use super::log::{LogPosition, ReadFrom};
use super::partition::{LogEnd, LogEnds, ReplicaLog, ReplicaLogs, TopicPartition};
use super::views::PartitionState;
use super::wire::log_ends::{ListEnds, OffsetQuery};
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const PARTITIONS_PER_REQUEST: usize = 2000;

impl KafkaClient {
    /// Asks every replica that isn't offline. Also returns why brokers haven't answered.
    pub async fn replica_logs(&self, partitions: &[PartitionState]) -> (ReplicaLogs, BTreeMap<i32, KafkaError>) {
        let brokers: BTreeSet<i32> = partitions
            .iter()
            .flat_map(|partition| partition.replicas.clone())
            .collect();
        let answers = join_all(brokers.iter().map(|broker| self.logs_of(*broker, partitions))).await;

        let mut logs = ReplicaLogs::new();
        let mut errors = BTreeMap::new();
        for (broker, answer) in brokers.into_iter().zip(answers) {
            match answer {
                Ok(of_broker) => {
                    for (id, log) in of_broker {
                        logs.entry(id).or_default().insert(broker, log);
                    }
                }
                Err(error) => {
                    errors.insert(broker, error);
                }
            }
        }
        (logs, errors)
    }

    async fn logs_of(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<BTreeMap<TopicPartition, ReplicaLog>, KafkaError> {
        let online = partitions
            .iter()
            .filter(|partition| partition.replicas.contains(&broker) && !partition.offline.contains(&broker));
        let ids: Vec<TopicPartition> = online.clone().map(PartitionState::id).collect();

        let ends = self.list_ends(broker, OffsetQuery::LogEnd, &ids).await?;
        if ends.is_empty() {
            return Ok(BTreeMap::new());
        }
        let newest = self.list_ends(broker, OffsetQuery::NewestRecord, &ids).await?;

        // Only a fetch reports the high watermark of a follower. At the end of the log, it returns no records.
        let at_end = online.filter_map(|partition| {
            Some(ReadFrom {
                position: LogPosition::at(ends.get(&partition.id())?.offset),
                partition: partition.id(),
                topic: partition.topic_id,
                leader_epoch: None,
            })
        });
        let fetched = self.fetch(broker, at_end.collect(), 1, Duration::ZERO).await?;

        let logs = fetched.into_iter().filter_map(|(id, part)| {
            let end = LogEnd {
                epoch: newest.get(&id)?.epoch,
                offset: ends.get(&id)?.offset,
            };
            let high_watermark = part.ok()?.end;
            Some((id, ReplicaLog { end, high_watermark }))
        });
        Ok(logs.collect())
    }

    pub(super) async fn list_ends(
        &self,
        broker: i32,
        query: OffsetQuery,
        partitions: &[TopicPartition],
    ) -> Result<LogEnds, KafkaError> {
        let mut ends = LogEnds::new();
        for batch in partitions.chunks(PARTITIONS_PER_REQUEST) {
            let api = ListEnds {
                query,
                partitions: batch,
                timeout_ms: self.broker_timeout_ms(),
            };
            ends.append(&mut self.caller.call(Target::Node(broker), api).await?);
        }
        Ok(ends)
    }
}
