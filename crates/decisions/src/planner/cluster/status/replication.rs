//! Partition counts for the status. Its size doesn't depend on the number of partitions: it has counts and the ten
//! partitions most at risk.

use productionkafka_api::{PartitionProblem, ReplicationStatus};
use productionkafka_kafka_client::topics::internal_topics::belongs_to_cluster;
use productionkafka_kafka_client::views::{PartitionState, PartitionsView};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of partitions in the status.
const MAX_LISTED_PARTITIONS: usize = 10;

/// Counts the partitions. `default_minimum` applies to the topics that `minimums` doesn't have.
pub fn replication(
    view: &PartitionsView,
    default_minimum: i32,
    minimums: &BTreeMap<String, usize>,
) -> ReplicationStatus {
    let mut status = ReplicationStatus::default();
    let mut problems = Vec::new();
    let mut without_spare = BTreeSet::new();
    for partition in &view.partitions {
        let in_sync = count(&partition.isr);
        let replicas = count(&partition.replicas);
        let of_topic = minimums
            .get(&partition.topic)
            .and_then(|minimum| i32::try_from(*minimum).ok());
        // A topic with fewer replicas than the minimum can't reach it, so its number of replicas counts.
        let minimum = of_topic.unwrap_or(default_minimum).min(replicas);

        status.partitions += 1;
        status.under_replicated += i32::from(in_sync < replicas);
        status.under_min_isr += i32::from(in_sync < minimum);
        status.at_min_isr += i32::from(in_sync == minimum && in_sync < replicas);
        status.offline += i32::from(partition.leader.is_none());
        status.preferred_leader_imbalance += i32::from(has_non_preferred_leader(partition));

        if replicas == minimum {
            without_spare.extend(&partition.replicas);
        }
        if in_sync < replicas || partition.leader.is_none() {
            problems.push(Problem {
                spare: in_sync - minimum,
                is_internal: belongs_to_cluster(&partition.topic),
                topic: &partition.topic,
                partition: partition.partition,
                in_sync,
                replicas,
            });
        }
    }

    status.worst = worst(problems);
    status.brokers_without_spare = without_spare.into_iter().collect();
    status
}

/// The number of under-replicated partitions that only miss `absent` brokers. Nothing is planned while writes fail.
pub fn planned(view: &PartitionsView, counts: &ReplicationStatus, absent: &BTreeSet<i32>) -> Option<i32> {
    if absent.is_empty() || counts.offline > 0 || counts.under_min_isr > 0 {
        return None;
    }

    let is_planned = |partition: &&PartitionState| {
        let mut missing = partition.replicas.iter().filter(|id| !partition.isr.contains(id));
        partition.isr.len() < partition.replicas.len() && missing.all(|id| absent.contains(id))
    };
    let planned = view.partitions.iter().filter(is_planned).count();
    i32::try_from(planned).ok().filter(|planned| *planned > 0)
}

/// In the order of its fields, the worst first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Problem<'a> {
    /// Replicas in sync beyond the minimum.
    spare: i32,
    is_internal: bool,
    topic: &'a str,
    partition: i32,
    in_sync: i32,
    replicas: i32,
}

/// Each topic gets a place before any gets a second one. Otherwise the 50 partitions of `__consumer_offsets` would hide
/// the topics that people know.
fn worst(mut problems: Vec<Problem<'_>>) -> Vec<PartitionProblem> {
    problems.sort();

    let mut topics = BTreeSet::new();
    let (mut listed, others): (Vec<_>, Vec<_>) = problems.into_iter().partition(|problem| topics.insert(problem.topic));
    listed.extend(others.into_iter().take(MAX_LISTED_PARTITIONS));
    listed.truncate(MAX_LISTED_PARTITIONS);
    listed.sort();

    let for_status = |problem: &Problem<'_>| PartitionProblem {
        partition: format!("{}-{}", problem.topic, problem.partition),
        in_sync: problem.in_sync,
        replicas: problem.replicas,
        min_in_sync: problem.in_sync - problem.spare,
    };
    listed.iter().map(for_status).collect()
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
    use productionkafka_kafka_client::TopicId;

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

        let status = replication(&view, 2, &BTreeMap::new());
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
    fn the_partitions_of_an_internal_topic_hide_no_other_topic() {
        let mut partitions: Vec<PartitionState> = (0..50)
            .map(|number| PartitionState {
                partition: number,
                ..partition("__consumer_offsets", Some(1), &[1, 2, 3], &[1, 2])
            })
            .collect();
        partitions.push(partition("payments", Some(1), &[1, 2, 3], &[1, 2]));
        partitions.push(partition("wide", Some(1), &[1, 2, 3, 4], &[1, 2, 3]));

        let worst = replication(
            &PartitionsView {
                partitions,
                ..PartitionsView::default()
            },
            2,
            &BTreeMap::new(),
        )
        .worst;

        assert_eq!(worst[0].partition, "payments-0");
        assert_eq!(worst[9].partition, "wide-0");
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
            &BTreeMap::new(),
        );

        assert_eq!(status.under_replicated, 100_000);
        assert_eq!(status.worst.len(), MAX_LISTED_PARTITIONS);
    }
}
