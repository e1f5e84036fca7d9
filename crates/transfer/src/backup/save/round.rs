//! One round after the other: observe, save, write a checkpoint, check samples, delete what is old, report.

use super::follower::Follower;
use super::history::{self, FormerTopicChecks};
use super::partitions::{self, PendingLogEnds};
use super::progress::{self, Progress};
use super::{compaction, expiry, maintenance, observe, ownership, retention};
use crate::backup::bucket::{Bucket, checkpoint_path};
use crate::backup::checkpoint::{Checkpoint, Loss, Transactions};
use crate::backup::clients::Clients;
use crate::backup::error::{BackupError, StartError};
use crate::backup::plan::last_moment;
use crate::backup::report::{BackupReport, LISTED, LISTED_TOPICS, listed};
use crate::backup::settings::{Schedule, Settings};
use crate::backup::store::Credentials;
use crate::backup::transactions::TRANSACTION_LOG;
use jiff::{RoundMode, SignedDuration, Timestamp, TimestampRound, Unit};
use productionkafka_api::{KafkaBackupSpec, SavedTopic};
use productionkafka_kafka_client::{ClusterMetadata, TopicPartition};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

/// Wait after a round that had problems. It doubles up to the interval.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// The first pod reads the progress of the others at least this often while it waits for them.
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The time that a round leaves to the first pod to find the cut of the transactions.
const MAX_CUT_WAIT: Duration = Duration::from_secs(5);
const MAX_SWEEP_INTERVAL: Duration = Duration::from_hours(6);
const REPORT_TIMEOUT: Duration = Duration::from_secs(20);
const REPORT_RETRY_INTERVAL: Duration = Duration::from_mins(1);

struct Pod<'a> {
    settings: &'a Settings,
    schedule: Schedule,
    /// The retention that is in force in this round.
    retention: SignedDuration,
    /// The last round hasn't found the cut of the transactions.
    lacks_cut: bool,
    number: i32,
    clients: Clients,
    pending: PendingLogEnds,
    progress: Progress,
    follower: Follower,
    /// The checkpoints at the end of the last round. Empty if they have to be listed again.
    checkpoints: Vec<Timestamp>,
    former_topic_checks: FormerTopicChecks,
    last_sweep: Option<Instant>,
    /// The number of consecutive rounds that couldn't write to the bucket.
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
) -> Result<(), StartError> {
    let clients = Clients::new(settings, number, tls).await?;

    // New records matter more than the last report, so the backup goes on without it. It may have named losses.
    let mut report: BackupReport = clients.last_report().await.unwrap_or_else(|error| BackupReport {
        url: settings.storage.url.clone(),
        bucket_losses: vec![Loss::new(
            Timestamp::now(),
            format!("earlier losses are unknown: {error}; check the bucket with `backup verify`"),
        )],
        ..BackupReport::default()
    });

    // Discard the last report if `spec.storage.url` has changed.
    if report.url != settings.storage.url {
        report = BackupReport {
            url: settings.storage.url.clone(),
            ..BackupReport::default()
        };
    }
    report.generation = settings.generation;
    report.last_complete_until = report.last_complete_until.or(report.complete_until);

    let mut pod = Pod {
        settings,
        schedule,
        retention: KafkaBackupSpec::DEFAULT_RETENTION,
        lacks_cut: false,
        number,
        clients,
        pending: PendingLogEnds::default(),
        progress: Progress::new(number),
        follower: Follower::new(std::env::temp_dir().join(settings.report_topic(number))),
        checkpoints: Vec::new(),
        former_topic_checks: FormerTopicChecks::default(),
        last_sweep: None,
        failures: 0,
        report,
    };
    let mut retry_interval = RETRY_INTERVAL;
    loop {
        let wait = time_to_next_round(Timestamp::now(), schedule.interval);
        let mut next_round = Instant::now() + wait;

        let mut problems = Vec::from_iter(pod.follower.problem.take());
        let outcome = pod.run_round(secret, &mut problems).await;
        pod.report.is_stalled = matches!(outcome, Err(BackupError::Invalid(_)));
        if let Err(error) = outcome {
            problems.insert(0, error.to_string());
        }
        for problem in &problems {
            tracing::warn!("{problem}");
        }

        if problems.is_empty() && !pod.lacks_cut {
            retry_interval = RETRY_INTERVAL;
        } else {
            next_round = next_round.min(Instant::now() + retry_interval);
            retry_interval = (retry_interval * 2).min(schedule.interval.unsigned_abs());
        }

        pod.report.throttled_seconds = pod.clients.take_throttled_seconds();
        pod.report.problems = listed(problems);
        // Kafka's retention keeps deleting records while Kafka rejects writes, so the backup must not wait for its
        // report.
        if tokio::time::timeout(REPORT_TIMEOUT, pod.clients.report(&pod.report))
            .await
            .is_err()
        {
            tracing::warn!("Kafka doesn't accept the report, so the status is outdated; the backup goes on");
            next_round = next_round.min(Instant::now() + REPORT_RETRY_INTERVAL);
        }

        if let Ok(Err(error)) = timeout_at(next_round, pod.follow(secret)).await {
            tracing::warn!("nothing is fetched until the next round: {error}");
            sleep_until(next_round).await;
        }
    }
}

