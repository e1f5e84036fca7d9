//! The result of a reconciliation, and the wait before the next one.

use productionkafka_decisions::model::time::backoff::backoff;
use productionkafka_runtime::metrics::Outcome;
use std::time::Duration;

/// Longest wait between reconciliations that fail.
pub const LONGEST_RETRY: Duration = Duration::from_mins(1);

/// Wait before the next reconciliation while something isn't in place.
pub const RECHECK_INTERVAL: Duration = Duration::from_secs(3);
/// The same while a request is being carried out.
pub const PENDING_REQUEST_INTERVAL: Duration = Duration::from_secs(1);

/// How a reconciliation ended, and when the next one starts if no event triggers it earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Requeue {
    pub outcome: Outcome,
    pub again: Duration,
}

impl Requeue {
    /// Everything is in place.
    pub const fn after(again: Duration) -> Self {
        Self {
            outcome: Outcome::Completed,
            again,
        }
    }

    pub fn sooner(&mut self, after: Duration) {
        self.again = self.again.min(after);
    }

    /// Notes that something isn't in place yet, and reconciles again after this time at the latest.
    pub fn wait(&mut self, after: Duration) {
        self.outcome = Outcome::Waiting;
        self.sooner(after);
    }
}

/// The wait after a failure. It doubles with each failure in a row, up to [`LONGEST_RETRY`].
pub fn retry(first: Duration, failures: u32) -> Duration {
    backoff(first, failures, LONGEST_RETRY)
}
