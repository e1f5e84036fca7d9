//! Decides the changes to the probe's topic, in which each broker leads one partition.
//!
//! No other planner sees this topic, so it holds up nothing. In turn, it has to follow the brokers by itself.

use super::topic_config::topic_edits;
use crate::model::principals::EVERYONE;
use crate::planner::users::acl::bindings::topic_denial;
use productionkafka_kafka_client::configs::ConfigOp;
use productionkafka_kafka_client::probe::client::topic_config;
use productionkafka_kafka_client::topics::internal_topics::PROBE_TOPIC;
use productionkafka_kafka_client::{AclBinding, AclOperation};
use productionkafka_kafka_client::{PartitionState, TopicId, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// A broker that stays in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub id: i32,
    pub rack: Option<String>,
    pub is_ready: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProbeTopic {
    pub members: Vec<Member>,
    pub replication_factor: usize,
    /// Brokers that Kafka has fenced, and that lead nothing since. They get their partition back only after others,
    /// because a failure of theirs would be counted although no client feels it.
    pub displaced_brokers: BTreeSet<i32>,
    /// They may stay away for days.
    pub stopped_brokers: BTreeSet<i32>,
}

/// The brokers that are the preferred leader of some of these partitions, but lead none.
pub fn displaced_brokers(partitions: &[PartitionState]) -> BTreeSet<i32> {
    let preferred = partitions.iter().filter_map(|partition| partition.replicas.first());
    let leaders = partitions.iter().filter_map(|partition| partition.leader);
    &preferred.copied().collect::<BTreeSet<i32>>() - &leaders.collect()
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopicChange {
    /// With the replicas of each partition.
    Create(Vec<Vec<i32>>),
    /// To this number of partitions.
    Grow(usize),
    Move(BTreeMap<TopicPartition, Option<Vec<i32>>>),
    Elect(Vec<TopicPartition>),
    Configure(Vec<ConfigOp>),
    Delete(TopicId),
}

impl ProbeTopic {
    pub fn are_all_ready(&self) -> bool {
        !self.members.is_empty() && self.members.iter().all(|member| member.is_ready)
    }

    /// `partitions`: the present ones, in their order.
    pub fn next_change(&self, partitions: &[PartitionState]) -> Option<TopicChange> {
        let displaced = partitions
            .iter()
            .filter(|partition| self.may_get_leader_back(partition));
        let displaced: Vec<TopicPartition> = displaced.map(PartitionState::id).collect();
        if !displaced.is_empty() {
            return Some(TopicChange::Elect(displaced));
        }

        let wanted = self.placement();
        if partitions.is_empty() {
            let is_settled = |member: &Member| member.is_ready || self.stopped_brokers.contains(&member.id);
            let may_create = self.members.iter().all(is_settled) && self.members.iter().any(|member| member.is_ready);
            return may_create.then_some(TopicChange::Create(wanted));
        }

        // Nothing moves during a restart or an outage, which is when the measurements matter.
        if !self.are_all_ready() {
            return None;
        }

        // Kafka can't remove partitions, so those of former brokers go to the others. Nothing is written to them.
        let targets = partitions.iter().zip(wanted.iter().cycle());
        let moves = targets.filter(|(partition, replicas)| partition.replicas != **replicas);
        let moves: BTreeMap<_, _> = moves
            .map(|(partition, replicas)| (partition.id(), Some(replicas.clone())))
            .collect();

        if moves.is_empty() {
            (partitions.len() < wanted.len()).then_some(TopicChange::Grow(wanted.len()))
        } else {
            Some(TopicChange::Move(moves))
        }
    }

    fn may_get_leader_back(&self, partition: &PartitionState) -> bool {
        partition.replicas.first().is_some_and(|first| {
            let is_ready = self.members.iter().any(|member| member.id == *first && member.is_ready);
            let may_lead = is_ready && partition.isr.contains(first) && !self.displaced_brokers.contains(first);
            may_lead && partition.leader != Some(*first)
        })
    }

    /// The replicas of one partition for each broker. They are in different racks as far as possible, because the
    /// brokers of a rack may restart together.
    fn placement(&self) -> Vec<Vec<i32>> {
        let mut ring: Vec<&Member> = self.members.iter().collect();
        ring.sort_by_cached_key(|member| {
            let neighbours = self.members.iter().filter(|other| other.rack == member.rack);
            (neighbours.filter(|other| other.id < member.id).count(), member.id)
        });

        let replicas_from = |start: usize| {
            let mut candidates: Vec<&Member> = ring.iter().copied().cycle().skip(start).take(ring.len()).collect();
            let mut chosen: Vec<&Member> = Vec::new();
            while chosen.len() < self.replication_factor.max(1) && !candidates.is_empty() {
                let in_rack = |member: &Member| chosen.iter().filter(|other| other.rack == member.rack).count();
                let best = candidates.iter().enumerate().min_by_key(|(_, member)| in_rack(member));
                let index = best.map_or(0, |(index, _)| index);
                chosen.push(candidates.remove(index));
            }
            chosen.iter().map(|member| member.id).collect()
        };
        (0..ring.len()).map(replicas_from).collect()
    }
}

/// Takes back whatever somebody else has set, because many settings would make each write fail. `own`: those of the topic.
pub fn config_change(own: &BTreeMap<String, String>) -> Option<TopicChange> {
    let edits = topic_edits(&topic_config(), own, &own.keys().cloned().collect());
    (!edits.is_empty()).then_some(TopicChange::Configure(edits))
}

/// Hides the topic from all applications, which a pattern such as `.*` would subscribe to it. The probe is a super user.
pub fn denial() -> AclBinding {
    topic_denial(EVERYONE, PROBE_TOPIC, AclOperation::All)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is the rack of a broker.
    fn topic(racks: &str) -> ProbeTopic {
        let member = |(id, rack): (i32, char)| Member {
            id,
            rack: Some(rack.to_string()),
            is_ready: true,
        };
        ProbeTopic {
            members: (0..).zip(racks.chars()).map(member).collect(),
            replication_factor: 3,
            ..ProbeTopic::default()
        }
    }

    fn partitions(topic: &ProbeTopic) -> Vec<PartitionState> {
        let partition = |(partition, replicas): (i32, Vec<i32>)| PartitionState {
            topic: "probe".to_owned(),
            topic_id: TopicId::default(),
            partition,
            leader: Some(replicas[0]),
            isr: replicas.clone(),
            replicas,
            elr: None,
            last_leader: None,
            offline: Vec::new(),
            internal: false,
        };
        (0..).zip(topic.placement()).map(partition).collect()
    }

    #[test]
    fn each_broker_leads_a_partition_whose_replicas_are_in_different_racks() {
        assert_eq!(topic("a").next_change(&[]), Some(TopicChange::Create(vec![vec![0]])));
        assert_eq!(topic("aaa").placement(), [[0, 1, 2], [1, 2, 0], [2, 0, 1]]);
        assert_eq!(
            topic("aabbcc").placement(),
            [[0, 2, 4], [2, 4, 1], [4, 1, 3], [1, 3, 5], [3, 5, 0], [5, 0, 2]]
        );
    }

    #[test]
    fn a_restart_moves_nothing_and_ends_with_an_election() {
        let mut topic = topic("abc");
        let mut partitions = partitions(&topic);
        assert_eq!(topic.next_change(&partitions), None);

        topic.members[0].is_ready = false;
        partitions[0].leader = Some(1);
        assert_eq!(topic.next_change(&partitions), None);
        assert_eq!(topic.next_change(&[]), None);

        topic.members[0].is_ready = true;
        let elected = vec![partitions[0].id()];
        assert_eq!(topic.next_change(&partitions), Some(TopicChange::Elect(elected)));
    }

    #[test]
    fn a_deleted_topic_comes_back_while_a_broker_is_stopped() {
        let mut topic = topic("abc");
        topic.members[0].is_ready = false;
        topic.stopped_brokers.insert(0);
        assert_eq!(topic.next_change(&[]), Some(TopicChange::Create(topic.placement())));
    }

    #[test]
    fn settings_of_others_are_taken_back() {
        let mut own = topic_config();
        assert_eq!(config_change(&own), None);

        own.insert("cleanup.policy".into(), "compact".into());
        own.insert("min.insync.replicas".into(), "3".into());
        let edits = vec![
            ConfigOp::Set {
                name: "cleanup.policy".into(),
                value: "delete".into(),
            },
            ConfigOp::Delete {
                name: "min.insync.replicas".into(),
            },
        ];
        assert_eq!(config_change(&own), Some(TopicChange::Configure(edits)));
    }

    #[test]
    fn a_fenced_broker_gets_its_partition_back_only_after_one_of_the_clients() {
        let mut topic = topic("abc");
        let mut own = partitions(&topic);
        own[0].leader = Some(1);

        let mut of_clients = own.clone();
        topic.displaced_brokers = displaced_brokers(&of_clients);
        assert_eq!(topic.next_change(&own), None);

        of_clients[0].leader = Some(0);
        for of_clients in [of_clients, Vec::new()] {
            topic.displaced_brokers = displaced_brokers(&of_clients);
            assert_eq!(topic.next_change(&own), Some(TopicChange::Elect(vec![own[0].id()])));
        }
    }

    #[test]
    fn the_topic_leaves_a_former_broker_and_grows_for_a_new_one() {
        let Some(TopicChange::Move(moves)) = topic("aaa").next_change(&partitions(&topic("aaaa"))) else {
            panic!("nothing moves");
        };
        let targets: Vec<Vec<i32>> = moves.into_values().flatten().collect();
        assert_eq!(targets, [[1, 2, 0], [2, 0, 1], [0, 1, 2]]);

        let larger = topic("aaaa");
        assert_eq!(
            larger.next_change(&partitions(&larger)[..3]),
            Some(TopicChange::Grow(4))
        );
    }
}
