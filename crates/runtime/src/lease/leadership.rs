//! Holds the Lease: renews it until the process stops or the Lease is lost.

use super::config::LeaseError;
use super::election::{Attempt, LeaderElection};
use crate::telemetry::with_causes;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

/// How leadership ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Another process leads, or renewal failed for too long. This process must exit without another write.
    Lost,
    /// Released on request.
    Released,
}

/// Shows whether this process still leads. Everything that does something disruptive checks a clone of it first.
#[derive(Clone, Debug)]
pub struct Fence(watch::Receiver<Option<Instant>>);

impl Fence {
    /// For a process that never leads, and so never writes.
    pub fn never() -> Self {
        Self(watch::channel(None).1)
    }

    /// False once leadership was lost or released, and from `margin` before another candidate could take over. That
    /// time counts from the start of the last successful renewal, on the local monotonic clock.
    pub fn is_valid(&self) -> bool {
        self.0.borrow().is_some_and(|until| Instant::now() < until)
    }
}

/// The held Lease. It expires unless [`Leadership::hold`] is awaited.
#[derive(Debug)]
pub struct Leadership {
    election: LeaderElection,
    valid_until: watch::Sender<Option<Instant>>,
    renewed: Instant,
}

impl LeaderElection {
    /// Waits until this process leads. API server errors are logged and retried; only a shutdown request ends the wait
    /// without leadership.
    pub async fn acquire(mut self, shutdown: &CancellationToken) -> Result<Leadership, LeaseError> {
        loop {
            let attempt = async {
                timeout(self.config().renew_deadline, self.attempt())
                    .await
                    .unwrap_or_else(|_| Err(self.timed_out("acquire")))
            };
            let result = tokio::select! {
                biased;
                () = shutdown.cancelled() => return Err(LeaseError::ShuttingDown),
                result = attempt => result,
            };

            let mut pause = self.config().retry_period;
            match result {
                Ok(Attempt::Leading { sent }) => {
                    tracing::info!(identity = self.config().identity, "leading");
                    self.announce().await;
                    return Ok(Leadership::new(self, sent));
                }
                Ok(Attempt::Held { by, left }) => {
                    tracing::debug!(holder = by, "waiting for the leader lease");
                    pause = pause.min(left);
                }
                Ok(Attempt::Beaten) => {}
                Err(error) => {
                    tracing::warn!(error = with_causes(&error), "cannot acquire the leader lease");
                }
            }

            tokio::select! {
                () = shutdown.cancelled() => return Err(LeaseError::ShuttingDown),
                () = sleep(pause) => {}
            }
        }
    }
}

impl Leadership {
    /// `renewed`: when the successful write was sent, not when it was answered.
    pub(super) fn new(election: LeaderElection, renewed: Instant) -> Self {
        let (valid_until, _) = watch::channel(Some(renewed + validity(&election)));
        Self {
            election,
            valid_until,
            renewed,
        }
    }

    pub fn fence(&self) -> Fence {
        Fence(self.valid_until.subscribe())
    }

    /// Renews the Lease until `drained` resolves, then releases it. `drained` must resolve only when nothing in this
    /// process writes any more, because the next leader starts at once.
    pub async fn hold(mut self, drained: impl Future<Output = ()> + Send) -> Outcome {
        tokio::pin!(drained);
        let retry_period = self.election.config().retry_period;

        loop {
            let renewal = async {
                sleep(retry_period).await;
                let leads = self.renew().await;
                if leads {
                    self.election.announce().await;
                }
                leads
            };
            let leads = tokio::select! {
                biased;
                () = &mut drained => break,
                leads = renewal => leads,
            };

            if !leads {
                self.valid_until.send_replace(None);
                return Outcome::Lost;
            }
        }

        // The fence closes before the Lease is released, because the next leader starts at once.
        self.valid_until.send_replace(None);
        self.election.release().await;
        Outcome::Released
    }

    /// Renews the Lease once. Returns false if it's lost.
    async fn renew(&mut self) -> bool {
        let deadline = self.renewed + self.election.config().renew_deadline;
        match timeout_at(deadline, self.election.attempt()).await {
            Ok(Ok(Attempt::Leading { sent })) => {
                self.renewed = sent;
                self.valid_until.send_replace(Some(sent + validity(&self.election)));
                return true;
            }
            Ok(Ok(Attempt::Held { by, .. })) => {
                tracing::error!(holder = by, "another process holds the leader lease");
                return false;
            }
            Ok(Ok(Attempt::Beaten)) => tracing::warn!("the leader lease changed while it was renewed"),
            Ok(Err(error)) => tracing::warn!(error = with_causes(&error), "cannot renew the leader lease"),
            Err(_) => tracing::warn!("the leader lease could not be renewed in time"),
        }
        Instant::now() < deadline
    }
}

fn validity(election: &LeaderElection) -> Duration {
    let config = election.config();
    config.lease_duration.saturating_sub(config.margin)
}
