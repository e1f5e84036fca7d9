//! Decides whether a node can lose its disks without losing data, or making something unavailable that works now.

use productionkafka_kafka_client::{PartitionState, PartitionsView, QuorumView};
use std::collections::{BTreeMap, BTreeSet};

/// A voter that fetches regularly is caught up within this many milliseconds.
const CAUGHT_UP_MS: i64 = 4_000;

pub struct DiskReplacement<'a> {
    pub node: i32,
    /// Nodes whose pod is ready and isn't being deleted. Kafka notices a lost node only after seconds.
    pub ready: BTreeSet<i32>,
    pub quorum: &'a QuorumView,
    pub partitions: &'a PartitionsView,
    pub min_in_sync: BTreeMap<String, usize>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum ReplacementObstacle {
    #[error(
        "no other broker has all records of partition {0}, so they would be lost: if it is offline, run `elect`; \
         otherwise wait for its other replicas, or raise the replication factor"
    )]
    OnlyCopy(String),
    #[error(
        "only {others} other voters of {voters} are caught up, which isn't a majority: repair the other controllers \
         first"
    )]
    NoMajority { others: usize, voters: usize },
    #[error(
        "partition {0} would have too few in-sync replicas to accept writes: wait for its other replicas, or raise the \
         replication factor"
    )]
    BelowMinimum(String),
    #[error("Kafka hasn't described topic {0}: try again")]
    UnknownTopic(String),
}

impl DiskReplacement<'_> {
    /// The worst first.
    pub fn obstacles(&self) -> BTreeSet<ReplacementObstacle> {
        let hosted = self
            .partitions
            .partitions
            .iter()
            .filter(|partition| partition.replicas.contains(&self.node));
        let unknown_topics = self
            .partitions
            .errors
            .keys()
            .cloned()
            .map(ReplacementObstacle::UnknownTopic);

        hosted
            .filter_map(|partition| self.partition_obstacle(partition))
            .chain(unknown_topics)
            .chain(self.quorum_obstacle())
            .collect()
    }

    /// Whether the node itself is a voter that has just fetched.
    pub fn is_caught_up(&self) -> bool {
        self.quorum.caught_up(CAUGHT_UP_MS).contains(&self.node)
    }

    fn count_ready_others<'a>(&self, nodes: impl IntoIterator<Item = &'a i32>) -> usize {
        nodes
            .into_iter()
            .filter(|id| **id != self.node && self.ready.contains(id))
            .count()
    }

    fn partition_obstacle(&self, partition: &PartitionState) -> Option<ReplacementObstacle> {
        let others = self.count_ready_others(&partition.isr);
        let name = format!("{}-{}", partition.topic, partition.partition);

        if others == 0 || partition.leader.is_none() {
            return Some(ReplacementObstacle::OnlyCopy(name));
        }
        let Some(minimum) = self.min_in_sync.get(&partition.topic) else {
            return Some(ReplacementObstacle::UnknownTopic(partition.topic.clone()));
        };

        // The loss of a replica that is already out of sync doesn't shrink the ISR.
        let falls_below_minimum = partition.isr.contains(&self.node) && others < *minimum;
        falls_below_minimum.then_some(ReplacementObstacle::BelowMinimum(name))
    }

    fn quorum_obstacle(&self) -> Option<ReplacementObstacle> {
        let others = self.count_ready_others(&self.quorum.caught_up(CAUGHT_UP_MS));
        let voters = self.quorum.voters.len();

        let has_no_majority = self.quorum.leader_id.is_none() || others <= voters / 2;
        has_no_majority.then_some(ReplacementObstacle::NoMajority { others, voters })
    }
}

#[cfg(test)]
mod tests {
    use super::ReplacementObstacle::{BelowMinimum, NoMajority, OnlyCopy};
    use super::*;
    use productionkafka_kafka_client::{ReplicaState, TopicId};

    fn worst_obstacle(node: i32, isr: &[i32], down: i32) -> Option<ReplacementObstacle> {
        let voter = |id| ReplicaState {
            id,
            directory_id: String::new(),
            log_end_offset: 9,
            last_fetch_ms: Some(1),
            last_caught_up_ms: Some(1),
        };
        let quorum = &QuorumView {
            leader_id: Some(0),
            leader_epoch: 1,
            high_watermark: Some(9),
            voters: [0, 1, 2].map(voter).into(),
            observers: Vec::new(),
        };

        let partition = PartitionState {
            topic: "t".into(),
            topic_id: TopicId::default(),
            partition: 0,
            leader: isr.first().copied(),
            replicas: vec![100, 101, 102],
            isr: isr.into(),
            elr: None,
            last_leader: None,
            offline: Vec::new(),
            internal: false,
        };
        let partitions = &PartitionsView {
            partitions: vec![partition],
            errors: BTreeMap::new(),
        };

        let ready = [0, 1, 2, 100, 101, 102].into_iter().filter(|id| *id != down).collect();
        DiskReplacement {
            node,
            ready,
            quorum,
            partitions,
            min_in_sync: [("t".into(), 2)].into(),
        }
        .obstacles()
        .pop_first()
    }

    #[test]
    fn a_disk_is_replaced_only_if_the_other_nodes_can_do_without_it() {
        let all = [100, 101, 102];
        assert_eq!(worst_obstacle(100, &all, -1), None);
        assert_eq!(worst_obstacle(100, &[101], 100), None, "it's out of sync already");
        assert_eq!(worst_obstacle(100, &[100, 101], -1), Some(BelowMinimum("t-0".into())));
        assert_eq!(
            worst_obstacle(100, &all, 101),
            Some(BelowMinimum("t-0".into())),
            "Kafka hasn't noticed yet"
        );
        for isr in [&[][..], &[100], &[101]] {
            assert_eq!(worst_obstacle(100, isr, 101), Some(OnlyCopy("t-0".into())));
        }

        assert_eq!(worst_obstacle(1, &all, 1), None);
        assert_eq!(worst_obstacle(1, &all, 2), Some(NoMajority { others: 1, voters: 3 }));
    }
}
