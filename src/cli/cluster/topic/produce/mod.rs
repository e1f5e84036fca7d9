//! `topic produce`: writes each line as a record, and prints where Kafka has put it.

mod input;
mod writer;

use super::leaders::Leaders;
use super::request_size::RequestSize;
use crate::cli::cluster::session::SessionArgs;
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::output;
use input::{Input, MAX_CHUNKS};
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_kafka_client::records::Fields;
use productionkafka_runtime::shutdown;
use std::iter::Peekable;
use std::process::ExitCode;
use std::time::Instant;
use writer::{BATCH_BYTES, Place, Writer};

/// Of the records that are written together. Their headers can make them much larger than the lines. They may become
/// one request, and brokers with a small heap accept 17 MiB.
const ROUND_BYTES: usize = 15 << 20;
const ROUND_RECORDS: usize = 50_000;

#[derive(Debug, clap::Args)]
#[command(mut_arg("user", |user| user.required(true).help(USER_HELP)))]
#[command(override_usage = "kubectl productionkafka topic produce [OPTIONS] --user <USER> [NAME] <TOPIC>")]
pub struct Args {
    #[command(flatten)]
    session: SessionArgs,
    /// The name of the topic in Kafka. A single argument is the topic.
    #[arg(required_unless_present = "name")]
    topic: Option<String>,
    /// The key of each record. It chooses the partition as Java's producer does.
    #[arg(short, long)]
    key: Option<String>,
    /// A header of each record. Can be given several times.
    #[arg(short = 'H', long, value_name = "KEY:VALUE", value_parser = Header::parse)]
    header: Vec<Header>,
    /// By default, the key chooses it, or the partitions take turns.
    #[arg(short, long)]
    partition: Option<i32>,
    /// Write an empty line as a null value, which deletes the key from a compacted topic.
    #[arg(short = 'Z', long)]
    tombstone: bool,
}

/// The operator's certificate could also write to a topic that a mirror copies to, which would break the copy.
const USER_HELP: &str = "Log in with the Secret of this KafkaUser, whose namespace is that of `--namespace`";

#[derive(Clone, Debug)]
struct Header {
    key: String,
    value: String,
}

impl Header {
    fn parse(text: &str) -> Result<Self, &'static str> {
        let (key, value) = text.split_once(':').ok_or("write KEY:VALUE")?;
        Ok(Self {
            key: key.to_owned(),
            value: value.to_owned(),
        })
    }
}

pub async fn run(mut args: Args) -> CommandResult {
    let topic = args.session.cluster.name.take_last_argument(args.topic.take());
    let mut leaders = Leaders::connect(&args.session, &topic, args.partition.as_slice()).await?;
    let mut logs: Vec<Log> = leaders.with_retries(async |_, logs| Ok(logs.to_vec())).await?;
    if let Some(key) = &args.key {
        let chosen = partition_of(key.as_bytes(), logs.len());
        logs = logs.into_iter().skip(chosen).take(1).collect();
    }

    let mut writer = Writer::new(leaders, logs.into_iter().map(|log| log.partition).collect()).await?;
    let signal = shutdown::on_signals().map_err(|error| CommandError::Io("listen for signals".into(), error))?;
    let mut input = Input::start(output::activity::stdin());
    let unreadable = |error| CommandError::Io("read standard input".into(), error);
    let mut lines_written = 0;

    let mut chunks = RequestSize::between(1, MAX_CHUNKS);
    loop {
        let Some(read) = signal.run_until_cancelled(input.next_text(chunks.present)).await else {
            output::note(progress(&[], lines_written));
            return Err(writer::interrupted());
        };
        let Some(text) = read.map_err(unreadable)? else {
            return Ok(ExitCode::SUCCESS);
        };

        let begun = Instant::now();
        let mut records = input::lines(&text).map(|line| args.record(line)).peekable();
        while records.peek().is_some() {
            let round = take_round(&mut records);
            let (places, result) = writer.write(&round, &signal).await;
            print_places(&places, lines_written, args.session.cluster.output.is_json());

            result.inspect_err(|_| output::note(progress(&places, lines_written)))?;
            lines_written += round.len();
        }

        chunks.adjust(begun.elapsed());
        // Above a quota, Kafka answers a large request with a long pause.
        if writer.is_throttled() {
            chunks.reset();
        }
    }
}

