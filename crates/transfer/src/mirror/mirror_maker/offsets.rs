//! How far MirrorMaker has copied, according to two topics of this cluster.
//!
//! Connect's offsets are committed with the records, but don't say where those are in the copy. Offset syncs say that,
//! but are written afterwards and can be lost. So a busy partition follows the syncs, and one at rest pairs Connect's
//! offset with the end of the copy.

use crate::mirror::clients::Clients;
use crate::mirror::settings::Settings;
use bytes::Buf;
use productionkafka_kafka_client::log::log_client::{ByLeader, Edge};
use productionkafka_kafka_client::log::tail::Tail;
use productionkafka_kafka_client::records::{Record, Run};
use productionkafka_kafka_client::{KafkaError, TopicPartition};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;

/// Syncs that are kept for a partition: the oldest ones, and the newest.
const MAX_SYNCS: usize = 16;

/// What MirrorMaker has done in one partition since its connector started.
#[derive(Clone, Debug, Default)]
pub struct CopyProgress {
    /// The next offset that it reads.
    pub next: Option<i64>,
    /// It has gone back from this offset.
    pub rewound: Option<i64>,
    /// Single records, in the order of the copy.
    pub syncs: Vec<Run>,
    /// The end of the copy, if that has exactly the records before `next`.
    pub end: Option<i64>,
}

pub struct Offsets {
    pub(super) committed: Tail,
    pub(super) syncs: Tail,
    /// By the names of the copies.
    pub partitions: BTreeMap<TopicPartition, CopyProgress>,
    /// Connect's offset topic has a record that can't be read, so MirrorMaker may be further than it seems.
    pub has_unreadable_record: bool,
}

impl Offsets {
    /// Reads on, and checks which of these copies are at rest. Returns false if an open transaction hides later
    /// offsets.
    pub async fn read(&mut self, clients: &Clients, copies: &ByLeader) -> Result<bool, KafkaError> {
        let Clients { settings, target, .. } = clients;
        let partitions = &mut self.partitions;
        for progress in partitions.values_mut() {
            progress.end = None;
        }

        self.syncs
            .read(target, |record| note_sync(settings, record, partitions))
            .await?;

        // Connect's offset only belongs to the end of a copy if no transaction has written there while it was read. So
        // the last stable offset from before must be the high watermark afterwards.
        let stable_offsets = target.log_offsets(Edge::Stable, copies).await;
        let has_unreadable_record = &mut self.has_unreadable_record;
        let visit = |record: &Record<'_>| *has_unreadable_record |= note_offset(settings, record, partitions).is_err();
        let is_complete = self.committed.read(target, visit).await?;
        if !is_complete {
            return Ok(false);
        }

        for (id, high_watermark) in target.log_offsets(Edge::End, copies).await {
            let end_at_rest = match (stable_offsets.get(&id), high_watermark) {
                (Some(Ok(stable)), Ok(end)) if *stable == end => Some(end),
                _ => None,
            };
            partitions.entry(id).or_default().end = end_at_rest;
        }
        Ok(true)
    }

    /// Forgets the syncs before this offset of the copy.
    pub fn forget_before(&mut self, id: &TopicPartition, end: i64) {
        if let Some(progress) = self.partitions.get_mut(id) {
            progress.syncs.retain(|sync| sync.to >= end);
        }
    }
}

/// Also counts topics that the spec no longer names, so that they can be added again.
fn copy_of(settings: &Settings, source: &SourcePartition) -> TopicPartition {
    TopicPartition::new(format!("{}{}", settings.prefix(), source.topic), source.partition)
}

#[derive(Deserialize)]
struct SourcePartition {
    topic: String,
    partition: i32,
}

/// The offsets of one record in both clusters.
struct OffsetSync {
    source: SourcePartition,
    run: Run,
}

impl OffsetSync {
    /// The format is that of Kafka's class `OffsetSync`.
    fn parse(record: &Record<'_>) -> Option<Self> {
        let mut key = record.key()?;
        let length = usize::from(key.try_get_u16().ok()?);
        let topic = str::from_utf8(key.split_off(..length)?).ok()?.to_owned();
        let partition = key.try_get_i32().ok()?;

        let mut value = record.value()?;
        let from = value.try_get_i64().ok()?;
        let to = value.try_get_i64().ok()?;

        Some(Self {
            source: SourcePartition { topic, partition },
            run: Run { from, to, count: 1 },
        })
    }
}

/// A sync that can't be read counts as lost, which any sync may be.
fn note_sync(settings: &Settings, record: &Record<'_>, partitions: &mut BTreeMap<TopicPartition, CopyProgress>) {
    let Some(OffsetSync { source, run }) = OffsetSync::parse(record) else {
        return;
    };

    let progress = partitions.entry(copy_of(settings, &source)).or_default();
    if progress.syncs.last().is_none_or(|last| last.to < run.to) {
        progress.syncs.truncate(MAX_SYNCS - 1);
        progress.syncs.push(run);
    }
}

/// The value of a record in Connect's offset topic.
#[derive(Deserialize)]
struct LastCopied {
    offset: i64,
}

