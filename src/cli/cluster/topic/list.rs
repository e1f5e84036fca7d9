//! `topics`: the topics in Kafka, or the partitions that are missing replicas.

use crate::cli::cluster::session::{Session, SessionArgs};
use crate::cli::error::{CommandResult, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::{Cell, Progress, known, plain, table};
use productionkafka_decisions::planner::capacity::units::Bytes;
use productionkafka_kafka_client::topics::internal_topics::belongs_to_cluster;
use productionkafka_kafka_client::{KafkaAdmin as _, KafkaClient, KafkaError, PartitionState, TopicPartition};
use serde::Serialize;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 the list is complete; 3 Kafka couldn't describe some topics; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// List the partitions that have no leader, or a replica that isn't in sync.
    #[arg(long)]
    under_replicated: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Topic<'a> {
    name: &'a str,
    partitions: usize,
    /// The lowest of its partitions.
    replication_factor: usize,
    under_replicated: usize,
    offline: usize,
    /// One replica of each partition.
    bytes: Option<u64>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Partition<'a> {
    topic: &'a str,
    #[serde(rename = "partition")]
    index: i32,
    leader: Option<i32>,
    in_sync: &'a [i32],
    missing: Vec<i32>,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("asking Kafka");
    let kafka = Session::open(&args.session).await?.kafka;
    let mut view = kafka.partitions_without_copies().await?;
    view.partitions
        .sort_by(|left, right| compare_topics(&left.topic, &right.topic).then(left.partition.cmp(&right.partition)));

    let mut problems = Vec::new();
    let (items, text) = if args.under_replicated {
        let all = under_replicated(&view.partitions);
        (serde_json::json!(all), partition_table(&all))
    } else {
        let all = topic_summaries(
            &view.partitions,
            &read_partition_sizes(&kafka, &view.partitions, &mut problems).await?,
        );
        (serde_json::json!(all), topic_table(&all))
    };
    drop(progress);

    let format = args.session.cluster.output;
    format.styled(&serde_json::json!({"items": items}), &text);
    for problem in problems {
        output::note(problem);
    }
    for (topic, error) in &view.errors {
        output::note(format_args!("topic {topic} is left out: {error}"));
    }
    Ok(exit_code(!view.errors.is_empty()))
}

/// Orders by name, with the topics of Kafka and of the operator last.
fn compare_topics(left: &str, right: &str) -> Ordering {
    (belongs_to_cluster(left), left).cmp(&(belongs_to_cluster(right), right))
}

/// The size of each partition's largest replica. Brokers that don't answer leave theirs unknown, and so does a user
/// without `Describe` on the cluster.
async fn read_partition_sizes(
    kafka: &KafkaClient,
    partitions: &[PartitionState],
    problems: &mut Vec<String>,
) -> Result<BTreeMap<TopicPartition, u64>, KafkaError> {
    let leaders: BTreeSet<i32> = partitions.iter().filter_map(|partition| partition.leader).collect();
    let directories = kafka.describe_log_dirs(leaders.into_iter().collect()).await?;

    let mut answered = Vec::new();
    for (broker, answer) in directories {
        match answer {
            Ok(directories) => answered.extend(directories),
            Err(error) => problems.push(format!("broker {broker} doesn't report its sizes: {}", error.explain())),
        }
    }

    let mut sizes = BTreeMap::<_, u64>::new();
    for replica in answered.into_iter().flat_map(|directory| directory.replicas) {
        let size = sizes.entry(replica.partition).or_default();
        *size = replica.size_bytes.unsigned_abs().max(*size);
    }
    Ok(sizes)
}

fn topic_summaries<'a>(sorted: &'a [PartitionState], sizes: &BTreeMap<TopicPartition, u64>) -> Vec<Topic<'a>> {
    let topics = PartitionState::by_topic(sorted).map(|all| Topic {
        name: all.first().map_or("", |partition| &partition.topic),
        partitions: all.len(),
        replication_factor: all
            .iter()
            .map(|partition| partition.replicas.len())
            .min()
            .unwrap_or_default(),
        under_replicated: all
            .iter()
            .filter(|partition| partition.isr.len() < partition.replicas.len())
            .count(),
        offline: all.iter().filter(|partition| partition.leader.is_none()).count(),
        bytes: all
            .iter()
            .map(|partition| sizes.get(&TopicPartition::new(partition.topic.clone(), partition.partition)))
            .sum(),
    });
    topics.collect()
}

fn under_replicated(partitions: &[PartitionState]) -> Vec<Partition<'_>> {
    let all = partitions.iter().map(|partition| Partition {
        topic: &partition.topic,
        index: partition.partition,
        leader: partition.leader,
        in_sync: &partition.isr,
        missing: partition
            .replicas
            .iter()
            .copied()
            .filter(|id| !partition.isr.contains(id))
            .collect(),
    });

    let mut all: Vec<_> = all
        .filter(|partition| partition.leader.is_none() || !partition.missing.is_empty())
        .collect();
    all.sort_by_key(|partition| (partition.leader.is_some(), partition.in_sync.len()));
    all
}

fn topic_table(all: &[Topic<'_>]) -> String {
    let rows = all.iter().map(|topic| {
        [
            plain(topic.name),
            plain(topic.partitions),
            plain(topic.replication_factor),
            plain(topic.under_replicated),
            plain(topic.offline),
            known(topic.bytes.map(Bytes)),
        ]
    });
    table(
        Some(["TOPIC", "PARTITIONS", "REPLICAS", "UNDER-REPLICATED", "OFFLINE", "SIZE"]),
        rows,
    )
}

fn partition_table(all: &[Partition<'_>]) -> String {
    if all.is_empty() {
        return "no partition is under-replicated\n".into();
    }

    let rows = all.iter().map(|partition| {
        [
            plain(partition.topic),
            plain(partition.index),
            broker_ids(partition.leader.as_slice()),
            broker_ids(partition.in_sync),
            broker_ids(&partition.missing),
        ]
    });
    table(Some(["TOPIC", "PARTITION", "LEADER", "IN-SYNC", "MISSING"]), rows)
}

pub fn broker_ids(ids: &[i32]) -> Cell {
    if ids.is_empty() {
        return plain("none");
    }
    plain(ids.iter().map(i32::to_string).collect::<Vec<_>>().join(","))
}

#[cfg(test)]
mod tests {
    use super::compare_topics;

    #[test]
    fn the_topics_of_applications_come_first() {
        let mut topics = ["payments", "__transaction_state", "__consumer_offsets", "audit"];
        topics.sort_by(|left, right| compare_topics(left, right));

        assert_eq!(
            topics,
            ["audit", "payments", "__consumer_offsets", "__transaction_state"]
        );
    }
}
