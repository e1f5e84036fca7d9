//! A segment that isn't written yet. Nothing is decompressed.

use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::Partition;
use crate::backup::error::BackupError;
use crate::backup::segment::{LARGEST_BATCH, Segment};
use crate::kafka::records::{CommittedBatches, Unreadable};
use crate::kafka::{FetchedPartition, LogPosition, TopicPartition};
use object_store::PutPayloadMut;

pub const FETCH_BYTES: usize = 1 << 20;
/// A segment ends once it has this many.
pub const SEGMENT_BYTES: usize = 8 << 20;

pub struct Draft {
    content: PutPayloadMut,
    checksum: u32,
    records: i64,
    pub next: LogPosition,
}

impl Draft {
    pub fn new(start: LogPosition) -> Self {
        Self {
            content: PutPayloadMut::new().with_block_size(FETCH_BYTES / 4),
            checksum: 0,
            records: 0,
            next: start,
        }
    }

    pub fn bytes(&self) -> usize {
        self.content.content_length()
    }

    pub fn add(&mut self, fetched: &FetchedPartition) -> Result<(), Unreadable> {
        for batch in CommittedBatches::of(fetched) {
            let batch = batch?;

            // Aborted batches and transaction markers aren't saved, but the segment covers their offsets.
            if batch.is_visible {
                self.records += batch.count_from(self.next.offset, LARGEST_BATCH)?;
                self.checksum = crc32c::crc32c_append(self.checksum, &batch.bytes);
                self.content.extend_from_slice(&batch.bytes);
            }
            self.next = batch.end();
        }
        Ok(())
    }

    /// Writes it as the next segment of the partition.
    pub async fn write(
        self,
        bucket: &Bucket,
        id: &TopicPartition,
        partition: &mut Partition,
    ) -> Result<(), BackupError> {
        let segment = Segment {
            first: partition.next,
            next: self.next.offset,
            records: self.records,
            checksum: Some(self.checksum),
            bytes: i64::try_from(self.bytes()).unwrap_or_default(),
        };
        let path = segment.path(&partition.directory(id));
        bucket.put(&path, self.content.freeze()).await?;

        // Only now, so that no checkpoint names offsets that the bucket doesn't have.
        partition.next = segment.next;
        partition.epoch = self.next.epoch;
        partition.bytes += segment.bytes;
        Ok(())
    }
}
