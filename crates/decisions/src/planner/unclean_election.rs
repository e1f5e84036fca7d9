//! Chooses the next leader of a partition that has no in-sync replica left.

use super::start_check::broker_start::WaitingReplicas;
pub use productionkafka_kafka_client::unclean_election::with_first;
use productionkafka_kafka_client::{LogEnd, PartitionState, ReplicaLogs};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

pub struct ElectionInput {
    pub running: ReplicaLogs,
    /// What the brokers whose start is blocked have on their volumes.
    pub waiting: BTreeMap<i32, WaitingReplicas>,
    /// Brokers whose records the user abandons.
    pub abandoned: BTreeSet<i32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "action", rename_all = "camelCase")]
pub enum Election {
    Elect {
        broker: i32,
    },
    /// The last leader has its records, and only other partitions keep it from starting.
    NotNeeded {
        broker: i32,
    },
    /// This broker doesn't run, and may have more records than those that do.
    WaitFor {
        broker: i32,
    },
    /// Kafka would elect the last leader whatever is requested, and it has fewer records than another replica.
    RestartFirst {
        broker: i32,
    },
    NoReplicaRuns,
}

impl ElectionInput {
    pub fn end_offset(&self, partition: &PartitionState, broker: i32) -> Option<i64> {
        self.end(partition, broker).map(|end| end.offset)
    }

    pub fn end(&self, partition: &PartitionState, broker: i32) -> Option<LogEnd> {
        let id = partition.id();
        if let Some(log) = self.running.get(&id).and_then(|logs| logs.get(&broker)) {
            return Some(log.end);
        }

        let replica = self.waiting.get(&broker)?.get(&id.to_string())?;
        Some(LogEnd {
            epoch: replica.epoch,
            offset: replica.end_offset,
        })
    }

    pub fn choose(&self, partition: &PartitionState) -> Election {
        let election = self.among_running(partition);

        if let Some(broker) = partition.waits_for()
            && !self.abandoned.contains(&broker)
            && let Some(replica) = self
                .waiting
                .get(&broker)
                .and_then(|replicas| replicas.get(&partition.id().to_string()))
            && !replica.blocks_start
        {
            // An empty replica may be on a new volume. Kafka then passes over the last leader when it unfences the
            // broker, because the metadata still names the lost log directory, and the partition stays offline.
            let replaces_empty = replica.end_offset == 0 && matches!(election, Election::Elect { .. });
            if !replaces_empty {
                return Election::NotNeeded { broker };
            }
        }
        election
    }

    fn among_running(&self, partition: &PartitionState) -> Election {
        let last_leader = partition.waits_for();

        let running = self.running.get(&partition.id()).cloned().unwrap_or_default();
        let mut ends: Vec<(i32, LogEnd)> = running.iter().map(|(broker, log)| (*broker, log.end)).collect();
        // Of equal logs, Kafka would take these by itself.
        ends.sort_by_key(|(broker, _)| (Some(*broker) != last_leader, Some(*broker) != partition.first_online()));
        let Some((best, best_end)) = LogEnd::fullest(ends) else {
            return Election::NoReplicaRuns;
        };

        // The other replicas truncate their logs to the new leader's, so a stopped broker would lose what only it has.
        let mut stopped = partition
            .replicas
            .iter()
            .filter(|broker| !running.contains_key(broker) && !self.abandoned.contains(broker));
        let may_have_more = |broker: i32| self.end(partition, broker).is_none_or(|end| end.is_after(best_end));
        if let Some(&broker) = stopped.find(|broker| may_have_more(**broker)) {
            return Election::WaitFor { broker };
        }

        // Without an eligible replica, Kafka elects the last leader if it runs, whichever replica is requested.
        let has_eligible = partition.elr.as_ref().is_some_and(|elr| !elr.is_empty());
        match last_leader {
            Some(broker) if broker != best && running.contains_key(&broker) && !has_eligible => {
                Election::RestartFirst { broker }
            }
            _ => Election::Elect { broker: best },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::start_check::broker_start::WaitingReplica;
    use crate::test_support::partitions::{logs, offline};

    #[test]
    fn the_newest_log_is_elected_unless_a_stopped_broker_may_have_more() {
        let waiting = |end_offset, blocks_start| {
            [(
                1,
                [(
                    "a-0".to_owned(),
                    WaitingReplica {
                        end_offset,
                        epoch: 4,
                        blocks_start,
                    },
                )]
                .into(),
            )]
            .into()
        };
        let both = [(2, 4, 100), (3, 4, 50)];

        for (running, waiting, abandoned, expected) in [
            (&both[..], waiting(0, true), vec![], Election::Elect { broker: 2 }),
            (
                &[(2, 4, 100), (3, 5, 90)],
                waiting(0, true),
                vec![],
                Election::Elect { broker: 3 },
            ),
            // The longer log of the broker that waits ends with records that were never acknowledged.
            (
                &[(2, 4, 100), (3, 5, 90)],
                waiting(800, true),
                vec![],
                Election::Elect { broker: 3 },
            ),
            (&both, waiting(110, false), vec![], Election::NotNeeded { broker: 1 }),
            (&both[1..], waiting(0, true), vec![], Election::WaitFor { broker: 2 }),
            (&both[1..], waiting(60, true), vec![2], Election::WaitFor { broker: 1 }),
            (&both, BTreeMap::new(), vec![], Election::WaitFor { broker: 1 }),
            (&both, BTreeMap::new(), vec![1], Election::Elect { broker: 2 }),
            (&[], BTreeMap::new(), vec![1], Election::NoReplicaRuns),
        ] {
            let input = ElectionInput {
                running: logs(running),
                waiting,
                abandoned: abandoned.into_iter().collect(),
            };
            assert_eq!(input.choose(&offline()), expected, "{running:?}");
        }
    }

    #[test]
    fn an_empty_partition_gets_another_leader_if_all_other_replicas_run() {
        let empty = WaitingReplica {
            end_offset: 0,
            epoch: LogEnd::UNKNOWN_EPOCH,
            blocks_start: false,
        };
        let others = [2, 3].map(|broker| (broker, LogEnd::UNKNOWN_EPOCH, 0));

        for (running, expected) in [
            (&others[..], Election::Elect { broker: 2 }),
            (&others[..1], Election::NotNeeded { broker: 1 }),
            (&[], Election::NotNeeded { broker: 1 }),
        ] {
            let input = ElectionInput {
                running: logs(running),
                waiting: [(1, [("a-0".to_owned(), empty)].into())].into(),
                abandoned: BTreeSet::new(),
            };
            assert_eq!(input.choose(&offline()), expected, "{running:?}");
        }
    }
}
