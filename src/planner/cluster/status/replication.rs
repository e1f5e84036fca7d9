//! Partition counts for the status. Its size doesn't depend on the number of partitions: it has counts and the ten
//! partitions most at risk.

use crate::api::{PartitionProblem, ReplicationStatus};
use crate::kafka::views::{PartitionState, PartitionsView};

/// Maximum number of partitions in the status.
const MAX_LISTED_PARTITIONS: usize = 10;

/// Counts the partitions. `min_isr` is the cluster's default: topics with another minimum are also counted by it.
pub fn replication(view: &PartitionsView, min_isr: i32) -> ReplicationStatus {
    let mut status = ReplicationStatus::default();
    let mut problems: Vec<PartitionProblem> = Vec::new();
    for partition in &view.partitions {
        let in_sync = count(&partition.isr);
        let replicas = count(&partition.replicas);
        // A topic with fewer replicas than the minimum can't reach it, so its number of replicas counts.
        let minimum = min_isr.min(replicas);

        status.partitions += 1;
        status.under_replicated += i32::from(in_sync < replicas);
        status.under_min_isr += i32::from(in_sync < minimum);
        status.at_min_isr += i32::from(in_sync == minimum && in_sync < replicas);
        status.offline += i32::from(partition.leader.is_none());
        status.preferred_leader_imbalance += i32::from(has_non_preferred_leader(partition));

        if in_sync < replicas || partition.leader.is_none() {
            problems.push(PartitionProblem {
                partition: format!("{}-{}", partition.topic, partition.partition),
                in_sync,
                replicas,
                min_in_sync: minimum,
            });
        }
    }

    problems.sort_by(|left, right| {
        (left.in_sync - left.min_in_sync, &left.partition).cmp(&(right.in_sync - right.min_in_sync, &right.partition))
    });
    problems.truncate(MAX_LISTED_PARTITIONS);
    status.worst = problems;
    status
}

fn count(list: &[i32]) -> i32 {
    i32::try_from(list.len()).unwrap_or(i32::MAX)
}

fn has_non_preferred_leader(partition: &PartitionState) -> bool {
    partition.leader.is_some() && partition.leader != partition.replicas.first().copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::TopicId;

    fn partition(topic: &str, leader: Option<i32>, replicas: &[i32], isr: &[i32]) -> PartitionState {
        PartitionState {
            topic: topic.into(),
            topic_id: TopicId::default(),
            partition: 0,
            leader,
            replicas: replicas.to_vec(),
            isr: isr.to_vec(),
            elr: None,
            last_leader: None,
            offline: Vec::new(),
            internal: false,
        }
    }

    #[test]
    fn partitions_are_counted_by_how_many_replicas_are_in_sync() {
        let view = PartitionsView {
            partitions: vec![
                partition("full", Some(1), &[1, 2, 3], &[1, 2, 3]),
                partition("one-out", Some(2), &[1, 2, 3], &[2, 3]),
                partition("two-out", Some(1), &[1, 2, 3], &[1]),
                partition("dead", None, &[1, 2, 3], &[]),
                partition("single", Some(1), &[1], &[1]),
            ],
            ..PartitionsView::default()
        };

        let status = replication(&view, 2);
        assert_eq!(status.partitions, 5);
        assert_eq!(status.under_replicated, 3);
        assert_eq!(status.at_min_isr, 1);
        assert_eq!(status.under_min_isr, 2);
        assert_eq!(status.offline, 1);
        assert_eq!(status.preferred_leader_imbalance, 1);
        let names: Vec<&str> = status.worst.iter().map(|problem| problem.partition.as_str()).collect();
        assert_eq!(names, ["dead-0", "two-out-0", "one-out-0"]);
    }

    #[test]
    fn the_status_of_a_hundred_thousand_partitions_names_only_ten() {
        let partitions = (0..100_000)
            .map(|_| partition("t", Some(1), &[1, 2, 3], &[1]))
            .collect();
        let status = replication(
            &PartitionsView {
                partitions,
                ..PartitionsView::default()
            },
            2,
        );

        assert_eq!(status.under_replicated, 100_000);
        assert_eq!(status.worst.len(), MAX_LISTED_PARTITIONS);
    }
}