impl Args {
    fn record<'a>(&'a self, line: &'a [u8]) -> Fields<'a> {
        let header = |header: &'a Header| [Some(header.key.as_bytes()), Some(header.value.as_bytes())];
        Fields {
            key: self.key.as_deref().map(str::as_bytes),
            value: (!self.tombstone || !line.is_empty()).then_some(line),
            headers: self.header.iter().map(header).collect(),
        }
    }
}

/// A record that Kafka may find too large ends its round, so that no later one is written then.
fn take_round<'a>(records: &mut Peekable<impl Iterator<Item = Fields<'a>>>) -> Vec<Fields<'a>> {
    let mut round = Vec::new();
    let mut bytes = 0;
    while let Some(record) = records.next_if(|next| round.is_empty() || bytes + next.max_stored_bytes() <= ROUND_BYTES)
    {
        let size = record.max_stored_bytes();
        bytes += size;
        round.push(record);
        if size > BATCH_BYTES || round.len() == ROUND_RECORDS {
            break;
        }
    }
    round
}

/// One line for each record, in the order of the input. After a record that is missing, it has the number of its line.
fn print_places(places: &[Option<Place>], lines_before: usize, is_json: bool) {
    let mut has_gap = false;
    let mut printed = Vec::new();
    for (line, place) in (lines_before + 1..).zip(places) {
        let Some(Place { partition, offset }) = place else {
            has_gap = true;
            continue;
        };
        printed.push(match [is_json, has_gap] {
            [true, false] => format!(r#"{{"partition":{partition},"offset":{offset}}}"#),
            [true, true] => format!(r#"{{"partition":{partition},"offset":{offset},"line":{line}}}"#),
            [false, false] => format!("wrote to partition {partition} at offset {offset}"),
            [false, true] => format!("wrote line {line} to partition {partition} at offset {offset}"),
        });
    }

    if !printed.is_empty() {
        output::stream(&printed.join("\n"));
    }
}

/// Which lines Kafka has confirmed before an error.
fn progress(places: &[Option<Place>], lines_before: usize) -> String {
    let without_gap = places.iter().take_while(|place| place.is_some()).count();
    let later = places.iter().flatten().count() - without_gap;

    let first_missing = lines_before + without_gap + 1;
    if later == 0 {
        return format!("Kafka has confirmed no line from line {first_missing} on");
    }
    format!("Kafka hasn't confirmed line {first_missing}, but {later} of the later ones: the output has their numbers")
}

/// As `BuiltInPartitioner` of Kafka's producer.
fn partition_of(key: &[u8], partitions: usize) -> usize {
    let positive = murmur2::murmur2(key, murmur2::KAFKA_SEED) & 0x7fff_ffff;
    usize::try_from(positive)
        .unwrap_or_default()
        .checked_rem(partitions)
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_record_makes_no_round_larger_than_a_request() {
        let small = vec![0; 1 << 10];
        let large = vec![0; 10 << 20];
        let values = std::iter::repeat_n(&small, 10_000).chain([&large, &small]);
        let record = |value| Fields {
            key: None,
            value: Some(value),
            headers: Vec::new(),
        };
        let mut records = values.map(Vec::as_slice).map(record).peekable();

        let lengths = [(); 3].map(|()| take_round(&mut records).len());
        assert_eq!(lengths, [10_000, 1, 1]);
    }

    #[test]
    fn an_error_says_which_lines_are_written() {
        let written = Some(Place {
            partition: 0,
            offset: 0,
        });
        assert_eq!(
            progress(&[written, None, None], 10),
            "Kafka has confirmed no line from line 12 on"
        );
        assert_eq!(
            progress(&[None, written, None, written], 10),
            "Kafka hasn't confirmed line 11, but 2 of the later ones: the output has their numbers"
        );
    }
}
