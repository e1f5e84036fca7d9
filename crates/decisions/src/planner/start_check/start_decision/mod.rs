//! Decides what a broker does before Kafka starts.
//!
//! After a power cut, each disk has lost another end of its logs, and Kafka makes all replicas follow the last leader.
//! Nobody can find out who that was while no broker runs. So brokers that have crashed tell each other what they have,
//! and each copies what it lacks. Then it doesn't matter who leads. If a fuller replica already runs, it is elected.
//!
//! There is one clock. It runs during the waits that end at [`TIME_LIMIT`], and begins again whenever a broker has read
//! more of its logs. It stands still while Kafka recovers the logs of an awaited broker. The annotation `accept-data-loss`
//! ends every wait.
//!
//! | the broker | waits | until |
//! |---|---|---|
//! | has stopped cleanly, or only its process was killed | only for a copy, or for a fuller replica | |
//! | the same, but it is the first node with both roles to start | `BrokerAbsent` | all answer, most are intact, or [`SHORT_WAIT`] |
//! | has crashed, and each partition has another replica in sync | not | |
//! | has crashed, and a replica that may have more is silent | `BrokerAbsent` | that broker answers, `elect --without`, or the limit |
//! | has crashed, no broker runs, and a copy has failed | `NotCopied` | a broker runs, or the limit if the fuller one waits, too |
//! | has records that a waiting broker copies | `BrokerCopying` | the copy is done, or the limit |
//! | would lead with fewer records than another replica | `FewerRecords` | it has copied them, or the other one is elected |
//! | has an empty or restored volume, and no broker runs | `Unreachable` | a broker runs |
//! | has such a volume, and is still in the ISR | `InSync`, `NoQuorum` | Kafka has fenced it, or a replica in sync answers |
//! | has such a volume, would lead, and a replica is silent | `ReplicaUnknown` | that broker answers, or `elect --without` |
//! | got its volumes in a recovery of the quorum | `QuorumRecovering`, `InSync` | remaining replicas lead, which it elects |

mod after_recovery;
mod peers;
#[cfg(test)]
mod tests;

use super::broker_start::{self, LocalLog, StartObstacle, WaitLimit, WaitingReplica, WaitingReplicas};
use after_recovery::Wait;
pub use peers::{KnownLogs, MissingRecords, Peer, StoredLog, StoredLogs};
use productionkafka_kafka_client::{LogEnd, PartitionState, ReplicaLogs};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a broker that has crashed waits for others that don't answer. Machines take minutes to boot. The time
/// begins again whenever a broker has read more of its logs.
pub const TIME_LIMIT: Duration = Duration::from_mins(5);

/// A wait of this length needs nobody's attention. Pods that have ended together start within it.
pub const SHORT_WAIT: Duration = Duration::from_secs(30);

/// What the broker knows about its own volumes.
#[derive(Clone, Copy, Debug, Default)]
pub struct VolumeFacts {
    /// Kafka hasn't shut down cleanly, and the kernel may have lost its writes.
    pub has_crashed: bool,
    pub may_be_snapshot: bool,
    pub has_lost_one: bool,
}

/// What the brokers that run report.
#[derive(Default)]
pub struct KafkaFacts {
    /// Those with a replica on this broker.
    pub partitions: Vec<PartitionState>,
    /// Of the partitions for which [`VolumeFacts::compares`] is true.
    pub logs: ReplicaLogs,
    /// This node is a controller too, and the other controllers have no leader.
    pub lacks_quorum: bool,
    /// Brokers that aren't fenced.
    pub serving: BTreeSet<i32>,
    /// Brokers whose pod runs, although Kafka doesn't listen there yet.
    pub starting: BTreeSet<i32>,
    /// Those of `starting` whose Kafka follows the metadata log, as it does while it recovers its logs.
    pub recovering: BTreeSet<i32>,
}

