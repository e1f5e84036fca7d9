//! Partitions that take no writes because of their leader, although Kafka's metadata has a leader for them.

use super::judgement::serving_brokers;
use crate::planner::cluster::input::ClusterInput;
use productionkafka_api::{ProbeFault, ProbeStatus, RebalancePhase};
use productionkafka_kafka_client::views::PartitionState;
use std::collections::BTreeSet;

/// The number of partitions whose leader hangs. Such a leader still sends heartbeats, so Kafka elects no other.
pub fn stalled(partitions: &[PartitionState], probe: Option<&ProbeStatus>) -> Option<i32> {
    let hanging = probe?.failing_leaders(ProbeFault::NoAnswer);
    let is_stalled = |partition: &&PartitionState| partition.leader.is_some_and(|leader| hanging.contains(&leader));

    let count = partitions.iter().filter(is_stalled).count();
    i32::try_from(count).ok().filter(|count| *count > 0)
}

/// The broker that is the only in-sync replica of all partitions that miss replicas, while their other replicas run
/// and keep up with every other leader. It needs no probe.
pub fn isolated_leader(input: &ClusterInput, partitions: &[PartitionState]) -> Option<i32> {
    // New replicas and those of a restarted broker are behind for a reason.
    let mut moves = input.report.rebalance.iter();
    let mut rollouts = input.report.rollout.iter();
    if moves.any(|moves| moves.phase != RebalancePhase::Finished) || rollouts.any(|rollout| !rollout.current.is_empty())
    {
        return None;
    }

    let behind: Vec<&PartitionState> = partitions
        .iter()
        .filter(|partition| partition.isr.len() < partition.replicas.len())
        .collect();
    let leader = behind.first()?.leader?;
    let replicas = behind.iter().flat_map(|partition| &partition.replicas);
    let followers: BTreeSet<i32> = replicas.copied().filter(|id| *id != leader).collect();

    let brokers = serving_brokers(input);
    let follows_another = |id: &i32| {
        let is_ready = brokers.iter().any(|broker| broker.id == *id && broker.is_ready);
        let mut of_others = partitions.iter().filter(|partition| partition.leader != Some(leader));
        is_ready && of_others.any(|partition| partition.isr.contains(id))
    };
    let is_alone = behind
        .iter()
        .any(|partition| partition.isr == [leader] && partition.replicas.len() > 2);

    let write = brokers.iter().find(|broker| broker.id == leader)?.check(None);
    let takes_writes = write.is_some_and(|check| check.has_worked && check.failure.is_none());
    let leads_all = behind.iter().all(|partition| partition.leader == Some(leader));
    (leads_all && is_alone && !takes_writes && followers.iter().all(follows_another)).then_some(leader)
}
