//! Decides whether Kafka can spare a node for longer than a restart. The operator and the command `stop` both ask this.

use crate::planner::rolling_update::{KafkaView, Partition, ShortList};
use std::collections::BTreeSet;

pub struct Stop<'a> {
    pub node: i32,
    /// Partitions may become unavailable. The quorum is still protected.
    pub is_forced: bool,
    /// Nodes whose pod is ready and isn't being deleted. Kafka notices a lost node only after seconds.
    pub ready: &'a BTreeSet<i32>,
    /// It must be complete.
    pub kafka: &'a KafkaView,
}

/// The worst first.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StopObstacle {
    #[error("the other voters that are caught up are {left} of {voters}, which isn't a majority")]
    NoMajority { left: usize, voters: usize },
    #[error("no other running broker is known to have all records of {0}, which would go offline")]
    OnlyCopy(ShortList),
    #[error("too few other replicas are in sync for writes to {0}")]
    BelowMinimum(ShortList),
    #[error("there is no spare replica of {0}")]
    NoSpareReplica(ShortList),
    #[error("broker {0} is behind on the metadata log, so Kafka's answers may be outdated")]
    StaleMetadata(i32),
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct StopCheck {
    pub obstacles: Vec<StopObstacle>,
    /// Partitions whose followers miss only this leader. They catch up once the demotion has given them another one.
    pub after_demotion: ShortList,
    /// Partitions that reject writes with `acks=all` already, because this leader is their only in-sync replica. A follower
    /// has all records that were acknowledged that way, and takes over. Later records with `acks=1` are lost.
    pub taken_over: ShortList,
}

enum Effect {
    Harmless,
    AfterDemotion,
    TakenOver,
    OnlyCopy,
    BelowMinimum,
    NoSpareReplica,
}

impl Stop<'_> {
    pub fn check(&self) -> StopCheck {
        let mut check = StopCheck {
            obstacles: Vec::from_iter(self.quorum_obstacle()),
            ..StopCheck::default()
        };
        if self.is_forced {
            return check;
        }

        let lagging = self.lagging_behind_others();
        let mut hosted: Vec<&Partition> = self.kafka.partitions.iter().collect();
        hosted.retain(|partition| partition.replicas.contains(&self.node));
        // The messages name only the first partitions, so Kafka's own topics come last.
        hosted.sort_by_key(|partition| partition.topic.starts_with("__"));

        let [mut only_copy, mut below_minimum, mut no_spare_replica] = <[ShortList; 3]>::default();
        for partition in hosted {
            let list = match self.effect(partition, &lagging) {
                Effect::Harmless => continue,
                Effect::AfterDemotion => &mut check.after_demotion,
                Effect::TakenOver => &mut check.taken_over,
                Effect::OnlyCopy => &mut only_copy,
                Effect::BelowMinimum => &mut below_minimum,
                Effect::NoSpareReplica => &mut no_spare_replica,
            };
            list.push(|| partition.name());
        }

        let any = |list: ShortList| (!list.is_empty()).then_some(list);
        let mut stale = self.kafka.quorum.stale_brokers.iter().copied();
        let obstacles = [
            any(only_copy).map(StopObstacle::OnlyCopy),
            any(below_minimum).map(StopObstacle::BelowMinimum),
            any(no_spare_replica).map(StopObstacle::NoSpareReplica),
            stale.find(|id| self.stays(*id)).map(StopObstacle::StaleMetadata),
        ];
        check.obstacles.extend(obstacles.into_iter().flatten());
        check
    }

    fn stays(&self, id: i32) -> bool {
        id != self.node && self.ready.contains(&id)
    }

    /// A replica that is out of sync counts, too: the partition may be waiting for it.
    fn effect(&self, partition: &Partition, lagging: &BTreeSet<i32>) -> Effect {
        let staying = |ids: &[i32]| ids.iter().filter(|id| self.stays(**id)).count();
        let in_sync = staying(&partition.isr);
        let required = partition.required();
        if in_sync >= required {
            return Effect::Harmless;
        }

        let settled = partition.replicas.len().saturating_sub(partition.adding.len());
        let is_sound = |id: &&i32| self.stays(**id) && !lagging.contains(id) && !partition.adding.contains(id);
        let is_leaders_fault =
            partition.leader == Some(self.node) && partition.replicas.iter().filter(is_sound).count() >= required;
        // Below the minimum, the high watermark stands still, so an eligible replica has all records up to it (KIP-966).
        let has_eligible_replica = partition.isr.len() < required && staying(&partition.elr) > 0;
        let has_records = partition.isr.contains(&self.node) || partition.elr.contains(&self.node);

        match in_sync {
            _ if settled <= required => Effect::NoSpareReplica,
            0 if is_leaders_fault && has_eligible_replica => Effect::TakenOver,
            0 if has_records && !has_eligible_replica => Effect::OnlyCopy,
            1.. if is_leaders_fault => Effect::AfterDemotion,
            _ => Effect::BelowMinimum,
        }
    }

    /// The brokers that are also out of sync with a leader other than this node.
    fn lagging_behind_others(&self) -> BTreeSet<i32> {
        let partitions = self.kafka.partitions.iter();
        let of_others = partitions.filter(|partition| partition.leader != Some(self.node));
        of_others.flat_map(Partition::lagging).collect()
    }

    fn quorum_obstacle(&self) -> Option<StopObstacle> {
        let voters = &self.kafka.quorum.voters;
        voters.iter().find(|voter| voter.id == self.node)?;

        let left = voters.iter().filter(|voter| voter.caught_up && self.stays(voter.id));
        let left = left.count();
        let voters = voters.len();
        (left <= voters / 2).then_some(StopObstacle::NoMajority { left, voters })
    }
}
