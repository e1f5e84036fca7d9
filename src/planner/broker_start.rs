//! Decides whether a broker may start with the logs that it has.
//!
//! When a partition has no eligible replica left, Kafka elects its last leader, whatever
//! `unclean.leader.election.enable` says (`PartitionChangeBuilder.canElectLastKnownLeader`). The other replicas then
//! truncate their logs to that one's. A broker that is neither in the ISR nor the last leader is harmless: Kafka sees
//! that it hasn't stopped cleanly.

use crate::kafka::{PartitionState, ReplicaLogs};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A blocked broker logs its [`WaitingReplicas`] as JSON after this text.
pub const REPORT_PREFIX: &str = "replicas without a leader: ";

/// The broker's own replica of a partition.
#[derive(Clone, Copy, Debug)]
pub struct LocalLog {
    pub end_offset: i64,
    /// It is missing, or may come from a snapshot.
    pub may_be_stale: bool,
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
    ReplicaUnknown {
        partition: String,
        broker: i32,
    },
    /// Kafka hasn't noticed yet that the broker has stopped, and could still make it the leader.
    InSync {
        partition: String,
    },
    /// The broker may have lost records, and no other one answers.
    Unreachable {
        cause: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WaitingReplica {
    pub end_offset: i64,
    pub blocks_start: bool,
}

/// By name of the partition.
pub type WaitingReplicas = BTreeMap<String, WaitingReplica>;

pub fn obstacle(own_id: i32, local: LocalLog, state: &PartitionState, logs: &ReplicaLogs) -> Option<StartObstacle> {
    let partition = state.id().to_string();

    // Kafka can make any replica in the ISR the leader, even one that has lost records.
    if state.leader.is_some() {
        let could_lead = local.may_be_stale && state.isr.contains(&own_id) && state.replicas.len() > 1;
        return could_lead.then_some(StartObstacle::InSync { partition });
    }

    // Only the last leader is elected whatever its log contains, so no other broker has to wait.
    if state.waits_for() != Some(own_id) {
        return None;
    }

    let logs = logs.get(&state.id());
    let others = state.replicas.iter().copied().filter(|broker| *broker != own_id);
    let obstacles = others.filter_map(|broker| {
        let partition = partition.clone();
        let Some(log) = logs.and_then(|logs| logs.get(&broker)) else {
            // Brokers with intact volumes don't wait for each other, or no stopped cluster could start.
            return local
                .may_be_stale
                .then_some(StartObstacle::ReplicaUnknown { partition, broker });
        };

        // After an ordinary crash, another replica may end with records that were never acknowledged.
        let end = if local.may_be_stale {
            log.end.offset
        } else {
            log.high_watermark
        };
        (end > local.end_offset).then_some(StartObstacle::FewerRecords {
            partition,
            own_end: local.end_offset,
            broker,
            end,
        })
    });

    obstacles.min()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::kafka::{LogEnd, ReplicaLog, TopicId};

    /// A partition on the brokers 1 to 3 that waits for the first.
    pub fn offline() -> PartitionState {
        PartitionState {
            topic: "a".into(),
            topic_id: TopicId::default(),
            partition: 0,
            leader: None,
            replicas: vec![1, 2, 3],
            isr: vec![],
            elr: Some(vec![1]),
            last_leader: Some(1),
            offline: vec![1],
            internal: false,
        }
    }

    /// Logs by broker, epoch and end. Their last ten records aren't known to be acknowledged.
    pub fn logs(replicas: &[(i32, i32, i64)]) -> ReplicaLogs {
        let logs = replicas.iter().map(|&(broker, epoch, offset)| {
            (
                broker,
                ReplicaLog {
                    end: LogEnd { epoch, offset },
                    high_watermark: offset - 10,
                },
            )
        });
        [(offline().id(), logs.collect())].into()
    }

    #[test]
    fn only_a_broker_that_could_erase_records_waits() {
        let stale = |end_offset| LocalLog {
            end_offset,
            may_be_stale: true,
        };
        let intact = |end_offset| LocalLog {
            end_offset,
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
            let found = format!("{:?}", obstacle(1, local, &state, logs));
            assert!(found.contains(expected), "{found} for {local:?} in {state:?}");
        }
    }
}
