//! Reads and writes the logs of partitions. Unlike administrative calls, most of these have to reach one particular
//! broker.

use super::{ClusterMetadata, FetchedPartition, Leader, LogPosition, ReadFrom, TopicLayout};
use crate::client::KafkaClient;
use crate::client::call::Api;
use crate::connection::endpoint::Target;
use crate::connection::sizes::LARGEST;
use crate::errors::{BrokerError, ErrorCode, KafkaError};
use crate::partition::TopicPartition;
use crate::records::{Batch, CommittedBatches, Origin};
use crate::topics::topic_id::TopicId;
use crate::views::PartitionsView;
pub use crate::wire::groups::Edge;
use crate::wire::groups::{LogOffsets, LogTimes};
use crate::wire::layout::ReadLayout;
use crate::wire::logs::{DeleteRecords, Fetch, Parts, Produce, ProduceOnce};
use crate::wire::partitions::Partitions;
use bytes::Bytes;
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::convert::identity;
use std::ops::ControlFlow;
use std::time::Duration;

/// Partitions in one `ListOffsets` request.
const PARTITIONS_PER_REQUEST: usize = 2_000;

/// An offset or an error for each partition.
pub type Offsets = BTreeMap<TopicPartition, Result<i64, BrokerError>>;
/// Partitions by the id of their leader.
pub type ByLeader = BTreeMap<i32, Vec<TopicPartition>>;

/// The offsets that a log has: from `start` on, and before `end`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogRange {
    pub start: i64,
    pub end: i64,
}

/// A partition, and where it can be read.
#[derive(Clone, Debug)]
pub struct Log {
    pub partition: TopicPartition,
    pub topic: TopicId,
    pub leader: Leader,
}

impl TopicLayout {
    /// A partition of this topic; `None` while it doesn't exist, or has no leader.
    pub fn log(&self, partition: TopicPartition) -> Option<Log> {
        Some(Log {
            topic: self.id,
            leader: self.leader(partition.partition)?,
            partition,
        })
    }
}

impl ClusterMetadata {
    /// `None` while the partition doesn't exist, or has no leader.
    pub fn log(&self, id: &TopicPartition) -> Option<Log> {
        self.topics.get(&id.topic)?.log(id.clone())
    }
}

/// Removes the offset of a partition from what its leader has answered to the request `api`.
pub fn take_offset(
    answer: &mut Result<Offsets, KafkaError>,
    api: &'static str,
    leader: i32,
    id: &TopicPartition,
) -> Result<i64, KafkaError> {
    let offsets = answer.as_mut().map_err(|error| error.clone())?;
    let offset = offsets.remove(id).ok_or_else(|| KafkaError::missing(api, id))?;
    offset.map_err(|error| KafkaError::rejected(api, leader, error))
}

impl Log {
    pub fn from(&self, position: LogPosition) -> ReadFrom {
        ReadFrom {
            partition: self.partition.clone(),
            topic: self.topic,
            // Metadata may be older than the records that were read.
            leader_epoch: self.leader.epoch.max(position.epoch),
            position,
        }
    }
}

/// The value of a record, with its offset.
pub struct Value {
    pub offset: i64,
    pub bytes: Bytes,
}

pub fn by_leader<'a>(logs: impl IntoIterator<Item = &'a Log>) -> ByLeader {
    let mut leaders = ByLeader::new();
    for log in logs {
        leaders.entry(log.leader.id).or_default().push(log.partition.clone());
    }
    leaders
}

impl KafkaClient {
    /// The brokers, and these topics. `None` for all topics that the client may describe.
    pub async fn layout(&self, of: Option<Vec<String>>) -> Result<ClusterMetadata, KafkaError> {
        self.caller.call(Target::Brokers, ReadLayout(Partitions { of })).await
    }

    /// The replicas of each partition of one topic.
    pub async fn partitions_of_topic(&self, topic: &str) -> Result<PartitionsView, KafkaError> {
        let of = Some(vec![topic.to_owned()]);
        self.caller.call(Target::Brokers, Partitions { of }).await
    }

    /// Reads partitions from these positions on, about `most` bytes in all. Waits for new records if there are none.
    pub async fn fetch(
        &self,
        leader: i32,
        from: Vec<ReadFrom>,
        most: usize,
        wait: Duration,
    ) -> Result<Parts, KafkaError> {
        let api = Fetch {
            from,
            wait_ms: i32::try_from(wait.as_millis()).unwrap_or_default(),
            most: i32::try_from(most).unwrap_or(i32::MAX),
        };
        self.caller.call(Target::Node(leader), api).await
    }

    /// How long quotas have made this client pause since the last call.
    pub fn take_throttle_time(&self) -> Duration {
        self.caller.take_throttle_time()
    }

