//! Responses about records. In a cluster with consumer groups, each log gets a record every millisecond, whose offset
//! is its timestamp. So nothing has to be stored.

use anyhow::Result;
use bytes::{Bytes, BytesMut};
use kafka_protocol::indexmap::IndexMap;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse, ProduceRequest, ProduceResponse,
};
use kafka_protocol::records::{
    Compression, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, Record, RecordBatchEncoder, RecordEncodeOptions,
    TimestampType,
};

use super::state::Cluster;

pub const RETENTION_MS: i64 = 7 * 24 * 60 * 60 * 1000;
/// The timestamp with which `ListOffsets` asks for the end of a log.
const LATEST: i64 = -1;
const VALUE: [u8; 1024] = [b'x'; 1024];

pub fn end() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

impl Cluster {
    pub fn list_offsets(&self, request: ListOffsetsRequest) -> ListOffsetsResponse {
        let end = end();
        let offset_at = |timestamp| match timestamp {
            _ if self.groups.is_empty() => 0,
            LATEST => end,
            _ => end - RETENTION_MS,
        };

        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                ListOffsetsPartitionResponse::default()
                    .with_partition_index(partition.partition_index)
                    .with_offset(offset_at(partition.timestamp))
                    .with_leader_epoch(0)
            });
            ListOffsetsTopicResponse::default()
                .with_partitions(partitions.collect())
                .with_name(topic.name)
        });
        ListOffsetsResponse::default().with_topics(topics.collect())
    }
}

pub fn produce(request: ProduceRequest) -> ProduceResponse {
    let topics = request.topic_data.into_iter().map(|topic| {
        let partitions = topic.partition_data.iter().map(|partition| {
            PartitionProduceResponse::default()
                .with_index(partition.index)
                .with_base_offset(end() - 1)
        });
        TopicProduceResponse::default()
            .with_partition_responses(partitions.collect())
            .with_name(topic.name)
    });
    ProduceResponse::default().with_responses(topics.collect())
}

/// Each partition gets the record at the offset that was asked for.
pub fn fetch(request: FetchRequest) -> Result<FetchResponse> {
    let end = end();
    let mut response = FetchResponse::default();
    for topic in request.topics {
        let mut answer = FetchableTopicResponse::default()
            .with_topic(topic.topic)
            .with_topic_id(topic.topic_id);

        for partition in topic.partitions {
            let data = PartitionData::default()
                .with_partition_index(partition.partition)
                .with_log_start_offset(end - RETENTION_MS)
                .with_high_watermark(end)
                .with_last_stable_offset(end)
                .with_records(Some(batch_at(partition.fetch_offset)?));
            answer.partitions.push(data);
        }
        response.responses.push(answer);
    }
    Ok(response)
}

fn batch_at(offset: i64) -> Result<Bytes> {
    let record = Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: 0,
        producer_id: NO_PRODUCER_ID,
        producer_epoch: NO_PRODUCER_EPOCH,
        timestamp_type: TimestampType::Creation,
        offset,
        sequence: NO_SEQUENCE,
        timestamp: offset,
        key: None,
        value: Some(Bytes::from_static(&VALUE)),
        headers: IndexMap::new(),
    };
    let options = RecordEncodeOptions {
        version: 2,
        compression: Compression::None,
    };

    let mut batch = BytesMut::new();
    RecordBatchEncoder::encode(&mut batch, [&record], &options)?;
    Ok(batch.freeze())
}
