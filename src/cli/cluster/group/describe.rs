//! `group describe`: the members of one group, and its lag in each partition.

use super::lag::{self, MeasuredGroup, Times};
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::cluster::transactions::{self, Transaction};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::{bold, known, plain, table};
use crate::overview::text::number;
use productionkafka_kafka_client::groups::group_descriptions::{GroupDescription, GroupType, Member};
use productionkafka_kafka_client::groups::lag::{Finding, Gap};
use productionkafka_kafka_client::{AclOperation, TopicPartition};
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 every lag is known; 3 one is unknown; 1 an error.")]
#[command(override_usage = "kubectl productionkafka group describe [OPTIONS] [NAME] <GROUP>")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The consumer group or share group. A single argument is the group.
    #[arg(required_unless_present = "name")]
    group: Option<String>,
}

pub async fn run(mut args: Args) -> CommandResult {
    let name = args.session.cluster.name.take_last_argument(args.group.take());
    let session = Session::open(&args.session).await?;
    let group = read(&session, &name).await?;
    let measured = lag::measure(&session.kafka, Vec::from_iter(group)).await?.pop();
    let measured = measured.ok_or_else(|| CommandError::Failed(format!("group {name} doesn't exist")))?;

    let waiting = measured
        .waiting_for_transactions()
        .map(|partition| partition.id.clone());
    let open = transactions::open_in(&session.kafka, &waiting.collect::<Vec<_>>()).await?;
    if args.session.cluster.output.is_json() {
        output::json(&as_json(&measured, &open));
    } else {
        output::styled(as_text(&measured));
        output::styled(left_behind_section(&measured.group));
        output::styled(transactions::section(&open));
    }

    print_notes(&measured, &open);
    Ok(exit_code(measured.lag.total().is_none()))
}

fn print_notes(measured: &MeasuredGroup, open: &[Transaction]) {
    let partitions = &measured.partitions;
    measured.print_notes();

    if partitions
        .iter()
        .any(|partition| partition.records() == Err(Gap::NoCommit))
    {
        output::note(
            "a partition has records, and the group has no offset for it: its member may fail on the first record",
        );
    }
    if let Some(partition) = partitions.iter().find(|partition| partition.is_at_last_record()) {
        output::note(plain(format_args!(
            "the offset in {} is that of the last record, which counts as read: Kafka delivers it again after a restart",
            partition.id
        )));
    }
    if !measured.group.left_behind().is_empty() {
        let tool = match measured.group.kind {
            GroupType::Share => "kafka-share-groups.sh",
            GroupType::Streams => "kafka-streams-groups.sh",
            _ => "kafka-consumer-groups.sh",
        };
        output::note(plain(format_args!(
            "offsets that are left behind count as lag while it has no members: delete them with {tool} \
             --delete-offsets"
        )));
    }
    if !open.is_empty() {
        output::note(
            "the group waits for an open transaction: look at its producer, because more consumers won't help",
        );
    }

    let mut dated = partitions
        .iter()
        .filter(|partition| partition.oldest().found().is_some());
    if dated.any(|partition| partition.expiry() == Finding::Unknown) {
        output::note("the time left is unknown: it needs DescribeConfigs on the topic and, for retention.bytes, Read");
    }
}

pub async fn read(session: &Session, group: &str) -> Result<Option<GroupDescription>, CommandError> {
    let described = session.kafka.describe_group(group).await;
    described.map_err(|error| session.explain(error, Needs::on_group(AclOperation::Describe, group)))
}

/// A partition of a share group can have several.
fn members_by_partition(group: &GroupDescription) -> BTreeMap<&TopicPartition, Vec<&Member>> {
    let mut members: BTreeMap<&TopicPartition, Vec<&Member>> = BTreeMap::new();
    for member in group.members.iter().flatten() {
        for id in &member.partitions {
            members.entry(id).or_default().push(member);
        }
    }
    members
}

