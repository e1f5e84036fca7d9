//! `topic produce`: writes a few records, one request for each.

use super::leaders::{Leaders, log_of};
use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::session::{Needs, SessionArgs};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::output;
use jiff::Timestamp;
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_kafka_client::records::{Batch, Fields, Origin};
use productionkafka_kafka_client::{AclOperation, ErrorCode, KafkaError, Producer, TopicPartition};
use std::collections::BTreeMap;
use std::io::{self, BufRead, Read as _};
use std::process::ExitCode;

/// Brokers accept 1 MiB unless a topic allows more.
const MAX_LINE_BYTES: usize = 16 << 20;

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

    let mut writer = Writer {
        producer: new_producer(&mut leaders).await?,
        leaders,
        sequences: BTreeMap::new(),
    };

    let headers = args
        .header
        .iter()
        .map(|header| [Some(header.key.as_bytes()), Some(header.value.as_bytes())]);
    let mut input = io::stdin().lock();
    for log in logs.iter().cycle() {
        let Some(line) =
            next_line(&mut input).map_err(|error| CommandError::Io("read standard input".into(), error))?
        else {
            break;
        };
        let fields = Fields {
            key: args.key.as_deref().map(str::as_bytes),
            value: (!args.tombstone || !line.is_empty()).then_some(&line),
            headers: headers.clone().collect(),
        };

        let offset = writer.write(&log.partition, &fields).await?;

        let partition = log.partition.partition;
        if args.session.cluster.output.is_json() {
            output::stream(&serde_json::json!({"partition": partition, "offset": offset}).to_string());
        } else {
            output::stream(&format!("wrote to partition {partition} at offset {offset}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// `None` if Kafka refuses an id. It does so for a user who may write nowhere, and the first record names the ACL.
async fn new_producer(leaders: &mut Leaders<'_>) -> Result<Option<Producer>, CommandError> {
    leaders
        .with_retries(async |session, logs| {
            let Some(log) = logs.first() else { return Ok(None) };

            match session.kafka.next_producer_id(log.leader.id).await {
                Ok(id) => Ok(Some(Producer { id, epoch: 0 })),
                Err(error) if error.is_transient() => Err(Failure::from(error)),
                Err(_) => Ok(None),
            }
        })
        .await
}

struct Writer<'a> {
    leaders: Leaders<'a>,
    /// With it, Kafka recognises a record that is sent again.
    producer: Option<Producer>,
    /// The number of the next record of each partition.
    sequences: BTreeMap<TopicPartition, i32>,
}

impl Writer<'_> {
    /// Returns the offset of the record.
    async fn write(&mut self, id: &TopicPartition, fields: &Fields<'_>) -> Result<i64, CommandError> {
        let origin = self.next_origin(id);
        let batch = Batch::of_fields(fields, Timestamp::now().as_millisecond()).encode(origin);

        let mut is_in_doubt = false;
        let written = self
            .leaders
            .with_retries(async |session, logs| {
                let error = match session.kafka.produce_once(log_of(logs, id)?, batch.clone()).await {
                    Ok(offset) => return Ok(offset),
                    Err(error) => error,
                };

                is_in_doubt |= may_have_written(&error);
                let error = session.explain(error, Needs::on_topic(AclOperation::Write, &id.topic));
                if is_in_doubt && origin.is_none() {
                    return Err(Failure::Final(error));
                }
                Err(Failure::from(error))
            })
            .await;

        if written.is_err() && is_in_doubt {
            output::note(format_args!(
                "warning: Kafka may have the record despite this error: read the end of {id} before you write it again"
            ));
        }
        written
    }

    fn next_origin(&mut self, id: &TopicPartition) -> Option<Origin> {
        let next = self.sequences.entry(id.clone()).or_default();
        let sequence = *next;
        *next = sequence.checked_add(1).unwrap_or_default();

        Some(Origin {
            producer: self.producer?,
            sequence,
            is_transactional: false,
        })
    }
}

/// A leader that is replaced while it waits for the replicas answers that it isn't the leader, although they may have
/// the record.
fn may_have_written(error: &KafkaError) -> bool {
    match error.code() {
        Some(ErrorCode::NOT_ENOUGH_REPLICAS) => false,
        Some(code) => code.is_transient() || code == ErrorCode::UNKNOWN_SERVER_ERROR,
        None => !error.is_certainly_not_sent(),
    }
}

/// Without its line break, also that of Windows.
fn next_line(input: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    if input.take(MAX_LINE_BYTES as u64).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }

    if line.pop_if(|byte| *byte == b'\n').is_some() {
        line.pop_if(|byte| *byte == b'\r');
    } else if line.len() == MAX_LINE_BYTES {
        return Err(io::Error::other("a line has more than 16 MiB"));
    }
    Ok(Some(line))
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
    use productionkafka_kafka_client::{BrokerError, Target};

    #[test]
    fn a_record_is_in_doubt_unless_the_error_proves_that_kafka_lacks_it() {
        let rejected = |code| KafkaError::rejected("Produce", 0, BrokerError::new(code, None));
        let disconnected = KafkaError::Disconnected {
            address: "broker".to_owned(),
            source: io::Error::from(io::ErrorKind::UnexpectedEof).into(),
        };

        for (error, is_in_doubt) in [
            (disconnected, true),
            (rejected(ErrorCode::NOT_LEADER_OR_FOLLOWER), true),
            (rejected(ErrorCode::REQUEST_TIMED_OUT), true),
            (rejected(ErrorCode::NOT_ENOUGH_REPLICAS), false),
            (rejected(ErrorCode::MESSAGE_TOO_LARGE), false),
            (
                KafkaError::NoEndpoint {
                    target: Target::Node(0),
                },
                false,
            ),
        ] {
            assert_eq!(may_have_written(&error), is_in_doubt, "{error}");
        }
    }

    #[test]
    fn lines_lose_only_their_line_breaks() {
        let mut input = &b"a\r\n\n b\xff"[..];
        let lines: Vec<_> = std::iter::from_fn(|| next_line(&mut input).unwrap()).collect();
        assert_eq!(lines, [&b"a"[..], b"", b" b\xff"]);
    }
}
