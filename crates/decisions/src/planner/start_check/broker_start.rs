//! Decides whether a broker may start with the logs that it has.
//!
//! When a partition has no eligible replica left, Kafka elects its last leader, whatever
//! `unclean.leader.election.enable` says (`PartitionChangeBuilder.canElectLastKnownLeader`). The other replicas then
//! truncate their logs to that one's. A broker that is neither in the ISR nor the last leader is harmless: Kafka sees
//! that it hasn't stopped cleanly.

use crate::model::start_check::StartBlock;
use productionkafka_kafka_client::{LogEnd, PartitionState, ReplicaLogs};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A blocked broker logs its [`WaitingReplicas`] as JSON after this key, and `null` when its wait has ended. Running
/// pods and the command `elect` may be of different versions, so the keys never change.
pub const REPORT_PREFIX: &str = "replicas without a leader: ";
/// It logs its [`WaitReasons`] in the same way after this key.
pub const REASONS_PREFIX: &str = "reasons to wait: ";

/// The broker's own replica of a partition.
#[derive(Clone, Copy, Debug)]
pub struct LocalLog {
    pub end_offset: i64,
    /// Leader epoch of the last batch; -1 if there is none.
    pub epoch: i32,
    /// It is missing, or may come from a snapshot.
    pub may_be_stale: bool,
}

impl LocalLog {
    /// A replica that is on none of the broker's volumes.
    pub const MISSING: Self = Self {
        end_offset: 0,
        epoch: LogEnd::UNKNOWN_EPOCH,
        may_be_stale: true,
    };

    const fn end(self) -> LogEnd {
        LogEnd {
            epoch: self.epoch,
            offset: self.end_offset,
        }
    }
}

/// Why the broker must wait. The first ones are the most useful to report.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StartObstacle {
    FewerRecords {
        partition: String,
        own_end: i64,
        broker: i32,
        end: i64,
    },
    /// Another broker that waits has more records, and they can't be copied.
    NotCopied {
        partition: String,
        broker: i32,
    },
    ReplicaUnknown {
        partition: String,
        broker: i32,
    },
    /// Kafka counts the broker as in sync, and can't change that without this node's controller.
    NoQuorum {
        partition: String,
    },
    /// Kafka hasn't noticed yet that the broker has stopped, and could still make it the leader.
    InSync {
        partition: String,
    },
    /// The broker has new volumes, and the recovery of the quorum hasn't ended.
    QuorumRecovering,
    /// The broker may have lost records, and no other one answers.
    Unreachable {
        cause: String,
    },
    /// After a crash, this broker hasn't said yet what its logs have.
    BrokerAbsent {
        broker: i32,
        limit: WaitLimit,
    },
    /// After a crash, this broker still copies records.
    BrokerCopying {
        broker: i32,
    },
}

/// When a wait ends although its obstacle is still there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitLimit {
    /// At `SHORT_WAIT`, which needs nobody's attention.
    Short,
    /// At `TIME_LIMIT`.
    Long,
    /// The absent broker recovers its logs, which can take an hour. The startup probe of its pod limits that time, and the
    /// clock of all other waits stands still.
    AfterRecovery,
}

impl StartObstacle {
    /// `None` if only Kafka, another broker or a person ends the wait.
    pub const fn limit(&self) -> Option<WaitLimit> {
        match self {
            Self::BrokerAbsent { limit, .. } => Some(*limit),
            Self::NotCopied { .. } | Self::BrokerCopying { .. } => Some(WaitLimit::Long),
            Self::FewerRecords { .. }
            | Self::ReplicaUnknown { .. }
            | Self::NoQuorum { .. }
            | Self::InSync { .. }
            | Self::QuorumRecovering
            | Self::Unreachable { .. } => None,
        }
    }

    /// What the pod reports to the operator, in the termination message of its container.
    pub const fn block(&self) -> StartBlock {
        match self {
            Self::BrokerAbsent { .. } => StartBlock::BrokerAbsent,
            Self::QuorumRecovering => StartBlock::QuorumRecovering,
            _ => StartBlock::RecordsAtRisk,
        }
    }
}

/// What `elect` needs to know to end the wait of a broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WaitReasons {
    /// Brokers that don't answer, and may have more records.
    pub absent_brokers: BTreeSet<i32>,
    /// Partitions that need another leader first.
    pub partitions_behind: BTreeSet<String>,
    pub has_other_reasons: bool,
}

impl WaitReasons {
    pub fn of(obstacles: &[StartObstacle]) -> Self {
        let mut reasons = Self::default();
        for obstacle in obstacles {
            match obstacle {
                StartObstacle::ReplicaUnknown { broker, .. } | StartObstacle::BrokerAbsent { broker, .. } => {
                    reasons.absent_brokers.insert(*broker);
                }
                StartObstacle::FewerRecords { partition, .. } => {
                    reasons.partitions_behind.insert(partition.clone());
                }
                _ => reasons.has_other_reasons = true,
            }
        }
        reasons
    }

