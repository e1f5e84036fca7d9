//! `Fetch`, `Produce` and `DeleteRecords`: read, write and delete record batches as brokers store them.
//!
//! `Fetch` also works with versions before Kafka 3.1, which know topics only by their names.

use std::collections::BTreeMap;

use bytes::Bytes;
use kafka_protocol::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::fetch_response::PartitionData;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{
    DeleteRecordsRequest, DeleteRecordsResponse, FetchRequest, FetchResponse, ProduceRequest, ProduceResponse,
    TransactionalId,
};

use super::{counted, entries_by_topic, epoch, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{BrokerError, ErrorCode, ProtocolFault};
use crate::log::{AbortedTransaction, FetchedPartition, LogPosition, ReadFrom};
use crate::partition::TopicPartition;

/// Leaves out records of transactions that aren't committed.
pub(super) const READ_COMMITTED: i8 = 1;
const READ_UNCOMMITTED: i8 = 0;
/// All in-sync replicas must have the records.
const ALL_REPLICAS: i16 = -1;

/// Reads from these offsets on. The broker must be the leader of the partitions, and fills the response in their order.
pub(crate) struct Fetch {
    pub from: Vec<ReadFrom>,
    /// How long the broker waits for new records if there are none.
    pub wait_ms: i32,
    /// Largest response, in bytes. A single batch may be larger.
    pub most: i32,
}

/// The same without the list of aborted transactions, for which Kafka may download the indexes of many remote segments.
pub(crate) struct FetchUncommitted(pub Fetch);

/// Writes one batch to each of these partitions. The broker must be their leader.
pub(crate) struct Produce {
    pub batches: Vec<(TopicPartition, Bytes)>,
    /// For batches that are part of a transaction.
    pub transactional_id: Option<String>,
    /// Whether it is an error if the broker has replaced the timestamps (`LogAppendTime`).
    pub needs_timestamps: bool,
    pub timeout_ms: i32,
}

/// The same for batches without a sequence number, which Kafka would append again.
pub(crate) struct ProduceOnce(pub Produce);

/// Deletes the records before these offsets. The broker must be the leader of the partitions.
pub(crate) struct DeleteRecords {
    pub before: BTreeMap<TopicPartition, i64>,
    pub timeout_ms: i32,
}

/// What the leader has of each partition.
pub(crate) type Parts = Vec<(TopicPartition, Result<FetchedPartition, BrokerError>)>;

impl Api for Fetch {
    const NAME: &'static str = "Fetch";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 18;
    type Request = FetchRequest;
    type Output = Parts;

    fn request(&self, _version: i16) -> Result<FetchRequest, ProtocolFault> {
        let wanted = |from: &ReadFrom| {
            FetchPartition::default()
                .with_partition(from.partition.partition)
                .with_current_leader_epoch(from.leader_epoch.unwrap_or(-1))
                .with_fetch_offset(from.position.offset)
                .with_last_fetched_epoch(from.position.epoch.unwrap_or(-1))
                .with_partition_max_bytes(self.most)
        };

        // A topic is named again wherever the order needs that.
        let topics = self
            .from
            .chunk_by(|previous, next| previous.partition.topic == next.partition.topic);
        let topics = topics.filter_map(|partitions| {
            let first = partitions.first()?;
            let topic = FetchTopic::default()
                .with_topic(topic_name(&first.partition.topic))
                .with_topic_id(first.topic.0);
            Some(topic.with_partitions(partitions.iter().map(wanted).collect()))
        });

        Ok(FetchRequest::default()
            .with_max_wait_ms(self.wait_ms)
            .with_min_bytes(1)
            .with_max_bytes(self.most)
            .with_isolation_level(READ_COMMITTED)
            .with_topics(topics.collect()))
    }

    fn read(&self, response: FetchResponse) -> Result<Parts, Refusal> {
        verdict(response.error_code, None)?;

        let names = self
            .from
            .iter()
            .map(|from| (from.topic.0, from.partition.topic.as_str()));
        let names: BTreeMap<_, _> = names.collect();

        let parts = response.responses.into_iter().flat_map(|topic| {
            // From version 13 on, brokers return only the topic's id.
            let name = match names.get(&topic.topic_id) {
                Some(name) if topic.topic.is_empty() => (*name).to_owned(),
                _ => topic.topic.to_string(),
            };
            let parts = topic.partitions.into_iter();
            parts.map(move |part| (TopicPartition::new(name.clone(), part.partition_index), log_part(part)))
        });
        Ok(parts.collect())
    }
}

impl Api for FetchUncommitted {
    const NAME: &'static str = Fetch::NAME;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 18;
    type Request = FetchRequest;
    type Output = <Fetch as Api>::Output;

    fn request(&self, version: i16) -> Result<FetchRequest, ProtocolFault> {
        Ok(self.0.request(version)?.with_isolation_level(READ_UNCOMMITTED))
    }

    fn read(&self, response: FetchResponse) -> Result<Self::Output, Refusal> {
        self.0.read(response)
    }
}

fn log_part(part: PartitionData) -> Result<FetchedPartition, BrokerError> {
    verdict(part.error_code, None)?;

    let aborted = part.aborted_transactions.into_iter().flatten();
    Ok(FetchedPartition {
        start: part.log_start_offset,
        end: part.high_watermark,
        stable: counted(part.last_stable_offset).unwrap_or(part.high_watermark),
        diverges: counted(part.diverging_epoch.end_offset).map(|offset| LogPosition {
            offset,
            epoch: epoch(part.diverging_epoch.epoch),
        }),
        aborted: aborted
            .map(|transaction| AbortedTransaction {
                producer: transaction.producer_id.0,
                first: transaction.first_offset,
            })
            .collect(),
        records: part.records.unwrap_or_default(),
    })
}

impl Api for Produce {
    const NAME: &'static str = "Produce";
    /// The sequence numbers in the batches tell the broker which ones it already has.
    const REPEAT: Repeat = Repeat::Safe;
    /// From this version on, the broker adds partitions to a transaction itself (KIP-890). Later ones need topic ids.
    const NEWEST: i16 = 12;
    type Request = ProduceRequest;
    type Output = BTreeMap<TopicPartition, Result<i64, BrokerError>>;

    fn request(&self, version: i16) -> Result<ProduceRequest, ProtocolFault> {
        if self.transactional_id.is_some() && version < Self::NEWEST {
            return Err(ProtocolFault::Missing("transactions of Kafka 4.0".to_owned()));
        }

        let batches = self.batches.iter().map(|(partition, batch)| {
            let data = PartitionProduceData::default()
                .with_index(partition.partition)
                .with_records(Some(batch.clone()));
            (partition, data)
        });
        let topics = entries_by_topic(batches).into_iter().map(|(name, partitions)| {
            TopicProduceData::default()
                .with_name(topic_name(name))
                .with_partition_data(partitions)
        });

        let id = self.transactional_id.as_deref();
        Ok(ProduceRequest::default()
            .with_transactional_id(id.map(|id| TransactionalId(text(id))))
            .with_acks(ALL_REPLICAS)
            .with_timeout_ms(self.timeout_ms)
            .with_topic_data(topics.collect()))
    }

    /// Returns the offset of the first record of each batch.
    fn read(&self, response: ProduceResponse) -> Result<Self::Output, Refusal> {
        let outcomes = response.responses.iter().flat_map(|topic| {
            topic.partition_responses.iter().map(|result| {
                let mut outcome = verdict(result.error_code, result.error_message.as_ref());
                if self.needs_timestamps && outcome.is_ok() && result.log_append_time_ms >= 0 {
                    let message = "the topic has got LogAppendTime, so Kafka has replaced timestamps: delete the topic";
                    outcome = Err(BrokerError::new(ErrorCode::INVALID_TIMESTAMP, Some(message.to_owned())));
                }

                let partition = TopicPartition::new(topic.name.to_string(), result.index);
                (partition, outcome.map(|()| result.base_offset))
            })
        });
        Ok(outcomes.collect())
    }
}

impl Api for ProduceOnce {
    const NAME: &'static str = Produce::NAME;
    const REPEAT: Repeat = Repeat::IfNotSent;
    const NEWEST: i16 = Produce::NEWEST;
    type Request = ProduceRequest;
    type Output = <Produce as Api>::Output;

    fn request(&self, version: i16) -> Result<ProduceRequest, ProtocolFault> {
        self.0.request(version)
    }

    fn read(&self, response: ProduceResponse) -> Result<Self::Output, Refusal> {
        self.0.read(response)
    }
}

impl Api for DeleteRecords {
    const NAME: &'static str = "DeleteRecords";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 2;
    type Request = DeleteRecordsRequest;
    type Output = BTreeMap<TopicPartition, Result<i64, BrokerError>>;

    fn request(&self, _version: i16) -> Result<DeleteRecordsRequest, ProtocolFault> {
        let offsets = self.before.iter().map(|(partition, offset)| {
            let entry = DeleteRecordsPartition::default().with_partition_index(partition.partition);
            (partition, entry.with_offset(*offset))
        });
        let topics = entries_by_topic(offsets).into_iter().map(|(name, partitions)| {
            DeleteRecordsTopic::default()
                .with_name(topic_name(name))
                .with_partitions(partitions)
        });

        Ok(DeleteRecordsRequest::default()
            .with_timeout_ms(self.timeout_ms)
            .with_topics(topics.collect()))
    }

    /// Returns the first offset that each log still has.
    fn read(&self, response: DeleteRecordsResponse) -> Result<Self::Output, Refusal> {
        let outcomes = response.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|result| {
                let partition = TopicPartition::new(topic.name.to_string(), result.partition_index);
                (
                    partition,
                    verdict(result.error_code, None).map(|()| result.low_watermark),
                )
            })
        });
        Ok(outcomes.collect())
    }
}
