//! Makes a chosen replica the leader of a partition that has none, whatever records it has.

use super::admin::KafkaAdmin as _;
use super::client::KafkaClient;
use super::errors::KafkaError;
use super::views::PartitionState;
use std::collections::BTreeMap;

/// An unclean election takes the first replica that runs, so the chosen one has to be the first.
pub fn with_first(replicas: &[i32], leader: i32) -> Vec<i32> {
    let mut replicas = replicas.to_vec();
    replicas.sort_by_key(|broker| *broker != leader);
    replicas
}

impl KafkaClient {
    /// Returns Kafka's reason if it rejects a step.
    pub async fn force_leader(
        &self,
        partition: &PartitionState,
        leader: i32,
        is_moving: bool,
    ) -> Result<Option<String>, KafkaError> {
        let id = partition.id();

        if partition.replicas.first() != Some(&leader) {
            // With all present replicas as the target, only their order changes, also during a move.
            let target = BTreeMap::from([(id.clone(), Some(with_first(&partition.replicas, leader)))]);
            let outcomes = self.alter_partition_reassignments(target, is_moving).await?;

            // Kafka rejects a target with a cordoned broker, but the present order may be good enough.
            if let Some(error) = outcomes.into_values().find_map(Result::err)
                && partition.first_online() != Some(leader)
            {
                return Ok(Some(error.to_string()));
            }
        }

        let outcomes = self.elect_unclean_leaders(vec![id]).await?;
        Ok(outcomes
            .into_values()
            .find_map(Result::err)
            .map(|error| error.to_string()))
    }
}
