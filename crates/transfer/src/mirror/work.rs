//! What the mirror does in the background, depending on its role.

use super::clients::Clients;
use super::divergence::Divergence;
use super::report::problems::Problem;
use super::session::{Session, Summary};
use super::{overrides, position};
use productionkafka_kafka_client::KafkaError;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// Time between two rounds while nothing is copied.
const ROUND_INTERVAL: Duration = Duration::from_secs(3);

pub enum Work {
    None,
    Copying(Session),
    Idle(Idle),
}

/// Why nothing is copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Applications write here.
    Primary,
    /// The cluster of this peer has taken over.
    Replaced(String),
    Waiting,
}

/// Keeps the mirror's positions from expiring. Both clusters need them when copying continues.
pub struct Idle {
    pub reason: Reason,
    summary: watch::Receiver<Summary>,
    _task: AbortOnDropHandle<()>,
}

impl Work {
    pub fn summary(&self) -> Summary {
        match self {
            Self::None => Summary::default(),
            Self::Copying(session) => session.summary(),
            Self::Idle(idle) => idle.summary.borrow().clone(),
        }
    }

    /// Lets an open transaction end first.
    pub async fn stop(&mut self) {
        if let Self::Copying(session) = self {
            session.stop().await;
        }
        *self = Self::None;
    }
}

impl Idle {
    pub fn start(clients: Arc<Clients>, reason: Reason) -> Self {
        let (sender, summary) = watch::channel(Summary::default());
        let mut rounds = Rounds {
            clients,
            reason: reason.clone(),
            renewed_at: None,
            is_restored: false,
            divergence: Divergence::default(),
        };

        let task = tokio::spawn(async move {
            loop {
                sender.send_replace(rounds.run_round().await);
                sleep(ROUND_INTERVAL).await;
            }
        });

        Self {
            reason,
            summary,
            _task: AbortOnDropHandle::new(task),
        }
    }
}

struct Rounds {
    clients: Arc<Clients>,
    reason: Reason,
    renewed_at: Option<Instant>,
    /// The copies have the settings of their originals again.
    is_restored: bool,
    divergence: Divergence,
}

impl Rounds {
    async fn run_round(&mut self) -> Summary {
        let mut summary = Summary::default();
        if let Err(error) = self.renew_if_due().await {
            summary.problems.push(position::not_renewed(&error));
        }

        match &self.reason {
            Reason::Primary if !self.is_restored => match overrides::restore(&self.clients).await {
                Ok(()) => self.is_restored = true,
                Err(error) => {
                    let what = "some topics still have settings that they only needed as copies";
                    summary.problems.push(Problem::failed("settings", what, &error));
                }
            },
            Reason::Replaced(peer) => match self.divergence.check(&self.clients, peer).await {
                Ok(check) => {
                    summary.is_diverged = check.is_diverged;
                    summary.problems.extend(check.problems);
                }
                Err(error) => {
                    let what = "the records of the two clusters can't be compared";
                    summary.problems.push(Problem::failed("divergence", what, &error));
                }
            },
            Reason::Primary | Reason::Waiting => {}
        }

        summary.is_checked = self.reason != Reason::Waiting;
        summary
    }

    async fn renew_if_due(&mut self) -> Result<(), KafkaError> {
        let Clients { settings, target, .. } = &*self.clients;
        if self
            .renewed_at
            .is_some_and(|renewed_at| renewed_at.elapsed() < settings.renewal())
        {
            return Ok(());
        }

        position::renew(target, &settings.own_name()).await?;
        position::renew(target, &overrides::group(settings)).await?;
        self.renewed_at = Some(Instant::now());
        Ok(())
    }
}
