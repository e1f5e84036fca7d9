//! The process in the pods of a `KafkaBackup` or a `KafkaRestore`.

use productionkafka_runtime::shutdown;
use productionkafka_runtime::telemetry::{self, LogFormat, print_error};
use productionkafka_transfer::backup::settings::{Settings, Task};
use productionkafka_transfer::backup::{restore, save};
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

/// Time between two checks of the file with the settings.
const SETTINGS_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub struct Args {
    /// File with the settings that the operator has written.
    #[arg(long, value_name = "FILE")]
    settings: PathBuf,
    /// Directory with the client certificate for Kafka.
    #[arg(long, value_name = "DIR")]
    tls: PathBuf,
    /// Directory with the keys for the bucket.
    #[arg(long, value_name = "DIR")]
    secret: PathBuf,
    /// Name of the pod. It ends with its number.
    #[arg(long, env = "HOSTNAME")]
    pod: String,
    /// Format of the log.
    #[arg(long, env = "LOG_FORMAT", default_value = "text")]
    log_format: LogFormat,
    /// What is logged, for example `info` or `productionkafka=debug`.
    #[arg(long, env = "LOG", default_value = "info")]
    log: String,
}

/// Runs until the pod is stopped. The work can end at any point.
pub async fn run(args: Args) -> ExitCode {
    let Err(error) = Box::pin(work(args)).await else {
        return ExitCode::SUCCESS;
    };
    print_error(error.as_ref());
    ExitCode::FAILURE
}

async fn work(args: Args) -> Result<(), Box<dyn Error>> {
    telemetry::install(args.log_format, &args.log)?;
    let shutdown = shutdown::on_signals()?;

    let mut settings = Settings::read(&args.settings)?;
    let pod_ordinal = args.pod.rsplit('-').next().unwrap_or_default().parse()?;

    loop {
        let task = async {
            match &settings.task {
                Task::Backup(schedule) => save::run(&settings, *schedule, pod_ordinal, &args.tls, &args.secret).await,
                Task::Restore(request) => restore::run(&settings, request, &args.tls, &args.secret).await,
            }
        };
        settings = tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            Err(error) = task => return Err(error.into()),
            updated = next_settings(&args.settings, &settings) => updated,
        };
    }
}

/// New settings normally come with a new pod. But Kubernetes may reject that, and this one must not go on deleting by a
/// retention that was raised.
async fn next_settings(file: &Path, current: &Settings) -> Settings {
    loop {
        tokio::time::sleep(SETTINGS_INTERVAL).await;

        match Settings::read(file).map(|later| current.updated(later)) {
            Ok(Some(updated)) => return updated,
            Ok(None) => {}
            Err(error) => tracing::warn!("can't read {}: {error}", file.display()),
        }
    }
}
