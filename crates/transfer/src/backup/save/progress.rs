//! The objects in which each pod notes its part of the next checkpoint. Each name is written once, because buckets
//! with a retention policy refuse to overwrite.

use crate::backup::bucket::{Bucket, time_name};
use crate::backup::checkpoint::Checkpoint;
use crate::backup::error::BackupError;
use crate::stored;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

const DIRECTORY: &str = "progress";
/// The clocks of two pods may differ by this.
const MAX_CLOCK_SKEW: SignedDuration = SignedDuration::from_secs(2);
/// An object is listed at most this long after the time in its name.
const MAX_WRITE_TIME: SignedDuration = SignedDuration::from_mins(2);

/// The objects of one pod.
pub struct Progress {
    pod: i32,
    last_written: Option<Timestamp>,
}

fn path(time: Timestamp, pod: i32) -> String {
    format!("{DIRECTORY}/{}_{pod}.json.gz", time_name(time))
}

fn parse(name: &str) -> Option<(Timestamp, i32)> {
    let (time, pod) = name.strip_suffix(".json.gz")?.split_once('_')?;
    Some((time.parse().ok()?, pod.parse().ok()?))
}

impl Progress {
    pub const fn new(pod: i32) -> Self {
        Self {
            pod,
            last_written: None,
        }
    }

    pub async fn write(&mut self, bucket: &Bucket, progress: &Checkpoint) -> Result<(), BackupError> {
        let previous = self.last_written;
        let after_previous = previous.and_then(|time| time.checked_add(SignedDuration::from_millis(1)).ok());
        let time = Timestamp::now().max(after_previous.unwrap_or_default());

        bucket.write_checkpoint(&path(time, self.pod), progress).await?;
        self.last_written = Some(time);

        // A bucket may lock new objects. Then `expire` deletes the previous object later, and reports a failure.
        if let Some(previous) = previous
            && let Err(error) = bucket.delete(vec![path(previous, self.pod)]).await
        {
            tracing::debug!("{error}");
        }
        Ok(())
    }
}

/// Adds the newest progress of each pod to `state`. Returns whether all pods have finished the round of `state`.
///
/// `last_round`: when the round of the last checkpoint began. That checkpoint includes all earlier progress.
pub async fn merge(
    bucket: &Bucket,
    state: &mut Checkpoint,
    last_round: Timestamp,
    pods: i32,
) -> Result<bool, BackupError> {
    let from = last_round.checked_sub(MAX_WRITE_TIME).unwrap_or(last_round);
    let entries = bucket.list_after(DIRECTORY, &time_name(from)).await?;

    let mut newest = BTreeMap::new();
    for (time, pod) in entries.iter().filter_map(|entry| parse(&entry.name)) {
        newest.insert(pod, time);
    }

    let mut finished_pods = 0;
    for (pod, time) in newest {
        let progress = match bucket.read_checkpoint(&path(time, pod)).await {
            // This pod's partitions keep their state from the last checkpoint.
            Err(error) if error.is_lost_object() => continue,
            progress => progress?,
        };

        if pod < pods && state.begun.duration_since(progress.time) < MAX_CLOCK_SKEW {
            finished_pods += 1;
        }

        // A checkpoint's time must be after the reading of all its log end offsets, including those of other pods.
        let has_time = state.time != Timestamp::UNIX_EPOCH;
        if has_time {
            state.time = state.time.max(progress.time);
        }
        state.merge(progress);
    }

    Ok(finished_pods >= pods)
}

/// Deletes the progress objects from before `cutoff`, which remain if a pod has ended or the bucket has locked them.
pub async fn expire(bucket: &Bucket, cutoff: Timestamp) -> Result<(), BackupError> {
    let entries = bucket.list(DIRECTORY).await?;

    let is_expired = |name: &&String| match parse(name) {
        Some((time, _)) => time < cutoff,
        None => stored::backup::is_obsolete_progress(name),
    };
    let names = entries.iter().map(|entry| &entry.name).filter(is_expired);
    bucket
        .delete(names.map(|name| format!("{DIRECTORY}/{name}")).collect())
        .await
}
