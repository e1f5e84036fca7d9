//! How far a partition was copied. The mirror stores that as the position of a consumer group in its own cluster.

use super::offset_map::OffsetMap;
use super::report::problems::{Losses, Problem, Severity};
use productionkafka_kafka_client::groups::coordinators::Coordinator;
use productionkafka_kafka_client::records::Run;
use productionkafka_kafka_client::{
    CommittedOffset, KafkaClient, KafkaError, LogPosition, ProtocolFault, TopicId, TopicPartition,
};
use std::collections::{BTreeMap, BTreeSet};

const PARTITIONS_PER_REQUEST: usize = 5_000;
/// Begins the note of a position that misses tombstones. Earlier versions read it as the sign of the epoch.
const MISSES_TOMBSTONES: &str = "+";

/// The next offset to read in the source, and in the note what else the mirror needs to continue. The mirror of the
/// other cluster reads it, too, and may be of another version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredPosition {
    pub next: LogPosition,
    /// The last epoch in which this cluster accepted writes, when the position was stored. Positions from before don't
    /// count any more, because the copy has got other records since.
    pub primary_epoch: i64,
    /// The topic in the source.
    pub topic: TopicId,
    pub map: OffsetMap,
    /// The source may have removed tombstones before they were copied. Kafka forgets that together with the copy.
    pub misses_tombstones: bool,
}

impl StoredPosition {
    pub fn to_position(&self) -> CommittedOffset {
        let sign = if self.misses_tombstones { MISSES_TOMBSTONES } else { "" };
        CommittedOffset {
            next: self.next,
            note: format!("{sign}{} {} {}", self.primary_epoch, self.topic, self.map.to_text()),
        }
    }

    pub fn parse(position: &CommittedOffset) -> Option<Self> {
        let mut words = position.note.splitn(3, ' ');
        Some(Self {
            next: position.next,
            primary_epoch: words.next()?.parse().ok()?,
            topic: TopicId::parse(words.next()?)?,
            map: OffsetMap::parse(words.next()?)?,
            misses_tombstones: position.note.starts_with(MISSES_TOMBSTONES),
        })
    }

    /// The position that a mirror in the opposite direction would have. `copy`: the topic that it would read.
    pub fn reversed(&self, copy: TopicId) -> Self {
        Self {
            next: LogPosition::at(self.copy_end()),
            primary_epoch: self.primary_epoch,
            topic: copy,
            map: self.map.reversed(),
            misses_tombstones: false,
        }
    }

    /// The loss stays in the report after a failover, when no position counts any more.
    pub fn note_missed_tombstones(&mut self, topic: &str, losses: &Losses) {
        if std::mem::replace(&mut self.misses_tombstones, true) {
            return;
        }

        losses.add(format!(
            "{topic} may have keys here that were deleted on the source cluster, because the mirror was behind for \
             longer than the topic's delete.retention.ms: to have an exact copy, delete the topic here"
        ));
    }

    /// The offset after the last record of the copy that is accounted for.
    pub fn copy_end(&self) -> i64 {
        self.map.end().map_or(0, |end| end.to)
    }

    /// Notes that the next record of the source goes to this offset of the copy, or to a later one.
    pub fn continue_at(&mut self, to: i64) {
        let from = self.next.offset;
        self.map.add(Run { from, to, count: 0 });
    }

    /// Continues at another position of the source.
    pub fn jump(&mut self, next: LogPosition) {
        self.next = next;
        self.continue_at(self.copy_end());
    }
}

/// What a mirror has stored for some partitions.
#[derive(Default)]
pub struct StoredPositions {
    pub readable: BTreeMap<TopicPartition, StoredPosition>,
    /// Partitions whose committed offset has another note. They must not count as never copied.
    pub unreadable: BTreeSet<TopicPartition>,
}

/// The positions that a mirror has stored in this group, for these partitions.
pub async fn read(
    client: &KafkaClient,
    group: &str,
    partitions: &[TopicPartition],
) -> Result<StoredPositions, KafkaError> {
    let mut positions = StoredPositions::default();
    for chunk in partitions.chunks(PARTITIONS_PER_REQUEST) {
        for (id, committed) in client.positions(group, Some(chunk.to_vec())).await? {
            if let Some(stored) = StoredPosition::parse(&committed) {
                positions.readable.insert(id, stored);
            } else {
                positions.unreadable.insert(id);
            }
        }
    }
    Ok(positions)
}

/// `place`: the cluster that has the group, as the end of a sentence.
pub fn unreadable(id: &TopicPartition, group: &str, place: &str) -> Problem {
    let text = format!(
        "{id} isn't copied: its offset in group {group} {place} isn't a position that this version can read; upgrade \
         the operator, or delete the topic here to copy it again"
    );
    Problem::of_partition(Severity::Missing, id, text)
}

/// The error for a committed offset whose note isn't what the mirror stores there. `what` says which, and what to do.
pub fn unreadable_note(what: String) -> KafkaError {
    KafkaError::Protocol {
        api: "OffsetFetch",
        address: "this cluster".to_owned(),
        what: ProtocolFault::Note(what),
    }
}

/// Stores the positions of a group again, because Kafka deletes those that haven't changed for
/// `offsets.retention.minutes`. Nothing else may change them meanwhile.
pub async fn renew(client: &KafkaClient, group: &str) -> Result<(), KafkaError> {
    let positions = client.positions(group, None).await?;
    client.set_positions(&mut Coordinator::of_group(group), positions).await
}

pub fn not_renewed(error: &KafkaError) -> Problem {
    let why = error.explain();
    let text = format!("Kafka doesn't commit the mirror's offsets again, and may delete them: {why}");
    Problem::new(Severity::Difference, "committed offsets of the mirror", text)
}
