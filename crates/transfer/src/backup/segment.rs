//! An object with the committed record batches of a range of offsets, as Kafka has stored them. Its name describes it,
//! so there's no index that could be lost.

use super::bucket::{Bucket, Entry};
use super::error::BackupError;
use bytes::Bytes;
use productionkafka_kafka_client::records::{CommittedBatches, Record, StoredBatch, Unreadable};
use productionkafka_kafka_client::{FetchedPartition, TopicPartition};
use std::ops::{ControlFlow, Range};

/// Bytes of the largest batch or record. Brokers accept no larger request by default.
pub const LARGEST_BATCH: usize = 100 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The segment covers the offsets `first..next`.
    pub first: i64,
    pub next: i64,
    pub records: i64,
    /// CRC-32C of the object. `None` for a gap: Kafka has deleted these offsets before they were saved.
    pub checksum: Option<u32>,
    pub bytes: i64,
}

/// The offsets that are taken from one segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Piece {
    pub segment: Segment,
    pub offsets: Range<i64>,
}

/// A segment that was read and is intact.
pub struct Content {
    pub part: FetchedPartition,
    url: String,
}

impl Segment {
    pub const fn is_gap(&self) -> bool {
        self.checksum.is_none()
    }

    /// The first offset has 20 digits, so that the order of names is the order of offsets.
    pub fn path(&self, directory: &str) -> String {
        let Self {
            first, next, records, ..
        } = self;
        match self.checksum {
            Some(checksum) => format!("{directory}/{first:020}.{next}.{records}.{checksum:08x}.log"),
            None => format!("{directory}/{first:020}.{next}.gap"),
        }
    }

    /// `None` for an object that isn't a segment. The format requires readers to ignore those.
    fn parse(entry: &Entry) -> Option<Self> {
        let fields: Vec<&str> = entry.name.split('.').collect();
        match fields[..] {
            [first, next, records, checksum, "log"] => Some(Self {
                first: first.parse().ok()?,
                next: next.parse().ok()?,
                records: records.parse::<u32>().ok()?.into(),
                checksum: Some(u32::from_str_radix(checksum, 16).ok()?),
                bytes: entry.bytes,
            }),
            [first, next, "gap"] => Some(Self {
                first: first.parse().ok()?,
                next: next.parse().ok()?,
                records: 0,
                checksum: None,
                bytes: entry.bytes,
            }),
            _ => None,
        }
    }

    /// The segments of a directory, sorted by their first offsets.
    pub async fn list(bucket: &Bucket, directory: &str) -> Result<Vec<Self>, BackupError> {
        let entries = bucket.list(directory).await?;
        Ok(entries.iter().filter_map(Self::parse).collect())
    }

    pub async fn read(&self, bucket: &Bucket, directory: &str) -> Result<Content, BackupError> {
        let path = self.path(directory);
        let url = bucket.url_of(&path);

        let mut records = Bytes::new();
        if let Some(checksum) = self.checksum {
            records = bucket.get(&path).await?;
            if checksum != crc32c::crc32c(&records) {
                return Err(BackupError::Damaged(url));
            }
        }

        // Only committed batches are saved, so no transaction is open or aborted.
        let part = FetchedPartition {
            start: self.first,
            end: self.next,
            stable: self.next,
            diverges: None,
            aborted: Vec::new(),
            records,
        };
        Ok(Content { part, url })
    }

    /// The largest timestamp of the first batch, in milliseconds since 1970. Only the batch header is read.
    pub async fn first_timestamp(&self, bucket: &Bucket, directory: &str) -> Result<Option<i64>, BackupError> {
        /// Where a batch has its largest timestamp (KIP-98).
        const MAX_TIMESTAMP: Range<usize> = 35..43;

        // An object that is shorter than a batch header is damaged, which `read` reports.
        if usize::try_from(self.bytes).is_ok_and(|bytes| bytes < MAX_TIMESTAMP.end) {
            return Ok(None);
        }

        let header = bucket
            .get_start(&self.path(directory), MAX_TIMESTAMP.end as u64)
            .await?;
        let bytes = header.get(MAX_TIMESTAMP).and_then(|bytes| bytes.try_into().ok());
        Ok(bytes.map(i64::from_be_bytes).filter(|time| *time >= 0))
    }

    /// Downloads the segment, and checks its checksum and that every record can be decoded.
    pub async fn verify(&self, bucket: &Bucket, directory: &str) -> Result<(), BackupError> {
        let content = self.read(bucket, directory).await?;

        let mut decoded: i64 = 0;
        content.find(self.first..self.next, |record| {
            if record.fields().is_some() {
                decoded += 1;
            }
            None::<()>
        })?;

        if decoded != self.records {
            return Err(content.damaged());
        }
        Ok(())
    }
}

