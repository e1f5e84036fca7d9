//! `topic describe`: the partitions, the open transactions, the settings and the users of one topic.

use super::users;
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::cluster::transactions;
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::{known, plain, table};
use productionkafka_kafka_client::log::log_client::ByLeader;
use productionkafka_kafka_client::{
    AclOperation, ConfigResource, ConfigSource, KafkaAdmin as _, KafkaError, TopicPartition,
};
use productionkafka_runtime::telemetry::with_causes;
use serde::Serialize;

/// Settings that are shown even if the topic doesn't set them.
const MAIN_SETTINGS: [&str; 6] = [
    "cleanup.policy",
    "max.message.bytes",
    "min.insync.replicas",
    "retention.bytes",
    "retention.ms",
    "segment.bytes",
];

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 everything is shown; 3 settings or offsets are missing; 1 an error.")]
#[command(override_usage = "kubectl productionkafka topic describe [OPTIONS] [NAME] <TOPIC>")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The name of the topic in Kafka. A single argument is the topic.
    #[arg(required_unless_present = "name")]
    topic: Option<String>,
    /// Show all settings. By default, those that the topic sets, and the main ones.
    #[arg(short = 'a', long)]
    print_all: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Partition {
    #[serde(rename = "partition")]
    index: i32,
    leader: Option<i32>,
    replicas: Vec<i32>,
    in_sync: Vec<i32>,
    log_start_offset: Option<i64>,
    log_end_offset: Option<i64>,
}

#[derive(Serialize)]
struct Setting {
    name: String,
    value: Option<String>,
    source: Source,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, strum::Display)]
enum Source {
    Topic,
    Cluster,
}

pub async fn run(mut args: Args) -> CommandResult {
    let topic = args.session.cluster.name.take_last_argument(args.topic.take());
    let session = Session::open(&args.session).await?;
    let partitions = describe_partitions(&session, &topic).await?;
    let ids: Vec<TopicPartition> = partitions
        .iter()
        .map(|partition| TopicPartition::new(&topic, partition.index))
        .collect();
    let (settings, used, open) = futures::join!(
        describe_settings(&session, &topic, &args),
        users::read(&session, &topic, &ids),
        transactions::open_in(&session.kafka, &ids)
    );
    let open = open?;

    if args.session.cluster.output.is_json() {
        output::json(&serde_json::json!({
            "name": topic,
            "partitions": partitions,
            "openTransactions": open,
            "settings": settings.as_ref().ok(),
            "use": used,
        }));
    } else {
        output::styled(partition_table(&partitions));
        output::styled(transactions::section(&open));
        if let Ok(settings) = &settings {
            output::styled(format_args!("\n{}", settings_table(settings)));
        }
        output::styled(used.text(jiff::Timestamp::now()));
    }
    used.notes.iter().map(plain).for_each(output::note);
    if let Err(error) = &settings {
        output::note(plain(format_args!("the settings are left out: {}", with_causes(error))));
    }

    let lacks_offsets = partitions.iter().any(|partition| partition.log_end_offset.is_none());
    Ok(exit_code(settings.is_err() || lacks_offsets))
}

async fn describe_partitions(session: &Session, topic: &str) -> Result<Vec<Partition>, CommandError> {
    let mut view = session.kafka.partitions_of_topic(topic).await?;
    if let Some(error) = view.errors.remove(topic) {
        return Err(session.explain_topic(topic, error));
    }
    view.partitions.sort_by_key(|partition| partition.partition);

    let mut leaders = ByLeader::new();
    for partition in &view.partitions {
        if let Some(leader) = partition.leader {
            leaders.entry(leader).or_default().push(partition.id());
        }
    }
    let mut ranges = session.kafka.log_ranges(&leaders).await;

    let all = view.partitions.into_iter().map(|state| {
        let range = ranges.remove(&state.id()).and_then(Result::ok);
        Partition {
            index: state.partition,
            leader: state.leader,
            replicas: state.replicas,
            in_sync: state.isr,
            log_start_offset: range.map(|range| range.start),
            log_end_offset: range.map(|range| range.end),
        }
    });
    Ok(all.collect())
}

async fn describe_settings(session: &Session, topic: &str, args: &Args) -> Result<Vec<Setting>, CommandError> {
    let resource = ConfigResource::Topic(topic.to_owned());
    let mut described = session.kafka.describe_configs(vec![resource.clone()]).await?;
    let entries = described
        .remove(&resource)
        .ok_or_else(|| KafkaError::missing("DescribeConfigs", &topic))?;
    let entries = entries.map_err(|error| {
        let error = KafkaError::of_cluster("DescribeConfigs", error);
        session.explain(error, Needs::on_topic(AclOperation::DescribeConfigs, topic))
    })?;

    let all = entries.into_iter().map(|entry| Setting {
        name: entry.name,
        value: entry.value,
        source: if entry.source == ConfigSource::DynamicTopic {
            Source::Topic
        } else {
            Source::Cluster
        },
    });
    let is_shown = |setting: &Setting| {
        args.print_all || setting.source == Source::Topic || MAIN_SETTINGS.contains(&setting.name.as_str())
    };

    let mut shown: Vec<Setting> = all.filter(is_shown).collect();
    shown.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(shown)
}

fn partition_table(all: &[Partition]) -> String {
    let rows = all.iter().map(|partition| {
        [
            plain(partition.index),
            super::list::broker_ids(partition.leader.as_slice()),
            super::list::broker_ids(&partition.replicas),
            super::list::broker_ids(&partition.in_sync),
            known(partition.log_start_offset),
            known(partition.log_end_offset),
        ]
    });
    table(
        Some([
            "PARTITION",
            "LEADER",
            "REPLICAS",
            "IN-SYNC",
            "LOG-START-OFFSET",
            "LOG-END-OFFSET",
        ]),
        rows,
    )
}

fn settings_table(all: &[Setting]) -> String {
    let rows = all.iter().map(|setting| {
        [
            plain(&setting.name),
            plain(setting.value.as_deref().unwrap_or("-")),
            plain(setting.source),
        ]
    });
    table(Some(["SETTING", "VALUE", "SOURCE"]), rows)
}
