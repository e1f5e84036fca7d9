//! How far MirrorMaker has copied, according to two topics of this cluster.
//!
//! Connect's offsets are committed with the records, but don't say where those are in the copy. Offset syncs say that, but are
//! written afterwards and can be lost. So a busy partition follows the syncs, and one at rest pairs Connect's offset with the end
//! of the copy.

use super::tail::Tail;
use crate::kafka::log_client::{ByLeader, Edge};
use crate::kafka::records::{Record, Run};
use crate::kafka::{KafkaError, TopicPartition};
use crate::mirror::clients::Clients;
use crate::mirror::settings::Settings;
use bytes::Buf;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;

/// Syncs that are kept for a partition: the oldest ones, and the newest.
const SYNCS: usize = 16;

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
}

impl Offsets {
    /// Reads on, and checks which of these copies are at rest. Returns false if an open transaction hides later offsets.
    pub async fn read(&mut self, clients: &Clients, copies: &ByLeader) -> Result<bool, KafkaError> {
        let (Clients { settings, target, .. }, all) = (clients, &mut self.partitions);
        for copied in all.values_mut() {
            copied.end = None;
        }
        self.syncs
            .read(target, |record| note_sync(settings, record, all).unwrap_or_default())
            .await?;
        let before = target.log_offsets(Edge::Stable, copies).await;
        if !self
            .committed
            .read(target, |record| note_offset(settings, record, all).unwrap_or_default())
            .await?
        {
            return Ok(false);
        }
        for (id, end) in target.log_offsets(Edge::End, copies).await {
            let end = end
                .ok()
                .filter(|end| matches!(before.get(&id), Some(Ok(stable)) if stable == end));
            all.entry(id).or_default().end = end;
        }
        Ok(true)
    }

    /// Forgets the syncs before this offset of the copy.
    pub fn forget_before(&mut self, id: &TopicPartition, end: i64) {
        if let Some(copied) = self.partitions.get_mut(id) {
            copied.syncs.retain(|sync| sync.to >= end);
        }
    }
}

/// Also counts topics that the spec no longer names, so that they can be added again.
fn copy_of(settings: &Settings, topic: &str, partition: i32) -> TopicPartition {
    TopicPartition::new(format!("{}{topic}", settings.prefix()), partition)
}

/// The format is that of Kafka's class `OffsetSync`.
fn note_sync(settings: &Settings, record: &Record<'_>, all: &mut BTreeMap<TopicPartition, CopyProgress>) -> Option<()> {
    let (mut key, mut value) = (record.key()?, record.value()?);
    let length = usize::from(key.try_get_u16().ok()?);
    let topic = str::from_utf8(key.split_off(..length)?).ok()?;
    let run = Run {
        from: value.try_get_i64().ok()?,
        to: value.try_get_i64().ok()?,
        count: 1,
    };
    let syncs = &mut all
        .entry(copy_of(settings, topic, key.try_get_i32().ok()?))
        .or_default()
        .syncs;
    if syncs.last().is_none_or(|last| last.to < run.to) {
        syncs.truncate(SYNCS - 1);
        syncs.push(run);
    }
    Some(())
}

/// A tombstone is ignored: it only says that a partition starts at its beginning.
fn note_offset(
    settings: &Settings,
    record: &Record<'_>,
    all: &mut BTreeMap<TopicPartition, CopyProgress>,
) -> Option<()> {
    #[derive(Deserialize)]
    struct Source {
        topic: String,
        partition: i32,
    }
    #[derive(Deserialize)]
    struct Last {
        offset: i64,
    }
    let (_connector, source): (IgnoredAny, Source) = serde_json::from_slice(record.key()?).ok()?;
    let next = serde_json::from_slice::<Last>(record.value()?)
        .ok()?
        .offset
        .checked_add(1)?;
    let copied = all
        .entry(copy_of(settings, &source.topic, source.partition))
        .or_default();
    copied.rewound = copied.rewound.or(copied.next.filter(|before| *before > next));
    copied.next = Some(next);
    Some(())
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
            prop_assert!(syncs.len() <= SYNCS);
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
                note_offset(&settings, &record(&content(OFFSET_KEY, value.as_bytes())), &mut partitions);
            }

            let progress = &partitions[&TopicPartition::new("east.orders", 3)];
            let first_rewind = committed.windows(2).find(|pair| pair[1] < pair[0]);
            prop_assert_eq!(progress.next, committed.last().map(|last| last + 1));
            prop_assert_eq!(progress.rewound, first_rewind.map(|pair| pair[0] + 1));
        }
    }
}
