//! Finds the groups that read a topic at this moment.

use super::group_descriptions::GroupDescription;
use crate::client::KafkaClient;
use crate::errors::KafkaError;
use crate::views::Readers;
use futures::future::try_join_all;
use std::collections::BTreeSet;

impl GroupDescription {
    /// The topics that its members subscribe to. During a rebalance, Kafka lists members without their partitions, so the
    /// committed offsets stand in for those.
    pub fn topics_in_use(&self) -> BTreeSet<&str> {
        let assigned = self.members.iter().flatten().flat_map(|member| &member.partitions);
        let mut topics: BTreeSet<&str> = assigned.map(|id| id.topic.as_str()).collect();
        let subscribed = self.members.iter().flatten().flat_map(|member| &member.topics);
        topics.extend(subscribed.map(String::as_str));

        if self.has_members && !self.is_settled() {
            topics.extend(self.offsets.keys().map(|id| id.topic.as_str()));
        }
        topics
    }
}

impl KafkaClient {
    /// Fails if any group can't be described, because that one may be a reader.
    pub(crate) async fn find_readers(&self, topics: BTreeSet<String>) -> Result<Readers, KafkaError> {
        let metadata = self.layout(Some(Vec::from_iter(topics.clone()))).await?;

        let mut requests = Vec::new();
        for broker in metadata.brokers.iter().filter_map(|broker| broker.node_id) {
            requests.push(self.groups_with_members(broker));
        }

        let mut readers = Readers::new();
        for group in try_join_all(requests).await?.iter().flatten() {
            for topic in group.topics_in_use() {
                if topics.contains(topic) {
                    readers.entry(topic.to_owned()).or_default().insert(group.name.clone());
                }
            }
        }
        Ok(readers)
    }

    async fn groups_with_members(&self, broker: i32) -> Result<Vec<GroupDescription>, KafkaError> {
        let mut listed = self.list_groups(broker).await?;
        listed.retain(|group| group.has_members);
        self.describe_groups(broker, listed).await.into_values().collect()
    }
}
