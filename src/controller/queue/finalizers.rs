//! Adds and removes the finalizers of a cluster's users and topics, a limited number in each reconciliation. Resources
//! for which that keeps failing take turns, so that they delay no others.

use super::requeue::{PENDING_REQUEST_INTERVAL, RECHECK_INTERVAL, Requeue};
use crate::controller::context::Context;
use crate::error::{ErrorCategory, ReconcileError};
use crate::k8s::finalizers::{self, Finalizer};
use jiff::Timestamp;
use productionkafka_api::KafkaResource;
use productionkafka_api::TeamResource;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A finalizer that has to be added or removed.
pub struct DueFinalizer<K> {
    pub resource: Arc<K>,
    pub change: Finalizer,
    /// When that last failed.
    pub failed_at: Option<Timestamp>,
}

/// The resources whose finalizer was written, each with the result.
pub struct Attempts<K> {
    results: Vec<(Arc<K>, Result<(), ReconcileError>)>,
    at: Timestamp,
}

/// Writes at most `limit` finalizers: first those that were never tried, then those whose last failure is oldest. Fails
/// only if this process isn't the leader.
pub async fn write_next<K: KafkaResource>(
    context: &Context,
    finalizer: &'static str,
    mut due: Vec<DueFinalizer<K>>,
    limit: usize,
) -> Result<Attempts<K>, ReconcileError> {
    due.sort_by_key(|due| due.failed_at);
    due.truncate(limit);
    let work: Vec<_> = due.into_iter().map(|due| (due.resource, due.change)).collect();

    Ok(Attempts {
        results: finalizers::of_each(context, finalizer, work).await?,
        at: context.now(),
    })
}

impl<K: TeamResource> Attempts<K> {
    /// Each resource, with the time of its failure if it had one.
    pub fn failure_times(&self) -> impl Iterator<Item = (&K, Option<Timestamp>)> {
        let results = self.results.iter();
        results.map(|(resource, result)| (resource.as_ref(), result.is_err().then_some(self.at)))
    }

    /// Schedules the next reconciliation, and returns the states of the resources that wait for their finalizer, by their
    /// full names. Nothing is created for them in Kafka, because that would stay behind if they were deleted.
    pub fn follow_up(&self, requeue: &mut Requeue) -> BTreeMap<String, ReadyState> {
        let mut ready_states = BTreeMap::new();
        for (resource, result) in &self.results {
            match result {
                Ok(()) => requeue.sooner(Duration::ZERO),
                // The watch is behind, and will deliver the change that caused the conflict.
                Err(error) if error.category() == ErrorCategory::Conflict => requeue.sooner(PENDING_REQUEST_INTERVAL),
                Err(error) => {
                    requeue.wait(RECHECK_INTERVAL);
                    let message = format!("can't set the finalizer: {}", error.chain());
                    let state = ReadyState::waiting(CommonReason::NotHeld, &message);
                    ready_states.insert(resource.full_name(), state);
                }
            }
        }
        ready_states
    }
}
