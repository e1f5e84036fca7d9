//! Remembers the nodes that haven't answered a new connection. Calls to one such node fail at once for a while, because a
//! caller that has several questions would otherwise wait for the whole deadline of each.

use crate::errors::KafkaError;
use crate::mutex::lock;
use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::Instant;

pub(crate) struct SilentNodes {
    /// A connection that fails sooner was refused, which costs the caller no time.
    dial_timeout: Duration,
    pause: Duration,
    /// By address.
    failures: Mutex<HashMap<String, (Instant, KafkaError)>>,
}

impl SilentNodes {
    pub(crate) fn new(dial_timeout: Duration, pause: Duration) -> Self {
        Self {
            dial_timeout,
            pause,
            failures: Mutex::default(),
        }
    }

    /// `error` is `None` if the connection is open.
    pub(crate) fn note_connection(&self, address: &str, began: Instant, error: Option<&KafkaError>) {
        let mut failures = lock(&self.failures);
        failures.retain(|other, (at, _)| other != address && at.elapsed() < self.pause);

        if let Some(error) = error.filter(|_| began.elapsed() >= self.dial_timeout) {
            failures.insert(address.to_owned(), (Instant::now(), error.clone()));
        }
    }

    pub(crate) fn recent_failure(&self, address: &str) -> Option<KafkaError> {
        let failures = lock(&self.failures);
        let (at, error) = failures.get(address)?;
        (at.elapsed() < self.pause).then(|| error.clone())
    }
}
