//! `node-init`: prepares a Kafka pod before Kafka starts.
//!
//! `prepare` copies this binary into a volume that the Kafka container mounts. `format` checks every log directory,
//! formats the empty ones with the image's own `StorageTool`, and rejects a disk that belongs to another cluster or
//! node. It passes no directory ids except those of the initial voters. A controller that lost its disk never becomes a
//! voter this way (see `format_decision`). `configure` runs in the Kafka container before each start of Kafka.

use args::{ConfigureArgs, FormatArgs, PrepareArgs, TrimArgs};
use clap::Subcommand;
pub use error::NodeInitError;

pub(crate) mod args;
mod checkpoint;
mod config_files;
mod configure;
mod dns;
mod error;
mod first_start;
mod format;
mod format_decision;
mod kernel_limits;
mod log_copy;
mod log_directories;
mod log_exchange;
mod node_address;
mod own_vote;
mod prepare;
mod properties;
mod replica_check;
mod segments;
mod start;
mod start_messages;
mod storage_plugin;
mod storage_tool;
mod stored_logs;
#[cfg(test)]
mod tests;
mod trim;
mod trust_store;

#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Clone, Debug, Subcommand)]
enum Command {
    /// Copy this binary (and the JMX exporter, if the image has it) into a volume that the Kafka container mounts.
    Prepare(PrepareArgs),
    /// Check the log directories of this node and format the empty ones.
    Format(Box<FormatArgs>),
    /// Write the configuration that Kafka starts with, if its files are those that the pod was created for.
    Configure(ConfigureArgs),
    /// Delete the oldest segments of one topic from the full volumes of this broker.
    Trim(TrimArgs),
}

/// Runs one step. If `format` fails, the error is also written to the termination log.
pub async fn run(args: Args) -> Result<(), NodeInitError> {
    match args.command {
        Command::Prepare(args) => prepare::run(&args),
        Command::Trim(args) => trim::run(&args),
        Command::Format(args) => format::run(&args).await,
        Command::Configure(args) => {
            configure::run(&args).await?;
            start::prepare(&args).await
        }
    }
}
