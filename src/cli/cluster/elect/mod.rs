//! `elect`: shows what each replica of the offline partitions has, and makes the one with the most records the leader.

mod waiting;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::{Progress, plain, table};
use productionkafka_decisions::planner::unclean_election::{Election, ElectionInput};
use productionkafka_kafka_client::{KafkaAdmin as _, KafkaClient, PartitionState};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use waiting::{BrokerWait, WaitingBroker};

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 elected, or without --yes possible; 3 a partition stays offline; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Only partitions of this topic.
    #[arg(long)]
    topic: Option<String>,
    /// Abandon the records that only these stopped brokers have. Brokers that wait only for them then start.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    without: Vec<i32>,
    /// Elect. Without it, the command changes nothing.
    #[arg(long)]
    yes: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct OfflinePartition {
    partition: String,
    last_leader: Option<i32>,
    /// By broker. `None` if it is unknown.
    end_offsets: BTreeMap<i32, Option<i64>>,
    /// The leader epoch of the last batch, by broker. `None` if it is unknown, or if the log is empty.
    epochs: BTreeMap<i32, Option<i32>>,
    #[serde(flatten)]
    election: Election,
    elected: bool,
    error: Option<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("comparing the replicas");
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let waiting = waiting::brokers(&cluster).await?;
    let abandoned: BTreeSet<i32> = args.without.iter().copied().collect();

    let mut notes = Vec::new();
    let rows = match partitions_if_any_runs(&cluster, &waiting).await? {
        Some((kafka, partitions)) => Some(elect_all(&args, &kafka, partitions, &waiting, &mut notes).await?),
        None => None,
    };

    let repaired = rows.iter().flatten().filter(|row| row.gets_leader());
    let repaired: BTreeSet<String> = repaired.map(|row| row.partition.clone()).collect();
    let mut waits = Vec::new();
    for broker in waiting.iter().filter(|broker| broker.waits_for_others()) {
        waits.push(broker.end_wait(&cluster, &abandoned, &repaired, args.yes).await?);
    }
    drop(progress);

    let document = serde_json::json!({"items": rows.as_deref().unwrap_or_default(), "waitingBrokers": waits});
    args.cluster.output.styled(&document, &text(rows.as_deref(), &waits));
    for note in notes {
        output::note(plain(note));
    }

    let stays_offline = rows.iter().flatten().any(|row| row.stays_offline(&waits));
    Ok(exit_code(
        stays_offline || rows.is_none() && !waits.iter().any(|wait| wait.can_start),
    ))
}

/// After a power cut, all brokers may wait for one that stays away.
async fn partitions_if_any_runs(
    cluster: &SelectedCluster,
    waiting: &[WaitingBroker],
) -> Result<Option<(KafkaClient, Vec<PartitionState>)>, CommandError> {
    if waiting::all_wait_or_are_absent(cluster, waiting) {
        return Ok(None);
    }

    match partitions(cluster).await {
        Ok(answer) => Ok(Some(answer)),
        Err(_) if waiting.iter().any(WaitingBroker::waits_for_others) && waiting::runs_no_broker(cluster) => Ok(None),
        Err(error) => {
            output::note("if the brokers have only just started, they haven't compared their logs yet: try again");
            Err(error)
        }
    }
}

async fn partitions(cluster: &SelectedCluster) -> Result<(KafkaClient, Vec<PartitionState>), CommandError> {
    let kafka = cluster.kafka().await?;
    let partitions = kafka.partitions_with_elr().await?.partitions;
    Ok((kafka, partitions))
}

async fn elect_all(
    args: &Args,
    kafka: &KafkaClient,
    mut partitions: Vec<PartitionState>,
    waiting: &[WaitingBroker],
    notes: &mut Vec<String>,
) -> Result<Vec<OfflinePartition>, CommandError> {
    if let Some(topic) = &args.topic {
        partitions.retain(|partition| partition.topic == *topic);
        if partitions.is_empty() {
            return Err(CommandError::Failed(format!("Kafka has no topic {topic}")));
        }
    }
    partitions.retain(|partition| partition.leader.is_none());

    let (running, errors) = kafka.replica_logs(&partitions).await;
    for (broker, error) in errors {
        notes.push(format!("broker {broker} doesn't report its logs: {}", error.explain()));
    }
    let moves = kafka.list_partition_reassignments().await?;
    let input = ElectionInput {
        running,
        waiting: waiting
            .iter()
            .map(|broker| (broker.id, broker.replicas.clone()))
            .collect(),
        abandoned: args.without.iter().copied().collect(),
    };

    let mut rows = Vec::new();
    for partition in &partitions {
        let mut row = OfflinePartition::of(partition, &input);
        if args.yes
            && let Election::Elect { broker } = row.election
        {
            let is_moving = moves.contains_key(&partition.id());
            let result = kafka.force_leader(partition, broker, is_moving).await;
            row.error = result.unwrap_or_else(|error| Some(error.explain()));
            row.elected = row.error.is_none();
        }
        rows.push(row);
    }
    Ok(rows)
}

impl OfflinePartition {
    fn of(partition: &PartitionState, input: &ElectionInput) -> Self {
        Self {
            partition: partition.id().to_string(),
            last_leader: partition.waits_for(),
            end_offsets: partition
                .replicas
                .iter()
                .map(|broker| (*broker, input.end_offset(partition, *broker)))
                .collect(),
            epochs: partition
                .replicas
                .iter()
                .map(|broker| {
                    let epoch = input.end(partition, *broker).map(|end| end.epoch);
                    (*broker, epoch.filter(|epoch| *epoch >= 0))
                })
                .collect(),
            election: input.choose(partition),
            elected: false,
            error: None,
        }
    }

