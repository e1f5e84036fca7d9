//! What the resources of a cluster have in common: their state, its conditions, and the reasons why they wait.

use super::context::Context;
use super::queue::requeue::{PENDING_REQUEST_INTERVAL, RECHECK_INTERVAL, Requeue};
use crate::error::{ErrorCategory, ReconcileError};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use std::fmt::Debug;
use std::time::Duration;

/// A request of the operator has failed.
impl From<&ReconcileError> for ReadyState {
    fn from(error: &ReconcileError) -> Self {
        if error.is_rejection() || error.category() == ErrorCategory::Foreign {
            return Self::refused(CommonReason::Rejected, &error.chain());
        }
        Self::waiting(CommonReason::Failed, &error.chain())
    }
}

impl From<ReconcileError> for ReadyState {
    fn from(error: ReconcileError) -> Self {
        Self::from(&error)
    }
}

/// Why no broker of a cluster answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    NotFound,
    Hibernated,
    Unreachable,
}

impl Absence {
    pub fn of(context: &Context, key: &ClusterKey) -> Self {
        match context.stores.clusters.get(&key.namespace, &key.name) {
            None => Self::NotFound,
            Some(cluster) if cluster.spec.maintenance.hibernated => Self::Hibernated,
            Some(_) => Self::Unreachable,
        }
    }

    /// State of a resource that can do nothing without its cluster.
    pub fn waiting(self, key: &ClusterKey) -> ReadyState {
        let name = &key.name;
        let (reason, message) = match self {
            Self::NotFound => (
                CommonReason::ClusterNotReady,
                format!("there is no ProductionKafka {name} in namespace {}", key.namespace),
            ),
            Self::Unreachable => (
                CommonReason::ClusterNotReady,
                format!("no broker of ProductionKafka {name} answers yet"),
            ),
            Self::Hibernated => (
                CommonReason::ClusterHibernated,
                format!("ProductionKafka {name} is hibernated; the resource is applied once the cluster runs again"),
            ),
        };

        ReadyState::waiting(reason, &message)
    }

    /// State of a user or topic. What was ready stays ready while the cluster exists, because Kafka keeps it. `None`:
    /// the status stays as it is.
    pub fn stored(self, key: &ClusterKey, is_ready: bool) -> Option<ReadyState> {
        match self {
            Self::Unreachable if is_ready => None,
            Self::Hibernated if is_ready => Some(
                ReadyState::ready(&format!(
                    "ProductionKafka {} is hibernated; everything that Kafka has for this resource is kept",
                    key.name
                ))
                .with_reason(CommonReason::ClusterHibernated),
            ),
            Self::NotFound => {
                let message = format!(
                    "{}; for one in another namespace, set spec.clusterNamespace",
                    self.waiting(key).message()
                );
                Some(ReadyState::waiting(CommonReason::ClusterNotReady, &message))
            }
            _ => Some(self.waiting(key)),
        }
    }
}

/// Whether `at` is `None`, or not [recent](is_recent): at least this long ago, or in the future.
pub fn is_older(at: Option<jiff::Timestamp>, than: Duration, now: jiff::Timestamp) -> bool {
    let limit = jiff::SignedDuration::try_from(than).unwrap_or(jiff::SignedDuration::MAX);
    at.is_none_or(|at| !is_recent(at, limit, now))
}

/// How long a cluster must be unreachable before its resources report it. Right after a start, the operator hasn't
/// connected to any cluster yet. There may be thousands of resources, and each report is a write.
const UNREACHABLE_GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Since when the cluster has been missing or unreachable.
#[derive(Debug, Default)]
pub struct ClusterMissing(Option<jiff::Timestamp>);

impl ClusterMissing {
    /// What to report: at once if the cluster doesn't exist, otherwise after [`UNREACHABLE_GRACE_PERIOD`].
    pub fn note(&mut self, context: &Context, key: &ClusterKey, requeue: &mut Requeue) -> Option<Absence> {
        let absence = Absence::of(context, key);
        let now = context.now();
        if !self.lasts(absence != Absence::NotFound, now) {
            requeue.wait(PENDING_REQUEST_INTERVAL);
            return None;
        }

        if absence != Absence::Hibernated {
            requeue.wait(RECHECK_INTERVAL);
        }
        Some(absence)
    }

    fn lasts(&mut self, exists: bool, now: jiff::Timestamp) -> bool {
        let since = *self.0.get_or_insert(now);
        !exists || is_older(Some(since), UNREACHABLE_GRACE_PERIOD, now)
    }

    pub fn ended(&mut self) {
        self.0 = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreachable_cluster_is_reported_after_a_while_and_a_missing_one_at_once() {
        let at = |second| jiff::Timestamp::from_second(second).unwrap();
        let mut cluster_missing = ClusterMissing::default();
        assert!(!cluster_missing.lasts(true, at(10)), "the operator has just started");
        assert!(!cluster_missing.lasts(true, at(14)));
        assert!(cluster_missing.lasts(false, at(14)), "there's no such cluster");
        assert!(cluster_missing.lasts(true, at(15)));

        cluster_missing.ended();
        assert!(!cluster_missing.lasts(true, at(16)), "it was there in between");
    }

    #[test]
    fn missing_and_future_times_count_as_old() {
        let at = |second| jiff::Timestamp::from_second(second).unwrap();
        for (seen, expected) in [
            (None, true),
            (Some(90), true),
            (Some(91), false),
            (Some(100), false),
            (Some(101), true),
        ] {
            assert_eq!(
                is_older(seen.map(at), Duration::from_secs(10), at(100)),
                expected,
                "{seen:?}"
            );
        }
    }
}
