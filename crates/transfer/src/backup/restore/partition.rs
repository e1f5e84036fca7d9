//! Writes the records of one partition that Kafka doesn't have yet, and finds the target offsets of groups.

use super::translation::Translation;
use super::{free_space, topics};
use crate::backup::bucket::Bucket;
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::plan::Selection;
use crate::backup::read_ahead::{self, Chunk};
use crate::backup::segment::{self, Content, Coverage, LARGEST_BATCH, Piece};
use productionkafka_kafka_client::log::log_client::{Edge, Log};
use productionkafka_kafka_client::records::{Batch, Origin, Record, Sizes, extract_before};
use productionkafka_kafka_client::{
    ClusterMetadata, ErrorCode, KafkaClient, KafkaError, LogPosition, Producer, TopicPartition,
};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

/// The back-off after errors of Kafka. A crashed leader is replaced after 9 seconds (`broker.session.timeout.ms`).
const RETRY_INTERVALS_MS: [u64; 6] = [100, 300, 1_000, 2_000, 4_000, 8_000];

pub struct Writer<'a> {
    pub clients: &'a Clients,
    pub client: &'a KafkaClient,
    pub bucket: &'a Bucket,
    pub selection: &'a Selection,
    pub target: TopicPartition,
    pub producer: Producer,
    /// Whether missing and damaged objects are skipped.
    pub accepts_loss: bool,
    /// Whether the topic is tiered. If so, the writer waits while the volumes are nearly full.
    pub offloads: bool,
    pub waits: &'a free_space::Waits,
    /// The number of restored records, shared by all partitions.
    pub restored: &'a Cell<i64>,
}

/// What a lane caches of the topic that it has written last. The metadata of a topic grows with its partitions, so it isn't requested
/// again for each of them.
pub struct TargetTopic {
    metadata: ClusterMetadata,
    sizes: Sizes,
}

/// The target partition at the start of `try_write`.
struct TargetLog<'a> {
    log: Log,
    /// The log end offset, which is also the number of records that were written.
    end_offset: i64,
    sizes: Sizes,
    /// Only a tiered topic has a guard.
    space: Option<free_space::Guard<'a>>,
}

/// A partition that has all its records.
pub struct Written {
    pub records: i64,
    /// The target offset for each source offset.
    pub translated: BTreeMap<i64, i64>,
    /// The objects that were skipped.
    pub lost: Vec<BackupError>,
}

