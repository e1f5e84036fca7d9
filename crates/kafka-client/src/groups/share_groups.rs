//! Finds share groups, and how far into their topics they have come.

use crate::client::KafkaClient;
use crate::connection::endpoint::Target;
use crate::errors::KafkaError;
use crate::log::log_client::by_leader;
use crate::wire::groups::{Edge, ListShareGroups};
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The groups are listed every few seconds, so one slow broker must not hold up those of the others.
const LISTING_TIMEOUT: Duration = Duration::from_secs(1);

impl KafkaClient {
    pub(crate) async fn list_share_groups(&self, brokers: Vec<i32>) -> BTreeSet<String> {
        let mut requests = Vec::new();
        for broker in brokers {
            let request = self.caller.call(Target::Node(broker), ListShareGroups);
            requests.push(tokio::time::timeout(LISTING_TIMEOUT, request));
        }

        let mut names = BTreeSet::new();
        for answer in join_all(requests).await {
            if let Ok(Ok(groups)) = answer {
                names.extend(
                    groups
                        .into_iter()
                        .filter(|group| group.is_share)
                        .map(|group| group.name),
                );
            }
        }
        names
    }

    pub(crate) async fn count_passed_offsets(&self, group: String) -> Result<BTreeMap<String, i64>, KafkaError> {
        let mut passed = BTreeMap::new();
        let Some(description) = self.describe_group(&group).await? else {
            return Ok(passed);
        };
        if let Some(id) = description.unreadable.first() {
            return Err(KafkaError::missing("DescribeShareGroupOffsets", id));
        }
        if description.offsets.is_empty() {
            return Ok(passed);
        }

        let topics: BTreeSet<String> = description.offsets.keys().map(|id| id.topic.clone()).collect();
        let metadata = self.layout(Some(Vec::from_iter(topics))).await?;
        let logs: Vec<_> = description.offsets.keys().filter_map(|id| metadata.log(id)).collect();
        let mut starts = self.log_offsets(Edge::Start, &by_leader(&logs)).await;

        for (id, offset) in description.offsets {
            let start = starts
                .remove(&id)
                .ok_or_else(|| KafkaError::missing("ListOffsets", &id))??;
            if offset > start {
                let sum: &mut i64 = passed.entry(id.topic).or_default();
                *sum = sum.saturating_add(offset.saturating_sub(start));
            }
        }
        Ok(passed)
    }
}
