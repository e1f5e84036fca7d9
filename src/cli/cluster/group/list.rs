//! `groups`: how far each consumer group is behind.

use super::lag::{self, MeasuredGroup, Times};
use crate::cli::cluster::session::{Session, SessionArgs};
use crate::cli::error::{CommandResult, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::{Progress, known, plain, table};
use crate::overview::text::number;
use productionkafka_kafka_client::groups::group_descriptions::GroupType;
use productionkafka_kafka_client::groups::lag::PartitionLag;
use serde::Serialize;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 the list is complete; 3 groups may be missing, or a lag is unknown; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// Leave out the groups that have read everything.
    #[arg(long)]
    lagging: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Group {
    name: String,
    #[serde(rename = "type")]
    kind: GroupType,
    state: String,
    members: Option<usize>,
    /// Records after its committed offsets that Kafka still has. `None` if a partition has none, or its end is unknown.
    lag: Option<i64>,
    #[serde(flatten)]
    times: Times,
    partitions: usize,
    worst_partition: Option<String>,
    worst_lag: Option<i64>,
    /// Partitions whose log doesn't have the committed offset, so that `auto.offset.reset` applies.
    out_of_range: Vec<String>,
    /// Partitions in which its next record is the first one of an open transaction.
    waits_for_transaction: Vec<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("asking Kafka");
    let mut gaps = Vec::new();
    let session = Session::open(&args.session).await?;
    let groups = lag::describe_all(&session.kafka, &mut gaps).await?;
    let mut measured = lag::measure(&session.kafka, groups).await?;
    drop(progress);

    if args.lagging {
        measured.retain(|group| group.lag.total() != Some(0) || group.lag.deleted > 0);
    }
    measured.sort_by_key(|group| group.lag.total().map(std::cmp::Reverse));
    let all: Vec<Group> = measured.iter().map(group_summary).collect();

    if args.session.cluster.output.is_json() {
        output::json(&serde_json::json!({"items": all}));
    } else {
        let worst = |group: &Group| {
            Some(format!(
                "{} ({})",
                group.worst_partition.as_ref()?,
                number(group.worst_lag?)
            ))
        };
        let rows = all.iter().map(|group| {
            [
                plain(&group.name),
                known(group.lag.map(number)),
                group.times.age(),
                group.times.time_left(),
                plain(group.partitions),
                plain(group.kind),
                plain(&group.state),
                known(group.members),
                plain(worst(group).as_deref().unwrap_or("-")),
            ]
        });
        output::styled(table(
            Some([
                "GROUP",
                "LAG",
                "AGE",
                "TIME-LEFT",
                "PARTITIONS",
                "TYPE",
                "STATE",
                "MEMBERS",
                "WORST PARTITION",
            ]),
            rows,
        ));
    }

    for group in &measured {
        group.print_notes();
        if let Some(partition) = group.waiting_for_transactions().next() {
            output::note(plain(format_args!(
                "group {}: it waits for an open transaction in {}, which `group describe` names",
                group.group.name, partition.id
            )));
        }
    }
    gaps.iter().map(plain).for_each(output::note);

    let is_incomplete = !gaps.is_empty() || all.iter().any(|group| group.lag.is_none());
    Ok(exit_code(is_incomplete))
}

fn group_summary(measured: &MeasuredGroup) -> Group {
    let group = &measured.group;
    let name = |partition: &PartitionLag| partition.id.to_string();
    let lags = measured
        .partitions
        .iter()
        .filter_map(|partition| Some((partition.records().ok()?, &partition.id)));
    let worst = lags.max().filter(|(lag, _)| *lag > 0);

    Group {
        name: group.name.clone(),
        kind: group.kind,
        state: group.state.clone(),
        members: group.members.as_ref().map(Vec::len).ok(),
        lag: measured.lag.total(),
        times: Times::of(&measured.lag, measured.at),
        partitions: measured.partitions.len(),
        out_of_range: measured.out_of_range().map(name).collect(),
        waits_for_transaction: measured.waiting_for_transactions().map(name).collect(),
        worst_partition: worst.map(|(_, id)| id.to_string()),
        worst_lag: worst.map(|(lag, _)| lag),
    }
}
