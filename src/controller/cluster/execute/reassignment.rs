//! Sends one step of a reassignment to Kafka.

use super::executor::{Executor, first_error};
use crate::error::{ReconcileError, in_kafka};
use productionkafka_api::RebalanceGoal;
use productionkafka_decisions::model::state::former_places::FormerPlaces;
use productionkafka_decisions::planner::cluster::action::ReplicaMoves;
use productionkafka_decisions::planner::cluster::report::RejectedMove;
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_decisions::planner::out_of_service::replica_order::Reordering;
use productionkafka_decisions::planner::reassignment::status;
use productionkafka_kafka_client::ConfigOp;
use productionkafka_kafka_client::{BrokerError, ErrorCode, KafkaAdmin, KafkaError, Outcomes, TopicPartition};
use std::collections::BTreeMap;

pub async fn move_replicas(executor: &mut Executor<'_>, mut moves: ReplicaMoves) -> Result<(), ReconcileError> {
    let mut rejected = BTreeMap::new();
    match send_replica_moves(&*executor.admin()?, &moves, &mut rejected).await {
        Ok(refused) => moves.progress.blocked.extend(refused),
        Err(error) => {
            moves.progress.blocked = vec![error.explain()];
            moves.progress.moving = false;
        }
    }

    let input = &mut executor.input;
    for (id, error) in rejected {
        let message = format!("{id}: {error}");
        moves.progress.blocked.push(message.clone());
        input
            .report
            .rejected_moves
            .insert(id.into(), RejectedMove { at: input.now, message });
    }

    let last = input.status().and_then(|status| status.rebalance.as_ref());
    input.report.rebalance = Some(status::stands(&moves.goal, &moves.progress, last, input.now));
    Ok(())
}

/// A rejected partition doesn't stop the others. The next plan repeats it, as it does an election that has failed.
pub async fn reorder_replicas(
    executor: &mut Executor<'_>,
    before: Option<BTreeMap<i32, FormerPlaces>>,
    Reordering { orders, mut elections }: Reordering,
    after: Option<BTreeMap<i32, FormerPlaces>>,
) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    if let Some(places) = before {
        executor.save(StateChange::FormerPlaces(places)).await?;
    }

    tracing::info!(
        partitions = orders.len(),
        elections = elections.len(),
        "changing the order of replicas"
    );
    let mut refusal = None;
    if !orders.is_empty() {
        let targets = orders.into_iter().map(|(id, order)| (id, Some(order))).collect();
        let outcomes = admin.alter_partition_reassignments(targets, false).await;
        let outcomes = outcomes.map_err(in_kafka("change the order of replicas"))?;
        elections.retain(|id| outcomes.get(id).is_none_or(Result::is_ok));
        refusal = first_error(outcomes);
    }
    if !elections.is_empty() {
        let outcomes = admin.elect_preferred_leaders(Some(elections)).await;
        refusal = refusal.or(first_error(outcomes.map_err(in_kafka("elect preferred leaders"))?));
    }
    executor.input.report.refused_reordering = refusal.map(|error| format!("Kafka says: {error}"));

    match after {
        Some(places) => executor.save(StateChange::FormerPlaces(places)).await,
        None => Ok(()),
    }
}

/// Stops when Kafka rejects a setting, and returns its messages. A rejected partition doesn't stop the others.
async fn send_replica_moves(
    admin: &dyn KafkaAdmin,
    moves: &ReplicaMoves,
    rejected: &mut BTreeMap<TopicPartition, BrokerError>,
) -> Result<Vec<String>, KafkaError> {
    for changes in &moves.settings {
        for change in changes {
            let keys: Vec<&str> = change.ops.iter().map(ConfigOp::name).collect();
            tracing::info!(resource = %change.resource, keys = keys.join(", "), "changing settings of a rebalance");
        }

        let outcomes = admin.incremental_alter_configs(changes.clone(), false).await?;
        let refusal = |(resource, outcome): (_, Result<(), _>)| Some(format!("{resource}: {}", outcome.err()?));
        if outcomes.values().any(Result::is_err) {
            return Ok(outcomes.into_iter().filter_map(refusal).collect());
        }
    }

    for (broker, paths) in &moves.log_dirs {
        let paths = paths.iter().map(|(id, path)| (id.into(), path.clone())).collect();
        // The broker has no such replica yet, and says so. It remembers the directory all the same (KIP-113).
        let outcomes = admin.alter_replica_log_dirs(*broker, paths).await?;
        rejected.extend(errors(outcomes, ErrorCode::REPLICA_NOT_AVAILABLE));
    }

    for of_broker in moves.within_brokers.chunk_by(|left, right| left.broker == right.broker) {
        let Some(first) = of_broker.first() else { continue };
        let paths = of_broker
            .iter()
            .map(|next| ((&next.id).into(), next.to.clone()))
            .collect();
        for next in of_broker {
            tracing::info!(
                broker = next.broker,
                partition = %next.id,
                from = next.from,
                to = next.to,
                "moving replicas between the volumes of a broker"
            );
        }

        let outcomes = admin.alter_replica_log_dirs(first.broker, paths).await?;
        rejected.extend(
            outcomes
                .into_iter()
                .filter_map(|(id, outcome)| Some((id, outcome.err()?))),
        );
    }

    let mut targets: BTreeMap<_, _> = moves
        .batch
        .iter()
        .map(|next| (TopicPartition::from(&next.id), Some(next.to.clone())))
        .collect();
    targets.retain(|id, _| !rejected.contains_key(id));
    targets.extend(moves.cancellations.iter().map(|id| (id.into(), None)));

    if !targets.is_empty() {
        tracing::info!(
            begun = moves.batch.len(),
            cancelled = moves.cancellations.len(),
            "changing reassignments"
        );
        let resizes = moves.goal.goal == Some(RebalanceGoal::ReplicationFactor);
        let outcomes = admin.alter_partition_reassignments(targets, resizes).await?;
        rejected.extend(errors(outcomes, ErrorCode::NO_REASSIGNMENT_IN_PROGRESS));
    }

    // If one of them fails, the next reconciliation repeats it, and in the end Kafka's own election does.
    if !moves.elections.is_empty() {
        admin.elect_preferred_leaders(Some(moves.elections.clone())).await?;
    }
    Ok(Vec::new())
}

fn errors(
    outcomes: Outcomes<TopicPartition>,
    harmless: ErrorCode,
) -> impl Iterator<Item = (TopicPartition, BrokerError)> {
    outcomes
        .into_iter()
        .filter_map(move |(id, outcome)| Some((id, outcome.err().filter(|error| error.code != harmless)?)))
}
