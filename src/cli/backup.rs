//! `backup`: lists, checks and prints a backup. It only reads the bucket.

use super::flags::OutputFlag;
use super::output;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::{StreamExt, stream};
use jiff::Timestamp;
use productionkafka_api::{ObjectStorage, Pattern, PatternType};
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::Record;
use productionkafka_transfer::backup::bucket::Bucket;
use productionkafka_transfer::backup::plan::{Plan, Query, last_moment};
use productionkafka_transfer::backup::read_ahead::{self, Chunk};
use productionkafka_transfer::backup::segment::{Segment, pieces};
use productionkafka_transfer::backup::{BackupError, Credentials};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::Range;
use std::path::PathBuf;

/// Objects that are read at the same time.
const MAX_CONCURRENT_READS: usize = 6;

/// Arguments of `backup`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Keys come from the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY, \
                  or GOOGLE_APPLICATION_CREDENTIALS.\n\nExit codes: 0 success; 1 an error."
)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Show which points in time and topics can be restored.
    List(BucketArgs),
    /// Read every checkpoint and every record. Exits with 1 if an object is missing or damaged.
    Verify(BucketArgs),
    /// Print the committed records that are saved of a topic, one line of JSON each. Exits with 1 if it has
    /// skipped a missing or damaged object.
    Dump {
        #[command(flatten)]
        place: BucketArgs,
        /// Name of the topic.
        #[arg(long)]
        topic: String,
        /// The point in time, for example 2026-12-01T09:30:00Z. By default, the last checkpoint.
        #[arg(long, value_name = "TIME")]
        until: Option<Timestamp>,
    },
}

#[derive(Debug, clap::Args)]
struct BucketArgs {
    /// `spec.storage.url` of the KafkaBackup, or a directory with a copy of its objects.
    url: String,
    /// Address of another server than the cloud's own.
    #[arg(long, value_name = "URL", value_parser = endpoint)]
    endpoint: Option<String>,
    /// Region of the S3 bucket.
    #[arg(long)]
    region: Option<String>,
    /// Name of the Azure storage account.
    #[arg(long)]
    account: Option<String>,
    /// File with more CAs to trust.
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    #[command(flatten)]
    output: OutputFlag,
}

fn endpoint(text: &str) -> Result<String, &'static str> {
    let is_valid = text
        .parse::<http::Uri>()
        .is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
    if is_valid {
        Ok(text.to_owned())
    } else {
        Err("write https://HOST:PORT")
    }
}

pub async fn run(args: Args) -> Result<(), BackupError> {
    match args.command {
        Command::List(place) => list(place.output, &open_bucket(place)?).await.map(output::print),
        Command::Verify(place) => verify(place.output, &open_bucket(place)?).await,
        Command::Dump { place, topic, until } => {
            if !output::activity::writes_to_a_file() {
                output::activity::end();
            }
            dump(&open_bucket(place)?, topic, until, &mut io::stdout()).await
        }
    }
}

fn open_bucket(place: BucketArgs) -> Result<Bucket, BackupError> {
    // The library reads no profiles. It would use the identity of this computer instead, or wait for one in vain.
    let is_set = |variable: &str| std::env::var_os(variable).is_some();
    if place.url.starts_with("s3:") && is_set("AWS_PROFILE") && !is_set("AWS_ACCESS_KEY_ID") {
        return Err(BackupError::Invalid(
            "AWS_PROFILE isn't read: run `eval \"$(aws configure export-credentials --format env)\"` first".to_owned(),
        ));
    }

    let mut credentials = Credentials::default();
    if let Some(path) = place.ca {
        credentials.ca = std::fs::read_to_string(&path)
            .map_err(|error| BackupError::Invalid(format!("read {}: {error}", path.display())))?;
    }

    let storage = ObjectStorage {
        url: place.url,
        endpoint: place.endpoint,
        region: place.region,
        account: place.account,
        secret_name: None,
        service_account_name: None,
        kms_key_id: None,
        proxy: None,
    };
    Bucket::open(&storage, &credentials)
}

