//! `ListGroups` and `ListOffsets`: the groups of a coordinator, and the offsets at which logs begin and end.

use std::collections::BTreeMap;

use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::list_offsets_response::ListOffsetsPartitionResponse;
use kafka_protocol::messages::{
    BrokerId, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest, ListOffsetsResponse,
};

use super::logs::READ_COMMITTED;
use super::{by_topic, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::check_names;
use crate::errors::{BrokerError, ProtocolFault};
use crate::partition::TopicPartition;

/// A place in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edge {
    /// The offset after the last record.
    End,
    /// The first offset of the oldest open transaction, or the end.
    Stable,
    /// The first offset that the log still has.
    Start,
    /// The first offset on the broker's own volume. Earlier ones are only in remote storage (KIP-405).
    LocalStart,
    /// The last offset in tiered storage (KIP-1005). It is -1 before the first upload.
    Uploaded,
    /// The record with the highest timestamp (KIP-734).
    Newest,
    /// The first record with this time or a later one, in milliseconds since 1970. Its offset is -1 if there's none.
    Time(i64),
}

/// A group that a broker coordinates.
pub struct ListedGroup {
    pub name: String,
    /// Share groups don't commit offsets.
    pub is_share: bool,
    /// False for brokers that don't list the state of a group (KIP-518).
    pub has_members: bool,
    pub kind: GroupType,
    /// For example `Stable` or `Empty`.
    pub state: String,
}

/// The protocol of a group's members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, strum::Display)]
pub enum GroupType {
    Classic,
    /// KIP-848.
    Consumer,
    /// KIP-932.
    Share,
    /// KIP-1071.
    Streams,
    /// Its members read no topics, like Connect workers.
    Other,
}

impl GroupType {
    fn of(group_type: &str, protocol_type: &str) -> Self {
        match (group_type.to_ascii_lowercase().as_str(), protocol_type) {
            ("consumer", _) => Self::Consumer,
            ("share", _) => Self::Share,
            ("streams", _) => Self::Streams,
            // A group that only commits offsets has no protocol.
            ("classic" | "", "consumer" | "") => Self::Classic,
            _ => Self::Other,
        }
    }
}

/// First version of `ListOffsets` whose brokers can have tiered storage.
const FIRST_WITH_LOCAL_START: i16 = 8;

/// Reads the names of the groups that the broker coordinates.
pub(crate) struct ListGroups;

/// The same for share groups only.
pub(crate) struct ListShareGroups;

/// Reads the end or start offsets of these partitions. The broker must be their leader.
pub(crate) struct LogOffsets {
    pub edge: Edge,
    pub partitions: Vec<TopicPartition>,
    pub timeout_ms: i32,
}

/// Reads the timestamps of the records at these offsets instead. One is -1 if there is no such record.
pub(crate) struct LogTimes(pub LogOffsets);

impl Api for ListGroups {
    const NAME: &'static str = "ListGroups";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 5;
    type Request = ListGroupsRequest;
    type Output = Vec<ListedGroup>;

    fn request(&self, _version: i16) -> Result<ListGroupsRequest, ProtocolFault> {
        Ok(ListGroupsRequest::default())
    }

    fn read(&self, response: ListGroupsResponse) -> Result<Vec<ListedGroup>, Refusal> {
        verdict(response.error_code, None)?;

        let groups = response.groups.into_iter().map(|group| {
            let kind = GroupType::of(&group.group_type, &group.protocol_type);
            ListedGroup {
                name: group.group_id.to_string(),
                is_share: kind == GroupType::Share,
                has_members: !matches!(group.group_state.as_str(), "" | "Empty" | "Dead"),
                kind,
                state: group.group_state.to_string(),
            }
        });
        Ok(groups.collect())
    }
}

impl Api for ListShareGroups {
    const NAME: &'static str = ListGroups::NAME;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = ListGroups::NEWEST;
    type Request = ListGroupsRequest;
    type Output = Vec<ListedGroup>;

    fn request(&self, _version: i16) -> Result<ListGroupsRequest, ProtocolFault> {
        Ok(ListGroupsRequest::default().with_types_filter(vec![text("share")]))
    }

    fn read(&self, response: ListGroupsResponse) -> Result<Vec<ListedGroup>, Refusal> {
        ListGroups.read(response)
    }
}

pub(super) fn list_offsets(edge: Edge, partitions: &[TopicPartition], version: i16) -> ListOffsetsRequest {
    let timestamp = match edge {
        Edge::End | Edge::Stable => -1,
        Edge::LocalStart if version >= FIRST_WITH_LOCAL_START => -4,
        Edge::Start | Edge::LocalStart => -2,
        Edge::Newest => -3,
        Edge::Uploaded => -5,
        Edge::Time(time) => time.max(0),
    };

    let topics = by_topic(partitions).into_iter().map(|(topic, partitions)| {
        let entries = partitions.into_iter().map(|index| {
            ListOffsetsPartition::default()
                .with_partition_index(index)
                .with_timestamp(timestamp)
        });
        ListOffsetsTopic::default()
            .with_name(topic_name(topic))
            .with_partitions(entries.collect())
    });

    ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_isolation_level(if edge == Edge::Stable { READ_COMMITTED } else { 0 })
        .with_topics(topics.collect())
}

impl Api for LogOffsets {
    const NAME: &'static str = "ListOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 10;
    type Request = ListOffsetsRequest;
    type Output = BTreeMap<TopicPartition, Result<i64, BrokerError>>;

    fn request(&self, version: i16) -> Result<ListOffsetsRequest, ProtocolFault> {
        Ok(list_offsets(self.edge, &self.partitions, version).with_timeout_ms(self.timeout_ms))
    }

    fn read(&self, response: ListOffsetsResponse) -> Result<Self::Output, Refusal> {
        self.read_field(&response, |result| result.offset)
    }
}

impl Api for LogTimes {
    const NAME: &'static str = LogOffsets::NAME;
    const REPEAT: Repeat = LogOffsets::REPEAT;
    const NEWEST: i16 = LogOffsets::NEWEST;
    type Request = ListOffsetsRequest;
    type Output = <LogOffsets as Api>::Output;

    fn request(&self, version: i16) -> Result<ListOffsetsRequest, ProtocolFault> {
        self.0.request(version)
    }

    fn read(&self, response: ListOffsetsResponse) -> Result<Self::Output, Refusal> {
        self.0.read_field(&response, |result| result.timestamp)
    }
}

impl LogOffsets {
    fn read_field(
        &self,
        response: &ListOffsetsResponse,
        field: fn(&ListOffsetsPartitionResponse) -> i64,
    ) -> Result<<Self as Api>::Output, Refusal> {
        let topics = response.topics.iter();
        let entries = check_names(topics.map(|topic| (&topic.name.0, topic.partitions.len())))?;
        if entries > self.partitions.len() {
            return Err(ProtocolFault::Identifier(format!(
                "{entries} partitions, {} asked for",
                self.partitions.len()
            ))
            .into());
        }

        let ends = response.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|result| {
                let partition = TopicPartition::new(topic.name.to_string(), result.partition_index);
                (partition, verdict(result.error_code, None).map(|()| field(result)))
            })
        });
        Ok(ends.collect())
    }
}