    /// Whether, after these elections, the broker waits only for brokers whose records the user has abandoned.
    pub fn end_without(&self, abandoned: &BTreeSet<i32>, elected: &BTreeSet<String>) -> bool {
        !self.has_other_reasons
            && !self.absent_brokers.is_empty()
            && self.absent_brokers.is_subset(abandoned)
            && self.partitions_behind.is_subset(elected)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WaitingReplica {
    pub end_offset: i64,
    /// Leader epoch of the last batch. It is -1 if there is none.
    pub epoch: i32,
    pub blocks_start: bool,
}

/// By name of the partition.
pub type WaitingReplicas = BTreeMap<String, WaitingReplica>;

/// For a broker that has stopped cleanly, or whose replica may be stale.
pub(crate) fn obstacles(
    own_id: i32,
    local: LocalLog,
    state: &PartitionState,
    logs: &ReplicaLogs,
) -> Vec<StartObstacle> {
    let partition = state.id().to_string();

    // Kafka can make any replica in the ISR the leader, even one that has lost records.
    if state.leader.is_some() {
        let could_lead = local.may_be_stale && state.isr.contains(&own_id) && state.replicas.len() > 1;
        return Vec::from_iter(could_lead.then_some(StartObstacle::InSync { partition }));
    }

    // Only the last leader is elected whatever its log contains, so no other broker has to wait.
    if state.waits_for() != Some(own_id) {
        return Vec::new();
    }

    let logs = logs.get(&state.id());
    let ends = logs.into_iter().flatten().map(|(broker, log)| (*broker, log.end));
    let fullest = LogEnd::fullest(ends).map(|(broker, _)| broker);

    let others = state.replicas.iter().copied().filter(|broker| *broker != own_id);
    let obstacles = others.filter_map(|broker| {
        let partition = partition.clone();
        let Some(log) = logs.and_then(|logs| logs.get(&broker)) else {
            // Brokers with intact volumes don't wait for each other, or no stopped cluster could start.
            return local
                .may_be_stale
                .then_some(StartObstacle::ReplicaUnknown { partition, broker });
        };

        // Beside an intact log, another replica may end with records that were never acknowledged.
        let has_more = if local.may_be_stale {
            fullest == Some(broker) && log.end.is_after(local.end())
        } else {
            log.high_watermark > local.end_offset
        };
        has_more.then_some(StartObstacle::FewerRecords {
            partition,
            own_end: local.end_offset,
            broker,
            end: log.end.offset,
        })
    });
    obstacles.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::partitions::{logs, offline};

    #[test]
    fn only_a_broker_that_could_erase_records_waits() {
        let stale = |end_offset| LocalLog {
            end_offset,
            epoch: 0,
            may_be_stale: true,
        };
        let intact = |end_offset| LocalLog {
            end_offset,
            epoch: 0,
            may_be_stale: false,
        };
        let both = logs(&[(2, 0, 50), (3, 0, 100)]);
        let led = |isr| PartitionState {
            leader: Some(2),
            isr,
            last_leader: None,
            ..offline()
        };
        let without_elr = PartitionState {
            isr: vec![1],
            last_leader: None,
            ..offline()
        };
        let follower = PartitionState {
            last_leader: Some(2),
            ..offline()
        };
        let only_replica = PartitionState {
            replicas: vec![1],
            ..offline()
        };

        for (local, state, logs, expected) in [
            (stale(0), offline(), &both, "FewerRecords"),
            (stale(99), offline(), &both, "FewerRecords"),
            (stale(100), offline(), &both, "None"),
            (stale(100), offline(), &logs(&[(2, 0, 800), (3, 1, 60)]), "broker: 3"),
            (stale(0), without_elr, &both, "FewerRecords"),
            (stale(50), offline(), &logs(&[(2, 0, 50)]), "ReplicaUnknown"),
            (stale(0), led(vec![1, 2]), &both, "InSync"),
            (stale(0), led(vec![2]), &both, "None"),
            (stale(0), follower, &both, "None"),
            (stale(0), only_replica, &logs(&[]), "None"),
            (intact(89), offline(), &both, "FewerRecords"),
            (intact(90), offline(), &both, "None"),
            (intact(0), offline(), &logs(&[]), "None"),
        ] {
            let found = format!("{:?}", obstacles(1, local, &state, logs).into_iter().min());
            assert!(found.contains(expected), "{found} for {local:?} in {state:?}");
        }
    }

    #[test]
    fn abandoning_brokers_ends_a_wait_only_if_nothing_else_is_left() {
        let absent = |broker| StartObstacle::BrokerAbsent {
            broker,
            limit: WaitLimit::Long,
        };
        let behind = |partition: &str| StartObstacle::FewerRecords {
            partition: partition.into(),
            own_end: 0,
            broker: 2,
            end: 1,
        };

        for (obstacles, expected) in [
            (vec![absent(3)], true),
            (vec![absent(3), behind("elected-0")], true),
            (vec![absent(3), behind("other-0")], false),
            (vec![absent(3), absent(2)], false),
            (vec![absent(3), StartObstacle::BrokerCopying { broker: 2 }], false),
            (vec![behind("elected-0")], false),
        ] {
            let ends = WaitReasons::of(&obstacles).end_without(&[3].into(), &["elected-0".into()].into());
            assert_eq!(ends, expected, "{obstacles:?}");
        }
    }
}
