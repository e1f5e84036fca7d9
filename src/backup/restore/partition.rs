//! Writes the records of one partition that Kafka doesn't have yet, and finds the new offsets of groups.

use super::topics;
use crate::backup::bucket::Bucket;
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::plan::Selection;
use crate::backup::segment::{self, Content, LARGEST_BATCH, Piece};
use crate::kafka::log_client::{Edge, Log};
use crate::kafka::records::{Batch, Origin, Record, Sizes, extract_before};
use crate::kafka::{ErrorCode, KafkaClient, KafkaError, LogPosition, Producer, TopicPartition};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

/// Pauses in milliseconds after Kafka has failed. A broker that has crashed is replaced after 9 seconds.
const PAUSES: [u64; 6] = [100, 300, 1_000, 2_000, 4_000, 8_000];

pub struct Writer<'a> {
    pub clients: &'a Clients,
    pub client: &'a KafkaClient,
    pub bucket: &'a Bucket,
    pub selection: &'a Selection,
    pub target: TopicPartition,
    pub producer: Producer,
    /// Records of all partitions that Kafka has.
    pub restored: &'a Cell<i64>,
}

/// The partition in Kafka when a pass begins.
struct Destination {
    log: Log,
    /// Number of its records.
    present: i64,
    sizes: Sizes,
}

/// One pass through the saved records.
#[derive(Default)]
struct Cursor {
    /// Number of records so far, which is also the new offset of the next one.
    count: i64,
    /// Old offsets of groups that aren't reached yet, and the new offsets of the others.
    wanted: BTreeSet<i64>,
    translated: BTreeMap<i64, i64>,
}

impl Cursor {
    /// Passes consecutive records with these old offsets.
    fn pass(&mut self, offsets: Range<i64>) {
        while let Some(offset) = self.wanted.first().copied().filter(|offset| *offset < offsets.end) {
            self.translated
                .insert(offset, self.count + (offset - offsets.start).max(0));
            self.wanted.remove(&offset);
        }
        self.count += offsets.end - offsets.start;
    }
}

