//! Waits for a step of the switch to take effect.

use crate::cli::error::CommandError;
use std::time::{Duration, Instant};

/// Strimzi finishes a running reconciliation before it pauses, and Kafka aborts an idle transaction after a minute.
const WAIT_TIMEOUT: Duration = Duration::from_mins(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A longer wait is reported, and polls less often.
const LONG_WAIT: Duration = Duration::from_secs(15);

/// Repeats `obstacle` until it names none.
pub async fn wait(mut obstacle: impl AsyncFnMut() -> Result<Option<String>, CommandError>) -> Result<(), CommandError> {
    let begun = Instant::now();
    let mut reported = None;

    while let Some(why) = obstacle().await? {
        if begun.elapsed() > WAIT_TIMEOUT {
            return Err(CommandError::Failed(format!(
                "not done after {} s: {why}",
                WAIT_TIMEOUT.as_secs()
            )));
        }
        if begun.elapsed() > LONG_WAIT && reported.as_ref() != Some(&why) {
            crate::cli::output::note(format_args!("waiting: {why}"));
            reported = Some(why);
        }
        crate::cli::output::activity::begin();
        tokio::time::sleep(POLL_INTERVAL * if reported.is_some() { 10 } else { 1 }).await;
    }
    Ok(())
}