    fn is_empty(&self) -> bool {
        self.end_offsets.values().all(|end| *end == Some(0))
    }

    /// Also in a dry run.
    fn gets_leader(&self) -> bool {
        self.error.is_none() && matches!(self.election, Election::Elect { .. })
    }

    fn stays_offline(&self, waits: &[BrokerWait]) -> bool {
        match self.election {
            Election::NotNeeded { .. } => false,
            Election::WaitFor { broker } => !can_start(waits, broker),
            _ => !self.gets_leader(),
        }
    }

    fn action_text(&self, waits: &[BrokerWait]) -> String {
        if let Some(error) = &self.error {
            return format!("failed: {error}");
        }
        match self.election {
            Election::Elect { broker } => {
                let end = self.end_offsets.get(&broker).copied().flatten().unwrap_or_default();
                let verb = if self.elected { "elected" } else { "--yes elects" };
                format!("{verb} {broker}; any records from offset {end} on are lost")
            }
            Election::NotNeeded { broker } if self.end_offsets.get(&broker) == Some(&Some(0)) => {
                format!("none yet: if the partition stays offline after {broker} has started, repeat this command")
            }
            Election::NotNeeded { broker } => format!("none: {broker} leads again when it starts"),
            Election::WaitFor { broker } if can_start(waits, broker) => {
                format!("{broker} has more; if the partition stays offline after its start, repeat this command")
            }
            Election::WaitFor { broker } => {
                // Abandoning a broker that only waits would lose its records for no reason.
                match waits.iter().find(|wait| wait.broker == broker) {
                    Some(_) => format!("{broker} has more, and waits for another broker"),
                    None => format!("{broker} may have more: start it, or add --without {broker}"),
                }
            }
            Election::RestartFirst { broker } => format!("Kafka would elect {broker}: delete its pod first"),
            Election::NoReplicaRuns => "start a broker that has a replica".to_owned(),
        }
    }
}

fn can_start(waits: &[BrokerWait], broker: i32) -> bool {
    waits.iter().any(|wait| wait.broker == broker && wait.can_start)
}

/// `partitions` is `None` if no broker runs.
fn text(partitions: Option<&[OfflinePartition]>, waits: &[BrokerWait]) -> String {
    let partitions = match partitions {
        None => "no broker runs\n".to_owned(),
        Some([]) => "no partition is offline\n".to_owned(),
        Some(partitions) => describe_partitions(partitions, waits),
    };
    let waits: String = waits.iter().map(|wait| format!("{wait}\n")).collect();
    partitions + &waits
}

/// Empty partitions get one line together, because there are often dozens, such as those of `__consumer_offsets`.
fn describe_partitions(partitions: &[OfflinePartition], waits: &[BrokerWait]) -> String {
    let (empty, others): (Vec<_>, Vec<_>) = partitions.iter().partition(|row| row.is_empty() && row.gets_leader());
    let [first, _, ..] = empty.as_slice() else {
        return partition_table(&Vec::from_iter(partitions), waits);
    };

    let table = if others.is_empty() {
        String::new()
    } else {
        partition_table(&others, waits)
    };
    let verb = if first.elected { "elected" } else { "--yes elects" };
    format!(
        "{table}{verb} leaders for {} partitions that are empty on all replicas, such as {}\n",
        empty.len(),
        plain(&first.partition)
    )
}

fn partition_table(partitions: &[&OfflinePartition], waits: &[BrokerWait]) -> String {
    let or_unknown = |number: Option<i64>| number.map_or("unknown".to_owned(), |number| number.to_string());
    let rows = partitions.iter().map(|row| {
        let ends = row.end_offsets.iter().map(|(broker, end)| {
            let epoch = row.epochs.get(broker).copied().flatten();
            let epoch = epoch.map_or_default(|epoch| format!(" (epoch {epoch})"));
            format!("{broker}: {}{epoch}", or_unknown(*end))
        });
        [
            plain(&row.partition),
            plain(or_unknown(row.last_leader.map(i64::from))),
            plain(ends.collect::<Vec<_>>().join(", ")),
            plain(row.action_text(waits)),
        ]
    });
    table(Some(["PARTITION", "LAST LEADER", "END OFFSETS", "ACTION"]), rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(partition: &str, ends: [Option<i64>; 2]) -> OfflinePartition {
        OfflinePartition {
            partition: partition.to_owned(),
            last_leader: Some(101),
            end_offsets: (100..).zip(ends).collect(),
            epochs: BTreeMap::new(),
            election: Election::Elect { broker: 100 },
            elected: false,
            error: None,
        }
    }

    #[test]
    fn partitions_that_are_empty_on_all_replicas_share_one_line() {
        let rows = [
            row("idle-0", [Some(0), Some(0)]),
            row("idle-1", [Some(0), Some(0)]),
            row("payments-0", [Some(500), Some(0)]),
            row("unknown-0", [Some(0), None]),
        ];

        let text = text(Some(&rows), &[]);
        let lines: Vec<&str> = text.lines().collect();
        assert!(
            lines[1].contains("payments-0") && lines[2].contains("unknown-0"),
            "{text}"
        );
        assert_eq!(
            lines[3..],
            ["--yes elects leaders for 2 partitions that are empty on all replicas, such as idle-0"]
        );
    }
}