fn no_backup(bucket: &Bucket) -> BackupError {
    BackupError::Invalid(format!(
        "there is no checkpoint in {}: check the url",
        bucket.url_of("")
    ))
}

pub(crate) async fn list(format: OutputFlag, bucket: &Bucket) -> Result<String, BackupError> {
    let owner = bucket.owner_if_intact().await?;
    let times = bucket.checkpoints().await?;
    let (first, last) = times.first().zip(times.last()).ok_or_else(|| no_backup(bucket))?;
    let last = bucket.checkpoint(*last).await?;

    if format.is_json() {
        let document = json!({
            "owner": owner,
            "checkpoints": times.len(),
            "restorableFrom": first,
            "completeUntil": last.complete_until(),
            "last": last,
        });
        return Ok(format!("{document:#}\n"));
    }

    let width = last.topics.keys().map(String::len).max().unwrap_or(0).clamp(5, 249);
    let title = match owner {
        Some(owner) => format!(
            "KafkaBackup {} of cluster {}, format {}",
            owner.backup, owner.cluster_id, owner.format
        ),
        None => "a backup without an intact backup.json".to_owned(),
    };
    let mut lines = vec![
        format!("{title}, {} checkpoints", times.len()),
        format!("restorable from  {first}"),
        format!(
            "complete until   {}",
            last.complete_until()
                .map_or_else(|| "unknown".to_owned(), |time| format!("{time:.3}"))
        ),
        String::new(),
        format!("{:width$}  {:22}  PARTITIONS  GROUPS  BYTES", "TOPIC", "ID"),
    ];

    for (name, topic) in &last.topics {
        let bytes = topic
            .partitions
            .values()
            .fold(0_i64, |sum, partition| sum.saturating_add(partition.bytes));
        lines.push(format!(
            "{name:width$}  {:22}  {:<10}  {:<6}  {bytes}",
            topic.id,
            topic.partition_count,
            topic.groups.len()
        ));
    }

    lines.extend(last.former.iter().map(|old| {
        format!(
            "{:width$}  {:22}  only until {}",
            old.name,
            old.id,
            last_moment(old, &times)
        )
    }));
    lines.extend(
        last.partitions()
            .filter_map(|(_, partition)| partition.loss.as_ref())
            .map(|loss| format!("loss at {:.0}: {}", loss.at, loss.text)),
    );

    Ok(lines.iter().chain(&last.problems).map(|line| printable(line)).collect())
}

/// A line without the control characters that somebody may have put into the bucket.
fn printable(line: &str) -> String {
    productionkafka_runtime::printable::line(line) + "\n"
}

pub(crate) async fn verify(format: OutputFlag, bucket: &Bucket) -> Result<(), BackupError> {
    let times = bucket.checkpoints().await?;
    if times.is_empty() {
        return Err(no_backup(bucket));
    }

    let mut tally = Tally {
        format,
        ..Tally::default()
    };

    tally.note(bucket.owner().await)?;

    // The offsets that any checkpoint needs, by directory.
    let mut needed = BTreeMap::<String, (TopicPartition, Range<i64>)>::new();
    let mut checkpoints = stream::iter(&times)
        .map(|time| bucket.checkpoint(*time))
        .buffered(MAX_CONCURRENT_READS);
    while let Some(checkpoint) = checkpoints.next().await {
        for (id, partition) in tally.note(checkpoint)?.partitions() {
            let directory = partition.directory(&id);
            let (_, offsets) = needed.entry(directory).or_insert((id, partition.start..partition.next));
            offsets.end = partition.next;
        }
    }

    for (directory, (id, offsets)) in needed {
        let all = tally.note(pieces(
            &Segment::list(bucket, &directory).await?,
            offsets,
            &bucket.url_of(&directory),
        ))?;
        for gap in all.iter().filter_map(|piece| piece.gap(&id)) {
            format.progress(printable(&gap));
        }

        let mut checks = stream::iter(&all)
            .map(|piece| piece.segment.verify(bucket, &directory))
            .buffered(MAX_CONCURRENT_READS);
        while let Some(checked) = checks.next().await {
            tally.note(checked)?;
            tally.segments += 1;
        }
    }

    format.print(
        &json!({"checkpoints": times.len(), "objects": tally.segments, "broken": tally.broken}),
        || {
            format!(
                "read {} checkpoints and {} objects with records\n",
                times.len(),
                tally.segments
            )
        },
    );
    fail_for_lost_objects(tally.broken)
}

