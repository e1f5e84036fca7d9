//! What every action needs.

use crate::controller::cluster::cache::ClusterCache;
use crate::controller::cluster::state;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::HashedObject;
use crate::k8s::apply::applied_cache::ObjectKey;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_kafka_client::errors::Outcomes;
use productionkafka_kafka_client::{KafkaAdmin, KafkaError};
use std::sync::Arc;

pub struct Executor<'a> {
    pub context: &'a Context,
    /// Actions update its cluster state and its report.
    pub input: ClusterInput,
    pub cache: &'a mut ClusterCache,
    /// The desired StatefulSets.
    pub stateful_sets: &'a [HashedObject],
    /// An answer has shown that the next step can follow soon.
    pub is_busy: bool,
}

impl Executor<'_> {
    pub fn admin(&self) -> Result<Arc<dyn KafkaAdmin>, ReconcileError> {
        self.cache.kafka.admin().ok_or(ReconcileError::NoKafkaClient)
    }

    pub async fn save(&mut self, change: StateChange) -> Result<(), ReconcileError> {
        let cluster = &self.input.cluster;
        let mut next = self.input.state.clone();
        change.clone().apply(&mut next, cluster);
        if next == self.input.state {
            return Ok(());
        }

        // The metadata log also grows in an idle cluster, so that alone causes no write. With a recent offset, the next
        // process has less to read.
        if let Some(offset) = self.input.snapshot.elections_checked_until() {
            StateChange::ElectionsChecked(offset).apply(&mut next, cluster);
        }

        if !matches!(change, StateChange::Observed { .. } | StateChange::DailySampleTaken(_)) {
            tracing::info!(cluster = %cluster.names.cluster, change = change.as_ref(), "saving the cluster state");
        }
        self.input.state = state::commit(self.context, cluster, &mut self.cache.state, next).await?;
        Ok(())
    }

    pub fn key(&self, kind: ObjectKind, name: &str) -> ObjectKey {
        ObjectKey::new(kind, &self.input.cluster.names.namespace, name)
    }
}

/// Fails if Kafka has rejected a part of a request.
pub fn all_accepted<K>(api: &'static str, outcomes: Outcomes<K>) -> Result<(), KafkaError> {
    let address = "the cluster".to_owned();
    match outcomes.into_values().find_map(Result::err) {
        Some(error) => Err(KafkaError::Broker { api, address, error }),
        None => Ok(()),
    }
}

/// Kafka's message, if it has rejected a part of a request.
pub fn first_error<K>(outcomes: Outcomes<K>) -> Option<String> {
    outcomes
        .into_values()
        .find_map(|outcome| Some(outcome.err()?.to_string()))
}
