//! How far consumer groups have read: the groups that each broker coordinates, their committed offsets, and the end
//! offsets of partitions.
//!
//! All brokers are asked at the same time. Offsets that a broker doesn't report are left out, so that the lag of a
//! group is never reported as larger than it is.

use super::client::KafkaClient;
use super::endpoint::Target;
use super::partition::TopicPartition;
use super::sizes::EntryCount;
use super::views::CommittedOffsets;
use super::wire::groups::{Edge, FetchOffsets, ListGroups};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Groups in one `OffsetFetch` request.
const GROUPS: usize = 100;

impl KafkaClient {
    pub(crate) async fn committed(&self, brokers: Vec<i32>) -> CommittedOffsets {
        let listed = Arc::default();
        let asked = brokers
            .into_iter()
            .map(|id| self.committed_at(Target::Node(id), &listed));
        futures::future::join_all(asked).await.into_iter().flatten().collect()
    }

    async fn committed_at(&self, coordinator: Target, listed: &Arc<EntryCount>) -> CommittedOffsets {
        let mut all = CommittedOffsets::new();
        let Ok(groups) = self.caller.call(coordinator, ListGroups).await else {
            return all;
        };
        let groups = groups.into_iter().filter(|group| !group.is_share);
        let groups: Vec<String> = groups.map(|group| group.name).collect();
        for batch in groups.chunks(GROUPS) {
            let api = FetchOffsets {
                groups: batch.to_vec(),
                listed: Arc::clone(listed),
            };
            if let Ok(offsets) = self.caller.call(coordinator, api).await {
                all.extend(offsets);
            }
        }
        all
    }

    /// The end offsets of partitions, by their leaders. Offsets that a leader doesn't report are missing.
    pub(crate) async fn known_ends(
        &self,
        leaders: BTreeMap<i32, Vec<TopicPartition>>,
    ) -> BTreeMap<TopicPartition, i64> {
        let ends = self.log_offsets(Edge::End, &leaders).await.into_iter();
        ends.filter_map(|(id, end)| Some((id, end.ok().filter(|end| *end >= 0)?)))
            .collect()
    }
}
