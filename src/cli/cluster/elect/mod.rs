//! `elect`: shows what each replica of the offline partitions has, and makes the one with the most records the leader.

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::output;
use crate::cli::terminal::{Progress, plain, table};
use crate::k8s::request::bounded;
use crate::kafka::{KafkaAdmin as _, KafkaClient, KafkaError, PartitionState, Reassignment};
use crate::planner::broker_start::{REPORT_PREFIX, WaitingReplicas};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::unclean_election::{Election, ElectionInput, with_first};
use k8s_openapi::api::core::v1::Pod;
use kube::api::LogParams;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 elected, or without --yes possible; 3 a partition stays offline; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Only partitions of this topic.
    #[arg(long)]
    topic: Option<String>,
    /// Abandon the records that only these stopped brokers have.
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
    #[serde(flatten)]
    election: Election,
    elected: bool,
    error: Option<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("comparing the replicas");
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let kafka = cluster.kafka().await?;
    let waiting = waiting_replicas(&cluster).await?;

    let mut partitions = kafka.partitions_with_elr().await?.partitions;
    if let Some(topic) = &args.topic {
        partitions.retain(|partition| partition.topic == *topic);
        if partitions.is_empty() {
            return Err(CommandError::Failed(format!("Kafka has no topic {topic}")));
        }
    }
    partitions.retain(|partition| partition.leader.is_none());
    let (running, errors) = kafka.replica_logs(&partitions).await;
    let moves = kafka.list_partition_reassignments().await?;
    let input = ElectionInput {
        running,
        waiting,
        abandoned: args.without.into_iter().collect(),
    };

    let mut rows = Vec::new();
    for partition in &partitions {
        let mut row = OfflinePartition::of(partition, &input);
        if args.yes
            && let Election::Elect { broker } = row.election
        {
            let result = elect(&kafka, partition, broker, moves.get(&partition.id())).await;
            row.error = result.unwrap_or_else(|error| Some(error.explain()));
            row.elected = row.error.is_none();
        }
        rows.push(row);
    }
    drop(progress);

    if args.cluster.output.is_json() {
        output::json(&serde_json::json!({"items": rows}));
    } else {
        output::styled(text(&rows));
    }
    for (broker, error) in errors {
        output::note(plain(format_args!(
            "broker {broker} doesn't report its logs: {}",
            error.explain()
        )));
    }
    Ok(exit_code(rows.iter().any(OfflinePartition::stays_offline)))
}

/// Brokers whose start is blocked answer no requests, but log what they have.
async fn waiting_replicas(cluster: &SelectedCluster) -> Result<BTreeMap<i32, WaitingReplicas>, CommandError> {
    let api = cluster.api::<Pod>();
    let last_lines = LogParams {
        container: Some("kafka".into()),
        tail_lines: Some(10),
        ..LogParams::default()
    };

    let mut waiting = BTreeMap::new();
    for pod in cluster
        .pods
        .iter()
        .map(KafkaPod::of)
        .filter(|pod| pod.start_blocked.is_some())
    {
        let log = bounded(
            "read the log of",
            "Pod",
            &pod.namespace,
            &pod.name,
            api.logs(&pod.name, &last_lines),
        )
        .await?;
        let report = log
            .lines()
            .rev()
            .find_map(|line| serde_json::from_str::<WaitingReplicas>(line.strip_prefix(REPORT_PREFIX)?).ok());
        waiting.extend(pod.node_id.zip(report));
    }
    Ok(waiting)
}

/// Returns Kafka's reason if it rejects a step.
async fn elect(
    kafka: &KafkaClient,
    partition: &PartitionState,
    leader: i32,
    moving: Option<&Reassignment>,
) -> Result<Option<String>, KafkaError> {
    let id = partition.id();

    if partition.replicas.first() != Some(&leader) {
        // With all present replicas as the target, only their order changes, also during a move.
        let target = BTreeMap::from([(id.clone(), Some(with_first(&partition.replicas, leader)))]);
        let outcomes = kafka.alter_partition_reassignments(target, moving.is_some()).await?;

        // Kafka rejects a target with a cordoned broker, but the present order may be good enough.
        if let Some(error) = outcomes.into_values().find_map(Result::err)
            && partition.first_online() != Some(leader)
        {
            return Ok(Some(error.to_string()));
        }
    }

    let outcomes = kafka.elect_unclean_leaders(vec![id]).await?;
    Ok(outcomes
        .into_values()
        .find_map(Result::err)
        .map(|error| error.to_string()))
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
            election: input.choose(partition),
            elected: false,
            error: None,
        }
    }

    fn stays_offline(&self) -> bool {
        self.error.is_some() || !matches!(self.election, Election::Elect { .. } | Election::NotNeeded { .. })
    }

    fn action(&self) -> String {
        if let Some(error) = &self.error {
            return format!("failed: {error}");
        }
        match self.election {
            Election::Elect { broker } => {
                let end = self.end_offsets.get(&broker).copied().flatten().unwrap_or_default();
                let verb = if self.elected { "elected" } else { "--yes elects" };
                format!("{verb} {broker}; any records from offset {end} on are lost")
            }
            Election::NotNeeded { broker } => format!("none: {broker} leads again when it starts"),
            Election::WaitFor { broker } => format!("{broker} may have more: start it, or add --without {broker}"),
            Election::RestartFirst { broker } => format!("Kafka would elect {broker}: delete its pod first"),
            Election::NoReplicaRuns => "start a broker that has a replica".to_owned(),
        }
    }
}

fn text(partitions: &[OfflinePartition]) -> String {
    if partitions.is_empty() {
        return "no partition is offline\n".into();
    }

    let or_unknown = |number: Option<i64>| number.map_or("unknown".to_owned(), |number| number.to_string());
    let rows = partitions.iter().map(|row| {
        let ends: Vec<String> = row
            .end_offsets
            .iter()
            .map(|(broker, end)| format!("{broker}: {}", or_unknown(*end)))
            .collect();
        [
            plain(&row.partition),
            plain(or_unknown(row.last_leader.map(i64::from))),
            plain(ends.join(", ")),
            plain(row.action()),
        ]
    });
    table(Some(["PARTITION", "LAST LEADER", "END OFFSETS", "ACTION"]), rows)
}
