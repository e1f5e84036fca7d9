//! `topic empty`: deletes the records of a topic, and keeps the topic. Without `--execute`, it only shows what would go.

use super::leaders::Leaders;
use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::selected::SelectedCluster;
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::output;
use crate::cli::output::terminal::{plain, table};
use crate::controller::mirror::read_only_topics;
use crate::overview::text::count;
use futures::future::try_join_all;
use productionkafka_api::KafkaMirror;
use productionkafka_kafka_client::log::log_client::{ByLeader, Edge, Log, LogRange};
use productionkafka_kafka_client::topics::internal_topics::belongs_to_cluster;
use productionkafka_kafka_client::{AclOperation, ConfigResource, KafkaAdmin as _, KafkaError, TopicPartition};
use serde::Serialize;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;

#[derive(Debug, clap::Args)]
#[command(override_usage = "kubectl productionkafka topic empty [OPTIONS] [NAME] <TOPIC>")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The name of the topic in Kafka. A single argument is the topic.
    #[arg(required_unless_present = "name")]
    topic: Option<String>,
    /// Only this partition. Can be given several times.
    #[arg(short, long)]
    partition: Vec<i32>,
    /// Delete the records. They can't be brought back.
    #[arg(long)]
    execute: bool,
}

/// The offsets from `start` up to, but without, `end`.
#[derive(Clone, Copy, Serialize)]
struct Deleted {
    partition: i32,
    start: i64,
    end: i64,
    /// Number of offsets from `end` on. They stay, because a transaction that begins there is open.
    kept: i64,
}

impl Deleted {
    /// Ends at the last stable offset. Otherwise an open transaction would lose its first records, and then commit the rest.
    fn up_to_stable(partition: i32, range: LogRange, stable: i64) -> Self {
        let end = stable.min(range.end).max(range.start);
        Self {
            partition,
            start: range.start,
            end,
            kept: range.end - end,
        }
    }
}

pub async fn run(mut args: Args) -> CommandResult {
    let topic = args.session.cluster.name.take_last_argument(args.topic.take());
    refuse_foreign_topic(&args.session, &topic).await?;
    args.partition.sort_unstable();
    args.partition.dedup();

    let mut leaders = Leaders::connect(&args.session, &topic, &args.partition).await?;
    // The ends are read once, so a repeated request deletes no record that was written meanwhile.
    let ranges = leaders
        .with_retries(async |session, logs| {
            refuse_compacted_topic(session, &topic).await?;
            read_ranges(session, logs).await
        })
        .await?;
    if args.execute {
        let delete = async |session: &Session, logs: &[Log]| delete(session, &topic, logs, &ranges).await;
        leaders.with_retries(delete).await?;
    }

    let records: i64 = ranges.values().map(|range| range.end - range.start).sum();
    let partitions: Vec<Deleted> = ranges.into_values().collect();
    if args.session.cluster.output.is_json() {
        output::json(&serde_json::json!({"executed": args.execute, "topic": topic, "partitions": partitions}));
        return Ok(ExitCode::SUCCESS);
    }

    let rows = partitions
        .iter()
        .map(|range| [range.partition.into(), range.start, range.end, range.end - range.start].map(plain));
    output::styled(table(
        Some(["PARTITION", "LOG-START-OFFSET", "LAST-STABLE-OFFSET", "RECORDS"]),
        rows,
    ));

    let kept: i64 = partitions.iter().map(|range| range.kept).sum();
    if kept > 0 {
        output::styled(format!(
            "an open transaction keeps up to {}: repeat the command once it has ended\n",
            count(kept, "record")
        ));
    }

    // Markers of transactions and compacted records have offsets, too.
    let what = format!("up to {} of topic {}", count(records, "record"), plain(&topic));
    output::styled(if args.execute {
        format!("deleted {what}\n")
    } else {
        format!("nothing was changed: add --execute to delete {what} for good\n")
    });
    Ok(ExitCode::SUCCESS)
}