    /// Reads about `most` bytes of one partition.
    pub async fn fetch_one(&self, log: &Log, offset: i64, most: usize) -> Result<FetchedPartition, KafkaError> {
        let from = vec![log.from(LogPosition::at(offset))];
        let parts = self.fetch(log.leader.id, from, most, Duration::ZERO).await?;

        let (_, part) = parts
            .into_iter()
            .next()
            .ok_or_else(|| KafkaError::missing("Fetch", &log.partition))?;
        part.map_err(|error| KafkaError::rejected("Fetch", log.leader.id, error))
    }

    /// Writes one batch to each partition. Returns the offset of the first record of each.
    pub async fn produce(
        &self,
        leader: i32,
        batches: Vec<(TopicPartition, Bytes)>,
        transactional_id: Option<&str>,
    ) -> Result<Offsets, KafkaError> {
        let api = Produce {
            batches,
            transactional_id: transactional_id.map(str::to_owned),
            needs_timestamps: false,
            timeout_ms: self.broker_timeout_ms(),
        };
        self.caller.call(Target::Node(leader), api).await
    }

    /// Writes one batch, and returns the offset of its first record. Fails if the broker has replaced its timestamps.
    pub async fn produce_unchanged(&self, log: &Log, batch: Bytes) -> Result<i64, KafkaError> {
        let api = Produce {
            batches: vec![(log.partition.clone(), batch)],
            transactional_id: None,
            needs_timestamps: true,
            timeout_ms: self.broker_timeout_ms(),
        };

        let mut answer = self.caller.call(Target::Node(log.leader.id), api).await;
        take_offset(&mut answer, "Produce", log.leader.id, &log.partition)
    }

    /// Writes a batch that has no sequence number. After an error, Kafka may or may not have it.
    pub async fn produce_once(&self, log: &Log, batch: Bytes) -> Result<i64, KafkaError> {
        let batches = vec![(log.partition.clone(), batch)];
        let mut answer = self.produce_each_once(log.leader.id, batches).await;
        take_offset(&mut answer, "Produce", log.leader.id, &log.partition)
    }

    /// Writes one batch to each partition, and doesn't repeat the request after an error.
    pub async fn produce_each_once(
        &self,
        leader: i32,
        batches: Vec<(TopicPartition, Bytes)>,
    ) -> Result<Offsets, KafkaError> {
        let api = ProduceOnce(Produce {
            batches,
            transactional_id: None,
            needs_timestamps: false,
            timeout_ms: self.broker_timeout_ms(),
        });
        self.caller.call(Target::Node(leader), api).await
    }

    /// Deletes the records before these offsets. Returns the first offset that each log still has.
    pub async fn delete_records(
        &self,
        leader: i32,
        before: BTreeMap<TopicPartition, i64>,
    ) -> Result<Offsets, KafkaError> {
        let timeout_ms = self.broker_timeout_ms();
        self.caller
            .call(Target::Node(leader), DeleteRecords { before, timeout_ms })
            .await
    }

    /// An offset or an error for each of these partitions. All leaders get their requests at the same time.
    pub async fn log_offsets(
        &self,
        edge: Edge,
        leaders: &ByLeader,
    ) -> BTreeMap<TopicPartition, Result<i64, KafkaError>> {
        let mut requests = Vec::new();
        for (leader, partitions) in leaders {
            requests.push(self.list_offsets_at(edge, *leader, partitions, identity));
        }
        join_all(requests).await.into_iter().flatten().collect()
    }

    /// The timestamp of the record at this edge of each partition, which is `None` if there is no such record.
    pub async fn log_times(
        &self,
        edge: Edge,
        leaders: &ByLeader,
    ) -> BTreeMap<TopicPartition, Result<Option<Timestamp>, KafkaError>> {
        let mut requests = Vec::new();
        for (leader, partitions) in leaders {
            requests.push(self.list_offsets_at(edge, *leader, partitions, LogTimes));
        }

        let time = |milliseconds: i64| {
            Timestamp::from_millisecond(milliseconds)
                .ok()
                .filter(|_| milliseconds >= 0)
        };
        let answers = join_all(requests).await.into_iter().flatten();
        answers.map(|(id, answer)| (id, answer.map(time))).collect()
    }

