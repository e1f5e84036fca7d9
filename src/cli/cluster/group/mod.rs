//! `group` and `groups`: consumer groups and share groups. Names and flags are those of `rpk` and `kafkactl`.

mod delete;
mod describe;
pub mod lag;
pub mod list;
mod seek;

use crate::cli::error::CommandResult;

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Show the state and the members of a group, and its lag in each partition.
    Describe(describe::Args),
    /// Show how the offsets of a group would change, and change them with `--execute`.
    #[command(visible_alias = "reset")]
    Seek(seek::Args),
    /// Show what a group's deletion would remove, and delete the group with `--execute`.
    Delete(delete::Args),
}

pub async fn run(command: Command) -> CommandResult {
    match command {
        Command::Describe(args) => describe::run(args).await,
        Command::Seek(args) => seek::run(args).await,
        Command::Delete(args) => delete::run(args).await,
    }
}