/// An object with the fields of `times` after its own.
fn with_times(mut object: Value, times: &Times) -> Value {
    if let (Some(fields), Value::Object(more)) = (object.as_object_mut(), json!(times)) {
        fields.extend(more);
    }
    object
}

fn as_json(measured: &MeasuredGroup, open: &[Transaction]) -> Value {
    let group = &measured.group;
    let members = group.members.as_ref().ok().map(|members| {
        let all = members
            .iter()
            .map(|member| json!({"id": member.id, "clientId": member.client_id, "host": member.host}));
        all.collect::<Vec<_>>()
    });

    let readers = members_by_partition(group);
    let rows = measured.partitions.iter().map(|partition| {
        let readers = readers.get(&partition.id).into_iter().flatten();
        let row = json!({
            "topic": partition.id.topic,
            "partition": partition.id.partition,
            "offset": partition.offset.found(),
            "logStartOffset": partition.start,
            "logEndOffset": partition.end,
            "lag": partition.records().ok(),
            "members": readers.map(|member| &member.id).collect::<Vec<_>>(),
        });
        with_times(row, &measured.times_of(partition))
    });

    let left_behind = group.left_behind().into_iter();
    let left_behind =
        left_behind.map(|(id, offset)| json!({"topic": id.topic, "partition": id.partition, "offset": offset}));

    let document = json!({
        "name": group.name,
        "type": group.kind,
        "state": group.state,
        "lag": measured.lag.total(),
        "members": members,
        "partitions": rows.collect::<Vec<_>>(),
        "leftBehind": left_behind.collect::<Vec<_>>(),
        "openTransactions": open,
    });
    with_times(document, &Times::of(&measured.lag, measured.at))
}

/// A table after a blank line, or nothing.
fn left_behind_section(group: &GroupDescription) -> String {
    let offsets = group.left_behind();
    if offsets.is_empty() {
        return String::new();
    }

    let rows = offsets
        .iter()
        .map(|(id, offset)| [plain(&id.topic), plain(id.partition), plain(offset)]);
    format!(
        "\n{}",
        table(Some(["LEFT-BEHIND", "PARTITION", "CURRENT-OFFSET"]), rows)
    )
}

fn as_text(measured: &MeasuredGroup) -> String {
    let group = &measured.group;
    let times = Times::of(&measured.lag, measured.at);
    let summary = [
        [bold("GROUP"), plain(&group.name)],
        [bold("TYPE"), plain(group.kind)],
        [bold("STATE"), plain(&group.state)],
        [bold("MEMBERS"), known(group.members.as_ref().map(Vec::len).ok())],
        [bold("TOTAL-LAG"), known(measured.lag.total().map(number))],
        [bold("AGE"), times.age()],
        [bold("TIME-LEFT"), times.time_left()],
    ];
    let deleted = (measured.lag.deleted > 0).then(|| number(measured.lag.deleted));
    let deleted = (deleted.is_some() || measured.lag.lacks_deleted).then(|| [bold("DELETED-UNREAD"), known(deleted)]);

    let readers = members_by_partition(group);
    let rows = measured.partitions.iter().map(|partition| {
        let members = readers.get(&partition.id).into_iter().flatten();
        let members = members.map(|member| format!("{} at {}", member.client_id, member.host));
        let members = members.collect::<Vec<_>>().join(", ");
        let times = measured.times_of(partition);
        [
            plain(&partition.id.topic),
            plain(partition.id.partition),
            match partition.offset {
                Finding::Absent => plain("-"),
                offset => known(offset.found()),
            },
            known(partition.end),
            known(partition.records().ok().map(number)),
            times.age(),
            times.time_left(),
            plain(if members.is_empty() { "-" } else { &members }),
        ]
    });
    let header = [
        "TOPIC",
        "PARTITION",
        "CURRENT-OFFSET",
        "LOG-END-OFFSET",
        "LAG",
        "AGE",
        "TIME-LEFT",
        "MEMBER",
    ];
    format!(
        "{}\n{}",
        table(None, summary.into_iter().chain(deleted)),
        table(Some(header), rows)
    )
}
