//! An object with the committed record batches of a range of offsets, as Kafka has stored them. Its name describes it, so there's no
//! index that could be lost.

use super::bucket::{Bucket, Entry};
use super::error::BackupError;
use crate::kafka::records::{CommittedBatches, Record, Unreadable};
use crate::kafka::{FetchedPartition, TopicPartition};
use bytes::Bytes;
use std::ops::{ControlFlow, Range};

/// Bytes of the largest batch or record. Brokers accept no larger request by default.
pub const LARGEST_BATCH: usize = 100 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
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
    pub fn path(&self, directory: &str) -> String {
        let Self {
            first, next, records, ..
        } = self;
        match self.checksum {
            Some(checksum) => format!("{directory}/{first:020}.{next}.{records}.{checksum:08x}.log"),
            None => format!("{directory}/{first:020}.{next}.gap"),
        }
    }

    fn parse(entry: &Entry) -> Option<Self> {
        let (first, next, records, checksum) = match entry.name.split('.').collect::<Vec<_>>()[..] {
            [first, next, records, checksum, "log"] => (
                first,
                next,
                records.parse::<u32>().ok()?,
                Some(u32::from_str_radix(checksum, 16).ok()?),
            ),
            [first, next, "gap"] => (first, next, 0, None),
            _ => return None,
        };
        Some(Self {
            first: first.parse().ok()?,
            next: next.parse().ok()?,
            records: records.into(),
            checksum,
            bytes: entry.bytes,
        })
    }

    /// Those of a directory, by their first offsets.
    pub async fn list(bucket: &Bucket, directory: &str) -> Result<Vec<Self>, BackupError> {
        Ok(bucket.list(directory).await?.iter().filter_map(Self::parse).collect())
    }

    pub async fn read(&self, bucket: &Bucket, directory: &str) -> Result<Content, BackupError> {
        let path = self.path(directory);
        let records = if self.checksum.is_some() {
            bucket.get(&path).await?
        } else {
            Bytes::new()
        };
        if self
            .checksum
            .is_some_and(|checksum| checksum != crc32c::crc32c(&records))
        {
            return Err(BackupError::Damaged(bucket.url_of(&path)));
        }
        let part = FetchedPartition {
            start: self.first,
            end: self.next,
            stable: self.next,
            diverges: None,
            aborted: Vec::new(),
            records,
        };
        Ok(Content {
            part,
            url: bucket.url_of(&path),
        })
    }

    /// Reads it, and decodes every record.
    pub async fn verify(&self, bucket: &Bucket, directory: &str) -> Result<(), BackupError> {
        let (content, mut count) = (self.read(bucket, directory).await?, 0);
        content.find(self.first..self.next, |record| {
            count += i64::from(record.fields().is_some());
            None::<()>
        })?;
        if count == self.records {
            Ok(())
        } else {
            Err(content.damaged())
        }
    }
}

impl Piece {
    /// A message if it is a gap.
    pub fn gap(&self, id: &TopicPartition) -> Option<String> {
        let Range { start, end } = self.offsets;
        self.segment.checksum.is_none().then(|| {
            format!(
                "{id}: Kafka had deleted the offsets {start} to {} before they were saved",
                end - 1
            )
        })
    }
}

impl Content {
    pub fn damaged(&self) -> BackupError {
        BackupError::Damaged(self.url.clone())
    }

    /// Passes the records at these offsets to `visit`, until that returns something.
    pub fn find<T>(
        &self,
        offsets: Range<i64>,
        visit: impl FnMut(&Record<'_>) -> Option<T>,
    ) -> Result<Option<T>, BackupError> {
        find(&self.part, offsets, visit).map_err(|_| self.damaged())
    }
}

/// The same for any part of a log.
pub fn find<T>(
    part: &FetchedPartition,
    offsets: Range<i64>,
    mut visit: impl FnMut(&Record<'_>) -> Option<T>,
) -> Result<Option<T>, Unreadable> {
    let mut found = None;
    for batch in CommittedBatches::of(part) {
        let (batch, each) = (batch?, |record: Record<'_>| {
            found = offsets.contains(&record.offset).then(|| visit(&record)).flatten();
            if found.is_some() || record.offset >= offsets.end {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        if batch.last >= offsets.start && batch.each_record(offsets.start, LARGEST_BATCH, each)?.is_break() {
            break;
        }
    }
    Ok(found)
}

/// Covers the offsets once. Segments overlap if a pod has ended before it noted its progress. `url`: of their directory.
pub fn pieces(segments: &[Segment], offsets: Range<i64>, url: &str) -> Result<Vec<Piece>, BackupError> {
    let (mut all, mut open, mut at) = (Vec::new(), Vec::new(), offsets.start);
    let mut later = segments.iter().copied().peekable();
    while at < offsets.end {
        open.extend(std::iter::from_fn(|| later.next_if(|segment| segment.first <= at)));
        open.retain(|segment| segment.next > at);
        let following = later
            .peek()
            .map_or(offsets.end, |segment| segment.first.min(offsets.end));
        let Some(&segment) = open
            .iter()
            .max_by_key(|segment| (segment.checksum.is_some(), segment.next))
        else {
            return Err(BackupError::Missing(format!(
                "{url}/{at:020}.* with the offsets {at} to {}",
                following - 1
            )));
        };
        let end = segment.next.min(if segment.checksum.is_some() {
            offsets.end
        } else {
            following
        });
        all.push(Piece {
            segment,
            offsets: at..end,
        });
        at = end;
    }
    Ok(all)
}