#[derive(Debug, PartialEq, Eq)]
struct UnreadableOffset;

/// Notes where MirrorMaker continues in a partition, according to a record of Connect's offset topic.
fn note_offset(
    settings: &Settings,
    record: &Record<'_>,
    partitions: &mut BTreeMap<TopicPartition, CopyProgress>,
) -> Result<(), UnreadableOffset> {
    // A tombstone only says that a partition starts at its beginning.
    let value = record.value().unwrap_or_default();
    if value.is_empty() {
        return Ok(());
    }

    let key = record.key().unwrap_or_default();
    let (_connector, source): (IgnoredAny, SourcePartition) = serde_json::from_slice(key).or(Err(UnreadableOffset))?;
    let progress = partitions.entry(copy_of(settings, &source)).or_default();

    // Paired with the end of the copy, an outdated offset would make consumer groups skip records.
    let previous = progress.next.take();
    let last: LastCopied = serde_json::from_slice(value).or(Err(UnreadableOffset))?;
    progress.next = Some(last.offset.checked_add(1).ok_or(UnreadableOffset)?);

    if previous > progress.next && progress.rewound.is_none() {
        progress.rewound = previous;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    const OFFSET_KEY: &[u8] = br#"["source",{"topic":"orders","partition":3}]"#;
    const SYNC_KEY: &[u8] = b"\x00\x06orders\x00\x00\x00\x03";

    fn settings() -> Settings {
        let spec = json!({
            "cluster": "west",
            "source": {"bootstrapServers": [], "authentication": {"type": "None"}},
            "topics": [{"name": "*"}],
            "topicPrefix": "east.",
        });
        serde_json::from_value(json!({"name": "east", "bootstrap": [], "spec": spec})).unwrap()
    }

    /// Key and value have fewer than 64 bytes, so each length is a varint of one byte.
    fn content(key: &[u8], value: &[u8]) -> Vec<u8> {
        let mut content = Vec::new();
        for field in [key, value] {
            content.push(u8::try_from(field.len() * 2).unwrap());
            content.extend_from_slice(field);
        }
        content
    }

    fn record(content: &[u8]) -> Record<'_> {
        Record {
            offset: 0,
            time: 0,
            content,
        }
    }

    #[test]
    fn an_unreadable_offset_is_reported_and_the_one_before_it_no_longer_counts() {
        let settings = settings();
        let mut partitions = BTreeMap::new();
        let mut note = |content: &[u8]| {
            let noted = note_offset(&settings, &record(content), &mut partitions);
            (noted, partitions[&TopicPartition::new("east.orders", 3)].next)
        };

        // The length -1 stands for a null value.
        let mut tombstone = content(OFFSET_KEY, b"");
        *tombstone.last_mut().unwrap() = 1;

        assert_eq!(note(&content(OFFSET_KEY, br#"{"offset":4}"#)), (Ok(()), Some(5)));
        assert_eq!(note(&tombstone), (Ok(()), Some(5)));
        assert_eq!(note(&content(b"other", b"{}")), (Err(UnreadableOffset), Some(5)));
        assert_eq!(note(&content(OFFSET_KEY, b"{}")), (Err(UnreadableOffset), None));
    }

    proptest! {
        #[test]
        fn the_oldest_sync_and_the_furthest_are_kept_in_order(
            delays in proptest::collection::vec(0_i64..4, 1..80),
        ) {
            let settings = settings();
            let mut partitions = BTreeMap::new();
            let mut written = Vec::new();
            for (from, delay) in (100_i64..).zip(delays) {
                let to = from - delay;
                let value = [from.to_be_bytes(), to.to_be_bytes()].concat();
                note_sync(&settings, &record(&content(SYNC_KEY, &value)), &mut partitions);
                written.push(Run { from, to, count: 1 });
            }

            let syncs = &partitions[&TopicPartition::new("east.orders", 3)].syncs;
            prop_assert!(syncs.len() <= MAX_SYNCS);
            prop_assert!(syncs.is_sorted_by(|earlier, later| earlier.to < later.to));
            prop_assert!(syncs.iter().all(|sync| written.contains(sync)));
            prop_assert_eq!(syncs.first(), written.first());
            prop_assert_eq!(syncs.last().map(|sync| sync.to), written.iter().map(|sync| sync.to).max());
        }

        #[test]
        fn the_last_offset_counts_and_the_first_rewind_is_remembered(
            committed in proptest::collection::vec(0_i64..10, 1..6),
        ) {
            let settings = settings();
            let mut partitions = BTreeMap::new();
            for offset in &committed {
                let value = json!({"offset": offset}).to_string();
                let noted = note_offset(&settings, &record(&content(OFFSET_KEY, value.as_bytes())), &mut partitions);
                prop_assert_eq!(noted, Ok(()));
            }

            let progress = &partitions[&TopicPartition::new("east.orders", 3)];
            let first_rewind = committed.windows(2).find(|pair| pair[1] < pair[0]);
            prop_assert_eq!(progress.next, committed.last().map(|last| last + 1));
            prop_assert_eq!(progress.rewound, first_rewind.map(|pair| pair[0] + 1));
        }
    }
}
