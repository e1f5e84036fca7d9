//! A cluster's topics, log offsets and committed offsets at one point in time, and how much is in the bucket. Pure.

use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::{LogPosition, TopicPartition};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};

pub const RECORDS: &str = "records";
/// Enough for 500,000 partitions.
const MAX_JSON_BYTES: u64 = 128 << 20;
/// The clocks of two pods may differ by this.
const MAX_CLOCK_SKEW_SECONDS: i64 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Checkpoint {
    /// All log end offsets and committed offsets were read before this time. It has whole milliseconds.
    pub time: Timestamp,
    /// When the round began that wrote this checkpoint.
    pub begun: Timestamp,
    pub topics: BTreeMap<String, Topic>,
    /// Topics that only earlier checkpoints have.
    pub former: Vec<FormerTopic>,
    /// Messages about settings and groups that couldn't be read. They keep the values of the previous checkpoint.
    pub problems: Vec<String>,
    /// Some of the share groups that exist. They have no offsets that could be saved.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub share_groups: Vec<String>,
    /// `None` before version 0.6.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transactions: Option<Transactions>,
    /// The retention that was in force. `None` before version 0.6.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention: Option<SignedDuration>,
}

/// Which transactions were committed when the groups had the checkpoint's offsets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Transactions {
    /// Empty if the cluster has never had a transaction. Otherwise, only partitions without a leader are missing.
    Cut(Cuts),
    /// Why that couldn't be found out.
    Unknown(String),
}

/// By topic and partition.
pub type Cuts = BTreeMap<String, BTreeMap<i32, PartitionCut>>;

/// One partition's part of the transactions that were committed at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionCut {
    /// The log start offset.
    pub start: i64,
    /// All records of those transactions are before this offset.
    pub end: i64,
    /// By the id of a producer, the offset before `end` from which on its batches weren't committed yet.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub open: BTreeMap<i64, i64>,
}

impl PartitionCut {
    /// Whether a transactional batch at this offset is in the cut.
    pub fn includes(&self, producer: i64, offset: i64) -> bool {
        offset < self.open.get(&producer).copied().unwrap_or(self.end)
    }

