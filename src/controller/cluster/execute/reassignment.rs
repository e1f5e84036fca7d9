//! Sends one step of a reassignment to Kafka.

use super::executor::Executor;
use crate::api::RebalanceGoal;
use crate::error::ReconcileError;
use crate::kafka::{KafkaAdmin, KafkaError, TopicPartition};
use crate::planner::cluster::action::ReplicaMoves;
use crate::planner::reassignment::{Move, status};

pub async fn move_replicas(executor: &mut Executor<'_>, mut moves: ReplicaMoves) -> Result<(), ReconcileError> {
    match send(&*executor.admin()?, &moves).await {
        Ok(refused) => moves.progress.blocked.extend(refused),
        Err(error) => (moves.progress.blocked, moves.progress.moving) = (vec![error.explain()], false),
    }
    let input = &mut executor.input;
    let last = input.status().and_then(|status| status.rebalance.as_ref());
    input.report.rebalance = Some(status::stands(&moves.goal, &moves.progress, last, input.now));
    Ok(())
}

/// Stops when Kafka rejects a change, and returns its messages.
async fn send(admin: &dyn KafkaAdmin, moves: &ReplicaMoves) -> Result<Vec<String>, KafkaError> {
    for changes in &moves.settings {
        tracing::info!(?changes, "changing settings of a rebalance");
        let outcomes = admin.incremental_alter_configs(changes.clone(), false).await?;
        let refusal = |(of, outcome): (_, Result<(), _>)| Some(format!("{of:?}: {}", outcome.err()?));
        if outcomes.values().any(Result::is_err) {
            return Ok(outcomes.into_iter().filter_map(refusal).collect());
        }
    }
    if moves.batch.is_empty() {
        return Ok(Vec::new());
    }
    tracing::info!(partitions = moves.batch.len(), "ordering reassignments");
    let target = |Move { id, to, .. }: &Move| (TopicPartition::new(id.topic.clone(), id.partition), Some(to.clone()));
    let resizes = moves.goal.goal == Some(RebalanceGoal::ReplicationFactor);
    let outcomes = admin.alter_partition_reassignments(moves.batch.iter().map(target).collect(), resizes);
    let refusal = |(id, outcome): (_, Result<(), _>)| Some(format!("{id}: {}", outcome.err()?));
    Ok(outcomes.await?.into_iter().filter_map(refusal).collect())
}
