//! Turns SIGTERM and SIGINT into a request for a graceful shutdown.
//!
//! Nothing here ends the process: each task that has a clone of the token finishes its current step and returns.

#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// A token that is cancelled by the first SIGTERM (kubelet) or SIGINT (terminal). Must be called inside a tokio runtime.
pub fn on_signals() -> std::io::Result<CancellationToken> {
    #[cfg(unix)]
    let mut terminate = signal(SignalKind::terminate())?;
    #[cfg(unix)]
    let mut interrupt = signal(SignalKind::interrupt())?;
    #[cfg(windows)]
    let mut terminate = tokio::signal::windows::ctrl_close()?;
    #[cfg(windows)]
    let mut interrupt = tokio::signal::windows::ctrl_c()?;

    // The guard also cancels if the task crashes, which would otherwise leave a process that never stops.
    let token = CancellationToken::new();
    let cancel_on_drop = token.clone().drop_guard();
    tokio::spawn(async move {
        let name = tokio::select! {
            _ = terminate.recv() => "SIGTERM",
            _ = interrupt.recv() => "SIGINT",
        };
        tracing::info!(signal = name, "stopping");
        drop(cancel_on_drop);
    });
    Ok(token)
}
