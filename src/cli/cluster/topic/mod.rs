//! `topic` and `topics`. Names and flags are those of `rpk` and `kafkactl`.

mod consume;
mod describe;
mod empty;
mod leaders;
pub mod list;
mod produce;
mod request_size;
mod users;

use crate::cli::error::CommandResult;

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Show the partitions of a topic with their offsets, and its settings.
    Describe(describe::Args),
    /// Print committed records. No group is joined, and no offset is committed.
    Consume(consume::Args),
    /// Write each line of standard input as a record.
    Produce(produce::Args),
    /// Delete the records of a topic, and keep the topic. Without `--execute`, only show what would go.
    Empty(empty::Args),
}

pub async fn run(command: Command) -> CommandResult {
    match command {
        Command::Describe(args) => Box::pin(describe::run(args)).await,
        Command::Consume(args) => consume::run(args).await,
        Command::Empty(args) => empty::run(args).await,
        Command::Produce(args) => produce::run(args).await,
    }
}
