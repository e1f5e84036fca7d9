//! Responses about consumer groups. Each stays an hour behind in all partitions of one topic, so its oldest unread
//! records are always new to the operator.

use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_protocol::messages::{GroupId, ListGroupsResponse, OffsetFetchRequest, OffsetFetchResponse};
use kafka_protocol::protocol::StrBytes;

use super::logs;
use super::state::{Activity, Cluster};

const LAG_MS: i64 = 60 * 60 * 1000;

impl Cluster {
    /// The groups are spread evenly over the brokers. They commit without being members.
    pub fn list_groups(&self, broker: i32) -> ListGroupsResponse {
        let coordinators = self.groups.keys().zip(self.brokers.iter().cycle());
        let groups = coordinators.filter(|(_, id)| **id == broker).map(|(name, _)| {
            ListedGroup::default()
                .with_group_id(GroupId(name.clone()))
                .with_group_state("Empty".into())
                .with_group_type("classic".into())
        });
        ListGroupsResponse::default().with_groups(groups.collect())
    }

    pub fn group_offsets(&mut self, request: OffsetFetchRequest) -> OffsetFetchResponse {
        let mut response = OffsetFetchResponse::default();
        for group in request.groups {
            let topics = self.offsets_of(&group.group_id.0).into_iter().collect();
            let offsets = OffsetFetchResponseGroup::default()
                .with_group_id(group.group_id)
                .with_topics(topics);

            response.groups.push(offsets);
            self.count(Activity::GroupReading);
        }
        response
    }

    fn offsets_of(&self, group: &StrBytes) -> Option<OffsetFetchResponseTopics> {
        let name = self.groups.get(group)?;
        let partitions = (0..self.topics.get(name)?.partitions).map(|index| {
            OffsetFetchResponsePartitions::default()
                .with_partition_index(index)
                .with_committed_offset(logs::end() - LAG_MS)
        });

        let topic = OffsetFetchResponseTopics::default().with_name(name.clone().into());
        Some(topic.with_partitions(partitions.collect()))
    }
}