    async fn list_offsets_at<A: Api<Output = Offsets>>(
        &self,
        edge: Edge,
        leader: i32,
        partitions: &[TopicPartition],
        request: fn(LogOffsets) -> A,
    ) -> Vec<(TopicPartition, Result<i64, KafkaError>)> {
        let mut all = Vec::new();
        for batch in partitions.chunks(PARTITIONS_PER_REQUEST) {
            let api = LogOffsets {
                edge,
                partitions: batch.to_vec(),
                timeout_ms: self.broker_timeout_ms(),
            };
            let mut answer = self.caller.call(Target::Node(leader), request(api)).await;

            for id in batch {
                all.push((id.clone(), take_offset(&mut answer, "ListOffsets", leader, id)));
            }
        }
        all
    }

    /// One offset of one partition.
    pub async fn log_offset(&self, edge: Edge, log: &Log) -> Result<i64, KafkaError> {
        let offset = self.log_offsets(edge, &by_leader([log])).await.remove(&log.partition);
        offset.ok_or_else(|| KafkaError::missing("ListOffsets", &log.partition))?
    }

    /// Whether the log has this offset, but only in remote storage.
    pub async fn is_only_remote(&self, log: &Log, offset: i64) -> Result<bool, KafkaError> {
        Ok(offset < self.log_offset(Edge::LocalStart, log).await?
            && offset >= self.log_offset(Edge::Start, log).await?)
    }

    /// The offsets that each of these partitions has, or an error.
    pub async fn log_ranges(&self, leaders: &ByLeader) -> BTreeMap<TopicPartition, Result<LogRange, KafkaError>> {
        let (starts, ends) = futures::future::join(
            self.log_offsets(Edge::Start, leaders),
            self.log_offsets(Edge::End, leaders),
        )
        .await;

        // Both maps have an entry for each partition, so they are in the same order.
        let mut ranges = BTreeMap::new();
        for ((id, start), end) in starts.into_iter().zip(ends.into_values()) {
            let range = match (start, end) {
                (Ok(start), Ok(end)) => Ok(LogRange {
                    start,
                    end: end.max(start),
                }),
                (Err(error), _) | (_, Err(error)) => Err(error),
            };
            ranges.insert(id, range);
        }
        ranges
    }

    /// The first partition of a topic; `None` if there's no such topic.
    pub async fn first_log(&self, topic: &str) -> Result<Option<Log>, KafkaError> {
        let mut layout = self.layout(Some(vec![topic.to_owned()])).await?;

        let failed = |error| KafkaError::of_topic("Metadata", topic, error);
        match layout.errors.remove(topic) {
            Some(error) if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Ok(None),
            Some(error) => return Err(failed(error)),
            None => {}
        }

        let found = layout
            .topics
            .get(topic)
            .ok_or_else(|| KafkaError::missing("Metadata", &topic))?;
        let no_leader = || failed(BrokerError::new(ErrorCode::LEADER_NOT_AVAILABLE, None));
        found.log(TopicPartition::new(topic, 0)).map(Some).ok_or_else(no_leader)
    }

    /// The last record of a topic with one partition, or the last one before an offset. `None` if there's no such topic
    /// or record.
    pub async fn value_before(&self, topic: &str, end: Option<i64>) -> Result<Option<Value>, KafkaError> {
        let Some(log) = self.first_log(topic).await? else {
            return Ok(None);
        };

        let end = match end {
            Some(end) => end,
            None => self.log_offset(Edge::End, &log).await?,
        };
        if end <= 0 {
            return Ok(None);
        }

        let offset = end - 1;
        let part = self.fetch_one(&log, offset, 1).await?;

        let mut bytes = None;
        let read = CommittedBatches::of(&part).next().map(|batch| {
            batch?.each_record(offset, LARGEST, |record| {
                bytes = record.value().map(Bytes::copy_from_slice);
                ControlFlow::Break(())
            })
        });

        match (read, bytes) {
            (Some(Ok(_)), Some(bytes)) => Ok(Some(Value { offset, bytes })),
            _ => Err(KafkaError::missing("Fetch", &topic)),
        }
    }

    /// Writes a record to a topic with one partition, and returns its offset.
    pub async fn append(&self, topic: &str, value: &[u8], origin: Option<Origin>) -> Result<i64, KafkaError> {
        let batch = Batch::of_value(value, Timestamp::now().as_millisecond()).encode(origin);
        self.append_batch(topic, batch).await
    }

    /// The same for an encoded batch.
    pub async fn append_batch(&self, topic: &str, batch: Bytes) -> Result<i64, KafkaError> {
        let log = self.first_log(topic).await?;
        let log = log.ok_or_else(|| KafkaError::missing("Metadata", &topic))?;

        let written = self.produce(log.leader.id, vec![(log.partition, batch)], None).await?;
        let offset = written.into_values().next();
        let offset = offset.ok_or_else(|| KafkaError::missing("Produce", &topic))?;
        offset.map_err(|error| KafkaError::rejected("Produce", log.leader.id, error))
    }
}
