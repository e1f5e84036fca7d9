//! Reads samples of the objects back, and deletes those that no checkpoint needs. Checkpoints are deleted first, so each one that
//! exists can be restored.

use crate::backup::bucket::{Bucket, checkpoint_path};
use crate::backup::checkpoint::{Checkpoint, Partition, RECORDS};
use crate::backup::error::BackupError;
use crate::backup::segment::{Segment, pieces};
use crate::kafka::TopicPartition;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};

/// Each partition has its turn within this time, and at least this many have it in each round.
pub const CYCLE: SignedDuration = SignedDuration::from_hours(12);
const FEWEST: usize = 2;

/// The first of these checkpoints that can be read, or an empty one.
pub async fn first_intact(
    bucket: &Bucket,
    times: impl Iterator<Item = &Timestamp>,
    problems: &mut Vec<String>,
) -> Result<Checkpoint, BackupError> {
    for time in times {
        match bucket.checkpoint(*time).await {
            // Another pod has just deleted it.
            Err(BackupError::Missing(_)) => {}
            Err(error @ BackupError::Damaged(_)) => problems.push(format!("{error}: delete it")),
            read => return read,
        }
    }
    Ok(Checkpoint::default())
}

/// Deletes the checkpoints before the last one that `cutoff` needs.
pub async fn expire(bucket: &Bucket, times: &mut Vec<Timestamp>, cutoff: Timestamp) -> Result<(), BackupError> {
    let count = times.partition_point(|time| *time <= cutoff).saturating_sub(1);
    bucket
        .delete(times.iter().take(count).copied().map(checkpoint_path).collect())
        .await?;
    times.drain(..count);
    Ok(())
}

/// Checks the partitions whose last turn is longest ago. Each is tried; returns the first error.
pub async fn check_samples(
    bucket: &Bucket,
    state: &mut Checkpoint,
    own: &[TopicPartition],
    oldest: &Checkpoint,
    interval: SignedDuration,
) -> Result<(), BackupError> {
    let rounds = usize::try_from(CYCLE.as_secs() / interval.as_secs().max(1))
        .unwrap_or(1)
        .max(1);
    let mut due: Vec<_> = own
        .iter()
        .filter_map(|id| Some((state.partition_mut(id)?.verified, id)))
        .collect();
    due.sort();
    let mut checked = Ok(());
    for (_, id) in due.into_iter().take(own.len().div_ceil(rounds).max(FEWEST)) {
        if let Some(partition) = state.partition_mut(id) {
            checked = checked.and(check_partition(bucket, id, partition, oldest).await);
        }
    }
    checked
}

/// Checks that no segment is missing and that one is intact, and deletes the old ones. Otherwise the partition is saved again.
pub async fn check_partition(
    bucket: &Bucket,
    id: &TopicPartition,
    partition: &mut Partition,
    oldest: &Checkpoint,
) -> Result<(), BackupError> {
    let (directory, now) = (partition.directory(id), Timestamp::now());
    let floor = oldest
        .same(id, partition.generation)
        .map_or(0, |then| then.start.min(partition.start).min(partition.next));
    (partition.first, partition.verified) = (partition.first.max(floor), Some(now));
    let (old, kept): (Vec<Segment>, Vec<Segment>) = Segment::list(bucket, &directory)
        .await?
        .iter()
        .partition(|segment| segment.next <= partition.first);
    partition.bytes = kept.iter().map(|segment| segment.bytes).sum();
    let sampled = async {
        let (all, random) = (
            pieces(&kept, partition.first..partition.next, &bucket.url_of(&directory))?,
            RandomState::new(),
        );
        match all.iter().min_by_key(|piece| random.hash_one(piece.offsets.start)) {
            Some(piece) => piece.segment.verify(bucket, &directory).await,
            None => Ok(()),
        }
    };
    if let Err(error) = sampled.await {
        if matches!(error, BackupError::Missing(_) | BackupError::Damaged(_)) {
            partition.begin_again(
                Some(format!(
                    "{id} is saved again, and earlier moments may not be restorable: {error}"
                )),
                now,
            );
        }
        return Err(error);
    }
    bucket
        .delete(old.iter().map(|segment| segment.path(&directory)).collect())
        .await
}

/// Deletes the directories of former topics and generations. One that is older than the oldest checkpoint, and isn't in it, is in
/// no later one either.
pub async fn sweep(
    bucket: &Bucket,
    oldest: &Checkpoint,
    current: &Checkpoint,
    interval: SignedDuration,
) -> Result<(), BackupError> {
    let used: BTreeSet<String> = oldest
        .partitions()
        .chain(current.partitions())
        .map(|(id, it)| it.directory(&id))
        .collect();
    let born = |directory: &str| Timestamp::from_millisecond(directory.rsplit_once('-')?.1.parse().ok()?).ok();
    for topic in bucket.directories(RECORDS).await? {
        for directory in bucket.directories(&topic).await? {
            if !used.contains(&directory)
                && born(&directory).is_some_and(|born| oldest.time.duration_since(born) > interval * 3)
            {
                let segments = Segment::list(bucket, &directory).await?;
                bucket
                    .delete(segments.iter().map(|segment| segment.path(&directory)).collect())
                    .await?;
            }
        }
    }
    Ok(())
}