    /// All batches before this offset are in the cut.
    pub fn whole_until(&self) -> i64 {
        self.open.values().copied().min().unwrap_or(self.end)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Topic {
    pub id: String,
    pub partition_count: i32,
    pub config: BTreeMap<String, String>,
    /// The topic's own settings that may not fit another cluster, such as `min.insync.replicas`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub cluster_config: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<usize>,
    /// A partition is missing until the backup pod that owns it has read its log offsets.
    pub partitions: BTreeMap<i32, Partition>,
    /// The committed offsets, by group and partition.
    pub groups: BTreeMap<String, BTreeMap<i32, GroupPosition>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Partition {
    /// When the partition's directory in the bucket was created, in milliseconds since 1970. Within one directory, an
    /// offset always means the same record.
    pub generation: i64,
    /// Kafka's log had the offsets `start..end`.
    pub start: i64,
    pub end: i64,
    /// When the round began that read `end`. If that is unknown, `end` counts as current.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_read_at: Option<Timestamp>,
    /// The directory has the offsets `first..next`.
    pub first: i64,
    pub next: i64,
    /// The leader epoch of the record before `next`.
    pub epoch: Option<i32>,
    /// Everything that was written before this time is saved.
    pub complete_until: Option<Timestamp>,
    /// When the directory last got an object with records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved_at: Option<Timestamp>,
    pub bytes: i64,
    /// Whether a batch of a transaction was saved. Versions before 0.6.0 didn't note that.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_transactions: bool,
    /// When its objects were last checked.
    pub verified: Option<Timestamp>,
    /// The most recent loss.
    pub loss: Option<Loss>,
    /// A new copy of a compacted partition, in another directory. It replaces this copy once it has caught up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Box<Partition>>,
    /// The previous copy of a compacted partition, as it was when this copy replaced it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced: Option<Box<Partition>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Loss {
    pub at: Timestamp,
    pub text: String,
    /// The id of the deleted topic whose objects are lost.
    #[serde(rename = "topicId", default, skip_serializing_if = "Option::is_none")]
    pub topic_id: Option<String>,
}

impl Loss {
    pub const fn new(at: Timestamp, text: String) -> Self {
        Self {
            at,
            text,
            topic_id: None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupPosition {
    pub offset: i64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub metadata: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerTopic {
    pub name: String,
    pub id: String,
    /// The time of the last checkpoint that has the topic.
    pub until: Timestamp,
}

/// Kafka Streams deletes the records of such a topic as soon as it has processed them (`repartition.purge.interval.ms`).
pub fn is_repartition_topic(name: &str) -> bool {
    name.ends_with("-repartition")
}

impl Partition {
    pub fn directory(&self, id: &TopicPartition) -> String {
        format!("{RECORDS}/{}/{}-{}", id.topic, id.partition, self.generation)
    }

    /// The next offset to save, with the leader epoch of the last saved record.
    pub const fn position(&self) -> LogPosition {
        LogPosition {
            offset: self.next,
            epoch: self.epoch,
        }
    }

    /// Whether both have the same directory, and have saved it up to the same offset.
    pub const fn ends_like(&self, other: &Self) -> bool {
        self.generation == other.generation && self.next == other.next
    }

    /// Starts a new directory at the log start offset. The old directory stays for the checkpoints that name it.
    pub fn begin_again(&mut self, why: Option<String>, now: Timestamp) {
        *self = Self {
            // `Checkpoint::merge` prefers the higher generation, so it rises even if the clock was set back.
            generation: now.as_millisecond().max(self.generation + 1),
            start: self.start,
            end: self.end,
            end_read_at: self.end_read_at,
            first: self.start,
            next: self.start,
            has_transactions: self.has_transactions,
            loss: why.map(|text| Loss::new(now, text)),
            ..Self::default()
        };
    }

    pub fn begin_replacement(&mut self, now: Timestamp) {
        let mut replacement = self.clone();
        replacement.begin_again(None, now);
        self.replacement = Some(Box::new(replacement));
    }

    /// Switches to the replacement once it has caught up. Until then, checkpoints must name the old directory.
    pub fn switch_to_complete_replacement(&mut self) {
        let needed = self.next.min(self.end);
        let Some(mut replacement) = self.replacement.take_if(|replacement| replacement.next >= needed) else {
            return;
        };

        self.replaced = None;
        replacement.complete_until = replacement.complete_until.max(self.complete_until);
        replacement.loss = self.loss.take();
        replacement.replaced = Some(Box::new(std::mem::take(self)));
        *self = *replacement;
    }

    fn is_ahead_of(&self, other: &Self) -> bool {
        let progress = |state: &Self| {
            (
                state.generation,
                state.next,
                state.end,
                state.complete_until,
                state.verified,
                state.end_read_at,
                state.replacement.as_ref().map(|replacement| replacement.next),
            )
        };
        progress(self) > progress(other)
    }
}

impl Checkpoint {
    pub fn encode(&self) -> io::Result<Vec<u8>> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(&serde_json::to_vec(self)?)?;
        encoder.finish()
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let json = GzDecoder::new(bytes).take(MAX_JSON_BYTES);
        serde_json::from_reader(io::BufReader::new(json)).ok()
    }

    pub fn partitions(&self) -> impl Iterator<Item = (TopicPartition, &Partition)> {
        self.topics.iter().flat_map(|(name, topic)| {
            topic
                .partitions
                .iter()
                .map(move |(number, partition)| (TopicPartition::new(name, *number), partition))
        })
    }

    /// All partitions, including those that aren't saved yet.
    pub fn partition_ids(&self) -> impl Iterator<Item = TopicPartition> {
        let topics = self.topics.iter();
        topics.flat_map(|(name, topic)| (0..topic.partition_count).map(move |number| TopicPartition::new(name, number)))
    }

    pub fn partition(&self, id: &TopicPartition) -> Option<&Partition> {
        self.topics.get(&id.topic)?.partitions.get(&id.partition)
    }

    pub fn cut(&self, id: &TopicPartition) -> Option<&PartitionCut> {
        match self.transactions.as_ref()? {
            Transactions::Cut(cuts) => cuts.get(&id.topic)?.get(&id.partition),
            Transactions::Unknown(_) => None,
        }
    }

    pub fn partition_mut(&mut self, id: &TopicPartition) -> Option<&mut Partition> {
        self.topics.get_mut(&id.topic)?.partitions.get_mut(&id.partition)
    }

    /// The partition's current or replaced copy with this `generation`.
    pub fn find_partition(&self, id: &TopicPartition, generation: i64) -> Option<&Partition> {
        let partition = self.partition(id)?;

        let mut copies = std::iter::once(partition).chain(partition.replaced.as_deref());
        copies.find(|copy| copy.generation == generation)
    }

    /// Everything that was written before this time is saved. `None` while that isn't known of every partition.
    pub fn complete_until(&self) -> Option<Timestamp> {
        let mut times = Vec::new();
        for id in self.partition_ids() {
            times.push(self.partition(&id)?.complete_until?);
        }

        Some(times.into_iter().min().unwrap_or(self.time))
    }

    /// When the log end offset was read, if that was in an earlier round because the backup pod or the leader was down.
    pub fn stale_since(&self, partition: &Partition) -> Option<Timestamp> {
        // While the backup is behind, `complete_until` belongs to an earlier log end offset.
        let read_at = if partition.next < partition.end {
            partition.end_read_at?
        } else {
            partition.complete_until?
        };

        let is_from_earlier_round = self.begun.duration_since(read_at).as_secs() > MAX_CLOCK_SKEW_SECONDS;
        is_from_earlier_round.then_some(read_at)
    }

    /// Takes the state of each partition for which `other` has more recent progress.
    pub fn merge(&mut self, other: Self) {
        for (name, other_topic) in other.topics {
            let Some(topic) = self.topics.get_mut(&name) else {
                continue;
            };
            // A topic that was created again has other records at the same offsets.
            if topic.id != other_topic.id {
                continue;
            }

            for (number, partition) in other_topic.partitions {
                let known = topic.partitions.get(&number);
                if known.is_none_or(|known| partition.is_ahead_of(known)) {
                    topic.partition_count = topic.partition_count.max(number.saturating_add(1));
                    topic.partitions.insert(number, partition);
                }
            }
        }
    }
}
