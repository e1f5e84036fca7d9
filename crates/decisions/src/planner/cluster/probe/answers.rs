//! The second witness for a listener that the probe can't connect to: the broker's own count of its answers there.

use jiff::{SignedDuration, Timestamp};

/// An application may send nothing for a while.
const SILENCE: SignedDuration = SignedDuration::from_secs(30);

/// What the broker has reported since the check began to fail.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Answers {
    last: Option<Reading>,
    /// When the broker had last answered somebody else.
    to_others_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Reading {
    pub at: Timestamp,
    /// Since the broker has started.
    pub answers: u64,
    /// Each attempt of the probe may get one answer on a connection that is still open.
    pub own_attempts: u32,
}

impl Answers {
    pub fn record(&mut self, reading: Reading) {
        let Some(last) = self.last.replace(reading) else { return };

        let own = reading.own_attempts.saturating_sub(last.own_attempts);
        if reading.answers.saturating_sub(last.answers) > u64::from(own) {
            self.to_others_at = Some(reading.at);
        }
    }

    pub fn reach_others(&self, now: Timestamp) -> bool {
        self.to_others_at.is_some_and(|at| now.duration_since(at) < SILENCE)
    }
}
