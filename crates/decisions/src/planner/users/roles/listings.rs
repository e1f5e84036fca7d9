//! How often Kafka is asked for the topics and groups that applications create, and what is kept of its answers. Pure.

use crate::model::time::age::is_recent;
use crate::planner::users::acl::neighbours::is_named_like_internal;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::PartitionsView;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A broker may not know a new topic yet, and a missing ACL stops the application. So a topic counts as deleted only after it
/// was missing for this long.
pub const MISSING_TIME: Duration = Duration::from_secs(10);

/// Streams reads a topic right after it has created it.
const SHORTEST_FOR_TOPICS: Duration = Duration::from_millis(250);
/// A new share group gets its partitions with a later heartbeat, which follows after 5 s (`group.share.heartbeat.interval.ms`).
const SHORTEST_FOR_GROUPS: Duration = Duration::from_secs(2);

/// Each listing is a reconciliation of all users, and one of topics has all partitions. So a large cluster gets fewer.
const TIME_PER_USER: Duration = Duration::from_millis(2);
const TIME_PER_PARTITION: Duration = Duration::from_micros(200);
const LONGEST: Duration = Duration::from_secs(20);

fn interval(shortest: Duration, users: usize, partitions: usize) -> Duration {
    let times = |each: Duration, count: usize| each.saturating_mul(u32::try_from(count).unwrap_or(u32::MAX));
    let by_size = times(TIME_PER_USER, users).saturating_add(times(TIME_PER_PARTITION, partitions));
    by_size.clamp(shortest, LONGEST)
}

/// Time between two listings of the share groups.
pub fn share_group_interval(users: usize) -> Duration {
    interval(SHORTEST_FOR_GROUPS, users, 0)
}

/// The topics that are named like internal topics of Streams.
#[derive(Default)]
pub struct ListedTopics {
    /// `None` before the first listing.
    pub at: Option<Timestamp>,
    /// Since when each of them has been missing.
    topics: BTreeMap<String, Option<Timestamp>>,
    /// Those of all topics.
    partitions: usize,
}

impl ListedTopics {
    pub fn note(&mut self, view: &PartitionsView, now: Timestamp) {
        let described = view.partitions.iter().map(|partition| &partition.topic);
        let all = described.chain(view.errors.keys());
        let listed: BTreeSet<&String> = all.filter(|name| is_named_like_internal(name)).collect();

        let limit = SignedDuration::try_from(MISSING_TIME).unwrap_or(SignedDuration::MAX);
        self.topics
            .retain(|_, missing_since| is_recent(*missing_since.get_or_insert(now), limit, now));
        self.topics.extend(listed.into_iter().map(|name| (name.clone(), None)));

        self.at = Some(now);
        self.partitions = view.partitions.len();
    }

    pub fn names(&self) -> BTreeSet<String> {
        self.topics.keys().cloned().collect()
    }

    pub fn has_missing(&self) -> bool {
        self.topics.values().any(Option::is_some)
    }

    /// Time between two listings.
    pub fn interval(&self, users: usize) -> Duration {
        interval(SHORTEST_FOR_TOPICS, users, self.partitions)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::at;
    use productionkafka_kafka_client::{PartitionState, TopicId};

    fn view(topics: &[&str]) -> PartitionsView {
        let partition = |topic: &&str| PartitionState {
            topic: (*topic).to_owned(),
            topic_id: TopicId::default(),
            partition: 0,
            leader: None,
            replicas: Vec::new(),
            isr: Vec::new(),
            elr: None,
            last_leader: None,
            offline: Vec::new(),
            internal: false,
        };
        PartitionsView {
            partitions: topics.iter().map(partition).collect(),
            errors: BTreeMap::new(),
        }
    }

    #[test]
    fn a_topic_that_one_answer_leaves_out_is_not_deleted() {
        let both = ["shop-cards", "shop-totals-changelog"];
        let mut listed = ListedTopics::default();

        for (second, count, expected) in [(0, 2, 1), (30, 1, 1), (31, 2, 1), (45, 1, 1), (54, 1, 1), (55, 1, 0)] {
            listed.note(&view(&both[..count]), at(second));
            assert_eq!(listed.names().len(), expected, "at {second}");
        }
    }

    #[test]
    fn a_large_cluster_is_asked_less_often() {
        for (users, partitions, milliseconds) in [(20, 1_000, 250), (500, 10_000, 3_000), (0, usize::MAX, 20_000)] {
            let actual = interval(SHORTEST_FOR_TOPICS, users, partitions);
            assert_eq!(actual, Duration::from_millis(milliseconds));
        }
    }
}
