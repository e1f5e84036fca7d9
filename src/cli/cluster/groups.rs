//! `groups`: how far each consumer group is behind.

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandResult, exit_code};
use crate::cli::output;
use crate::cli::terminal::{Progress, known, plain, table};
use crate::kafka::log_client::LogRange;
use crate::kafka::{KafkaAdmin as _, KafkaClient, KafkaError, Positions, TopicPartition};
use crate::overview::text::number;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 the list is complete; 3 groups may be missing, or a lag is unknown; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Leave out the groups that have read everything.
    #[arg(long)]
    lagging: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Group {
    name: String,
    /// Records after its committed offsets. `None` if the end of a partition is unknown.
    lag: Option<i64>,
    partitions: usize,
    worst_partition: Option<String>,
    worst_lag: Option<i64>,
    /// Partitions whose log doesn't have the committed offset, so that `auto.offset.reset` applies.
    out_of_range: Vec<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("asking Kafka");
    let mut gaps = Vec::new();
    let mut all = read(&SelectedCluster::open(&args.cluster).await?.kafka().await?, &mut gaps).await?;
    drop(progress);

    if args.lagging {
        all.retain(|group| group.lag != Some(0));
    }
    all.sort_by_key(|group| group.lag.map(std::cmp::Reverse));

    if args.cluster.output.is_json() {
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
                plain(group.partitions),
                plain(worst(group).as_deref().unwrap_or("-")),
            ]
        });
        output::styled(table(Some(["GROUP", "LAG", "PARTITIONS", "WORST PARTITION"]), rows));
    }

    for group in &all {
        if let Some(partition) = group.out_of_range.first() {
            output::note(plain(format_args!(
                "group {}: its offset in {partition} is out of range, so auto.offset.reset applies",
                group.name
            )));
        }
    }
    gaps.iter().map(plain).for_each(output::note);

    let is_incomplete = !gaps.is_empty() || all.iter().any(|group| group.lag.is_none());
    Ok(exit_code(is_incomplete))
}

async fn read(kafka: &KafkaClient, gaps: &mut Vec<String>) -> Result<Vec<Group>, KafkaError> {
    let mut leaders = BTreeMap::<i32, Vec<TopicPartition>>::new();
    let mut coordinators = BTreeSet::new();
    for partition in kafka.partitions().await?.partitions {
        // The coordinator of a group is the leader of its partition of this topic.
        if partition.topic == "__consumer_offsets" {
            coordinators.insert(partition.leader);
        }
        if let Some(leader) = partition.leader {
            leaders
                .entry(leader)
                .or_default()
                .push(TopicPartition::new(partition.topic, partition.partition));
        }
    }
    if coordinators.contains(&None) {
        gaps.push("groups may be missing: a partition of __consumer_offsets has no leader".into());
    }

    let lists = coordinators
        .into_iter()
        .flatten()
        .map(async |broker| (broker, kafka.list_groups(broker).await));
    let mut names = Vec::new();
    for (broker, listed) in futures::future::join_all(lists).await {
        match listed {
            Ok(groups) => names.extend(
                groups
                    .into_iter()
                    .filter(|group| !group.is_share)
                    .map(|group| group.name),
            ),
            Err(error) => gaps.push(format!("the groups of broker {broker} are missing: {error}")),
        }
    }

    let positions = kafka.positions_of(&names, false).await;
    let ranges = kafka.log_ranges(&leaders).await.into_iter();
    let ranges = ranges.filter_map(|(id, range)| Some((id, range.ok()?))).collect();

    let mut groups = Vec::new();
    for (name, positions) in positions {
        match positions {
            Ok(positions) => groups.push(group(name, &positions, &ranges)),
            Err(error) => gaps.push(format!("group {name} is missing: {error}")),
        }
    }
    Ok(groups)
}

fn group(name: String, positions: &Positions, ranges: &BTreeMap<TopicPartition, LogRange>) -> Group {
    let out_of_range = positions.iter().filter(|(id, position)| {
        ranges
            .get(id)
            .is_some_and(|range| !(range.start..=range.end).contains(&position.next.offset))
    });
    let lags = positions
        .iter()
        .map(|(id, position)| Some((ranges.get(id)?.end.saturating_sub(position.next.offset).max(0), id)));
    let worst = lags.clone().flatten().max().filter(|(lag, _)| *lag > 0);

    Group {
        name,
        lag: lags.map(|known| Some(known?.0)).sum(),
        partitions: positions.len(),
        out_of_range: out_of_range.map(|(id, _)| id.to_string()).collect(),
        worst_partition: worst.map(|(_, id)| id.to_string()),
        worst_lag: worst.map(|(lag, _)| lag),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_that_the_log_does_not_have_is_named() {
        let id = TopicPartition::new("a", 0);
        let ranges = [(id.clone(), LogRange { start: 900, end: 1000 })].into();
        for (offset, expected) in [(10, 1), (900, 0), (1000, 0), (1001, 1)] {
            let position = crate::kafka::CommittedOffset {
                next: crate::kafka::LogPosition::at(offset),
                note: String::new(),
            };
            let group = group("g".into(), &[(id.clone(), position)].into(), &ranges);
            assert_eq!(group.out_of_range.len(), expected, "{offset}");
        }
    }
}
