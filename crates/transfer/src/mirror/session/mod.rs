//! Copies from the other cluster. Each part is a task of its own, so that none waits for another:
//!
//! - `discovery` lists the topics and leaders of both clusters;
//! - `topics` creates the copies, and lets their settings follow;
//! - `starter` finds out where each partition continues;
//! - `reader` fetches from each broker of the source, and `writer` commits what has arrived;
//! - `supervisor` replaces those two if MirrorMaker copies;
//! - `groups` and `deletions` let positions of consumer groups and deletions of records follow;
//! - `audit` looks for records in the copies that the mirror didn't write.
//!
//! They only share the `State`. If the writer fails, a new session begins with what Kafka has stored.
//!
//! `translation`, `matching` and `deletion_point` decide for `groups` and `deletions`, without locks or requests.

mod audit;
mod deletion_point;
mod deletions;
mod discovery;
mod epochs;
mod fetched;
mod groups;
mod matching;
mod partition;
mod reader;
mod search;
mod starter;
mod state;
mod summary;
mod supervisor;
#[cfg(test)]
mod tests;
mod topics;
mod transaction;
mod translation;
mod writer;

use super::clients::Clients;
use super::report::Report;
pub use discovery::name_to_check;
use productionkafka_kafka_client::KafkaError;
use productionkafka_kafka_client::groups::coordinators::Transactional;
use state::SessionContext;
pub use state::{Drain, Terms};
use std::sync::Arc;
use std::time::Duration;
#[cfg(test)]
pub use summary::QUIET;
pub use summary::Summary;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

/// Time for the last transaction. Kubernetes gives a pod 30 seconds to end.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);

pub struct Session {
    shared: Arc<SessionContext>,
    writer: AbortOnDropHandle<Result<(), KafkaError>>,
    others: Vec<AbortOnDropHandle<()>>,
}

fn spawn<T: Send + 'static>(part: impl Future<Output = T> + Send + 'static) -> AbortOnDropHandle<T> {
    AbortOnDropHandle::new(tokio::spawn(part))
}

impl Session {
    /// `producer` is the only writer of the copies. `report`: what the last session has found.
    pub fn start(clients: Arc<Clients>, producer: Transactional, terms: Terms, report: &Report) -> Self {
        let shared = Arc::new(SessionContext::new(clients, terms, report));
        let context = || Arc::clone(&shared);

        let mut others = vec![
            spawn(discovery::watch_target(context())),
            spawn(discovery::watch_source(context())),
            spawn(topics::run(context())),
            spawn(starter::run(context())),
            spawn(reader::count_unread(context())),
            spawn(groups::run(context())),
            spawn(deletions::run(context())),
            spawn(audit::run(context())),
        ];

        let writer = if let Some(workers) = shared.clients.settings.mirror_maker.clone() {
            spawn(supervisor::run(context(), workers, producer))
        } else {
            others.push(spawn(reader::run(context())));
            spawn(writer::run(context(), producer))
        };

        Self { shared, writer, others }
    }

    pub fn terms(&self) -> &Terms {
        &self.shared.terms
    }

    pub fn set_drain(&self, drain: Option<Drain>) {
        if self.shared.state().set_drain(drain) {
            self.shared.wake.topics.notify_one();
            self.shared.wake.groups.notify_one();
            self.shared.wake.source.notify_one();
        }
    }

    pub fn summary(&self) -> Summary {
        summary::of(&self.shared.state())
    }

    /// Why the session has ended, if it has. It must be dropped then.
    pub async fn failure(&mut self) -> Option<String> {
        if !self.writer.is_finished() {
            return None;
        }

        match (&mut self.writer).await {
            Ok(Ok(())) => None,
            Ok(Err(error)) => Some(error.explain()),
            Err(error) => Some(error.to_string()),
        }
    }

    /// Commits the open transaction. Otherwise consumers that read uncommitted records would get its records twice.
    pub async fn stop(&mut self) {
        self.others.clear();
        self.shared.state().is_stopping = true;
        self.shared.wake.writer.notify_one();

        if let Ok(Ok(Err(error))) = timeout(STOP_TIMEOUT, &mut self.writer).await {
            tracing::warn!(error = error.explain(), "the last transaction wasn't committed");
        }
    }
}
