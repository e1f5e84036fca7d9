//! Input of the planner: brokers, partitions, ongoing reassignments, and the goal.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartitionId {
    pub topic: String,
    pub partition: i32,
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// The state of a broker. Only `Serving` brokers get new replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BrokerState {
    Serving,
    /// Will be drained, by this goal or another one.
    Draining,
    /// Gets no new replicas (KIP-1066).
    Cordoned,
    /// Doesn't run, so nothing can be copied from it.
    Down,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Broker {
    pub id: i32,
    pub rack: Option<String>,
    pub state: BrokerState,
    /// How many bytes it may store in total; `None`: no limit.
    pub capacity_bytes: Option<u64>,
}

/// A partition as Kafka reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Partition {
    pub id: PartitionId,
    /// The preferred leader is first. During a reassignment, replicas that will be removed are included.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// Size of one replica.
    pub bytes: u64,
}

/// An ongoing reassignment, whoever requested it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OngoingReassignment {
    pub adding: Vec<i32>,
    pub removing: Vec<i32>,
}

/// All facts, observed at the same time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlannerInput {
    pub brokers: Vec<Broker>,
    pub partitions: Vec<Partition>,
    pub ongoing: BTreeMap<PartitionId, OngoingReassignment>,
}

/// What a plan should achieve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Goal {
    /// No replicas on these brokers, even if Kafka doesn't know them any more.
    Drain(BTreeSet<i32>),
    /// Even numbers of replicas, then even bytes, then even numbers of preferred leaders, each once the previous one
    /// is reached. Only serving brokers are involved.
    Spread,
    /// This many replicas of each partition, by topic.
    ReplicationFactors(BTreeMap<String, usize>),
}

/// Limits for reaching a goal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    /// How far brokers may differ, in percent of the mean. A difference of one replica or one leader is always allowed.
    pub tolerance_percent: u32,
    /// Whether draining may leave a partition in fewer racks than before.
    pub allow_fewer_racks: bool,
}

impl Default for Rules {
    fn default() -> Self {
        Self {
            tolerance_percent: 10,
            allow_fewer_racks: false,
        }
    }
}

impl PlannerInput {
    /// The partition's replicas once its ongoing reassignment, if any, is complete.
    pub fn target(&self, partition: &Partition) -> Vec<i32> {
        let removing = self.ongoing.get(&partition.id).map(|ongoing| &ongoing.removing);
        let stays = |id: &i32| removing.is_none_or(|removing| !removing.contains(id));
        partition.replicas.iter().copied().filter(stays).collect()
    }
}