impl Writer<'_> {
    /// Writes the partition's missing records, and tries again after errors of Kafka.
    ///
    /// `known_pieces`: all its objects, if the preview has listed them. `source_offsets`: the committed offsets to translate.
    pub async fn write(
        &self,
        known_pieces: Option<Vec<Piece>>,
        source_offsets: BTreeSet<i64>,
        topic_cache: &mut Option<TargetTopic>,
    ) -> Result<Written, BackupError> {
        let Coverage { pieces, mut missing } = self.coverage(known_pieces).await?;

        let mut retry_intervals = RETRY_INTERVALS_MS.into_iter();
        loop {
            let mut translation = Translation::new(source_offsets.clone());
            let error = match self.try_write(&pieces, &mut translation, topic_cache).await {
                Ok(damaged) => {
                    missing.extend(damaged);
                    return Ok(Written {
                        records: translation.target_offset(),
                        translated: translation.finish(),
                        lost: missing,
                    });
                }
                Err(error) => error,
            };

            // The leader may have changed.
            *topic_cache = None;
            match retry_intervals.next() {
                Some(wait) if is_retriable(&error) => tokio::time::sleep(Duration::from_millis(wait)).await,
                _ => return Err(error),
            }

            // The next try counts these records again.
            self.restored.update(|count| count - translation.target_offset());
        }
    }

    /// The partition's objects. Fails if one is missing, unless the restore accepts that.
    async fn coverage(&self, known_pieces: Option<Vec<Piece>>) -> Result<Coverage, BackupError> {
        // An object that was deleted since the preview would count as lost, although another one may have its records.
        if self.accepts_loss {
            return self.selection.coverage(self.bucket).await;
        }

        let pieces = match known_pieces {
            Some(pieces) => pieces,
            None => self.selection.pieces(self.bucket).await?,
        };
        Ok(Coverage {
            pieces,
            missing: Vec::new(),
        })
    }

    /// Returns the objects that were skipped.
    async fn try_write(
        &self,
        pieces: &[Piece],
        translation: &mut Translation,
        topic_cache: &mut Option<TargetTopic>,
    ) -> Result<Vec<BackupError>, BackupError> {
        let mut lost = Vec::new();
        if pieces.is_empty() {
            return Ok(lost);
        }

        let mut target = self.describe_target(topic_cache).await?;
        let mut rest = pieces;
        'windows: loop {
            // Only reading an object shows whether an earlier attempt has skipped it.
            if !self.accepts_loss {
                self.pass_written_segments(&target, &mut rest, translation);
            }

            let window = read_ahead::take_window(&mut rest);
            if window.is_empty() {
                break;
            }

            for Chunk { piece, content } in read_ahead::read(self.bucket, &self.selection.directory, window).await {
                let content = match content {
                    Err(error) if self.accepts_loss && error.is_lost_object() => {
                        lost.push(error);
                        continue;
                    }
                    content => self.selection.without_later_transactions(&piece, content?)?,
                };

                let stop = self.selection.stop(&piece, &content)?;
                let mut offsets = piece.offsets.start..stop.unwrap_or(piece.offsets.end);

                if translation.target_offset() < target.end_offset {
                    offsets.start = self
                        .skip_written(&target, &content, offsets.clone(), translation)
                        .await?;
                }
                self.append_records(&mut target, &content, offsets, translation).await?;

                if stop.is_some() {
                    break 'windows;
                }
            }
        }

        // Kafka has more records than the restore would write.
        if translation.target_offset() < target.end_offset {
            return Err(self.other_writer());
        }
        Ok(lost)
    }

    /// Skips leading segments without downloading them, if they are already restored and contain no committed offset.
    fn pass_written_segments(&self, target: &TargetLog<'_>, pieces: &mut &[Piece], translation: &mut Translation) {
        while let Some((piece, rest)) = pieces.split_first() {
            // The segment with Kafka's last record is always read, because that record is compared.
            let records = piece.segment.records;
            let is_before_last_record = translation.target_offset() + records < target.end_offset;
            let has_group = translation.has_pending_before(piece.offsets.end);
            if !self.selection.takes_whole(piece) || !is_before_last_record || has_group {
                return;
            }

            translation.pass_unread(records);
            self.restored.update(|count| count + records);
            *pieces = rest;
        }
    }

    async fn describe_target<'t>(
        &'t self,
        topic_cache: &'t mut Option<TargetTopic>,
    ) -> Result<TargetLog<'t>, KafkaError> {
        let id = &self.target;
        let topic = match topic_cache.take() {
            Some(topic) if topic.metadata.topics.contains_key(&id.topic) => topic,
            _ => self.describe_topic().await?,
        };
        let TargetTopic { metadata, sizes } = topic_cache.insert(topic);

        let Some(log) = metadata.log(id) else {
            return Err(KafkaError::missing("Metadata", &format!("a leader of {id}")));
        };
        let end_offset = self.client.log_offset(Edge::End, &log).await?;

        let guard = free_space::Guard::new(self.clients, metadata, id, self.waits);
        Ok(TargetLog {
            log,
            end_offset,
            sizes: *sizes,
            space: self.offloads.then_some(guard),
        })
    }

    async fn describe_topic(&self) -> Result<TargetTopic, KafkaError> {
        let name = &self.target.topic;
        let metadata = self.clients.metadata(Some(vec![name.clone()])).await?;

        let config = topics::config(self.clients, name).await?;
        let sizes = Sizes {
            batch: config.largest_batch().unwrap_or(LARGEST_BATCH),
            record: LARGEST_BATCH,
        };
        Ok(TargetTopic { metadata, sizes })
    }

    /// Skips the records that are already restored, and compares the last one. Returns the next source offset.
    async fn skip_written(
        &self,
        target: &TargetLog<'_>,
        content: &Content,
        offsets: Range<i64>,
        translation: &mut Translation,
    ) -> Result<i64, BackupError> {
        let last_written = content.find(offsets.clone(), |record| {
            translation.pass(record.offset..record.offset + 1);
            self.restored.update(|count| count + 1);

            if translation.target_offset() == target.end_offset {
                Some((record.offset, record.fingerprint()))
            } else {
                None
            }
        })?;
        let Some((source_offset, fingerprint)) = last_written else {
            return Ok(offsets.end);
        };

        self.check_last_record(target, fingerprint).await?;
        Ok(source_offset + 1)
    }

    /// Fails if the log ends with an unexpected record or an open transaction. Otherwise, the restore would skip one
    /// saved record for each record of another producer.
    async fn check_last_record(&self, target: &TargetLog<'_>, expected: u64) -> Result<(), BackupError> {
        let log_start_offset = self.client.log_offset(Edge::Start, &target.log).await?;
        if log_start_offset >= target.end_offset {
            return Ok(());
        }

        let last_offset = target.end_offset - 1;
        let fetched = self.client.fetch_one(&target.log, last_offset, 1).await?;
        let found = segment::find(&fetched, last_offset..target.end_offset, |record: &Record<'_>| {
            Some(record.fingerprint())
        });
        let differs = match found {
            Ok(Some(fingerprint)) => fingerprint != expected,
            Ok(None) => false,
            Err(_) => true,
        };

        // A restore uses no transactions, so an open one belongs to another producer.
        let has_open_transaction = fetched.stable < target.end_offset;
        if has_open_transaction || differs {
            return Err(self.other_writer());
        }
        Ok(())
    }

    async fn append_records(
        &self,
        target: &mut TargetLog<'_>,
        content: &Content,
        mut offsets: Range<i64>,
        translation: &mut Translation,
    ) -> Result<(), BackupError> {
        while !offsets.is_empty() {
            let extracted = extract_before(&content.part, LogPosition::at(offsets.start), offsets.end, target.sizes);
            if extracted.unreadable.is_some() {
                return Err(content.damaged());
            }

            let Some(last_batch) = extracted.batches.last() else {
                break;
            };
            offsets.start = last_batch.end.offset;

            for batch in extracted.batches {
                self.produce(target, &batch, translation.target_offset()).await?;

                for run in &batch.runs {
                    translation.pass(run.from..run.from + run.count);
                }
                self.restored.update(|count| count + i64::from(batch.count));
            }
        }
        Ok(())
    }

    async fn produce(&self, target: &mut TargetLog<'_>, batch: &Batch, target_offset: i64) -> Result<(), BackupError> {
        // Kafka's sequence numbers begin at 0 again after the largest one.
        let sequence = i32::try_from(target_offset & i64::from(i32::MAX)).unwrap_or_default();
        let origin = Origin {
            producer: self.producer,
            sequence,
            is_transactional: false,
        };

        let encoded = batch.encode(Some(origin));
        if let Some(space) = &mut target.space {
            space.admit(encoded.len()).await?;
        }

        let base_offset = self.client.produce_unchanged(&target.log, encoded).await?;
        if base_offset != target_offset {
            return Err(self.other_writer());
        }
        Ok(())
    }

    fn other_writer(&self) -> BackupError {
        BackupError::Invalid(format!(
            "somebody else has written to {}: stop its producers and delete the topic, so that it's restored again",
            self.target
        ))
    }
}

fn is_retriable(error: &BackupError) -> bool {
    let BackupError::Kafka(error) = error else {
        return false;
    };

    // The sequence is out of order if Kafka has got a batch that wasn't acknowledged.
    error.is_transient()
        || error
            .code()
            .is_none_or(|code| code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER)
}