#[derive(Default)]
struct Tally {
    format: OutputFlag,
    segments: usize,
    broken: usize,
}

impl Tally {
    /// Prints and counts an object that is missing or damaged. Other errors end the check.
    fn note<T: Default>(&mut self, result: Result<T, BackupError>) -> Result<T, BackupError> {
        let Err(error @ (BackupError::Missing(_) | BackupError::Damaged(_))) = result else {
            return result;
        };

        self.format.progress(printable(&error.to_string()));
        self.broken += 1;
        Ok(T::default())
    }
}

pub(crate) async fn dump(
    bucket: &Bucket,
    name: String,
    until: Option<Timestamp>,
    to: &mut impl Write,
) -> Result<(), BackupError> {
    let topic = Pattern {
        name,
        pattern_type: PatternType::Literal,
    };
    // Only committed records are saved. A restore leaves out those after its cut, to keep several topics consistent.
    let query = Query {
        topics: &[topic],
        until,
        ends_at_checkpoint: Some(false),
        ..Query::default()
    };
    let plan = Plan::of(bucket, &query).await?;

    let warn = |text: &String| eprint!("{}", printable(text));
    plan.gaps.iter().chain(&plan.notes).for_each(warn);

    let mut lost_objects = 0;
    let mut note_lost = |error: &BackupError| {
        warn(&error.to_string());
        lost_objects += 1;
    };

    'partitions: for (id, selection) in &plan.partitions {
        let coverage = selection.coverage(bucket).await?;
        coverage.missing.iter().for_each(&mut note_lost);

        let mut rest = coverage.pieces.as_slice();
        while !rest.is_empty() {
            let window = read_ahead::take_window(&mut rest);
            for Chunk { piece, content } in read_ahead::read(bucket, &selection.directory, window).await {
                piece.gap(id).iter().for_each(warn);
                let content = match content {
                    Err(error) if error.is_lost_object() => {
                        note_lost(&error);
                        continue;
                    }
                    content => content?,
                };

                let stop = selection.stop(&piece, &content)?;
                let print = |record: &Record<'_>| {
                    line(id, record)
                        .ok_or(io::ErrorKind::InvalidData.into())
                        .and_then(|line| write!(to, "{}", printable(&line.to_string())))
                        .err()
                };
                match content.find(piece.offsets.start..stop.unwrap_or(piece.offsets.end), print)? {
                    Some(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(()),
                    Some(error) => return Err(BackupError::Invalid(format!("print a record of {id}: {error}"))),
                    None if stop.is_some() => continue 'partitions,
                    None => {}
                }
            }
        }
    }

    fail_for_lost_objects(lost_objects)
}

fn fail_for_lost_objects(count: usize) -> Result<(), BackupError> {
    if count == 0 {
        return Ok(());
    }
    Err(BackupError::Invalid(format!("missing or damaged objects: {count}")))
}

fn line(id: &TopicPartition, record: &Record<'_>) -> Option<Value> {
    let text = |field: Option<&[u8]>| {
        field.map(|bytes| str::from_utf8(bytes).map_or_else(|_| json!({"base64": STANDARD.encode(bytes)}), Value::from))
    };
    let fields = record.fields()?;
    let headers: Vec<_> = fields.headers.into_iter().map(|header| header.map(text)).collect();

    Some(json!({
        "partition": id.partition,
        "offset": record.offset,
        "timestamp": record.time,
        "key": text(fields.key),
        "value": text(fields.value),
        "headers": headers,
    }))
}
