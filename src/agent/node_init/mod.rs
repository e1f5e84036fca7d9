//! `node-init`: prepares a Kafka pod before Kafka starts.
//!
//! `prepare` copies this binary into a volume that the Kafka container mounts. `format` checks every log directory,
//! formats the empty ones with the image's own `StorageTool`, and rejects a disk that belongs to another cluster or
//! node. It passes no directory ids except those of the initial voters. A controller that lost its disk never becomes a
//! voter this way (see `format_decision`). `configure` runs in the Kafka container before each start of Kafka.

mod disks;
mod start_check;
mod tiered_storage;

use args::{ConfigureArgs, FormatArgs, PrepareArgs, TrimArgs, TrustArgs};
use clap::Subcommand;
pub use error::NodeInitError;

pub(crate) mod args;
mod checkpoint;
mod config_files;
mod configure;
mod dns;
mod error;
mod first_start;
mod kernel_limits;
mod node_address;
mod own_vote;
mod prepare;
mod properties;
mod segments;
#[cfg(test)]
mod tests;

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
    /// Write a trust store for a Connect worker, with the CAs of the image and more.
    Trust(TrustArgs),
}

/// Runs one step. If `format` fails, the error is also written to the termination log.
pub async fn run(args: Args) -> Result<(), NodeInitError> {
    match args.command {
        Command::Prepare(args) => prepare::run(&args),
        Command::Trim(args) => disks::trim::run(&args),
        Command::Trust(args) => tiered_storage::trust_store::write_all(&args.cas, &args.to).await,
        Command::Format(args) => disks::format::run(&args).await,
        Command::Configure(args) => {
            configure::run(&args).await?;
            start_check::start::prepare(&args).await
        }
    }
}