impl Piece {
    /// A message about the lost offsets, if the segment is a gap.
    pub fn gap(&self, id: &TopicPartition) -> Option<String> {
        if !self.segment.is_gap() {
            return None;
        }

        let Range { start, end } = self.offsets;
        Some(format!(
            "{id}: Kafka had deleted the offsets {start} to {} before they were saved",
            end - 1
        ))
    }
}

impl Content {
    /// Joins consecutive segments.
    pub fn concat(mut all: Vec<Self>) -> Option<Self> {
        if all.len() < 2 {
            return all.pop();
        }

        let parts: Vec<&[u8]> = all.iter().map(|content| content.part.records.as_ref()).collect();
        let (first, last) = all.first().zip(all.last())?;
        Some(Self {
            part: FetchedPartition {
                start: first.part.start,
                records: parts.concat().into(),
                ..last.part.clone()
            },
            url: format!("{}, or one of the next {}", first.url, all.len() - 1),
        })
    }

    /// Keeps only the batches for which `is_kept` is true.
    pub fn retain(mut self, is_kept: impl Fn(&StoredBatch) -> bool) -> Result<Self, BackupError> {
        let mut kept = Vec::new();
        for batch in CommittedBatches::of(&self.part) {
            let batch = batch.map_err(|_| self.damaged())?;
            if is_kept(&batch) {
                kept.extend_from_slice(&batch.bytes);
            }
        }

        self.part.records = kept.into();
        Ok(self)
    }

    pub fn damaged(&self) -> BackupError {
        BackupError::Damaged(self.url.clone())
    }

    /// Passes the records at these offsets to `visit`, until it returns `Some`.
    pub fn find<T>(
        &self,
        offsets: Range<i64>,
        visit: impl FnMut(&Record<'_>) -> Option<T>,
    ) -> Result<Option<T>, BackupError> {
        find(&self.part, offsets, visit).map_err(|_| self.damaged())
    }
}

/// Like [`Content::find`], for any part of a log.
pub fn find<T>(
    part: &FetchedPartition,
    offsets: Range<i64>,
    mut visit: impl FnMut(&Record<'_>) -> Option<T>,
) -> Result<Option<T>, Unreadable> {
    let mut found = None;
    for batch in CommittedBatches::of(part) {
        let batch = batch?;
        if batch.last < offsets.start {
            continue;
        }

        let flow = batch.each_record(offsets.start, LARGEST_BATCH, |record: Record<'_>| {
            if offsets.contains(&record.offset) {
                found = visit(&record);
            }

            if found.is_some() || record.offset >= offsets.end {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })?;
        if flow.is_break() {
            break;
        }
    }

    Ok(found)
}

/// The pieces for a range of offsets, and an error for each part of it that no segment has.
#[derive(Default)]
pub struct Coverage {
    pub pieces: Vec<Piece>,
    pub missing: Vec<BackupError>,
}

/// Like [`coverage`], but fails if a part is missing.
pub fn pieces(segments: &[Segment], offsets: Range<i64>, url: &str) -> Result<Vec<Piece>, BackupError> {
    let Coverage { pieces, missing } = coverage(segments, offsets, url);
    missing.into_iter().next().map_or(Ok(pieces), Err)
}

/// Takes each offset from exactly one segment. Segments overlap if a pod has ended before it noted its progress.
///
/// `segments` is sorted by first offsets, and `url` is that of their directory.
pub fn coverage(segments: &[Segment], offsets: Range<i64>, url: &str) -> Coverage {
    let mut coverage = Coverage::default();
    let mut candidates: Vec<Segment> = Vec::new();
    let mut later = segments.iter().copied().peekable();
    let mut at = offsets.start;

    while at < offsets.end {
        while let Some(segment) = later.next_if(|segment| segment.first <= at) {
            candidates.push(segment);
        }
        candidates.retain(|segment| segment.next > at);

        let next_start = later
            .peek()
            .map_or(offsets.end, |segment| segment.first.min(offsets.end));

        // A gap can overlap records that a pod had saved but not noted. So records are preferred, and a gap only
        // counts up to the start of the next segment.
        let best = candidates
            .iter()
            .max_by_key(|segment| (!segment.is_gap(), segment.next));
        let Some(&segment) = best else {
            let name = format!("{url}/{at:020}.* with the offsets {at} to {}", next_start - 1);
            coverage.missing.push(BackupError::Missing(name));
            at = next_start;
            continue;
        };
        let limit = if segment.is_gap() { next_start } else { offsets.end };

        let end = segment.next.min(limit);
        coverage.pieces.push(Piece {
            segment,
            offsets: at..end,
        });
        at = end;
    }

    coverage
}
