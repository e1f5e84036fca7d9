//! Batches that are ready to be written.

use super::format::{APPEND_TIME, COMPRESSION, HEADER, MAGIC, PREFIX, TRANSACTIONAL};
use super::record::{Fields, Record};
use super::stored::StoredBatch;
use super::{compression, varint};
use crate::log::{LogPosition, Producer};
use bytes::{BufMut, Bytes, BytesMut};

/// Bytes of a batch up to the end of its checksum, which covers the rest.
const BYTES_BEFORE_CHECKED_PART: usize = 21;
/// A record takes at most this many bytes besides its content.
const MAX_RECORD_OVERHEAD: usize = 21;
/// The length of a field, or the number of headers, as a varint.
const MAX_LENGTH_BYTES: usize = 5;

/// Consecutive records that are also consecutive in another log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Run {
    /// Offset of the first record.
    pub from: i64,
    /// Its offset in the other log. In a [`Batch`], its position in the batch.
    pub to: i64,
    pub count: i64,
}

/// Who writes a batch. With that, Kafka recognises a repeated batch, and rejects a producer that was replaced.
#[derive(Debug, Clone, Copy)]
pub struct Origin {
    pub producer: Producer,
    /// Number of the first record among all that the producer writes to the partition in this epoch.
    pub sequence: i32,
    pub is_transactional: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// The records in their final form, compressed.
    body: Bytes,
    pub count: i32,
    first_time: i64,
    last_time: i64,
    compression: i16,
    /// Where the records come from.
    pub runs: Vec<Run>,
    /// The position after them in that log.
    pub end: LogPosition,
}

impl Fields<'_> {
    /// The most that the record takes in a batch.
    pub fn max_stored_bytes(&self) -> usize {
        let fields = [&self.key, &self.value]
            .into_iter()
            .chain(self.headers.iter().flatten());
        let bytes = fields.map(|field| MAX_LENGTH_BYTES + field.map_or(0, <[u8]>::len));
        MAX_RECORD_OVERHEAD + MAX_LENGTH_BYTES + bytes.sum::<usize>()
    }
}

impl Batch {
    /// The stored batch with all its records, which aren't decompressed. `None` if a producer can't write it like that:
    /// compaction has removed records, the broker's time replaces theirs, or it has an older format.
    pub(super) fn whole(stored: &StoredBatch) -> Option<Self> {
        let count = stored.end().offset.checked_sub(stored.first)?;
        let is_plain = stored.magic == MAGIC && stored.attributes & APPEND_TIME == 0;
        if !is_plain || count != i64::from(stored.count) {
            return None;
        }

        Some(Self {
            body: stored.body.clone(),
            count: stored.count,
            first_time: stored.first_time,
            last_time: stored.last_time,
            compression: stored.attributes & COMPRESSION,
            runs: vec![Run {
                from: stored.first,
                to: 0,
                count,
            }],
            end: stored.end(),
        })
    }

    /// A batch with one record that has only a value.
    pub fn of_value(value: &[u8], time: i64) -> Self {
        Self::of_contents([varint::content(None, Some(value))], time)
    }

