//! `topic consume`: prints records. Anybody may have written them, so they stay text in the terminal.

use super::leaders::{Leaders, log_of};
use crate::cli::cluster::offsets::{self, Place};
use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::output;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use productionkafka_kafka_client::log::log_client::{Edge, Log, by_leader};
use productionkafka_kafka_client::records::{CommittedBatches, Fields, Record, Unreadable};
use productionkafka_kafka_client::{AclOperation, FetchedPartition, TopicPartition};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Duration;

const FETCH_BYTES: usize = 256 << 10;
/// Of a record after it's decompressed.
const MAX_RECORD_BYTES: usize = 100 << 20;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Each line has partition, offset, time, key and value, with tabs between them. Control characters and \
                        bytes that aren't UTF-8 are escaped. With -o json, each line is an object that also has the headers, and \
                        such bytes in base64.\n\nExit codes: 0 success; 1 an error."
)]
#[command(override_usage = "kubectl productionkafka topic consume [OPTIONS] [NAME] <TOPIC>")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The name of the topic in Kafka. A single argument is the topic.
    #[arg(required_unless_present = "name")]
    topic: Option<String>,
    /// Where to begin in each partition: `start`, `end`, an offset, -N for the last N, or a time such as @2026-12-01T09:00:00Z.
    #[arg(long, default_value = "start", allow_negative_numbers = true, value_parser = Place::parse)]
    offset: Place,
    /// Stop after this many records.
    #[arg(long, alias = "max-messages", value_parser = clap::value_parser!(u64).range(1..))]
    num: Option<u64>,
    /// By default, all partitions, one after the other.
    #[arg(short, long, value_delimiter = ',')]
    partitions: Vec<i32>,
    /// Wait for new records at the end.
    #[arg(short, long)]
    follow: bool,
}

struct Consumer<'a> {
    leaders: Leaders<'a>,
    is_json: bool,
    /// Records that may still be printed. It is 0 once nobody reads the output.
    remaining: u64,
}

pub async fn run(mut args: Args) -> CommandResult {
    let topic = args.session.cluster.name.take_last_argument(args.topic.take());
    let mut leaders = Leaders::connect(&args.session, &topic, &args.partitions).await?;
    let mut positions = leaders
        .with_retries(async |session, logs| {
            offsets::resolve(&session.kafka, logs, args.offset)
                .await
                .map_err(Failure::from)
        })
        .await?;
    let mut consumer = Consumer {
        leaders,
        is_json: args.session.cluster.output.is_json(),
        remaining: args.num.unwrap_or(u64::MAX),
    };

    loop {
        let ends = consumer
            .leaders
            .with_retries(async |session, logs| stable_ends(session, logs).await)
            .await?;
        for (id, end) in ends {
            if let Some(position) = positions.get_mut(&id) {
                consumer.print_partition_records(&id, position, end).await?;
            }
        }

        if !args.follow || consumer.remaining == 0 {
            return Ok(ExitCode::SUCCESS);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// In the order of `--partitions`.
async fn stable_ends(session: &Session, logs: &[Log]) -> Result<Vec<(TopicPartition, i64)>, Failure> {
    let mut found = session.kafka.log_offsets(Edge::Stable, &by_leader(logs)).await;

    let mut ends = Vec::new();
    for log in logs {
        if let Some(end) = found.remove(&log.partition) {
            ends.push((log.partition.clone(), end?));
        }
    }
    Ok(ends)
}

async fn fetch_records(session: &Session, log: &Log, offset: i64) -> Result<FetchedPartition, Failure> {
    let id = &log.partition;
    let fetched = session.kafka.fetch_one(log, offset, FETCH_BYTES).await;
    let fetched = fetched.map_err(|error| session.explain(error, Needs::on_topic(AclOperation::Read, &id.topic)))?;

    // A new leader returns the last records only once its followers have fetched from it.
    if fetched.records.is_empty() {
        return Err(Failure::Transient(no_records(id, offset)));
    }
    Ok(fetched)
}

fn no_records(id: &TopicPartition, offset: i64) -> CommandError {
    CommandError::Failed(format!(
        "the leader of {id} has returned no records at offset {offset}: try again"
    ))
}

impl Consumer<'_> {
    async fn print_partition_records(
        &mut self,
        id: &TopicPartition,
        position: &mut i64,
        end: i64,
    ) -> Result<(), CommandError> {
        let unreadable = |error: Unreadable| CommandError::Failed(format!("can't read {id}: {error}"));

        while *position < end && self.remaining > 0 {
            let before = *position;
            let fetched = self
                .leaders
                .with_retries(async |session, logs| fetch_records(session, log_of(logs, id)?, before).await)
                .await?;

            for batch in CommittedBatches::of(&fetched) {
                let batch = batch.map_err(unreadable)?;
                if batch.is_visible {
                    let visited = batch.each_record(*position, MAX_RECORD_BYTES, |record| self.print_one(id, &record));
                    if visited.map_err(unreadable)?.is_break() {
                        return Ok(());
                    }
                }
                *position = batch.end().offset.max(*position);
            }

            if *position == before {
                return Err(no_records(id, before));
            }
        }
        Ok(())
    }

    fn print_one(&mut self, id: &TopicPartition, record: &Record<'_>) -> ControlFlow<()> {
        let Some(fields) = record.fields() else {
            output::note(format_args!(
                "the record at offset {} of {id} is damaged",
                record.offset
            ));
            return ControlFlow::Continue(());
        };

        let line = if self.is_json {
            as_json(id, record, &fields).to_string()
        } else {
            as_text(id, record, &fields)
        };
        self.remaining = if output::stream(&line) { self.remaining - 1 } else { 0 };

        if self.remaining == 0 {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }
}

fn as_text(id: &TopicPartition, record: &Record<'_>, fields: &Fields<'_>) -> String {
    let time =
        Timestamp::from_millisecond(record.time).map_or_else(|_| record.time.to_string(), |time| format!("{time:.3}"));
    format!(
        "{}\t{}\t{time}\t{}\t{}",
        id.partition,
        record.offset,
        escaped(fields.key),
        escaped(fields.value)
    )
}

/// On one line, so that a record can't pass for another one. The output escapes the other control characters.
fn escaped(field: Option<&[u8]>) -> String {
    let Some(bytes) = field else { return "null".to_owned() };

    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(&chunk.valid().replace('\n', "\\n").replace('\t', "\\t"));
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

fn as_json(id: &TopicPartition, record: &Record<'_>, fields: &Fields<'_>) -> Value {
    let field = |bytes: Option<&[u8]>| match bytes {
        None => Value::Null,
        Some(bytes) => {
            std::str::from_utf8(bytes).map_or_else(|_| json!({"base64": STANDARD.encode(bytes)}), Value::from)
        }
    };
    let headers = fields
        .headers
        .iter()
        .map(|[key, value]| json!({"key": field(*key), "value": field(*value)}));

    json!({
        "topic": id.topic,
        "partition": id.partition,
        "offset": record.offset,
        "timestamp": record.time,
        "key": field(fields.key),
        "value": field(fields.value),
        "headers": headers.collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_stays_one_line_of_text() {
        let printed = productionkafka_runtime::printable::text(&escaped(Some(b"a\n0\t\x1b[2J\xff\xc3\xa4")));
        assert_eq!(printed, r"a\n0\t\u001b[2J\xffä");
    }
}
