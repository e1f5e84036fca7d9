//! `DescribeShareGroupOffsets` and `AlterShareGroupOffsets`: the first offset that a share group hasn't finished in each
//! partition (KIP-932). The broker must be the coordinator of the groups.

use std::collections::BTreeMap;

use kafka_protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use kafka_protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use kafka_protocol::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup;
use kafka_protocol::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse, GroupId,
};

use super::{counted, entries_by_topic, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::check_names;
use crate::errors::{BrokerError, ProtocolFault};
use crate::partition::TopicPartition;

/// `None` for a partition that Kafka reports an error for.
type StartOffsets = BTreeMap<TopicPartition, Option<i64>>;

pub(crate) struct ReadShareOffsets(pub Vec<String>);

/// Kafka rejects this while the group has members.
#[derive(Clone)]
pub(crate) struct SetShareOffsets {
    pub group: String,
    pub offsets: BTreeMap<TopicPartition, i64>,
}

/// A partition that the group has never fetched has no offset.
fn start_offsets(group: &DescribeShareGroupOffsetsResponseGroup) -> Result<StartOffsets, BrokerError> {
    verdict(group.error_code, group.error_message.as_ref())?;

    let mut offsets = StartOffsets::new();
    for topic in &group.topics {
        for partition in &topic.partitions {
            let id = TopicPartition::new(topic.topic_name.as_str(), partition.partition_index);

            // Kafka looks up the end of each partition, so one without a leader has an error. The others still count.
            if partition.error_code != 0 {
                offsets.insert(id, None);
            } else if let Some(offset) = counted(partition.start_offset) {
                offsets.insert(id, Some(offset));
            }
        }
    }
    Ok(offsets)
}

pub(super) fn of_all_topics(groups: &[String]) -> DescribeShareGroupOffsetsRequest {
    let group = |name: &String| {
        DescribeShareGroupOffsetsRequestGroup::default()
            .with_group_id(GroupId(text(name)))
            .with_topics(None)
    };
    DescribeShareGroupOffsetsRequest::default().with_groups(groups.iter().map(group).collect())
}

impl Api for ReadShareOffsets {
    const NAME: &'static str = "DescribeShareGroupOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = DescribeShareGroupOffsetsRequest;
    type Output = BTreeMap<String, Result<StartOffsets, BrokerError>>;

    fn request(&self, _version: i16) -> Result<DescribeShareGroupOffsetsRequest, ProtocolFault> {
        Ok(of_all_topics(&self.0))
    }

    fn read(&self, response: DescribeShareGroupOffsetsResponse) -> Result<Self::Output, Refusal> {
        let topics = response.groups.iter().flat_map(|group| &group.topics);
        check_names(topics.map(|topic| (&topic.topic_name.0, topic.partitions.len())))?;

        let groups = response.groups.iter();
        Ok(groups
            .map(|group| (group.group_id.to_string(), start_offsets(group)))
            .collect())
    }
}

impl Api for SetShareOffsets {
    const NAME: &'static str = "AlterShareGroupOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = AlterShareGroupOffsetsRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<AlterShareGroupOffsetsRequest, ProtocolFault> {
        let entries = self.offsets.iter().map(|(id, offset)| {
            let entry = AlterShareGroupOffsetsRequestPartition::default()
                .with_partition_index(id.partition)
                .with_start_offset(*offset);
            (id, entry)
        });
        let topics = entries_by_topic(entries).into_iter().map(|(name, partitions)| {
            AlterShareGroupOffsetsRequestTopic::default()
                .with_topic_name(topic_name(name))
                .with_partitions(partitions)
        });

        Ok(AlterShareGroupOffsetsRequest::default()
            .with_group_id(GroupId(text(&self.group)))
            .with_topics(topics.collect()))
    }

    fn read(&self, response: AlterShareGroupOffsetsResponse) -> Result<(), Refusal> {
        verdict(response.error_code, response.error_message.as_ref())?;
        for partition in response.responses.iter().flat_map(|topic| &topic.partitions) {
            verdict(partition.error_code, partition.error_message.as_ref())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_protocol::messages::describe_share_group_offsets_response::{
        DescribeShareGroupOffsetsResponsePartition, DescribeShareGroupOffsetsResponseTopic,
    };

    #[test]
    fn a_partition_without_a_leader_hides_no_other() {
        let partition = |index, offset, error| {
            DescribeShareGroupOffsetsResponsePartition::default()
                .with_partition_index(index)
                .with_start_offset(offset)
                .with_error_code(error)
        };
        let topic = DescribeShareGroupOffsetsResponseTopic::default()
            .with_topic_name(topic_name("jobs"))
            .with_partitions(vec![partition(0, 7, 0), partition(1, 0, 5), partition(2, -1, 0)]);
        let group = DescribeShareGroupOffsetsResponseGroup::default().with_topics(vec![topic]);

        let id = |number| TopicPartition::new("jobs", number);
        assert_eq!(start_offsets(&group), Ok([(id(0), Some(7)), (id(1), None)].into()));
    }
}
