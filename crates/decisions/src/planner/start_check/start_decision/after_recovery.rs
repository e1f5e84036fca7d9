//! The start of a broker whose volumes were abandoned in a recovery of the quorum.
//!
//! The recovered metadata still counts the lost replicas as in sync. Kafka then fences all former processes, in any order.
//! If the survivor is first, a lost broker becomes the last leader, and Kafka would elect its empty log. So the broker waits
//! until Kafka has fenced the lost ones, and elects the fullest remaining replica where one of them has led last. The user
//! has agreed to that with the recovery.

use crate::planner::start_check::broker_start::StartObstacle;
use productionkafka_kafka_client::{LogEnd, PartitionState, ReplicaLogs};
use std::collections::BTreeSet;

/// The wait for one partition.
pub enum Wait {
    /// Kafka or another broker ends it.
    Until(StartObstacle),
    /// The election of this replica ends it.
    ForElection {
        broker: i32,
        end: i64,
        is_only_candidate: bool,
    },
}

pub fn wait(partition: &PartitionState, abandoned: &BTreeSet<i32>, logs: &ReplicaLogs) -> Option<Wait> {
    let name = partition.id().to_string();
    let running = logs.get(&partition.id()).cloned().unwrap_or_default();
    // An abandoned broker that runs has passed this check, and is an ordinary replica again.
    let is_lost = |broker: &i32| abandoned.contains(broker) && !running.contains_key(broker);

    let remaining: Vec<i32> = partition
        .replicas
        .iter()
        .copied()
        .filter(|broker| !is_lost(broker))
        .collect();
    if remaining.is_empty() {
        return None;
    }

    let Some(last_leader) = partition.waits_for() else {
        let could_lead = partition.isr.iter().any(is_lost);
        return could_lead.then_some(Wait::Until(StartObstacle::InSync { partition: name }));
    };
    if !is_lost(&last_leader) {
        return None;
    }

    // A silent replica may have more records, and Kafka elects an eligible one by itself.
    let is_eligible = |broker: &i32| partition.elr.iter().flatten().any(|id| id == broker);
    let awaited = remaining
        .iter()
        .find(|broker| !running.contains_key(broker) || is_eligible(broker));
    if let Some(&broker) = awaited {
        return Some(Wait::Until(StartObstacle::ReplicaUnknown {
            partition: name,
            broker,
        }));
    }

    let (broker, end) = LogEnd::fullest(running.iter().map(|(broker, log)| (*broker, log.end)))?;
    Some(Wait::ForElection {
        broker,
        end: end.offset,
        is_only_candidate: remaining.len() == 1 && partition.first_online() == Some(broker),
    })
}
