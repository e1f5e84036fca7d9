//! Errors that don't end a reconciliation: one rejected object doesn't stop the other steps.

use crate::error::ReconcileError;
use productionkafka_decisions::planner::cluster::cause::{Cause, Notice};

/// The reconciliation ends after this many calls to the API server have timed out. Each takes 10 s, and a
/// reconciliation has 2 minutes.
const MAX_TIMEOUTS: usize = 3;

/// Collects errors. The first one is reported.
#[derive(Debug, Default)]
pub struct Problems {
    first: Option<ReconcileError>,
    timeouts: usize,
}

impl Problems {
    /// Returns the result, or `otherwise` after an error that only concerns one step. Returns `Err` if the
    /// reconciliation has to end.
    pub fn or<T>(&mut self, result: Result<T, ReconcileError>, otherwise: T) -> Result<T, ReconcileError> {
        let error = match result {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };

        if matches!(error, ReconcileError::Timeout { .. }) {
            self.timeouts += 1;
        }
        if error.ends_reconciliation() || self.timeouts >= MAX_TIMEOUTS {
            return Err(self.first.take().unwrap_or(error));
        }

        self.first.get_or_insert(error);
        Ok(otherwise)
    }

    /// Returns the result, or `before` if Kubernetes rejects the change. After any other error, the write may have taken
    /// effect, so `before` may be wrong.
    pub fn or_before<T>(&mut self, result: Result<T, ReconcileError>, before: Option<T>) -> Result<T, ReconcileError> {
        match (result, before) {
            (Err(error), Some(before)) if error.is_rejection() => self.or(Err(error), before),
            (result, _) => result,
        }
    }

    /// Returns the result, or `before` after any error that only concerns one step. The step must be safe to repeat if
    /// its failed write has taken effect after all.
    pub(crate) fn or_last<T>(
        &mut self,
        result: Result<T, ReconcileError>,
        before: Option<T>,
    ) -> Result<T, ReconcileError> {
        match before {
            Some(before) => self.or(result, before),
            None => result,
        }
    }

    pub fn into_result(self) -> Result<(), ReconcileError> {
        self.first.map_or(Ok(()), Err)
    }

    pub fn first(&self) -> Option<&ReconcileError> {
        self.first.as_ref()
    }
}

pub fn notice_of(error: &ReconcileError) -> Notice {
    match error {
        ReconcileError::IdentityLost { .. } => Cause::IdentityLost.with(error.chain()),
        ReconcileError::Kubernetes { name, .. }
        | ReconcileError::Timeout { name, .. }
        | ReconcileError::Foreign { name, .. }
        | ReconcileError::OtherCluster { name, .. } => Cause::Failing.with(error.chain()).about(name),
        _ => Cause::Failing.with(error.chain()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rejected(name: &str) -> ReconcileError {
        ReconcileError::Foreign {
            kind: "Service",
            namespace: "kafka".into(),
            name: name.into(),
            owner: "nobody".into(),
        }
    }

    fn timeout() -> ReconcileError {
        ReconcileError::Timeout {
            verb: "get",
            kind: "Service",
            namespace: "kafka".into(),
            name: "orders".into(),
        }
    }

    #[test]
    fn a_rejected_object_is_reported_and_the_reconciliation_continues() {
        let mut problems = Problems::default();
        assert_eq!(problems.or(Ok(1), 0).unwrap(), 1);
        assert!(problems.first().is_none());

        assert_eq!(problems.or(Err(rejected("a")), 0).unwrap(), 0);
        assert_eq!(problems.or(Err(rejected("b")), 0).unwrap(), 0);
        assert!(problems.first().unwrap().to_string().contains("kafka/a"));
    }

    #[test]
    fn after_a_timeout_only_a_step_that_is_safe_to_repeat_uses_its_last_result() {
        assert!(Problems::default().or_before(Err(timeout()), Some(0)).is_err());
        assert_eq!(Problems::default().or_last(Err(timeout()), Some(0)).unwrap(), 0);
        assert!(Problems::default().or_last::<i32>(Err(timeout()), None).is_err());
    }

    #[test]
    fn the_reconciliation_ends_after_lost_leadership_or_repeated_timeouts() {
        assert!(Problems::default().or(Err(ReconcileError::NotLeading), 0).is_err());

        let mut problems = Problems::default();
        assert!(problems.or(Err(timeout()), 0).is_ok());
        assert!(problems.or(Err(timeout()), 0).is_ok());
        assert!(problems.or(Err(timeout()), 0).is_err());
    }
}
