//! The batches and records that a consumer with `isolation.level=read_committed` gets from a part of a log. It follows
//! `CompletedFetch` of Kafka's consumer.

use super::format::{APPEND_TIME, COMPRESSION, CONTROL, HEADER, LENGTH_AT, MAGIC, PREFIX, TRANSACTIONAL};
use super::record::{self, Record, Unreadable};
use super::{compression, legacy, varint};
use crate::log::{AbortedTransaction, FetchedPartition, LogPosition};
use bytes::{Buf, Bytes};
use std::collections::HashSet;
use std::ops::ControlFlow;

/// Where all formats have their number.
const MAGIC_AT: usize = 16;
/// Where today's format has the difference between the last and the first offset of a batch.
const DELTA_AT: usize = 23;
/// The key of the record that aborts a transaction, after its version.
const ABORT: [u8; 2] = [0, 0];
/// The record that ends a transaction is smaller than this, in bytes.
const MAX_MARKER_BYTES: usize = 1024;

/// A batch as a broker stores it.
#[derive(Debug, Clone)]
pub struct StoredBatch {
    /// Offsets of its first and last record, before the log was compacted.
    pub first: i64,
    pub last: i64,
    /// The epoch of the leader that has written it.
    pub epoch: Option<i32>,
    /// False for the records of an aborted transaction, and for the marker at the end of any transaction.
    pub is_visible: bool,
    /// All of it, as it is in the log.
    pub bytes: Bytes,
    pub(super) magic: i8,
    pub(super) attributes: i16,
    pub(super) first_time: i64,
    pub(super) last_time: i64,
    pub(super) producer: i64,
    pub(super) count: i32,
    /// The records, compressed. In the older formats, the whole batch.
    pub(super) body: Bytes,
}

/// What a batch of a transaction is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransactionPart {
    Records,
    Commit,
    Abort,
}

impl StoredBatch {
    /// `bytes` are one whole batch, with its offset and length.
    pub fn parse(mut bytes: Bytes) -> Result<Self, Unreadable> {
        let first = bytes.clone().get_i64();
        let damaged = Unreadable::Damaged { last: first };

        let magic = bytes.get(MAGIC_AT).ok_or(damaged)?.cast_signed();
        if magic < MAGIC {
            return Self::parse_legacy(first, bytes).ok_or(damaged);
        }
        if magic > MAGIC || bytes.len() < HEADER {
            return Err(damaged);
        }

        let whole = bytes.clone();
        bytes.advance(PREFIX);
        let epoch = bytes.get_i32();
        let _magic = bytes.get_i8();
        let checksum = bytes.get_u32();
        let is_intact = checksum == crc32c::crc32c(&bytes);

        let attributes = bytes.get_i16();
        let delta = bytes.get_i32();
        let last = first.saturating_add(delta.max(0).into()).min(i64::MAX - 1);
        if !is_intact {
            return Err(Unreadable::Damaged { last });
        }

        let first_time = bytes.get_i64();
        let last_time = bytes.get_i64();
        let producer = bytes.get_i64();
        let _producer_epoch = bytes.get_i16();
        let _sequence = bytes.get_i32();
        let count = bytes.get_i32();

        Ok(Self {
            first,
            last,
            epoch: (epoch >= 0).then_some(epoch),
            is_visible: attributes & CONTROL == 0,
            magic,
            attributes,
            first_time,
            last_time,
            producer,
            count,
            body: bytes,
            bytes: whole,
        })
    }

    /// A batch of an older format begins with the offset of its last record. Only its records tell where it begins.
    fn parse_legacy(last: i64, body: Bytes) -> Option<Self> {
        let legacy::Message {
            magic,
            attributes,
            time,
            ..
        } = legacy::Message::parse(body.get(PREFIX..)?)?;
        Some(Self {
            first: last,
            last,
            epoch: None,
            is_visible: true,
            magic,
            attributes,
            first_time: time,
            last_time: time,
            producer: -1,
            count: 1,
            bytes: body.clone(),
            body,
        })
    }

    /// The position after this batch.
    pub const fn end(&self) -> LogPosition {
        LogPosition {
            offset: self.last.saturating_add(1),
            epoch: self.epoch,
        }
    }

    /// Passes the records from offset `from` on to `visit`, until that breaks. `largest`: the largest record that is
    /// read, in bytes.
    pub fn each_record(
        &self,
        from: i64,
        largest: usize,
        mut visit: impl FnMut(Record<'_>) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, Unreadable> {
        let mut visit_from_offset = |record: Record<'_>| {
            if record.offset < from {
                return ControlFlow::Continue(());
            }
            visit(record)
        };

        if self.magic < MAGIC {
            return legacy::each_record(&self.body, self.last, largest, &mut visit_from_offset);
        }

        let damaged = Unreadable::Damaged { last: self.last };
        let mut plain = compression::reader(self.attributes & COMPRESSION, &self.body).ok_or(damaged)?;

        let mut bytes = Vec::new();
        for _ in 0..self.count {
            let size = varint::read(&mut plain).ok_or(damaged)?;
            record::read(&mut plain, size, largest, self.last, &mut bytes)?;
            if visit_from_offset(self.record(&bytes).ok_or(damaged)?).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn record<'a>(&self, mut bytes: &'a [u8]) -> Option<Record<'a>> {
        let _attributes = bytes.try_get_i8().ok()?;
        let time = self.first_time.wrapping_add(varint::read(&mut bytes)?);
        let offset = self.first.checked_add(varint::read(&mut bytes)?)?;

        let has_own_time = self.attributes & APPEND_TIME == 0;
        (offset <= self.last).then_some(Record {
            offset,
            time: if has_own_time { time } else { self.last_time },
            content: bytes,
        })
    }

