//! The pauses of a watch that fails. kube's own back-off takes the beginning of each list for a success, so it would
//! repeat a failing list every second.

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use std::time::Duration;
use tokio::time::Instant;

/// Jitter adds up to the same time again.
const MAX_PAUSE: Duration = Duration::from_secs(20);
/// A watch without an error for this long has worked, even if it had nothing to report.
const RECOVERED_AFTER: Duration = Duration::from_mins(10);

#[derive(Default)]
pub struct WatchBackoff(Option<Interruption>);

struct Interruption {
    pauses: ExponentialBackoff,
    last_error: Instant,
}

impl WatchBackoff {
    /// A list is complete, or a change has arrived.
    pub fn reset(&mut self) {
        self.0 = None;
    }

    /// Whether the next error continues an interruption.
    pub fn is_interrupted(&self) -> bool {
        self.0
            .as_ref()
            .is_some_and(|interruption| interruption.last_error.elapsed() < RECOVERED_AFTER)
    }

    /// Waits after an error.
    pub async fn wait(&mut self) {
        let is_interrupted = self.is_interrupted();
        let mut pauses = match self.0.take() {
            Some(interruption) if is_interrupted => interruption.pauses,
            _ => ExponentialBuilder::new()
                .with_min_delay(Duration::from_millis(500))
                .with_max_delay(MAX_PAUSE)
                .with_jitter()
                .without_max_times()
                .build(),
        };

        let pause = pauses.next().unwrap_or(MAX_PAUSE);
        self.0 = Some(Interruption {
            pauses,
            last_error: Instant::now(),
        });
        tokio::time::sleep(pause).await;
    }
}
