//! `ListOffsets` with leader epochs, `OffsetForLeaderEpoch` (KIP-320), and the sizes of single logs. Partitions with an
//! error are left out.

use super::groups::{Edge, LogOffsets, list_offsets};
use super::{by_topic, entries_by_topic, topic_name};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::check_names;
use crate::errors::ProtocolFault;
use crate::partition::{LogEnd, LogEnds, TopicPartition};
use kafka_protocol::messages::describe_log_dirs_request::DescribableLogDirTopic;
use kafka_protocol::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use kafka_protocol::messages::{
    BrokerId, DescribeLogDirsRequest, DescribeLogDirsResponse, ListOffsetsRequest, ListOffsetsResponse,
    OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse,
};
use std::collections::{BTreeMap, HashSet};

const CONSUMER: BrokerId = BrokerId(-1);
/// With this replica id, followers answer too, and don't stop at the high watermark.
const DEBUGGING: BrokerId = BrokerId(-2);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OffsetQuery {
    /// Of the leader, with its epoch.
    HighWatermark,
    /// Of any replica, with the present leader epoch. Its last record may be of any earlier one.
    LogEnd,
}

pub(crate) struct ListEnds<'a> {
    pub query: OffsetQuery,
    pub partitions: &'a [TopicPartition],
    pub timeout_ms: i32,
}

/// Like [`LogOffsets`], but followers answer too. Partitions with an error have that error.
pub(crate) struct ReplicaOffsets(pub LogOffsets);

/// Asks a leader at which offset an earlier epoch ends in its log.
pub(crate) struct EpochEnds {
    pub epochs: BTreeMap<TopicPartition, i32>,
}

/// Reads how many bytes a broker has of these partitions.
pub(crate) struct LogSizes(pub Vec<TopicPartition>);

impl Api for ListEnds<'_> {
    const NAME: &'static str = "ListOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 10;
    type Request = ListOffsetsRequest;
    type Output = LogEnds;

    fn request(&self, version: i16) -> Result<ListOffsetsRequest, ProtocolFault> {
        let mut request = list_offsets(Edge::End, self.partitions, version).with_timeout_ms(self.timeout_ms);

        if self.query != OffsetQuery::HighWatermark {
            request.replica_id = DEBUGGING;
        }
        Ok(request)
    }

    fn read(&self, response: ListOffsetsResponse) -> Result<LogEnds, Refusal> {
        let topics = response.topics.iter();
        check_names(topics.map(|topic| (&topic.name.0, topic.partitions.len())))?;

        let asked: HashSet<(&str, i32)> = self
            .partitions
            .iter()
            .map(|id| (id.topic.as_str(), id.partition))
            .collect();

        let mut ends = Vec::with_capacity(asked.len());
        for topic in &response.topics {
            let name = topic.name.as_str();
            for partition in &topic.partitions {
                if partition.error_code == 0 && asked.contains(&(name, partition.partition_index)) {
                    let end = LogEnd {
                        epoch: partition.leader_epoch,
                        offset: partition.offset,
                    };
                    ends.push((TopicPartition::new(name, partition.partition_index), end));
                }
            }
        }
        Ok(ends.into_iter().collect())
    }
}

impl Api for ReplicaOffsets {
    const NAME: &'static str = LogOffsets::NAME;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 10;
    type Request = ListOffsetsRequest;
    type Output = <LogOffsets as Api>::Output;

    fn request(&self, version: i16) -> Result<ListOffsetsRequest, ProtocolFault> {
        Ok(self.0.request(version)?.with_replica_id(DEBUGGING))
    }

    fn read(&self, response: ListOffsetsResponse) -> Result<Self::Output, Refusal> {
        self.0.read(response)
    }
}

impl Api for EpochEnds {
    const NAME: &'static str = "OffsetForLeaderEpoch";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 4;
    type Request = OffsetForLeaderEpochRequest;
    type Output = BTreeMap<TopicPartition, i64>;

    fn request(&self, _version: i16) -> Result<OffsetForLeaderEpochRequest, ProtocolFault> {
        let entries = self.epochs.iter().map(|(id, epoch)| {
            let entry = OffsetForLeaderPartition::default()
                .with_partition(id.partition)
                .with_leader_epoch(*epoch);
            (id, entry)
        });
        let topics = entries_by_topic(entries).into_iter().map(|(topic, partitions)| {
            OffsetForLeaderTopic::default()
                .with_topic(topic_name(topic))
                .with_partitions(partitions)
        });

        Ok(OffsetForLeaderEpochRequest::default()
            .with_replica_id(CONSUMER)
            .with_topics(topics.collect()))
    }

    fn read(&self, response: OffsetForLeaderEpochResponse) -> Result<Self::Output, Refusal> {
        let topics = response.topics.iter();
        check_names(topics.map(|topic| (&topic.topic.0, topic.partitions.len())))?;

        let mut ends = BTreeMap::new();
        for topic in &response.topics {
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let id = TopicPartition::new(topic.topic.to_string(), partition.partition);
                ends.insert(id, partition.end_offset);
            }
        }
        Ok(ends)
    }
}

impl Api for LogSizes {
    const NAME: &'static str = "DescribeLogDirs";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 4;
    type Request = DescribeLogDirsRequest;
    type Output = BTreeMap<TopicPartition, i64>;

    fn request(&self, _version: i16) -> Result<DescribeLogDirsRequest, ProtocolFault> {
        let topics = by_topic(&self.0).into_iter().map(|(topic, partitions)| {
            DescribableLogDirTopic::default()
                .with_topic(topic_name(topic))
                .with_partitions(partitions)
        });
        Ok(DescribeLogDirsRequest::default().with_topics(Some(topics.collect())))
    }

    fn read(&self, response: DescribeLogDirsResponse) -> Result<Self::Output, Refusal> {
        let topics = response.results.iter().flat_map(|dir| &dir.topics);
        check_names(topics.clone().map(|topic| (&topic.name.0, topic.partitions.len())))?;

        let mut sizes = BTreeMap::new();
        for topic in topics {
            for partition in topic.partitions.iter().filter(|partition| !partition.is_future_key) {
                let id = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                sizes.insert(id, partition.partition_size);
            }
        }
        Ok(sizes)
    }
}