    /// Number of its records from offset `from` on.
    pub fn count_from(&self, from: i64, largest: usize) -> Result<i64, Unreadable> {
        if self.magic == MAGIC && self.first >= from {
            return Ok(self.count.into());
        }

        let mut count = 0;
        let _all = self.each_record(from, largest, |_| {
            count += 1;
            ControlFlow::Continue(())
        })?;
        Ok(count)
    }

    /// The id of its producer, if it is part of a transaction.
    pub fn transactional_producer(&self) -> Option<i64> {
        (self.magic == MAGIC && self.attributes & TRANSACTIONAL != 0).then_some(self.producer)
    }

    /// For a batch that has a [`Self::transactional_producer`].
    pub fn transaction_part(&self) -> Result<TransactionPart, Unreadable> {
        if self.attributes & CONTROL == 0 {
            return Ok(TransactionPart::Records);
        }
        if self.aborts()? {
            return Ok(TransactionPart::Abort);
        }
        Ok(TransactionPart::Commit)
    }

    fn aborts(&self) -> Result<bool, Unreadable> {
        let mut aborts = false;
        if self.attributes & CONTROL != 0 {
            let _first = self.each_record(self.first, MAX_MARKER_BYTES, |mut record| {
                aborts = varint::read_field(&mut record.content).and_then(|key| key.get(2..4)) == Some(&ABORT);
                ControlFlow::Break(())
            })?;
        }
        Ok(aborts)
    }
}

/// The bytes and the number of offsets that the batches in a part of a log take. An incomplete batch at the end counts
/// whole, because a large one is more likely to be cut off.
pub(crate) fn extent(mut records: &[u8]) -> Option<(i64, i64)> {
    let first = i64::from_be_bytes(*records.first_chunk()?);
    let number_at = |batch: &[u8], at: usize| Some(i32::from_be_bytes(*batch.get(at..)?.first_chunk()?));

    let mut bytes: usize = 0;
    let mut last = None;
    while let (Some(length), Some(delta)) = (number_at(records, LENGTH_AT), number_at(records, DELTA_AT)) {
        let has_delta = records.get(MAGIC_AT)?.cast_signed() == MAGIC;
        let base = i64::from_be_bytes(*records.first_chunk()?);
        last = base.checked_add(if has_delta { delta.into() } else { 0 });

        let size = usize::try_from(length).ok()?.saturating_add(PREFIX);
        bytes = bytes.saturating_add(size);
        records = records.get(size..).unwrap_or_default();
    }
    Some((i64::try_from(bytes).ok()?, last?.checked_sub(first)?.checked_add(1)?))
}

/// The complete batches of a part of a log, in order. It ends after the first one that can't be read.
pub struct CommittedBatches {
    rest: Bytes,
    /// Aborted transactions that begin later. The next one comes last.
    later: Vec<AbortedTransaction>,
    /// Producers whose open transaction is aborted.
    aborted: HashSet<i64>,
}

impl CommittedBatches {
    pub fn of(part: &FetchedPartition) -> Self {
        let mut later = part.aborted.clone();
        later.sort_by_key(|transaction| std::cmp::Reverse(transaction.first));
        Self {
            rest: part.records.clone(),
            later,
            aborted: HashSet::new(),
        }
    }

    fn classify(&mut self, bytes: Bytes) -> Result<StoredBatch, Unreadable> {
        let mut batch = StoredBatch::parse(bytes)?;

        while let Some(transaction) = self.later.pop_if(|transaction| transaction.first <= batch.last) {
            self.aborted.insert(transaction.producer);
        }

        if batch.aborts()? {
            self.aborted.remove(&batch.producer);
        } else if batch.attributes & TRANSACTIONAL != 0 && self.aborted.contains(&batch.producer) {
            batch.is_visible = false;
        }
        Ok(batch)
    }
}

impl Iterator for CommittedBatches {
    type Item = Result<StoredBatch, Unreadable>;

    fn next(&mut self) -> Option<Self::Item> {
        let length = self.rest.get(LENGTH_AT..PREFIX)?.get_i32();
        let size = usize::try_from(length).unwrap_or(0).saturating_add(PREFIX);
        if size > self.rest.len() {
            // A response may end with an incomplete batch.
            return None;
        }

        let bytes = self.rest.split_to(size);
        let batch = self.classify(bytes);
        if batch.is_err() {
            self.rest.clear();
        }
        Some(batch)
    }
}
