//! The process in the pod of a `KafkaMirror`.

use productionkafka_runtime::shutdown;
use productionkafka_runtime::telemetry::{self, LogFormat};
use productionkafka_transfer::mirror::settings::Settings;
use std::io;
use std::path::PathBuf;
use thiserror::Error;

/// Copy topics from another cluster.
#[derive(Debug, Clone, clap::Args)]
pub struct Args {
    /// File with the settings that the operator has written.
    #[arg(long, value_name = "FILE")]
    pub settings: PathBuf,
    /// Directory with the client certificate for the cluster that gets the copies.
    #[arg(long, value_name = "DIR")]
    pub tls: PathBuf,
    /// Directory with the credentials for the other cluster.
    #[arg(long, value_name = "DIR")]
    pub source: PathBuf,
    /// Format of the log.
    #[arg(long, env = "LOG_FORMAT", default_value = "text")]
    pub log_format: LogFormat,
    /// What is logged, for example `info` or `productionkafka=debug`.
    #[arg(long, env = "LOG", default_value = "info")]
    pub log: String,
}

#[derive(Debug, Error)]
pub enum CopyError {
    #[error(transparent)]
    Telemetry(#[from] telemetry::TelemetryError),
    #[error("listen for signals")]
    Signals(#[source] io::Error),
    #[error("read {}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("{} isn't as the operator writes it", path.display())]
    Settings { path: PathBuf, source: serde_json::Error },
    #[error(transparent)]
    Mirror(#[from] productionkafka_transfer::mirror::RunError),
}

/// Runs until the pod is stopped.
pub async fn run(args: Args) -> Result<(), CopyError> {
    telemetry::install(args.log_format, &args.log)?;
    let shutdown = shutdown::on_signals().map_err(CopyError::Signals)?;

    let path = args.settings;
    let text = tokio::fs::read_to_string(&path)
        .await
        .map_err(|source| CopyError::Read {
            path: path.clone(),
            source,
        })?;
    let settings: Settings = serde_json::from_str(&text).map_err(|source| CopyError::Settings { path, source })?;

    productionkafka_transfer::mirror::run(settings, &args.tls, &args.source, &shutdown).await?;
    Ok(())
}