/// Rounds begin at multiples of the interval, so that all pods begin them at the same times.
fn time_to_next_round(now: Timestamp, interval: SignedDuration) -> Duration {
    let interval_ms = interval.as_millis().max(1);
    let remaining_ms = interval_ms - i128::from(now.as_millisecond()) % interval_ms;
    Duration::from_millis(remaining_ms.try_into().unwrap_or_default())
}

/// The time of a checkpoint is also its name, so it has whole milliseconds. It is later than the last one even if the
/// clock was set back, so that no checkpoint is overwritten or sorted before an older one.
fn checkpoint_time(observed: Timestamp, last: Option<Timestamp>) -> Timestamp {
    let round_up = TimestampRound::new().smallest(Unit::Millisecond).mode(RoundMode::Ceil);
    let time = observed.round(round_up).unwrap_or(observed);

    if let Some(last) = last
        && let Ok(earliest) = last.checked_add(SignedDuration::from_millis(1))
    {
        return time.max(earliest);
    }
    time
}

/// The topics for the status. Deleted topics come first, because they are the most likely to be restored.
fn saved_topics(state: &Checkpoint, times: &[Timestamp]) -> Vec<SavedTopic> {
    let deleted = state.former.iter().take(LISTED_TOPICS / 2).map(|topic| SavedTopic {
        name: topic.name.clone(),
        topic_id: topic.id.clone(),
        bytes: None,
        until: Some(last_moment(topic, times).to_string()),
    });

    // Recreated topics come next: if the limit cut one off, the status would show its name only as deleted.
    let former_names: BTreeSet<&String> = state
        .former
        .iter()
        .take(LISTED_TOPICS / 2)
        .map(|topic| &topic.name)
        .collect();
    let mut existing: Vec<_> = state.topics.iter().collect();
    existing.sort_by_key(|(name, _)| !former_names.contains(name));

    let existing = existing.into_iter().map(|(name, topic)| SavedTopic {
        name: name.clone(),
        topic_id: topic.id.clone(),
        bytes: Some(topic.partitions.values().map(|partition| partition.bytes).sum()),
        until: None,
    });
    deleted.chain(existing).take(LISTED_TOPICS).collect()
}

