//! The records of one partition that a restore writes.

use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Checkpoint, Partition, PartitionCut};
use crate::backup::error::BackupError;
use crate::backup::segment::{Content, Coverage, Piece, Segment, coverage};
use jiff::Timestamp;
use productionkafka_kafka_client::TopicPartition;
use std::ops::Range;

#[derive(Clone, Debug)]
pub struct Selection {
    pub directory: String,
    pub(super) generation: i64,
    pub(in crate::backup) offsets: Range<i64>,
    /// Records before this offset are restored, whatever their timestamps.
    pub(super) certain_end: i64,
    /// The backup has the records before this offset.
    pub(super) saved_end: i64,
    /// Set if the log end offset is outdated, to the time when it was read. A later checkpoint must then give the end.
    pub(super) stale_since: Option<Timestamp>,
    pub(super) moment: Timestamp,
    pub(super) has_transactions: bool,
    /// The batches of transactions that aren't in it are left out.
    pub(in crate::backup) cut: Option<PartitionCut>,
}

impl Selection {
    /// Selects none of the partition's records yet.
    pub(super) fn empty(id: &TopicPartition, partition: &Partition, moment: Timestamp) -> Self {
        Self {
            directory: partition.directory(id),
            generation: partition.generation,
            offsets: partition.first..partition.first,
            certain_end: partition.first,
            saved_end: partition.first,
            stale_since: None,
            moment,
            has_transactions: partition.has_transactions,
            cut: None,
        }
    }

    /// Whether the end offset is known, and all records before it are saved.
    pub(super) fn is_complete(&self) -> bool {
        self.saved_end >= self.offsets.end && self.stale_since.is_none()
    }

    pub(super) fn extend_to(&mut self, later: &Checkpoint, partition: &Partition) {
        self.offsets.end = self.offsets.end.max(partition.end);
        self.stale_since = later.stale_since(partition);
    }

    pub async fn coverage(&self, bucket: &Bucket) -> Result<Coverage, BackupError> {
        if self.offsets.is_empty() {
            return Ok(Coverage::default());
        }

        let segments = Segment::list(bucket, &self.directory).await?;
        Ok(coverage(
            &segments,
            self.offsets.clone(),
            &bucket.url_of(&self.directory),
        ))
    }

    /// Fails if an object is missing.
    pub async fn pieces(&self, bucket: &Bucket) -> Result<Vec<Piece>, BackupError> {
        let Coverage { pieces, missing } = self.coverage(bucket).await?;
        missing.into_iter().next().map_or(Ok(pieces), Err)
    }

    /// Whether all records of the piece's segment are restored, whatever their timestamps.
    pub fn takes_whole(&self, piece: &Piece) -> bool {
        let is_whole_segment = piece.offsets == (piece.segment.first..piece.segment.next);
        is_whole_segment && piece.offsets.end <= self.certain_end && self.cut_within(piece).is_none()
    }

    fn cut_within(&self, piece: &Piece) -> Option<&PartitionCut> {
        self.cut.as_ref().filter(|cut| cut.whole_until() < piece.offsets.end)
    }

    /// The content of a piece without the transactions that are left out.
    pub(in crate::backup) fn without_later_transactions(
        &self,
        piece: &Piece,
        content: Content,
    ) -> Result<Content, BackupError> {
        let Some(cut) = self.cut_within(piece) else {
            return Ok(content);
        };

        content.retain(|batch| {
            let producer = batch.transactional_producer();
            producer.is_none_or(|producer| cut.includes(producer, batch.first))
        })
    }

    /// The first uncertain offset whose timestamp is after the restore point. The restored partition ends before it.
    pub fn stop(&self, piece: &Piece, content: &Content) -> Result<Option<i64>, BackupError> {
        let uncertain = self.uncertain_offsets(piece);
        if uncertain.is_empty() {
            return Ok(None);
        }

        content.find(uncertain, |record| {
            self.is_too_late(record.time).then_some(record.offset)
        })
    }

    /// The offsets at which timestamps decide. Producers can set any timestamp, so it doesn't count for a record that
    /// Kafka is known to have had before the restore point.
    pub(in crate::backup) fn uncertain_offsets(&self, piece: &Piece) -> Range<i64> {
        piece.offsets.start.max(self.certain_end)..piece.offsets.end
    }

    pub(in crate::backup) fn is_too_late(&self, timestamp_ms: i64) -> bool {
        timestamp_ms > self.moment.as_millisecond()
    }
}