/// No ACL keeps the operator's certificate from these topics.
async fn refuse_foreign_topic(args: &SessionArgs, topic: &str) -> Result<(), CommandError> {
    if belongs_to_cluster(topic) {
        return Err(CommandError::Failed(format!(
            "topic {topic} belongs to Kafka or to the operator, which need its records"
        )));
    }
    if args.user.is_some() {
        return Ok(());
    }

    let cluster = SelectedCluster::open(&args.cluster).await?;
    let mirrors: Vec<KafkaMirror> = cluster.objects().list("").await?;
    let own = mirrors
        .into_iter()
        .filter(|mirror| mirror.spec.cluster == cluster.key.name);
    let copied = read_only_topics::topics(&own.map(Arc::new).collect::<Vec<_>>());
    if copied.iter().any(|pattern| pattern.matches(topic)) {
        return Err(CommandError::Failed(format!(
            "topic {topic} is a copy that a KafkaMirror writes: empty it on the primary cluster"
        )));
    }
    Ok(())
}

/// Kafka would reject the deletion, and the preview must say so, too.
async fn refuse_compacted_topic(session: &Session, topic: &str) -> Result<(), Failure> {
    let described = session
        .kafka
        .describe_configs(vec![ConfigResource::Topic(topic.to_owned())])
        .await?;
    // A user may delete records without the right to read settings.
    let mut entries = described.into_values().flatten().flatten();
    let policy = entries
        .find(|entry| entry.name == "cleanup.policy")
        .and_then(|entry| entry.value);

    match policy.filter(|policy| !policy.contains("delete")) {
        None => Ok(()),
        Some(policy) => Err(Failure::Final(CommandError::Failed(format!(
            "topic {topic} has cleanup.policy={policy}, so Kafka deletes no records on request: set it to compact,delete \
             with retention.ms -1 first"
        )))),
    }
}

fn by_leader(logs: &[Log]) -> ByLeader {
    let mut leaders = ByLeader::new();
    for log in logs {
        leaders.entry(log.leader.id).or_default().push(log.partition.clone());
    }
    leaders
}

async fn read_ranges(session: &Session, logs: &[Log]) -> Result<BTreeMap<TopicPartition, Deleted>, Failure> {
    let leaders = by_leader(logs);
    let whole = session.kafka.log_ranges(&leaders).await;
    let stable = session.kafka.log_offsets(Edge::Stable, &leaders).await;

    // Both maps have an entry for each partition, so they are in the same order.
    let mut ranges = BTreeMap::new();
    for ((id, range), stable) in whole.into_iter().zip(stable.into_values()) {
        let deleted = Deleted::up_to_stable(id.partition, range?, stable?);
        ranges.insert(id, deleted);
    }
    Ok(ranges)
}

async fn delete(
    session: &Session,
    topic: &str,
    logs: &[Log],
    ranges: &BTreeMap<TopicPartition, Deleted>,
) -> Result<(), Failure> {
    let requests = by_leader(logs).into_iter().map(|(leader, ids)| {
        let ends = ids
            .into_iter()
            .filter_map(|id| Some((id.clone(), ranges.get(&id)?.end)));
        session.kafka.delete_records(leader, ends.collect())
    });

    let mut outcomes = try_join_all(requests).await?.into_iter().flatten();
    let Some(error) = outcomes.find_map(|(_, outcome)| outcome.err()) else {
        return Ok(());
    };
    let error = KafkaError::of_topic("DeleteRecords", topic, error);
    if error.is_retriable() {
        return Err(Failure::Transient(error.into()));
    }
    Err(Failure::Final(
        session.explain(error, Needs::on_topic(AclOperation::Delete, topic)),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_deleted_from_an_open_transaction_on() {
        // The stable offset is read last, so it can be beyond the end.
        for (stable, end, kept) in [(20, 20, 0), (25, 20, 0), (15, 15, 5), (10, 10, 10), (5, 10, 10)] {
            let deleted = Deleted::up_to_stable(0, LogRange { start: 10, end: 20 }, stable);
            assert_eq!((deleted.start, deleted.end, deleted.kept), (10, end, kept), "{stable}");
        }
    }
}
