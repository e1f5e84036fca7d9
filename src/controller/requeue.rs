//! The result of a reconciliation, and the wait before the next one.

use crate::model::backoff::backoff;
use crate::runtime::metrics::Outcome;
use std::time::Duration;

/// Longest wait between reconciliations that fail.
pub const LONGEST_RETRY: Duration = Duration::from_mins(1);

/// How a reconciliation ended, and when the next one starts if no event triggers it earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Requeue {
    pub outcome: Outcome,
    pub again: Duration,
}

/// The wait after a failure. It doubles with each failure in a row, up to [`LONGEST_RETRY`].
pub fn retry(first: Duration, failures: u32) -> Duration {
    backoff(first, failures, LONGEST_RETRY)
}
