//! Reads the lag of each consumer group: the number of records between its committed offsets and the ends of the logs,
//! summed over all partitions. It's read twice a minute for the metrics and the status. Nothing is decided from it.

use crate::controller::context::Context;
use crate::kafka::views::{CommittedOffsets, PartitionsView};
use crate::kafka::{KafkaAdmin, TopicPartition};
use crate::model::age::is_recent;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

const EVERY: SignedDuration = SignedDuration::from_secs(25);
/// Number of groups that are reported, those with the largest lag first: a metric must not have too many label values.
const NAMED: usize = 100;

/// The last result.
#[derive(Clone, Debug, Default)]
pub struct ConsumerLag {
    at: Option<Timestamp>,
    /// Lag of each group in records, the largest first.
    pub groups: Vec<(String, u64)>,
}

impl ConsumerLag {
    /// Asks the unfenced brokers if the last result is outdated. Returns whether the result was updated.
    pub async fn observe(
        &mut self,
        context: &Context,
        admin: Option<&dyn KafkaAdmin>,
        kafka: Option<&KafkaSnapshot>,
    ) -> bool {
        let now = context.now();
        if self.at.is_some_and(|at| is_recent(at, EVERY, now)) {
            return false;
        }
        let view = kafka.and_then(|kafka| kafka.partitions.as_ref());
        let serving: Vec<i32> = kafka.iter().flat_map(|kafka| kafka.all_serving()).collect();
        let (Some(admin), Some(view), false) = (admin, view, serving.is_empty()) else {
            self.groups.clear();
            return true;
        };
        self.at = Some(now);
        let committed = admin.committed_offsets(serving).await.unwrap_or_default();
        let ends = admin.end_offsets(leaders(&committed, view)).await.unwrap_or_default();
        self.groups = lags(&committed, &ends);
        true
    }
}

/// Partitions that any group reads, by the broker that leads them.
fn leaders(committed: &CommittedOffsets, view: &PartitionsView) -> BTreeMap<i32, Vec<TopicPartition>> {
    let read: BTreeSet<&TopicPartition> = committed.values().flat_map(BTreeMap::keys).collect();
    let mut leaders: BTreeMap<i32, Vec<TopicPartition>> = BTreeMap::new();
    for one in &view.partitions {
        let partition = TopicPartition::new(one.topic.clone(), one.partition);
        if let Some(leader) = one.leader.filter(|_| read.contains(&partition)) {
            leaders.entry(leader).or_default().push(partition);
        }
    }
    leaders
}

/// Lag of each group. A group is left out if the end of one of its partitions is unknown: the sum would be too small, and
/// the group would seem to catch up.
fn lags(committed: &CommittedOffsets, ends: &BTreeMap<TopicPartition, i64>) -> Vec<(String, u64)> {
    let lag = |offsets: &BTreeMap<TopicPartition, i64>| {
        let behind = offsets.iter().map(|(partition, offset)| {
            let end = ends.get(partition)?;
            u64::try_from(end.saturating_sub(*offset).max(0)).ok()
        });
        behind.sum::<Option<u64>>()
    };
    let with_offsets = committed.iter().filter(|(_, offsets)| !offsets.is_empty());
    let mut all: Vec<(String, u64)> = with_offsets
        .filter_map(|(group, offsets)| Some((group.clone(), lag(offsets)?)))
        .collect();
    all.sort_by(|(one, few), (other, many)| many.cmp(few).then(one.cmp(other)));
    all.truncate(NAMED);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(topic: &str, partition: i32, offset: i64) -> (TopicPartition, i64) {
        (TopicPartition::new(topic, partition), offset)
    }

    #[test]
    fn a_lag_is_the_sum_over_all_partitions_or_is_not_reported() {
        let committed = CommittedOffsets::from([
            ("slow".to_owned(), [at("a", 0, 10), at("a", 1, 5)].into()),
            ("fast".to_owned(), [at("a", 0, 100)].into()),
            ("unknown".to_owned(), [at("a", 0, 10), at("gone", 0, 1)].into()),
            ("ahead".to_owned(), [at("a", 1, 25)].into()),
            ("new".to_owned(), BTreeMap::new()),
        ]);
        let ends = BTreeMap::from([at("a", 0, 100), at("a", 1, 20)]);
        let named = |name: &str, lag| (name.to_owned(), lag);
        assert_eq!(
            lags(&committed, &ends),
            [named("slow", 105), named("ahead", 0), named("fast", 0)]
        );
    }

    #[test]
    fn only_the_groups_with_the_largest_lag_are_reported() {
        let one = |index: i64| (format!("g{index}"), [at("a", 0, index)].into());
        let committed: CommittedOffsets = (0..300).map(one).collect();
        let all = lags(&committed, &BTreeMap::from([at("a", 0, 1_000)]));
        assert_eq!(all.len(), NAMED);
        assert_eq!(all[0], ("g0".to_owned(), 1_000));
    }
}