impl KafkaFacts {
    /// Whether a replica that doesn't answer is worth a wait. The wait keeps all partitions of this broker offline.
    fn is_awaited(&self, partition: &PartitionState, broker: i32) -> bool {
        // A broker leaves the ELR as soon as it registers after a crash, which is before it has recovered its logs.
        if self.starting.contains(&broker) {
            return true;
        }

        // Its volume has failed, and stays offline until the broker restarts.
        if partition.offline.contains(&broker) && self.serving.contains(&broker) {
            return false;
        }

        // Without the feature ELR, Kafka remembers only the last leader, and keeps that one in the ISR.
        let has_no_elr = partition.elr.is_none() || partition.leader.is_none() && !partition.isr.is_empty();
        let mut eligible = partition.isr.iter().chain(partition.elr.iter().flatten());
        has_no_elr || eligible.any(|id| *id == broker)
    }
}

pub struct StartInput<'a> {
    pub broker: i32,
    /// All brokers that may have records.
    pub brokers: BTreeSet<i32>,
    /// Brokers whose records were abandoned in a recovery of the quorum.
    pub abandoned: BTreeSet<i32>,
    pub volumes: VolumeFacts,
    /// Or why no broker answers.
    pub kafka: Result<&'a KafkaFacts, &'a str>,
    /// This node is a controller too, and Kafka runs on no other node with both roles.
    pub is_first_controller: bool,
    pub waited: Duration,
}

#[derive(Debug, Default)]
pub struct StartDecision {
    pub obstacles: Vec<StartObstacle>,
    /// Each of these ends an obstacle, and loses no record that a known replica has.
    pub elections: Vec<FullerReplica>,
    pub without_leader: WaitingReplicas,
}

#[derive(Debug, PartialEq, Eq)]
pub struct FullerReplica {
    pub partition: PartitionState,
    pub broker: i32,
    /// No other replica can start meanwhile, so Kafka elects this one whatever the order of the replicas is.
    pub is_only_candidate: bool,
}

impl StartDecision {
    /// Whether the clock runs.
    pub fn waits_with_time_limit(&self) -> bool {
        let longest = self.obstacles.iter().filter_map(StartObstacle::limit).max();
        matches!(longest, Some(WaitLimit::Short | WaitLimit::Long))
    }

    pub fn is_short_wait(&self) -> bool {
        let mut limits = self.obstacles.iter().filter_map(StartObstacle::limit);
        limits.any(|limit| limit == WaitLimit::Short)
    }
}

impl VolumeFacts {
    /// Only the unflushed ends of the logs may be missing. After other losses, a person decides.
    pub const fn lacks_only_ends(self) -> bool {
        self.has_crashed && !self.may_be_snapshot
    }

    const fn are_intact(self) -> bool {
        !(self.has_crashed || self.may_be_snapshot || self.has_lost_one)
    }

    /// Whether the decision may depend on the logs of the partition's other replicas.
    pub fn compares(self, broker: i32, partition: &PartitionState) -> bool {
        let may_lead = partition.waits_for() == Some(broker) || !self.are_intact() && partition.isr.contains(&broker);
        may_lead && partition.replicas.len() > 1
    }
}