    /// A batch of these records.
    pub fn of_fields<'a>(records: impl IntoIterator<Item = &'a Fields<'a>>, time: i64) -> Self {
        let content = |fields: &Fields<'_>| varint::content_with_headers([fields.key, fields.value], &fields.headers);
        Self::of_contents(records.into_iter().map(content), time)
    }

    /// A batch of records with these keys and values. One without a value is a tombstone.
    pub fn of_entries(entries: &[(String, Option<&str>)], time: i64) -> Self {
        let contents = entries
            .iter()
            .map(|(key, value)| varint::content(Some(key.as_bytes()), value.map(str::as_bytes)));
        Self::of_contents(contents, time)
    }

    fn of_contents(contents: impl IntoIterator<Item = Vec<u8>>, time: i64) -> Self {
        let mut builder = Builder::default();
        for (offset, content) in (0..).zip(contents) {
            let record = Record {
                offset,
                time,
                content: &content,
            };
            builder.add(&record, None, compression::NONE);
        }

        let plain = std::mem::take(&mut builder.plain);
        builder.with_body(plain.into())
    }

    /// Its size in a request, in bytes.
    pub fn size(&self) -> usize {
        HEADER + self.body.len()
    }

    /// The batch as a producer sends it.
    pub fn encode(&self, origin: Option<Origin>) -> Bytes {
        let origin = origin.unwrap_or(Origin {
            producer: Producer { id: -1, epoch: -1 },
            sequence: -1,
            is_transactional: false,
        });
        let transactional = if origin.is_transactional { TRANSACTIONAL } else { 0 };

        let mut header = BytesMut::with_capacity(HEADER - BYTES_BEFORE_CHECKED_PART);
        header.put_i16(self.compression | transactional);
        header.put_i32(self.count - 1); // last offset delta
        header.put_i64(self.first_time);
        header.put_i64(self.last_time);
        header.put_i64(origin.producer.id);
        header.put_i16(origin.producer.epoch);
        header.put_i32(origin.sequence);
        header.put_i32(self.count);

        let mut batch = BytesMut::with_capacity(self.size());
        batch.put_i64(0); // base offset
        batch.put_i32(i32::try_from(self.size() - PREFIX).unwrap_or(i32::MAX));
        batch.put_i32(-1); // partition leader epoch
        batch.put_i8(MAGIC);
        batch.put_u32(crc32c::crc32c_append(crc32c::crc32c(&header), &self.body));
        batch.put_slice(&header);
        batch.put_slice(&self.body);
        batch.freeze()
    }
}

/// Collects records for a new batch. Keys, values and headers stay as they are. Only what the batch determines is
/// written again: offsets, and times relative to the first record.
#[derive(Default)]
pub(super) struct Builder {
    plain: Vec<u8>,
    /// The beginning of the record that is being added.
    start: Vec<u8>,
    count: i32,
    first_time: i64,
    last_time: i64,
    compression: i16,
    runs: Vec<Run>,
    end: LogPosition,
}

impl Builder {
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Whether the batch has at most `limit` bytes with this record, uncompressed. The first record always fits.
    pub const fn fits(&self, record: &Record<'_>, limit: usize) -> bool {
        self.is_empty() || HEADER + self.plain.len() + MAX_RECORD_OVERHEAD + record.content.len() <= limit
    }

    /// Adds a record of a batch with this leader epoch and compression. The new batch gets the first compression among
    /// them.
    pub fn add(&mut self, record: &Record<'_>, epoch: Option<i32>, compression: i16) {
        if self.is_empty() {
            self.first_time = record.time;
            self.last_time = record.time;
        }
        if self.compression == compression::NONE {
            self.compression = compression;
        }
        self.last_time = self.last_time.max(record.time);

        self.start.clear();
        self.start.push(0); // attributes
        varint::write(&mut self.start, record.time.wrapping_sub(self.first_time));
        varint::write(&mut self.start, self.count.into());

        let length = varint::length(&self.start) + varint::length(record.content);
        varint::write(&mut self.plain, length);
        self.plain.extend_from_slice(&self.start);
        self.plain.extend_from_slice(record.content);

        match self.runs.last_mut() {
            Some(run) if run.from + run.count == record.offset => run.count += 1,
            _ => self.runs.push(Run {
                from: record.offset,
                to: self.count.into(),
                count: 1,
            }),
        }

        self.count += 1;
        let offset = record.offset.saturating_add(1);
        self.end = LogPosition { offset, epoch };
    }

    /// `None` if the records can't be compressed.
    pub fn finish(mut self) -> Option<Batch> {
        let mut plain = std::mem::take(&mut self.plain);
        plain.shrink_to_fit();
        let body = compression::compress(self.compression, plain)?;
        Some(self.with_body(body))
    }

    fn with_body(self, body: Bytes) -> Batch {
        Batch {
            body,
            count: self.count,
            first_time: self.first_time,
            last_time: self.last_time,
            compression: self.compression,
            runs: self.runs,
            end: self.end,
        }
    }
}
