//! Finds out whether a broker serves remote records. Kafka tests neither the keys nor the bucket when it starts.

use super::tiered_topics::{RemoteRead, TieredLog};
use crate::client::{ClientOptions, KafkaClient};
use crate::connection::endpoint::Target;
use crate::errors::{ErrorCode, KafkaError};
use crate::log::ReadFrom;
use crate::log::log_client::{Edge, Offsets};
use crate::partition::TopicPartition;
use crate::views::PartitionState;
use crate::wire::groups::LogOffsets;
use crate::wire::log_ends::ReplicaOffsets;
use futures::future::join_all;
use jiff::Timestamp;
use std::time::Duration;

const PARTITIONS_PER_REQUEST: usize = 2_000;
/// Each partition is a task for the broker's remote readers, whose queue has room for 100.
const LOOKUPS_PER_REQUEST: usize = 20;
/// Longer than `remote.fetch.max.wait.ms`, as the operator sets it.
const TIMEOUT: Duration = Duration::from_secs(7);
/// Kafka has ten threads for remote reads, which consumers need too.
const MAX_TOPICS: usize = 4;

impl KafkaClient {
    /// `partitions`: tiered ones of which the broker has a replica. Reads a few batches, and discards them.
    pub(crate) async fn try_remote_read(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<RemoteRead, KafkaError> {
        let mut logs = self.read_tiered_logs(broker, partitions).await?;
        logs.retain(TieredLog::has_remote_records);

        let ids: Vec<TopicPartition> = logs.iter().map(|log| log.partition.clone()).collect();
        if let Some(partition) = self.for_bucket().first_without_metadata(broker, &ids).await? {
            return Ok(RemoteRead::Loading(partition));
        }
        let Some(first) = logs.first() else {
            return Ok(RemoteRead::NothingRemote);
        };

        // The plugin's cache may have the newest record, but hardly one that differs each time.
        let round = Timestamp::now().subsec_microsecond().unsigned_abs();
        let mut records = vec![first.record_at(first.local_start - 1), first.remote_record(round)];

        // The oldest records may have another prefix or encryption key.
        logs.dedup_by_key(|log| log.topic);
        records.extend(logs.iter().take(MAX_TOPICS).map(|log| log.remote_record(0)));

        let reads = join_all(
            records
                .into_iter()
                .map(|from| async move { self.for_bucket().read_batch(broker, from).await }),
        );
        let failed = reads.await.into_iter().find(|read| *read != RemoteRead::Succeeded);
        Ok(failed.unwrap_or(RemoteRead::Succeeded))
    }

    pub(crate) async fn try_remote_record(&self, broker: i32, from: ReadFrom) -> Result<RemoteRead, KafkaError> {
        let client = self.for_bucket();
        Ok(
            match client
                .first_without_metadata(broker, std::slice::from_ref(&from.partition))
                .await?
            {
                Some(partition) => RemoteRead::Loading(partition),
                None => client.read_batch(broker, from).await,
            },
        )
    }

    /// A broker answers one request of a connection at a time, so a bucket that hangs would block all others.
    fn for_bucket(&self) -> Self {
        self.sibling(ClientOptions {
            attempt_timeout: TIMEOUT,
            call_timeout: TIMEOUT + Duration::from_secs(1),
            retries: 0,
            ..ClientOptions::default()
        })
    }

    async fn read_batch(&self, broker: i32, from: ReadFrom) -> RemoteRead {
        let partition = from.partition.clone();
        let cause = match self.fetch_uncommitted(broker, vec![from], 1).await {
            Ok(mut parts) => match parts.pop() {
                Some((_, Ok(part))) if !part.records.is_empty() => return RemoteRead::Succeeded,
                Some((_, Err(error))) => format!("Kafka answers {error}, and its log has the cause"),
                _ => "no records come within remote.fetch.max.wait.ms".to_owned(),
            },
            Err(error) if error.oversized_fetch().is_some() => return RemoteRead::Succeeded,
            Err(error) => error.explain(),
        };
        RemoteRead::Failed { partition, cause }
    }

    pub(crate) async fn read_tiered_logs(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<Vec<TieredLog>, KafkaError> {
        let mut logs = Vec::new();
        for batch in partitions.chunks(PARTITIONS_PER_REQUEST) {
            let ids: Vec<TopicPartition> = batch.iter().map(PartitionState::id).collect();

            // In this order, a deletion between two requests doesn't look like an upload.
            let local_starts = self.replica_offsets(broker, Edge::LocalStart, &ids).await?;
            let starts = self.replica_offsets(broker, Edge::Start, &ids).await?;
            let ends = self.replica_offsets(broker, Edge::End, &ids).await?;
            let uploaded = self.replica_offsets(broker, Edge::Uploaded, &ids).await?;

            logs.extend(batch.iter().filter_map(|partition| {
                let offset = |offsets: &Offsets| offsets.get(&partition.id())?.as_ref().ok().copied();
                Some(TieredLog {
                    partition: partition.id(),
                    topic: partition.topic_id,
                    start: offset(&starts)?,
                    local_start: offset(&local_starts)?,
                    uploaded_end: offset(&uploaded)?.saturating_add(1),
                    end: offset(&ends)?,
                })
            }));
        }
        Ok(logs)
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