impl StartInput<'_> {
    /// Whether the broker has to ask the others that wait. If a single one has crashed, it doesn't.
    pub fn needs_peers(&self) -> bool {
        let may_lead_any = |kafka: &KafkaFacts| kafka.partitions.iter().any(|state| self.may_lead(state, kafka));
        self.volumes.lacks_only_ends() && self.kafka.map_or(true, may_lead_any)
    }

    /// `local_log` returns `None` if the replica may be on a volume that can't be read. Kafka then keeps it offline, and
    /// creates no empty one.
    pub fn decide(
        &self,
        known: &KnownLogs,
        mut local_log: impl FnMut(&PartitionState) -> Option<LocalLog>,
    ) -> StartDecision {
        let mut decision = StartDecision::default();

        match self.kafka {
            // The survivor's former process still answers, with the metadata from before the loss.
            Ok(kafka) if kafka.lacks_quorum && self.follows_recovery() => {
                decision.obstacles.push(StartObstacle::QuorumRecovering);
            }
            Ok(kafka) => {
                for partition in &kafka.partitions {
                    let Some(local) = local_log(partition) else { continue };
                    let before = decision.obstacles.len();

                    if self.follows_recovery() {
                        self.check_after_recovery(partition, kafka, &mut decision);
                    } else if local.may_be_stale || !self.volumes.has_crashed {
                        decision.obstacles.extend(self.obstacles(partition, local, kafka));
                    } else if self.may_lead(partition, kafka) {
                        self.check_after_crash(partition, kafka, known, &mut decision);
                    }

                    if partition.leader.is_none() {
                        let replica = WaitingReplica {
                            end_offset: local.end_offset,
                            epoch: local.epoch,
                            blocks_start: decision.obstacles.len() > before,
                        };
                        decision.without_leader.insert(partition.id().to_string(), replica);
                    }
                }
            }
            Err(_) if self.volumes.are_intact() => decision.obstacles = self.obstacles_before_quorum(known),
            Err(cause) => decision.obstacles = self.without_kafka(cause, known),
        }

        let offers_logs = self.needs_peers() || self.volumes.are_intact() && self.kafka.is_err();
        if offers_logs && self.waited < TIME_LIMIT {
            let copying = known
                .copying_peers()
                .map(|broker| StartObstacle::BrokerCopying { broker });
            decision.obstacles.extend(copying);
        }
        decision
    }

    /// Whether Kafka hasn't run yet on the volumes that a recovery of the quorum has given this broker.
    fn follows_recovery(&self) -> bool {
        self.volumes.has_lost_one && self.abandoned.contains(&self.broker)
    }

    fn check_after_recovery(&self, partition: &PartitionState, kafka: &KafkaFacts, decision: &mut StartDecision) {
        match after_recovery::wait(partition, &self.abandoned, &kafka.logs) {
            None => {}
            Some(Wait::Until(obstacle)) => decision.obstacles.push(obstacle),
            Some(Wait::ForElection {
                broker,
                end,
                is_only_candidate,
            }) => {
                decision.obstacles.push(StartObstacle::FewerRecords {
                    partition: partition.id().to_string(),
                    own_end: 0,
                    broker,
                    end,
                });
                decision.elections.push(FullerReplica {
                    partition: partition.clone(),
                    broker,
                    is_only_candidate,
                });
            }
        }
    }

    /// Kafka can't run without a quorum, and can't offer its logs while it waits a minute for one. If the other nodes have
    /// crashed, they would wait for these logs meanwhile.
    fn obstacles_before_quorum(&self, known: &KnownLogs) -> Vec<StartObstacle> {
        let intact_nodes = 1 + known.peers.values().filter(|peer| !peer.has_crashed()).count();
        let is_majority = intact_nodes > self.brokers.len() / 2;
        if !self.is_first_controller || is_majority || self.waited >= SHORT_WAIT {
            return Vec::new();
        }

        self.waits_for(&self.absent(self.brokers.iter().copied(), known), |_| WaitLimit::Short)
    }

    /// The broker may be the last leader of any of its partitions, and any other broker may have a replica.
    fn without_kafka(&self, cause: &str, known: &KnownLogs) -> Vec<StartObstacle> {
        if self.volumes.may_be_snapshot || self.volumes.has_lost_one {
            return vec![StartObstacle::Unreachable {
                cause: cause.to_owned(),
            }];
        }

        let absent = self.absent(self.brokers.iter().copied(), known);
        let not_copied = known.not_copied(self.waited >= TIME_LIMIT);
        not_copied.chain(self.waits_for(&absent, |_| WaitLimit::Long)).collect()
    }

    /// For a replica that may be stale, or after a clean shutdown.
    fn obstacles(&self, partition: &PartitionState, local: LocalLog, kafka: &KafkaFacts) -> Vec<StartObstacle> {
        let obstacles = broker_start::obstacles(self.broker, local, partition, &kafka.logs);
        let obstacles = obstacles.into_iter().filter_map(|obstacle| match obstacle {
            // Without this node, Kafka never takes it out of the ISR. With it, the intact replica leads.
            StartObstacle::InSync { partition: name } if kafka.lacks_quorum => {
                let is_safe = self.in_sync_replica_answers(partition, kafka);
                (!is_safe).then_some(StartObstacle::NoQuorum { partition: name })
            }
            other => Some(other),
        });
        obstacles.collect()
    }

    fn check_after_crash(
        &self,
        partition: &PartitionState,
        kafka: &KafkaFacts,
        known: &KnownLogs,
        decision: &mut StartDecision,
    ) {
        let name = partition.id().to_string();
        let Some(own) = known.own.get(&name) else { return };

        let running = kafka.logs.get(&partition.id()).cloned().unwrap_or_default();
        let stopped = || {
            partition
                .replicas
                .iter()
                .copied()
                .filter(|id| !running.contains_key(id))
        };
        let awaited =
            stopped().filter(|broker| known.read_by_peers.contains_key(broker) || kafka.is_awaited(partition, *broker));
        let absent = self.absent(awaited, known);
        let waits = self.waits_for(&absent, |broker| {
            if kafka.recovering.contains(&broker) {
                WaitLimit::AfterRecovery
            } else {
                WaitLimit::Long
            }
        });
        let has_waited = waits.is_empty();
        decision.obstacles.extend(waits);

        // Replicas that run come first, because only they can be elected.
        let of_running = running.iter().map(|(broker, log)| (*broker, log.end));
        let of_stopped = stopped().filter_map(|broker| Some((broker, known.peers.get(&broker)?.end_of(partition)?)));
        let fullest = LogEnd::fullest(of_running.chain(of_stopped));
        let Some((broker, end)) = fullest.filter(|(_, end)| end.is_after(own.end)) else {
            return;
        };
        decision.obstacles.push(StartObstacle::FewerRecords {
            partition: name,
            own_end: own.end.offset,
            broker,
            end: end.offset,
        });

        // Kafka waits for an eligible replica, because it has all acknowledged records. Only a person may abandon it.
        let silent = self.absent(stopped(), known);
        let awaits_eligible = partition.elr.iter().flatten().any(|id| silent.contains(id));
        if has_waited && !awaits_eligible && partition.leader.is_none() && running.contains_key(&broker) {
            decision.elections.push(FullerReplica {
                partition: partition.clone(),
                broker,
                is_only_candidate: false,
            });
        }
    }

    /// Whether Kafka could elect this broker's replica, whatever records it has.
    fn may_lead(&self, partition: &PartitionState, kafka: &KafkaFacts) -> bool {
        self.volumes.compares(self.broker, partition) && !self.in_sync_replica_answers(partition, kafka)
    }

    fn in_sync_replica_answers(&self, partition: &PartitionState, kafka: &KafkaFacts) -> bool {
        let answers = |broker: &i32| {
            kafka
                .logs
                .get(&partition.id())
                .is_some_and(|logs| logs.contains_key(broker))
        };
        partition
            .isr
            .iter()
            .any(|broker| *broker != self.broker && answers(broker))
    }

    fn absent(&self, brokers: impl Iterator<Item = i32>, known: &KnownLogs) -> BTreeSet<i32> {
        brokers
            .filter(|broker| *broker != self.broker && !known.peers.contains_key(broker))
            .collect()
    }

    fn waits_for(&self, absent: &BTreeSet<i32>, limit: impl Fn(i32) -> WaitLimit) -> Vec<StartObstacle> {
        if self.waited >= TIME_LIMIT {
            return Vec::new();
        }
        absent
            .iter()
            .map(|&broker| StartObstacle::BrokerAbsent {
                broker,
                limit: limit(broker),
            })
            .collect()
    }
}
