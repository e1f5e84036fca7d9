//! `group seek`: moves the offsets of a group. Without `--execute`, it only shows them.

use super::describe;
use crate::cli::cluster::offsets::{self, Place};
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::output;
use crate::cli::output::terminal::{plain, table};
use crate::overview::text::count;
use productionkafka_kafka_client::groups::group_descriptions::{GroupDescription, GroupOffsets, GroupType};
use productionkafka_kafka_client::{AclOperation, ErrorCode};
use serde::Serialize;
use std::collections::BTreeSet;
use std::process::ExitCode;

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("target").required(true)))]
#[command(
    override_usage = "kubectl productionkafka group seek [OPTIONS] <--to <PLACE>|--offset <OFFSET>> [NAME] <GROUP>"
)]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The consumer group or share group. If it doesn't exist, it is created. A single argument is the group.
    #[arg(required_unless_present = "name")]
    group: Option<String>,
    /// `start`, `end`, or the first record from a time on, such as 2026-12-01T09:00:00Z or 1796115600.
    #[arg(long, group = "target", value_name = "PLACE", value_parser = Place::parse_edge_or_time)]
    to: Option<Place>,
    /// This offset in each chosen partition.
    #[arg(long, group = "target", value_parser = clap::value_parser!(i64).range(0..))]
    offset: Option<i64>,
    /// By default, all topics that the group has offsets for.
    #[arg(long, alias = "topic", value_delimiter = ',')]
    topics: Vec<String>,
    /// By default, all partitions.
    #[arg(short, long, alias = "partition", value_delimiter = ',')]
    partitions: Vec<i32>,
    /// The type of a group that doesn't exist yet. By default, it becomes a consumer group.
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<NewGroup>,
    /// Change the offsets. The group must have no members.
    #[arg(long)]
    execute: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum NewGroup {
    Consumer,
    Share,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Move<'a> {
    topic: &'a str,
    partition: i32,
    prior_offset: Option<i64>,
    new_offset: i64,
}

pub async fn run(mut args: Args) -> CommandResult {
    let name = args.session.cluster.name.take_last_argument(args.group.take());
    let session = Session::open(&args.session).await?;
    let group = describe::read(&session, &name).await?;
    let kind = group_type(&name, group.as_ref(), args.kind)?;
    let prior = group.as_ref().map_or_default(|group| group.offsets.clone());
    let new = new_offsets(&session, &name, &args, &prior).await?;

    let has_members = group.as_ref().is_some_and(|group| group.has_members);
    if args.execute {
        if has_members {
            return Err(CommandError::Failed(format!(
                "group {name} has members: stop its consumers first"
            )));
        }
        commit(&session, &name, kind, &new).await?;
    }

    let moves = new.iter().map(|(id, offset)| Move {
        topic: &id.topic,
        partition: id.partition,
        prior_offset: prior.get(id).copied(),
        new_offset: *offset,
    });
    let moves: Vec<Move<'_>> = moves.collect();
    if args.session.cluster.output.is_json() {
        output::json(&serde_json::json!({"executed": args.execute, "items": moves}));
    } else {
        output::styled(as_text(&moves));
    }

    output::note(match (args.execute, has_members) {
        (true, _) => "the offsets are changed",
        (false, true) => "nothing was changed: stop the group's consumers, and add --execute",
        (false, false) => "nothing was changed: add --execute",
    });
    Ok(ExitCode::SUCCESS)
}

async fn new_offsets(
    session: &Session,
    group: &str,
    args: &Args,
    prior: &GroupOffsets,
) -> Result<GroupOffsets, CommandError> {
    let mut topics: BTreeSet<&String> = args.topics.iter().collect();
    if topics.is_empty() {
        topics.extend(prior.keys().map(|id| &id.topic));
    }
    if topics.is_empty() {
        return Err(CommandError::Failed(format!(
            "group {group} has no offsets: check its name, or add --topics"
        )));
    }

    let place = args.to.unwrap_or(Place::Offset(args.offset.unwrap_or_default()));
    let mut new = GroupOffsets::new();
    for topic in topics {
        let logs = session.logs(topic, &args.partitions).await?;
        new.extend(offsets::resolve(&session.kafka, &logs, place).await?);
    }
    Ok(new)
}

/// A group keeps its type until it is deleted, and consumers of the other type can't join it.
fn group_type(
    name: &str,
    group: Option<&GroupDescription>,
    given: Option<NewGroup>,
) -> Result<GroupType, CommandError> {
    let is_share_wanted = given.map(|given| given == NewGroup::Share);
    match (group, is_share_wanted) {
        (Some(group), Some(is_wanted)) if is_wanted != (group.kind == GroupType::Share) => Err(CommandError::Failed(
            format!("group {name} exists with another type: remove --type, or run `group delete` first"),
        )),
        (Some(group), _) => Ok(group.kind),
        (None, Some(true)) => Ok(GroupType::Share),
        (None, Some(false)) => Ok(GroupType::Classic),
        (None, None) => {
            output::note(format_args!(
                "warning: group {name} doesn't exist, so it becomes a consumer group, which share consumers can't join: for \
                 them, add --type share. `group delete` removes a group of the wrong type"
            ));
            Ok(GroupType::Classic)
        }
    }
}

async fn commit(session: &Session, name: &str, kind: GroupType, new: &GroupOffsets) -> Result<(), CommandError> {
    let Err(error) = session.kafka.set_group_offsets(name, kind, new.clone()).await else {
        return Ok(());
    };

    let topics: BTreeSet<&str> = new.keys().map(|id| id.topic.as_str()).collect();
    if topics.len() > 1 {
        output::note("the offsets of some topics may have changed: describe the group");
    }

    if error.code() == Some(ErrorCode::TOPIC_AUTHORIZATION_FAILED) {
        let topics = Vec::from_iter(topics).join(" or ");
        return Err(session.explain(error, Needs::on_topic(AclOperation::Read, &topics)));
    }
    Err(session.explain(error, Needs::on_group(AclOperation::Read, name)))
}

fn as_text(moves: &[Move<'_>]) -> String {
    let rows = moves.iter().map(|step| {
        let effect = match step.prior_offset.map(|prior| step.new_offset - prior) {
            None => "-".to_owned(),
            Some(0) => "none".to_owned(),
            Some(ahead @ 1..) => format!("skips {}", count(ahead, "offset")),
            Some(back) => format!("repeats {}", count(-back, "offset")),
        };
        [
            plain(step.topic),
            plain(step.partition),
            step.prior_offset.map_or_else(|| plain("-"), plain),
            plain(step.new_offset),
            plain(effect),
        ]
    });
    table(
        Some(["TOPIC", "PARTITION", "PRIOR-OFFSET", "NEW-OFFSET", "EFFECT"]),
        rows,
    )
}