impl Writer<'_> {
    /// Returns the new offset for each of these old ones.
    pub async fn write(&self, offsets: BTreeSet<i64>) -> Result<BTreeMap<i64, i64>, BackupError> {
        let (pieces, mut pauses) = (self.selection.pieces(self.bucket).await?, PAUSES.into_iter());
        let mut cursor = Cursor::default();
        loop {
            let before = std::mem::replace(
                &mut cursor,
                Cursor {
                    wanted: offsets.clone(),
                    ..Cursor::default()
                },
            );
            self.restored.update(|count| count - before.count);
            // With the second code, Kafka has got a batch that wasn't acknowledged.
            let is_passing = |error: &KafkaError| {
                error.is_transient()
                    || error
                        .code()
                        .is_none_or(|code| code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER)
            };
            match (self.pass(&pieces, &mut cursor).await, pauses.next()) {
                (Err(BackupError::Kafka(error)), Some(pause)) if is_passing(&error) => {
                    tokio::time::sleep(Duration::from_millis(pause)).await;
                }
                (Err(error), _) => return Err(error),
                (Ok(()), _) => break,
            }
        }
        cursor
            .translated
            .extend(cursor.wanted.iter().map(|offset| (*offset, cursor.count)));
        Ok(cursor.translated)
    }

    async fn pass(&self, pieces: &[Piece], cursor: &mut Cursor) -> Result<(), BackupError> {
        if pieces.is_empty() {
            return Ok(());
        }
        let (id, selection) = (&self.target, self.selection);
        let log = self.clients.layout(Some(vec![id.topic.clone()])).await?.log(id);
        let log = log.ok_or_else(|| KafkaError::missing("Metadata", &format!("a leader of {id}")))?;
        let present = self.client.log_offset(Edge::End, &log).await?;
        let batch = topics::config(self.clients, &id.topic)
            .await?
            .largest_batch()
            .unwrap_or(LARGEST_BATCH);
        let to = Destination {
            log,
            present,
            sizes: Sizes {
                batch,
                record: LARGEST_BATCH,
            },
        };
        for piece in pieces {
            let has_group = cursor.wanted.first().is_some_and(|offset| *offset < piece.offsets.end);
            if selection.takes_whole(piece) && !has_group && cursor.count + piece.segment.records < present {
                cursor.count += piece.segment.records;
                self.restored.update(|count| count + piece.segment.records);
                continue;
            }
            let content = piece.segment.read(self.bucket, &selection.directory).await?;
            let stop = selection.stop(piece, &content)?;
            let mut offsets = piece.offsets.start..stop.unwrap_or(piece.offsets.end);
            if cursor.count < present {
                offsets.start = self.skip(&to, &content, offsets.clone(), cursor).await?;
            }
            self.append(&to, &content, offsets, cursor).await?;
            if stop.is_some() {
                break;
            }
        }
        if cursor.count < present {
            Err(self.other_writer())
        } else {
            Ok(())
        }
    }

    /// Passes the records that Kafka has, and compares the last one. Returns the old offset after them.
    async fn skip(
        &self,
        to: &Destination,
        content: &Content,
        offsets: Range<i64>,
        cursor: &mut Cursor,
    ) -> Result<i64, BackupError> {
        let (log, present) = (&to.log, to.present);
        let last = content.find(offsets.clone(), |record| {
            cursor.pass(record.offset..record.offset + 1);
            self.restored.update(|count| count + 1);
            (cursor.count == present).then(|| (record.offset, record.fingerprint()))
        })?;
        let Some((offset, fingerprint)) = last else {
            return Ok(offsets.end);
        };
        if self.client.log_offset(Edge::Start, log).await? < present {
            let part = self.client.fetch_one(log, present - 1, 1).await?;
            let found = segment::find(&part, present - 1..present, |record: &Record<'_>| {
                Some(record.fingerprint())
            });
            if part.stable < present || !found.is_ok_and(|found| found.is_none_or(|found| found == fingerprint)) {
                return Err(self.other_writer());
            }
        }
        Ok(offset + 1)
    }

    async fn append(
        &self,
        to: &Destination,
        content: &Content,
        mut offsets: Range<i64>,
        cursor: &mut Cursor,
    ) -> Result<(), BackupError> {
        while !offsets.is_empty() {
            let extracted = extract_before(&content.part, LogPosition::at(offsets.start), offsets.end, to.sizes);
            if extracted.unreadable.is_some() {
                return Err(content.damaged());
            }
            let Some(last) = extracted.batches.last() else { break };
            offsets.start = last.end.offset;
            for batch in extracted.batches {
                self.produce(&to.log, &batch, cursor.count).await?;
                for run in &batch.runs {
                    cursor.pass(run.from..run.from + run.count);
                }
                self.restored.update(|count| count + i64::from(batch.count));
            }
        }
        Ok(())
    }

    async fn produce(&self, log: &Log, batch: &Batch, offset: i64) -> Result<(), BackupError> {
        // Kafka's sequence numbers begin at 0 again after the largest one.
        let sequence = i32::try_from(offset & i64::from(i32::MAX)).unwrap_or_default();
        let bytes = batch.encode(Some(Origin {
            producer: self.producer,
            sequence,
            is_transactional: false,
        }));
        let written = self
            .client
            .produce(log.leader.id, vec![(log.partition.clone(), bytes)], None)
            .await?
            .remove(&log.partition);
        match written.ok_or_else(|| KafkaError::missing("Produce", &log.partition))? {
            Ok(written) if written == offset => Ok(()),
            Ok(_) => Err(self.other_writer()),
            Err(error) => Err(KafkaError::rejected("Produce", log.leader.id, error).into()),
        }
    }

    fn other_writer(&self) -> BackupError {
        BackupError::Invalid(format!(
            "somebody else has written to {}: stop its producers and delete the topic, so that it's restored again",
            self.target
        ))
    }
}
