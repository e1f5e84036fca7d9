//! Finds out whether a broker serves remote records. Kafka tests neither the keys nor the bucket when it starts.

use super::client::{ClientOptions, KafkaClient};
use super::endpoint::Target;
use super::errors::{ErrorCode, KafkaError};
use super::log::{LogPosition, ReadFrom};
use super::log_client::{Edge, Offsets};
use super::partition::TopicPartition;
use super::tiered_topics::RemoteRead;
use super::views::PartitionState;
use super::wire::groups::LogOffsets;
use super::wire::log_ends::ReplicaOffsets;
use std::time::Duration;

const PARTITIONS_PER_REQUEST: usize = 2_000;
/// Each partition is a task for the broker's remote readers, whose queue has room for 100.
const LOOKUPS_PER_REQUEST: usize = 20;
/// Longer than `remote.fetch.max.wait.ms`, as the operator sets it.
const TIMEOUT: Duration = Duration::from_secs(7);

impl KafkaClient {
    /// `partitions`: tiered ones of which the broker has a replica. Reads one batch, and discards it.
    pub(super) async fn try_remote_read(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<RemoteRead, KafkaError> {
        // A broker answers one request of a connection at a time, so a bucket that hangs would block all others.
        let client = self.sibling(ClientOptions {
            attempt_timeout: TIMEOUT,
            call_timeout: TIMEOUT + Duration::from_secs(1),
            retries: 0,
            ..ClientOptions::default()
        });

        let remote = client.newest_remote_records(broker, partitions).await?;
        let ids: Vec<TopicPartition> = remote.iter().map(|from| from.partition.clone()).collect();
        if let Some(partition) = client.first_without_metadata(broker, &ids).await? {
            return Ok(RemoteRead::Loading(partition));
        }

        let Some(from) = remote.into_iter().next() else {
            return Ok(RemoteRead::NothingRemote);
        };
        let partition = from.partition.clone();
        let cause = match client.fetch(broker, vec![from], 1, Duration::ZERO).await {
            Ok(mut parts) => match parts.pop() {
                Some((_, Ok(part))) if !part.records.is_empty() => return Ok(RemoteRead::Succeeded),
                Some((_, Err(error))) => format!("Kafka answers {error}, and its log has the cause"),
                _ => "no records come within remote.fetch.max.wait.ms".to_owned(),
            },
            Err(error) if error.oversized_fetch().is_some() => return Ok(RemoteRead::Succeeded),
            Err(error) => error.explain(),
        };
        Ok(RemoteRead::Failed { partition, cause })
    }

    /// The last record of each partition that isn't on the broker's volume. Retention deletes it last, and Kafka needs
    /// the transaction index of no other remote segment for it.
    async fn newest_remote_records(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<Vec<ReadFrom>, KafkaError> {
        let mut remote = Vec::new();
        for batch in partitions.chunks(PARTITIONS_PER_REQUEST) {
            let ids: Vec<TopicPartition> = batch.iter().map(PartitionState::id).collect();
            // In this order, a deletion between the two requests doesn't look like an upload.
            let local_starts = self.replica_offsets(broker, Edge::LocalStart, &ids).await?;
            let starts = self.replica_offsets(broker, Edge::Start, &ids).await?;

            for (partition, id) in batch.iter().zip(ids) {
                if let (Some(Ok(start)), Some(Ok(local_start))) = (starts.get(&id), local_starts.get(&id))
                    && start < local_start
                {
                    remote.push(ReadFrom {
                        position: LogPosition::at(local_start - 1),
                        partition: id,
                        topic: partition.topic_id,
                        leader_epoch: None,
                    });
                }
            }
        }
        Ok(remote)
    }

    /// A search for a time in the far future reads only metadata, and fails until that is loaded.
    async fn first_without_metadata(
        &self,
        broker: i32,
        ids: &[TopicPartition],
    ) -> Result<Option<TopicPartition>, KafkaError> {
        for batch in ids.chunks(LOOKUPS_PER_REQUEST) {
            for (id, outcome) in self.replica_offsets(broker, Edge::Time(i64::MAX), batch).await? {
                match outcome.map_err(|error| error.code) {
                    Err(ErrorCode::REPLICA_NOT_AVAILABLE | ErrorCode::UNKNOWN_SERVER_ERROR) => return Ok(Some(id)),
                    // All remote readers wait for the bucket, which the read shows.
                    Err(ErrorCode::REQUEST_TIMED_OUT) => return Ok(None),
                    _ => {}
                }
            }
        }
        Ok(None)
    }

    async fn replica_offsets(&self, broker: i32, edge: Edge, ids: &[TopicPartition]) -> Result<Offsets, KafkaError> {
        let api = ReplicaOffsets(LogOffsets {
            edge,
            partitions: ids.to_vec(),
            timeout_ms: self.broker_timeout_ms(),
        });
        self.caller.call(Target::Node(broker), api).await
    }
}
