//! `topic consume`: prints records, one partition after the other.

mod printer;
mod record_format;

use super::leaders::{Leaders, log_of};
use super::request_size::RequestSize;
use crate::cli::cluster::offsets::{self, Place};
use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::session::{Needs, Session, SessionArgs};
use crate::cli::error::{CommandError, CommandResult};
use printer::{Part, Printer, unreadable};
use productionkafka_kafka_client::log::log_client::{Edge, Log, by_leader};
use productionkafka_kafka_client::records::CommittedBatches;
use productionkafka_kafka_client::{AclOperation, FetchedPartition, KafkaError, LogPosition, TopicPartition};
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// Small, because often only the first records are wanted.
const FIRST_FETCH_BYTES: usize = 256 << 10;
const MAX_FETCH_BYTES: usize = 4 << 20;
const PARTITIONS_PER_FETCH: usize = 200;
/// Parts that are fetched, but not yet printed. Each has at most one answer.
const PARTS_AHEAD: usize = 2;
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
    fetch_bytes: RequestSize,
    printer: mpsc::Sender<Part>,
}

/// The offsets of a partition that are still to be printed.
struct Unread {
    id: TopicPartition,
    position: i64,
    end: i64,
}

type Fetched = BTreeMap<TopicPartition, FetchedPartition>;

pub async fn run(mut args: Args) -> CommandResult {
    let topic = args.session.cluster.name.take_last_argument(args.topic.take());
    let leaders = Leaders::connect(&args.session, &topic, &args.partitions).await?;

    let (sender, parts) = mpsc::channel(PARTS_AHEAD);
    let printer = Printer::new(args.session.cluster.output.is_json(), args.num);
    let printing = tokio::task::spawn_blocking(move || printer.print_all(parts));

    let consumer = Consumer {
        leaders,
        fetch_bytes: RequestSize::between(FIRST_FETCH_BYTES, MAX_FETCH_BYTES),
        printer: sender.clone(),
    };
    let read = tokio::select! {
        read = consumer.read(&args) => read,
        () = sender.closed() => Ok(()),
    };
    drop(sender);

    let joined = printing.await;
    let output = joined.map_err(|error| CommandError::Io("print the records".into(), error.into()))??;
    // An error behind the last record that was wanted doesn't matter.
    if output.is_continue() {
        read?;
    }
    Ok(ExitCode::SUCCESS)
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

/// Reads the first of these partitions. Its leader fills the rest of the answer with those that follow.
async fn fetch_records(session: &Session, logs: &[Log], unread: &[Unread], most: usize) -> Result<Fetched, Failure> {
    let Some(first) = unread.first() else {
        return Ok(Fetched::new());
    };
    let leader = log_of(logs, &first.id)?.leader.id;
    let led: BTreeMap<_, _> = (logs.iter().filter(|log| log.leader.id == leader))
        .map(|log| (&log.partition, log))
        .collect();
    let from = |next: &Unread| Some(led.get(&next.id)?.from(LogPosition::at(next.position)));
    let from: Vec<_> = unread.iter().filter_map(from).take(PARTITIONS_PER_FETCH).collect();

    // Above a quota, Kafka answers with a pause instead of records.
    let parts = loop {
        let parts = session.kafka.fetch(leader, from.clone(), most, Duration::ZERO).await?;
        let pause = session.kafka.take_throttle_time();
        if pause.is_zero() || !parts.is_empty() {
            break parts;
        }
        tokio::time::sleep(pause).await;
    };

    let mut fetched = Fetched::new();
    for (id, part) in parts {
        match part {
            Ok(part) if !part.records.is_empty() => drop(fetched.insert(id, part)),
            Err(error) if id == first.id => {
                let error = KafkaError::rejected("Fetch", leader, error);
                return Err(session
                    .explain(error, Needs::on_topic(AclOperation::Read, &id.topic))
                    .into());
            }
            // The error of another partition comes again when it's the first.
            _ => {}
        }
    }

    // A new leader returns the last records only once its followers have fetched from it.
    if !fetched.contains_key(&first.id) {
        return Err(Failure::Transient(no_records(&first.id, first.position)));
    }
    Ok(fetched)
}

fn no_records(id: &TopicPartition, offset: i64) -> CommandError {
    CommandError::Failed(format!(
        "the leader of {id} has returned no records at offset {offset}: try again"
    ))
}

impl Consumer<'_> {
    /// Reads to the end of the partitions, and with `--follow` beyond it.
    async fn read(mut self, args: &Args) -> Result<(), CommandError> {
        let resolve = async |session: &Session, logs: &[Log]| {
            let positions = offsets::resolve(&session.kafka, logs, args.offset).await;
            positions.map_err(Failure::from)
        };
        let mut positions = self.leaders.with_retries(resolve).await?;

        loop {
            let ends = self.leaders.with_retries(stable_ends).await?;
            let behind = |(id, end)| {
                let position = *positions.get(&id)?;
                (position < end).then_some(Unread { id, position, end })
            };
            let mut unread: Vec<Unread> = ends.into_iter().filter_map(behind).collect();
            self.read_to_ends(&mut unread).await?;
            positions.extend(unread.into_iter().map(|read| (read.id, read.position)));

            if !args.follow {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Reads one partition after the other, and moves their positions.
    async fn read_to_ends(&mut self, mut unread: &mut [Unread]) -> Result<(), CommandError> {
        let mut fetched = Fetched::new();
        while let Some(first) = unread.first() {
            if first.position >= first.end {
                unread.split_off_first_mut();
                continue;
            }

            let is_first_of_answer = !fetched.contains_key(&first.id);
            if is_first_of_answer {
                let step = async |session: &Session, logs: &[Log]| {
                    fetch_records(session, logs, unread, self.fetch_bytes.present).await
                };
                let begun = Instant::now();
                fetched.extend(self.leaders.with_retries(step).await?);
                self.fetch_bytes.adjust(begun.elapsed());
            }

            if let Some(first) = unread.first_mut()
                && let Some(part) = fetched.remove(&first.id)
            {
                let before = first.position;
                self.hand_to_printer(first, &part).await?;
                // Only the first partition of an answer is sure to have a whole batch.
                if is_first_of_answer && first.position == before {
                    return Err(no_records(&first.id, before));
                }
            }
        }
        Ok(())
    }

    /// Hands over the batches before the first one that can't be read, and moves the position behind them.
    async fn hand_to_printer(&self, unread: &mut Unread, fetched: &FetchedPartition) -> Result<(), CommandError> {
        let mut part = Part {
            id: unread.id.clone(),
            first_offset: unread.position,
            batches: Vec::new(),
        };
        let read = CommittedBatches::of(fetched).try_for_each(|batch| {
            let batch = batch?;
            unread.position = batch.end().offset.max(unread.position);
            part.batches.push(batch);
            Ok(())
        });

        let sent = self.printer.send(part).await;
        sent.map_err(|_| CommandError::Failed("the output has ended".to_owned()))?;
        read.map_err(|error| unreadable(&unread.id, &error))
    }
}
