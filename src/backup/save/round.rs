//! One round after the other: observe, save, write a checkpoint, check samples, delete what is old, report.

use super::partitions::{self, PendingLogEnds};
use super::{maintenance, observe};
use crate::backup::bucket::{Bucket, FORMAT, Owner, checkpoint_path};
use crate::backup::checkpoint::{Checkpoint, FormerTopic};
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::report::{BackupReport, LISTED, listed};
use crate::backup::settings::{Schedule, Settings};
use crate::backup::store::Credentials;
use crate::kafka::TopicPartition;
use crate::kafka::bootstrap::ConnectionError;
use jiff::{RoundMode, SignedDuration, Timestamp, TimestampRound, Unit};
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const PROGRESS: &str = "progress";
/// Wait after a round that has failed. It doubles up to the interval.
const RETRY: Duration = Duration::from_secs(5);
/// The clocks of two pods may differ by this.
const SKEW: SignedDuration = SignedDuration::from_secs(2);
/// Former topics that a checkpoint names. The others can still be restored.
const FORMER: usize = 1_000;

struct Pod<'a> {
    settings: &'a Settings,
    schedule: Schedule,
    number: i32,
    clients: Clients,
    pending: PendingLogEnds,
    swept: Option<Instant>,
    /// Rounds in a row that couldn't write.
    failures: u32,
    report: BackupReport,
}

/// Runs for ever. `tls` and `secret` are directories with the credentials for Kafka and for the bucket.
pub async fn run(
    settings: &Settings,
    schedule: Schedule,
    number: i32,
    tls: &Path,
    secret: &Path,
) -> Result<(), ConnectionError> {
    let clients = Clients::new(settings, number, tls).await?;
    let (url, generation) = (settings.storage.url.clone(), settings.generation);
    let last = Some(clients.last_report::<BackupReport>().await).filter(|last| last.url == url);
    let report = BackupReport {
        generation,
        url,
        ..last.unwrap_or_default()
    };
    let (mut pod, mut retry) = (
        Pod {
            settings,
            schedule,
            number,
            clients,
            pending: PendingLogEnds::default(),
            swept: None,
            failures: 0,
            report,
        },
        RETRY,
    );
    loop {
        // All pods begin their rounds at the same times.
        let interval = schedule.interval.as_millis().max(1);
        let rest = interval - i128::from(Timestamp::now().as_millisecond()) % interval;
        let next = Instant::now() + Duration::from_millis(rest.try_into().unwrap_or_default());
        let mut problems = Vec::new();
        let failure = pod.round(secret, &mut problems).await.err();
        pod.report.is_stalled = matches!(failure, Some(BackupError::Invalid(_)));
        problems.splice(0..0, failure.map(|error| error.to_string()));
        for problem in &problems {
            tracing::warn!("{problem}");
        }
        let wake = if problems.is_empty() {
            next
        } else {
            next.min(Instant::now() + retry)
        };
        retry = if problems.is_empty() {
            RETRY
        } else {
            (retry * 2).min(schedule.interval.unsigned_abs())
        };
        pod.report.problems = listed(problems);
        pod.clients.report(&pod.report).await;
        tokio::time::sleep_until(wake).await;
    }
}

/// Rounded up, so that it can be the name of a checkpoint.
fn now() -> Timestamp {
    let now = Timestamp::now();
    now.round(TimestampRound::new().smallest(Unit::Millisecond).mode(RoundMode::Ceil))
        .unwrap_or(now)
}

fn progress_path(pod: i32) -> String {
    format!("{PROGRESS}/{pod}.json.gz")
}