impl Pod<'_> {
    /// The first pod also saves settings and groups, writes and deletes checkpoints, and deletes directories.
    fn is_first(&self) -> bool {
        self.number == 0
    }

    fn owns(&self, id: &TopicPartition) -> bool {
        let topic_hash = i64::from(crc32c::crc32c(id.topic.as_bytes()));
        let owner = (topic_hash + i64::from(id.partition)).checked_rem(i64::from(self.schedule.pods));
        owner == Some(i64::from(self.number))
    }

    fn own_partitions(&self, state: &Checkpoint) -> Vec<TopicPartition> {
        state.partition_ids().filter(|id| self.owns(id)).collect()
    }

    /// The Secret is read each time, so changed keys need no restart.
    fn open_bucket(&self, secret: &Path) -> Result<Bucket, BackupError> {
        let storage = &self.settings.storage;
        Bucket::open(storage, &Credentials::read(storage, secret)?)
    }

    async fn follow(&mut self, secret: &Path) -> Result<(), BackupError> {
        // The URL may belong to another backup by now.
        if self.report.is_stalled {
            return std::future::pending().await;
        }

        let bucket = self.open_bucket(secret)?;
        self.follower.run(&self.clients, &bucket).await
    }

    /// Runs one round. It reads its state from the bucket, so it doesn't depend on how the last round has ended.
    async fn run_round(&mut self, secret: &Path, problems: &mut Vec<String>) -> Result<(), BackupError> {
        let begun = Timestamp::now();
        let bucket = &self.open_bucket(secret)?;

        let mut metadata = self.clients.metadata(None).await?;
        ownership::claim(bucket, self.settings, &metadata.cluster_id).await?;

        let mut times = history::checkpoint_times(bucket, std::mem::take(&mut self.checkpoints)).await?;
        let last = maintenance::first_intact(bucket, times.iter().rev(), problems).await?;
        let in_force = retention::in_force(self.schedule.retention, &last, self.report.retention, &times);
        self.retention = in_force.max(self.schedule.least_retention.unwrap_or_default());
        self.note_lost_checkpoints(&times);

        let mut state = observe::topics(&self.clients, self.settings, &mut metadata, &last, problems).await?;
        self.follower.save_deleted(bucket, &metadata).await?;
        if self.is_first() {
            observe::settings_and_groups(&self.clients, self.settings, &metadata, &mut state).await;
            problems.extend(state.problems.clone());
            problems.extend(self.note_missing_cut(&state));
        }
        self.wait_for_cut(&metadata, begun).await;
        state.begun = begun;
        state.retention = Some(self.retention);
        progress::merge(bucket, &mut state, last.begun, self.schedule.pods).await?;
        self.follower.add_progress(&mut state);

        let own_partitions = self.own_partitions(&state);
        let logs = observe::ranges(&self.clients, &metadata, &own_partitions, &mut state, problems).await?;
        let observed = Timestamp::now();

        compaction::begin_replacements(&self.clients, &metadata, &own_partitions, &mut state, self.retention).await;

        // Record new directories before they get objects. `state.time` isn't set yet, so this progress doesn't count as
        // a finished round.
        let has_new_directory = state
            .partitions()
            .any(|(_, partition)| partition.generation >= begun.as_millisecond());
        let directories_noted = if has_new_directory {
            self.write_progress(bucket, &state).await
        } else {
            Ok(())
        };
        state.time = checkpoint_time(observed, times.last().copied());

        let save = async {
            directories_noted?;

            let job = partitions::Job {
                clients: &self.clients,
                bucket,
                round_start: begun,
                time_limit: self.schedule.interval.unsigned_abs(),
            };
            problems.extend(job.save(logs, &mut state, &mut self.pending, &mut self.follower).await);
            self.write_progress(bucket, &state).await?;

            if self.is_first() {
                self.wait_for_other_pods(bucket, &mut state, last.begun).await?;
                self.write_checkpoint(bucket, &mut state, last, &mut times).await?;
            }
            Ok::<(), BackupError>(())
        };
        let saved = save.await;
        self.failures = if saved.is_ok() { 0 } else { self.failures + 1 };

        // Run the maintenance even if saving has failed, because only expiry frees space in a full bucket.
        let maintained = self.maintain_bucket(bucket, &mut state, times, problems).await;

        self.follower.follow(&state, own_partitions);
        saved.and(maintained)
    }

    /// A new leader or topic can spoil one cut, and the next round follows soon. Only a second failure is a problem.
    fn note_missing_cut(&mut self, state: &Checkpoint) -> Option<String> {
        let Some(Transactions::Unknown(why)) = &state.transactions else {
            self.lacks_cut = false;
            return None;
        };

        tracing::info!("{why}");
        let has_failed_before = std::mem::replace(&mut self.lacks_cut, true);
        has_failed_before.then(|| format!("{why}; records are saved, but a restore ends transactions earlier"))
    }

    /// A restore can only use a cut once all records before it are saved. So all pods read their log end offsets
    /// at the same time, when the first one has usually found the cut.
    async fn wait_for_cut(&self, metadata: &ClusterMetadata, begun: Timestamp) {
        if self.schedule.pods > 1 && metadata.topics.contains_key(TRANSACTION_LOG) {
            let wait = MAX_CUT_WAIT.min(self.schedule.interval.unsigned_abs() / 4);
            sleep(wait.saturating_sub(Timestamp::now().duration_since(begun).unsigned_abs())).await;
        }
    }

    fn note_lost_checkpoints(&mut self, times: &[Timestamp]) {
        let now = Timestamp::now();

        // The previous process may have deleted checkpoints by its own retention, and ended before it reported that.
        let retention = self.retention;
        let cutoff = expiry::cutoff(now, retention.min(self.report.retention.unwrap_or(retention)));
        let Some(text) = history::lost_checkpoints(&self.report, times, cutoff) else {
            return;
        };

        let loss = Loss::new(now, text);
        self.report.losses.insert(0, loss.clone());
        self.report.bucket_losses.push(loss);

        self.report.restorable_from = times.first().copied();
        self.report.last_checkpoint = times.last().copied();
    }

    async fn write_progress(&mut self, bucket: &Bucket, state: &Checkpoint) -> Result<(), BackupError> {
        let mut progress = Checkpoint {
            time: state.time,
            ..Checkpoint::default()
        };
        for (name, topic) in &state.topics {
            let entry = progress.topics.entry(name.clone()).or_default();
            entry.id.clone_from(&topic.id);

            for (number, partition) in &topic.partitions {
                if self.owns(&TopicPartition::new(name, *number)) {
                    entry.partitions.insert(*number, partition.clone());
                }
            }
        }

        self.progress.write(bucket, &progress).await
    }

    /// Waits at most until the middle of the interval: a pod that is down must not stop the checkpoints.
    async fn wait_for_other_pods(
        &self,
        bucket: &Bucket,
        state: &mut Checkpoint,
        last_round: Timestamp,
    ) -> Result<(), BackupError> {
        let timeout = self.schedule.interval / 2;
        let poll_interval = (timeout.unsigned_abs() / 10).min(MAX_POLL_INTERVAL);

        loop {
            let all_finished = progress::merge(bucket, state, last_round, self.schedule.pods).await?;
            if all_finished || Timestamp::now().duration_since(state.begun) >= timeout {
                return Ok(());
            }
            sleep(poll_interval).await;
        }
    }

    async fn write_checkpoint(
        &mut self,
        bucket: &Bucket,
        state: &mut Checkpoint,
        last: Checkpoint,
        times: &mut Vec<Timestamp>,
    ) -> Result<(), BackupError> {
        state.former = expiry::former_topics(last, state, times.first().copied());
        bucket.write_checkpoint(&checkpoint_path(state.time), state).await?;
        times.push(state.time);

        self.report.complete_until = state.complete_until();
        self.report.last_complete_until = self.report.complete_until.or(self.report.last_complete_until);
        self.report.last_checkpoint = Some(state.time);
        self.report.topics = saved_topics(state, times);
        self.report.bytes = Some(state.partitions().map(|(_, partition)| partition.bytes).sum());
        Ok(())
    }

    async fn maintain_bucket(
        &mut self,
        bucket: &Bucket,
        state: &mut Checkpoint,
        mut times: Vec<Timestamp>,
        problems: &mut Vec<String>,
    ) -> Result<(), BackupError> {
        let cutoff = expiry::cutoff(Timestamp::now(), self.retention);
        if self.is_first() {
            if let Err(error) = maintenance::expire(bucket, &mut times, cutoff).await {
                problems.push(error.to_string());
            }
            self.report.restorable_from = times.first().copied();
            self.report.retention = Some(self.retention);
        }
        let oldest = maintenance::first_intact(bucket, times.iter(), problems).await?;

        // Cache the checkpoint times. Only the first pod deletes checkpoints, so if it can't read the oldest one, it
        // lists them again to find out what the bucket has lost.
        if !self.is_first() || times.first() == Some(&oldest.time) {
            times.retain(|time| *time >= oldest.time);
            self.checkpoints = times;
        }

        // A full bucket can't store which partitions were checked last, so all are checked once in 100 failed rounds.
        let checks_all = self.failures % 100 == 3;
        let interval = if checks_all {
            maintenance::CHECK_CYCLE
        } else {
            self.schedule.interval
        };
        let own_partitions = self.own_partitions(state);
        let mut checked = maintenance::check_samples(bucket, state, &own_partitions, &oldest, interval).await;

        let losses = &mut self.report.bucket_losses;
        checked = checked.and(
            self.former_topic_checks
                .check_next(bucket, &state.former, &oldest, losses)
                .await,
        );
        self.note_losses(state, cutoff);

        if self.is_first() && self.is_sweep_due() {
            maintenance::sweep(bucket, &oldest, state, self.schedule.interval).await?;
            progress::expire(bucket, cutoff).await?;
            self.checkpoints.clear();
            self.last_sweep = Some(Instant::now());
        }

        // A failed check may have begun a new directory, which the next round only learns from the progress.
        self.write_progress(bucket, state).await?;
        checked?;

        self.report.verified_at = Some(Timestamp::now());
        Ok(())
    }

    fn is_sweep_due(&self) -> bool {
        let sweep_interval = (self.retention.unsigned_abs() / 4).min(MAX_SWEEP_INTERVAL);
        self.last_sweep.is_none_or(|last| last.elapsed() > sweep_interval)
    }

    fn note_losses(&mut self, state: &Checkpoint, cutoff: Timestamp) {
        let bucket_losses = &mut self.report.bucket_losses;
        bucket_losses.retain(|loss| loss.at >= cutoff);
        bucket_losses.drain(..bucket_losses.len().saturating_sub(LISTED_TOPICS));

        let mut losses: Vec<_> = state
            .partitions()
            .filter_map(|(_, partition)| partition.loss.clone())
            .filter(|loss| loss.at >= cutoff)
            .collect();
        self.report.loss_count = losses.len();

        losses.extend_from_slice(&self.report.bucket_losses);
        losses.sort();
        self.report.losses = losses.into_iter().rev().take(LISTED).collect();
    }
}
