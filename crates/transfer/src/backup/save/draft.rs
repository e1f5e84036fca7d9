//! A segment that isn't written yet. Nothing is decompressed.

use super::spool::SpoolFile;
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::Partition;
use crate::backup::error::BackupError;
use crate::backup::segment::{LARGEST_BATCH, Segment};
use bytes::Bytes;
use jiff::Timestamp;
use object_store::PutPayloadMut;
use productionkafka_kafka_client::records::{CommittedBatches, Unreadable};
use productionkafka_kafka_client::{FetchedPartition, LogPosition, TopicPartition};
use std::io;
use std::path::PathBuf;

pub const FETCH_BYTES: usize = 1 << 20;
/// A segment is written once it has this many bytes.
pub const SEGMENT_BYTES: usize = 8 << 20;

pub struct Draft {
    content: PutPayloadMut,
    checksum: u32,
    records: i64,
    has_transactions: bool,
    pub next: LogPosition,
}

/// A draft whose content is in a file.
pub struct SpooledDraft {
    /// The checksum, record count and next offset. The content is in `file`.
    draft: Draft,
    file: Option<SpoolFile>,
}

impl SpooledDraft {
    pub fn new(start: LogPosition) -> Self {
        Self {
            draft: Draft::new(start),
            file: None,
        }
    }

    pub const fn next(&self) -> LogPosition {
        self.draft.next
    }

    pub fn bytes(&self) -> usize {
        self.file.as_ref().map_or(0, SpoolFile::bytes)
    }

    /// `path`: where the file is created if there is none yet. After an error, the draft must not be used any more.
    pub fn add(&mut self, fetched: &FetchedPartition, path: impl FnOnce() -> PathBuf) -> io::Result<()> {
        self.draft
            .add(fetched)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error.to_string()))?;

        let content = Bytes::from(std::mem::take(&mut self.draft.content).freeze());
        if content.is_empty() {
            return Ok(());
        }

        let file = match self.file.take() {
            Some(file) => file,
            None => SpoolFile::create(path())?,
        };
        self.file.insert(file).append(content.into())
    }

    pub fn load(&self) -> io::Result<Draft> {
        let mut draft = Draft {
            checksum: self.draft.checksum,
            records: self.draft.records,
            has_transactions: self.draft.has_transactions,
            ..Draft::new(self.draft.next)
        };
        if let Some(file) = &self.file {
            file.read(|part| draft.content.extend_from_slice(part))?;
        }
        Ok(draft)
    }
}

impl Draft {
    pub fn new(start: LogPosition) -> Self {
        Self {
            content: PutPayloadMut::new().with_block_size(FETCH_BYTES / 4),
            checksum: 0,
            records: 0,
            has_transactions: false,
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
                self.has_transactions |= batch.transactional_producer().is_some();
                self.checksum = crc32c::crc32c_append(self.checksum, &batch.bytes);
                self.content.extend_from_slice(&batch.bytes);
            }
            self.next = batch.end();
        }
        Ok(())
    }

    /// Uploads the draft as the next segment of the partition.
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

        // Advance only after the upload, so that no checkpoint names offsets that the bucket doesn't have.
        partition.next = segment.next;
        partition.epoch = self.next.epoch;
        partition.saved_at = Some(Timestamp::now());
        partition.bytes += segment.bytes;
        partition.has_transactions |= self.has_transactions;
        Ok(())
    }
}