impl Pod<'_> {
    fn owns(&self, id: &TopicPartition) -> bool {
        (i64::from(crc32c::crc32c(id.topic.as_bytes())) + i64::from(id.partition))
            .checked_rem(self.schedule.pods.into())
            == Some(self.number.into())
    }

    fn own(&self, state: &Checkpoint) -> Vec<TopicPartition> {
        let ids = state
            .topics
            .iter()
            .flat_map(|(name, topic)| (0..topic.partition_count).map(move |number| TopicPartition::new(name, number)));
        ids.filter(|id| self.owns(id)).collect()
    }

    /// Each round begins with what the bucket has, so nothing depends on how the last one has ended.
    async fn round(&mut self, secret: &Path, problems: &mut Vec<String>) -> Result<(), BackupError> {
        let (begun, storage) = (Timestamp::now(), &self.settings.storage);
        let bucket = &Bucket::open(storage, &Credentials::read(storage, secret)?)?;
        let mut layout = self.clients.layout(None).await?;
        bucket
            .claim(&Owner {
                format: FORMAT,
                cluster_id: layout.cluster_id.clone(),
                backup: self.settings.name.clone(),
            })
            .await?;
        let mut times = bucket.checkpoints().await?;
        let last = maintenance::first_intact(bucket, times.iter().rev(), problems).await?;
        let mut state = observe::topics(&self.clients, self.settings, &mut layout, &last, problems).await?;
        if self.number == 0 {
            observe::settings_and_groups(&self.clients, self.settings, &layout, &mut state).await;
            problems.extend(state.problems.clone());
        }
        state.begun = begun;
        self.merge_progress(bucket, &mut state).await?;
        let logs = observe::ranges(&self.clients, &layout, &self.own(&state), &mut state, problems).await?;
        // This names new directories before they have objects. Without a time, it isn't the end of a round.
        let observed = now();
        let is_noted = self.write_progress(bucket, &state).await;
        state.time = observed.max(
            times
                .last()
                .and_then(|last| last.checked_add(SignedDuration::from_millis(1)).ok())
                .unwrap_or(observed),
        );
        let saved = async {
            is_noted?;
            let job = partitions::Job {
                clients: &self.clients,
                bucket,
                asked: begun,
                limit: self.schedule.interval.unsigned_abs(),
            };
            problems.extend(job.save(logs, &mut state, &mut self.pending).await);
            self.write_progress(bucket, &state).await?;
            self.checkpoint(bucket, &mut state, last, &mut times).await
        };
        let saved = saved.await;
        self.failures = if saved.is_ok() { 0 } else { self.failures + 1 };
        // Also if nothing could be written: only this makes room in a full bucket.
        let maintained = self.maintain(bucket, &mut state, times, problems).await;
        saved.and(maintained)
    }

    /// Returns whether all other pods have ended a round that began with this one.
    async fn merge_progress(&self, bucket: &Bucket, state: &mut Checkpoint) -> Result<bool, BackupError> {
        let mut ended = 0;
        for entry in bucket.list(PROGRESS).await? {
            let progress = match bucket.read_checkpoint(&format!("{PROGRESS}/{}", entry.name)).await {
                // The last checkpoint stands in for it.
                Err(BackupError::Missing(_) | BackupError::Damaged(_)) => continue,
                progress => progress?,
            };
            ended += i32::from(state.begun.duration_since(progress.time) < SKEW);
            if state.time != Timestamp::UNIX_EPOCH {
                state.time = state.time.max(progress.time);
            }
            state.merge(progress);
        }
        Ok(ended >= self.schedule.pods)
    }

    async fn write_progress(&self, bucket: &Bucket, state: &Checkpoint) -> Result<(), BackupError> {
        let mut progress = Checkpoint {
            time: state.time,
            ..Checkpoint::default()
        };
        for (name, topic) in &state.topics {
            let own = topic
                .partitions
                .iter()
                .filter(|(number, _)| self.owns(&TopicPartition::new(name, **number)));
            let entry = progress.topics.entry(name.clone()).or_default();
            (entry.id, entry.partitions) = (
                topic.id.clone(),
                own.map(|(number, it)| (*number, it.clone())).collect(),
            );
        }
        bucket.write_checkpoint(&progress_path(self.number), &progress).await
    }

    async fn checkpoint(
        &mut self,
        bucket: &Bucket,
        state: &mut Checkpoint,
        last: Checkpoint,
        times: &mut Vec<Timestamp>,
    ) -> Result<(), BackupError> {
        if self.number != 0 {
            return Ok(());
        }
        let patience = self.schedule.interval / 2;
        while !self.merge_progress(bucket, state).await? && Timestamp::now().duration_since(state.begun) < patience {
            sleep((patience.unsigned_abs() / 10).min(RETRY)).await;
        }
        let gone = last
            .topics
            .into_iter()
            .filter(|(name, old)| state.topics.get(name).is_none_or(|new| new.id != old.id));
        let former = gone
            .map(|(name, old)| FormerTopic {
                name,
                id: old.id,
                until: last.time,
            })
            .chain(last.former);

        state.former = former
            .filter(|topic| Some(&topic.until) >= times.first())
            .take(FORMER)
            .collect();
        bucket.write_checkpoint(&checkpoint_path(state.time), state).await?;
        times.push(state.time);
        self.report.complete_until = state.complete_until();
        self.report.bytes = Some(state.partitions().map(|(_, it)| it.bytes).sum());
        let pods = bucket
            .list(PROGRESS)
            .await?
            .into_iter()
            .filter_map(|entry| entry.name.strip_suffix(".json.gz")?.parse().ok());
        bucket
            .delete(
                pods.filter(|pod| *pod >= self.schedule.pods)
                    .map(progress_path)
                    .collect(),
            )
            .await
    }

    async fn maintain(
        &mut self,
        bucket: &Bucket,
        state: &mut Checkpoint,
        mut times: Vec<Timestamp>,
        problems: &mut Vec<String>,
    ) -> Result<(), BackupError> {
        let cutoff = Timestamp::now()
            .checked_sub(self.schedule.retention)
            .unwrap_or(Timestamp::MIN);
        if self.number == 0 {
            problems.extend(
                maintenance::expire(bucket, &mut times, cutoff)
                    .await
                    .err()
                    .map(|error| error.to_string()),
            );
            self.report.restorable_from = times.first().copied();
        }
        let oldest = maintenance::first_intact(bucket, times.iter(), problems).await?;
        // A full bucket can't note whose turn it is, so now and then all partitions have it.
        let share = if self.failures % 100 == 3 {
            maintenance::CYCLE
        } else {
            self.schedule.interval
        };
        let checked = maintenance::check_samples(bucket, state, &self.own(state), &oldest, share).await;
        self.note_losses(state, cutoff);
        let sweep = self.schedule.retention.unsigned_abs().min(Duration::from_hours(24)) / 4;
        if self.number == 0 && self.swept.is_none_or(|last| last.elapsed() > sweep) {
            maintenance::sweep(bucket, &oldest, state, self.schedule.interval).await?;
            self.swept = Some(Instant::now());
        }
        self.write_progress(bucket, state).await?;
        checked?;
        self.report.verified_at = Some(Timestamp::now());
        Ok(())
    }

    fn note_losses(&mut self, state: &Checkpoint, cutoff: Timestamp) {
        let mut losses: Vec<_> = state
            .partitions()
            .filter_map(|(_, it)| it.loss.clone())
            .filter(|loss| loss.at >= cutoff)
            .collect();
        losses.sort();
        self.report.loss_count = losses.len();
        self.report.losses = losses.into_iter().rev().take(LISTED).collect();
    }
}
