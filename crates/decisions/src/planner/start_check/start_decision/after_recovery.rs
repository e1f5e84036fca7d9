//! The start of a broker whose volumes were abandoned in a recovery of the quorum.
//!
//! The recovered metadata still counts the lost replicas as in sync. Kafka then fences all former processes, in any order.
//! If the survivor is first, a lost broker becomes the last leader, and Kafka would elect its empty log. So the broker waits
//! until Kafka has fenced the lost ones, and elects the fullest remaining replica where one of them has led last. The user
//! has agreed to that with the recovery.

use super::{FullerReplica, KafkaFacts, StartDecision, StartInput};
use crate::planner::start_check::broker_start::StartObstacle;
use productionkafka_kafka_client::{LogEnd, PartitionState};

impl StartInput<'_> {
    /// Whether Kafka hasn't run yet on the volumes that the recovery has given this broker.
    pub(super) fn follows_recovery(&self) -> bool {
        self.volumes.has_lost_one && self.abandoned.contains(&self.broker)
    }

    pub(super) fn check_after_recovery(
        &self,
        partition: &PartitionState,
        kafka: &KafkaFacts,
        decision: &mut StartDecision,
    ) {
        let name = partition.id().to_string();
        let running = kafka.logs.get(&partition.id()).cloned().unwrap_or_default();
        // An abandoned broker that runs has passed this check, and is an ordinary replica again.
        let is_lost = |broker: &i32| self.abandoned.contains(broker) && !running.contains_key(broker);

        let remaining: Vec<i32> = partition
            .replicas
            .iter()
            .copied()
            .filter(|broker| !is_lost(broker))
            .collect();
        if remaining.is_empty() {
            return;
        }

        let Some(last_leader) = partition.waits_for() else {
            if partition.isr.iter().any(is_lost) {
                decision.obstacles.push(StartObstacle::InSync { partition: name });
            }
            return;
        };
        if !is_lost(&last_leader) {
            return;
        }

        // A silent replica may have more records, and Kafka elects an eligible one by itself.
        let is_eligible = |broker: &i32| partition.elr.iter().flatten().any(|id| id == broker);
        let awaited = remaining
            .iter()
            .find(|broker| !running.contains_key(broker) || is_eligible(broker));
        if let Some(&broker) = awaited {
            return decision.obstacles.push(StartObstacle::ReplicaUnknown {
                partition: name,
                broker,
            });
        }

        let Some((broker, end)) = LogEnd::fullest(running.iter().map(|(broker, log)| (*broker, log.end))) else {
            return;
        };
        decision.obstacles.push(StartObstacle::FewerRecords {
            partition: name,
            own_end: 0,
            broker,
            end: end.offset,
        });
        decision.elections.push(FullerReplica {
            partition: partition.clone(),
            broker,
            is_only_candidate: remaining.len() == 1 && partition.first_online() == Some(broker),
        });
    }
}
