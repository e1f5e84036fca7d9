//! Fetches new records between two rounds, so that a deleted topic loses only seconds of records, not an interval.
//!
//! The records wait in files until their segment is full, the next round continues it, or their topic is gone. So this
//! writes no more objects than the rounds would. It repairs nothing: whatever goes wrong is left to the next round.

use super::draft::{FETCH_BYTES, SEGMENT_BYTES, SpooledDraft};
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Checkpoint, Partition};
use crate::backup::clients::Clients;
use crate::backup::deletion::Deletion;
use crate::backup::error::BackupError;
use crate::backup::segment::LARGEST_BATCH;
use crate::mirror::tombstones;
use futures::{StreamExt, stream};
use jiff::Timestamp;
use object_store::PutPayload;
use productionkafka_kafka_client::{ClusterMetadata, ErrorCode, FetchedPartition, ReadFrom, TopicId, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::sleep;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The limit for all spool files together, which is half the size of the pod's volume.
const MAX_SPOOLED_BYTES: usize = 1 << 30;
/// The pod's limit for `ephemeral-storage`, in bytes.
const LOCAL_STORAGE_VARIABLE: &str = "PK_LOCAL_STORAGE_BYTES";
const MAX_CONCURRENT_BROKERS: usize = 6;

pub struct Follower {
    directory: PathBuf,
    files_created: u64,
    max_spooled_bytes: usize,
    partitions: BTreeMap<TopicPartition, FollowedPartition>,
    /// Why records couldn't be kept in a file.
    pub problem: Option<String>,
}

struct FollowedPartition {
    topic_id: TopicId,
    /// The partition's state in the bucket.
    saved: Partition,
    /// The fetched records after `saved`, which aren't uploaded yet.
    draft: SpooledDraft,
    /// `saved` and `draft` together have every record that was written before this time.
    complete_until: Timestamp,
    last_progress: Timestamp,
    /// Whether fetching has stopped until the next round.
    is_stopped: bool,
}

/// What one request to each leader has found.
#[derive(Default)]
struct Poll {
    has_records: bool,
    has_more: bool,
    needs_metadata: bool,
}

/// The kubelet evicts a pod that exceeds its limit. So the files take only half of it, which leaves room for the logs and
/// for the responses that are added before the next check.
fn max_spooled_bytes(local_storage: Option<&str>) -> usize {
    let limit = local_storage.and_then(|bytes| bytes.parse::<usize>().ok());
    limit.map_or(MAX_SPOOLED_BYTES, |limit| MAX_SPOOLED_BYTES.min(limit / 2))
}

impl FollowedPartition {
    fn new(topic_id: TopicId, saved: Partition) -> Self {
        Self {
            topic_id,
            draft: SpooledDraft::new(saved.position()),
            complete_until: saved.complete_until.unwrap_or_default(),
            last_progress: Timestamp::UNIX_EPOCH,
            is_stopped: false,
            saved,
        }
    }

    /// Uploads the draft. This is cancellation safe: if the future is dropped, the draft remains.
    async fn write_draft(&mut self, bucket: &Bucket, id: &TopicPartition) -> Result<(), BackupError> {
        if self.draft.next().offset == self.saved.next {
            return Ok(());
        }

        match self.draft.load() {
            Ok(draft) => draft.write(bucket, id, &mut self.saved).await?,
            Err(error) => {
                tracing::warn!("the fetched records of {id} can't be read back: {error}");
                self.complete_until = self.saved.complete_until.unwrap_or_default();
            }
        }

        self.draft = SpooledDraft::new(self.saved.position());
        Ok(())
    }

    fn is_deleted(&self, id: &TopicPartition, metadata: &ClusterMetadata) -> bool {
        if let Some(topic) = metadata.topics.get(&id.topic) {
            return topic.id != self.topic_id;
        }

        let error = metadata.errors.get(&id.topic);
        error.is_some_and(|error| error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    }
}

impl Follower {
    /// `directory` belongs to this process alone.
    pub fn new(directory: PathBuf) -> Self {
        // The files of the previous process can't be decrypted.
        let emptied = match std::fs::remove_dir_all(&directory) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => std::fs::create_dir_all(&directory),
        };
        if let Err(error) = emptied {
            tracing::warn!("can't prepare {}: {error}", directory.display());
        }

        Self {
            directory,
            files_created: 0,
            max_spooled_bytes: max_spooled_bytes(std::env::var(LOCAL_STORAGE_VARIABLE).ok().as_deref()),
            partitions: BTreeMap::new(),
            problem: None,
        }
    }

    /// Resumes fetching from the offsets that a round has saved.
    pub fn follow(&mut self, state: &Checkpoint, own_partitions: Vec<TopicPartition>) {
        let mut before = std::mem::take(&mut self.partitions);

        for id in own_partitions {
            let Some(topic) = state.topics.get(&id.topic) else {
                continue;
            };
            let (Some(topic_id), Some(saved)) = (TopicId::parse(&topic.id), topic.partitions.get(&id.partition)) else {
                continue;
            };

            // Keep the draft of a partition that the round couldn't read, because its topic may have been deleted.
            let kept = before
                .remove(&id)
                .filter(|kept| kept.saved.ends_like(saved) && !kept.is_stopped);
            let followed = kept.unwrap_or_else(|| FollowedPartition::new(topic_id, saved.clone()));
            self.partitions.insert(id, followed);
        }
    }

    /// Notes in `state` the segments that were written since the last round.
    pub fn add_progress(&self, state: &mut Checkpoint) {
        for (id, followed) in &self.partitions {
            let saved = &followed.saved;
            if let Some(partition) = state.partition_mut(id)
                && partition.generation == saved.generation
                && partition.next < saved.next
            {
                partition.next = saved.next;
                partition.epoch = saved.epoch;
                partition.saved_at = saved.saved_at;
                partition.bytes = saved.bytes;
                partition.has_transactions |= saved.has_transactions;
            }
        }
    }

    /// Hands the draft over to a round, if it begins at the offset where `partition` ends.
    pub fn take_draft(&mut self, id: &TopicPartition, partition: &Partition) -> Option<SpooledDraft> {
        let followed = self.partitions.remove(id)?;
        followed.saved.ends_like(partition).then_some(followed.draft)
    }

    /// Uploads the draft and a deletion marker for each partition of a deleted topic.
    pub async fn save_deleted(&mut self, bucket: &Bucket, metadata: &ClusterMetadata) -> Result<(), BackupError> {
        let deleted = self
            .partitions
            .iter()
            .filter(|(id, followed)| followed.is_deleted(id, metadata));
        let deleted: Vec<TopicPartition> = deleted.map(|(id, _)| id.clone()).collect();

        for id in deleted {
            let Some(followed) = self.partitions.get_mut(&id) else {
                continue;
            };
            followed.write_draft(bucket, &id).await?;

            let deletion = Deletion {
                topic_id: followed.topic_id.to_string(),
                partition: id.partition,
                generation: followed.saved.generation,
                next: followed.saved.next,
                complete_until: followed.complete_until,
                noticed_at: Timestamp::now(),
            };
            bucket.put(&deletion.path(), PutPayload::new()).await?;
            self.partitions.remove(&id);
        }
        Ok(())
    }

    /// Fetches until a request to the bucket fails. This is cancellation safe.
    pub async fn run(&mut self, clients: &Clients, bucket: &Bucket) -> Result<(), BackupError> {
        let mut metadata = ClusterMetadata::default();
        let mut needs_metadata = true;

        loop {
            if needs_metadata {
                let topics: BTreeSet<String> = self.partitions.keys().map(|id| id.topic.clone()).collect();
                match clients.metadata(Some(topics.into_iter().collect())).await {
                    Ok(current) => metadata = current,
                    Err(error) => tracing::debug!(error = error.explain(), "can't find the leaders"),
                }
                self.save_deleted(bucket, &metadata).await?;
            }

            let poll = self.poll_leaders(clients, &metadata).await;
            self.write_full_drafts(bucket).await?;

            needs_metadata = poll.needs_metadata;
            if !poll.has_more || !poll.has_records {
                sleep(POLL_INTERVAL).await;
            }
        }
    }

    async fn poll_leaders(&mut self, clients: &Clients, metadata: &ClusterMetadata) -> Poll {
        let mut poll = Poll::default();
        let Some(client) = clients.lanes.first() else {
            return poll;
        };

        // A broker fills its response in the order of the request, so the partitions take turns.
        let mut waiting: Vec<_> = self
            .partitions
            .iter()
            .filter(|(_, followed)| !followed.is_stopped)
            .collect();
        waiting.sort_by_key(|(_, followed)| followed.last_progress);

        let mut by_leader: BTreeMap<i32, Vec<ReadFrom>> = BTreeMap::new();
        for (id, followed) in waiting {
            match metadata.log(id).filter(|log| log.topic == followed.topic_id) {
                Some(log) => by_leader
                    .entry(log.leader.id)
                    .or_default()
                    .push(log.from(followed.draft.next())),
                None => poll.needs_metadata = true,
            }
        }

        let begun = Timestamp::now();
        let mut answers = stream::iter(by_leader)
            .map(|(leader, from)| client.fetch(leader, from, FETCH_BYTES, Duration::ZERO))
            .buffer_unordered(MAX_CONCURRENT_BROKERS);
        while let Some(answer) = answers.next().await {
            poll.needs_metadata |= answer.is_err();

            let mut is_empty_so_far = true;
            for (id, outcome) in answer.unwrap_or_default() {
                match outcome {
                    // A read from tiered storage that times out would starve the other partitions in every fetch.
                    Ok(fetched) if is_empty_so_far && self.is_withheld(&id, &fetched) => {
                        is_empty_so_far = false;
                        self.stop(&id);
                    }
                    Ok(fetched) if fetched.diverges.is_none() => {
                        is_empty_so_far &= fetched.records.is_empty();
                        poll.has_records |= !fetched.records.is_empty();
                        poll.has_more |= self.add_to_draft(&id, &fetched, begun);
                    }
                    Err(error) if error.code != ErrorCode::OFFSET_OUT_OF_RANGE => poll.needs_metadata = true,
                    _ => self.stop(&id),
                }
            }
        }
        poll
    }

    fn is_withheld(&self, id: &TopicPartition, fetched: &FetchedPartition) -> bool {
        let followed = self.partitions.get(id);
        followed.is_some_and(|followed| fetched.withholds(followed.draft.next().offset))
    }

    fn stop(&mut self, id: &TopicPartition) {
        if let Some(followed) = self.partitions.get_mut(id) {
            followed.is_stopped = true;
        }
    }

    /// Returns whether the leader has more records.
    fn add_to_draft(&mut self, id: &TopicPartition, fetched: &FetchedPartition, requested_at: Timestamp) -> bool {
        let Some(followed) = self.partitions.get_mut(id) else {
            return false;
        };
        let before = followed.draft.next();

        // Only a round can tell whether a tombstone may be among the missing records.
        if tombstones::lacks_records(fetched, before.offset, LARGEST_BATCH) {
            followed.is_stopped = true;
            return false;
        }

        let added = followed.draft.add(fetched, || {
            self.files_created += 1;
            self.directory.join(self.files_created.to_string())
        });
        if let Err(error) = added {
            let directory = self.directory.display();
            self.problem = Some(format!(
                "{id} is only fetched once in each interval, because its records can't be kept in {directory}: {error}"
            ));
            *followed = FollowedPartition::new(followed.topic_id, followed.saved.clone());
            followed.is_stopped = true;
            return false;
        }

        let next = followed.draft.next();
        if next != before {
            followed.last_progress = requested_at;
        }
        if next.offset >= fetched.end {
            followed.complete_until = requested_at;
        }
        next.offset < fetched.stable
    }

    async fn write_full_drafts(&mut self, bucket: &Bucket) -> Result<(), BackupError> {
        loop {
            let spooled: usize = self.partitions.values().map(|followed| followed.draft.bytes()).sum();
            let largest = self
                .partitions
                .iter_mut()
                .max_by_key(|(_, followed)| followed.draft.bytes());

            match largest {
                Some((id, followed)) if followed.draft.bytes() >= SEGMENT_BYTES || spooled > self.max_spooled_bytes => {
                    followed.write_draft(bucket, id).await?;
                }
                _ => return Ok(()),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_take_at_most_half_of_the_pods_limit() {
        assert_eq!(max_spooled_bytes(Some("500000000")), 250_000_000);
        assert_eq!(max_spooled_bytes(Some("100000000000")), MAX_SPOOLED_BYTES);
        assert_eq!(max_spooled_bytes(None), MAX_SPOOLED_BYTES);
    }
}
