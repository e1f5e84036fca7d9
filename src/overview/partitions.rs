//! The line *Partitions*: whether applications can write, and which topics are at risk.

use super::entry::{Fact, Topic};
use super::text::{count, number};
use productionkafka_api::{PartitionProblem, ReplicationStatus};
use std::collections::BTreeSet;

pub fn fact(all: &ReplicationStatus) -> Fact {
    let stalled = all.stalled.unwrap_or(0);
    // An offline partition is usually below the minimum, too.
    let unwritable = all.offline.max(all.under_min_isr).max(stalled);
    let value = match (unwritable, all.partitions) {
        (0, 0) => "none yet".to_owned(),
        (0, total) if all.under_replicated == 0 => format!("all {} in sync", number(total)),
        (0, total) => format!("all {} take writes", number(total)),
        (_, total) => format!("{} of {} reject writes", number(unwritable), number(total)),
    };

    let counts = [
        (all.offline, "offline"),
        (stalled, "with a leader that hangs"),
        (all.under_replicated, "under-replicated"),
        (all.at_min_isr, "without a spare replica"),
    ];
    let counts = counts.into_iter().filter(|(partitions, _)| *partitions > 0);
    let counts: Vec<String> = counts
        .map(|(partitions, state)| format!("{} {state}", number(partitions)))
        .collect();
    let counts = (!counts.is_empty()).then(|| counts.join(", "));

    Fact::new(Topic::Partitions, value, counts.into_iter().chain(topics(&all.worst)))
}

/// A line for each topic, about its worst partition. The topics of Kafka and of the operator come last.
fn topics(worst: &[PartitionProblem]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let mut problems: Vec<&PartitionProblem> = worst.iter().filter(|problem| seen.insert(topic_of(problem))).collect();
    problems.sort_by_key(|problem| problem.partition.starts_with("__"));

    let line = |problem: &PartitionProblem| {
        format!(
            "{}: {} of {} in sync (minimum {})",
            topic_of(problem),
            problem.in_sync,
            count(problem.replicas, "replica"),
            problem.min_in_sync
        )
    };
    problems.into_iter().map(line).collect()
}

fn topic_of(problem: &PartitionProblem) -> &str {
    let name = &problem.partition;
    name.rsplit_once('-').map_or(name, |(topic, _)| topic)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_one_broker_of_three_down_all_partitions_take_writes_and_topics_are_named() {
        let problem = |partition: &str| PartitionProblem {
            partition: partition.into(),
            in_sync: 2,
            replicas: 3,
            min_in_sync: 2,
        };
        let mut all = ReplicationStatus {
            partitions: 56,
            under_replicated: 56,
            at_min_isr: 56,
            worst: ["__consumer_offsets-0", "__consumer_offsets-1", "pay-ments-3"]
                .map(problem)
                .into(),
            ..ReplicationStatus::default()
        };

        assert_eq!(fact(&all).value, "all 56 take writes");
        assert_eq!(
            fact(&all).details,
            [
                "56 under-replicated, 56 without a spare replica",
                "pay-ments: 2 of 3 replicas in sync (minimum 2)",
                "__consumer_offsets: 2 of 3 replicas in sync (minimum 2)",
            ]
        );

        all.under_min_isr = 4;
        assert_eq!(fact(&all).value, "4 of 56 reject writes");
    }
}
