//! What a cluster had at one moment, and how much of that is in the bucket. Pure.

use crate::kafka::TopicPartition;
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};

pub const RECORDS: &str = "records";
/// Bytes of JSON: enough for 500,000 partitions.
const LARGEST: u64 = 128 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Checkpoint {
    /// All ends and positions were read before this time. It has whole milliseconds.
    pub time: Timestamp,
    /// When its round began.
    pub begun: Timestamp,
    pub topics: BTreeMap<String, Topic>,
    /// Topics that only earlier checkpoints have.
    pub former: Vec<FormerTopic>,
    /// Settings and groups that couldn't be read. Those of the previous checkpoint stand in for them.
    pub problems: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Topic {
    pub id: String,
    pub partition_count: i32,
    pub config: BTreeMap<String, String>,
    /// A partition is missing until its pod has seen it.
    pub partitions: BTreeMap<i32, Partition>,
    /// By group and partition.
    pub groups: BTreeMap<String, BTreeMap<i32, GroupPosition>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Partition {
    /// When its directory was begun, in milliseconds since 1970. Within one directory, an offset always means the same record.
    pub generation: i64,
    /// Kafka had the offsets from `start` on and before `end`.
    pub start: i64,
    pub end: i64,
    /// The directory has those from `first` on and before `next`.
    pub first: i64,
    pub next: i64,
    /// The leader epoch of the record before `next`.
    pub epoch: Option<i32>,
    pub complete_until: Option<Timestamp>,
    pub bytes: i64,
    /// When its objects were last checked.
    pub verified: Option<Timestamp>,
    /// The last one.
    pub loss: Option<Loss>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Loss {
    pub at: Timestamp,
    pub text: String,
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
    /// The last checkpoint that has it.
    pub until: Timestamp,
}

impl Partition {
    pub fn directory(&self, id: &TopicPartition) -> String {
        format!("{RECORDS}/{}/{}-{}", id.topic, id.partition, self.generation)
    }

    /// Saves all that Kafka has again, into a new directory. The old one stays for the checkpoints that name it.
    pub fn begin_again(&mut self, why: Option<String>, now: Timestamp) {
        *self = Self {
            generation: now.as_millisecond().max(self.generation + 1),
            start: self.start,
            end: self.end,
            first: self.start,
            next: self.start,
            loss: why.map(|text| Loss { at: now, text }),
            ..Self::default()
        };
    }
}

impl Checkpoint {
    pub fn encode(&self) -> io::Result<Vec<u8>> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(&serde_json::to_vec(self)?)?;
        encoder.finish()
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_reader(io::BufReader::new(GzDecoder::new(bytes).take(LARGEST))).ok()
    }

    pub fn partitions(&self) -> impl Iterator<Item = (TopicPartition, &Partition)> {
        self.topics.iter().flat_map(|(name, topic)| {
            topic
                .partitions
                .iter()
                .map(move |(number, it)| (TopicPartition::new(name, *number), it))
        })
    }

    pub fn partition_mut(&mut self, id: &TopicPartition) -> Option<&mut Partition> {
        self.topics.get_mut(&id.topic)?.partitions.get_mut(&id.partition)
    }

    /// The partition, if it has the same directory here.
    pub fn same(&self, id: &TopicPartition, generation: i64) -> Option<&Partition> {
        self.topics
            .get(&id.topic)?
            .partitions
            .get(&id.partition)
            .filter(|it| it.generation == generation)
    }

    /// Everything that was written before this time is saved. `None` while that isn't known of every partition.
    pub fn complete_until(&self) -> Option<Timestamp> {
        let times = self
            .topics
            .values()
            .flat_map(|topic| (0..topic.partition_count).map(|number| topic.partitions.get(&number)?.complete_until));
        times.min().unwrap_or(Some(self.time))
    }

    /// When the end of a partition was read, if that was in an earlier round: its pod or its leader was down.
    pub fn stale_since(&self, partition: &Partition) -> Option<Timestamp> {
        partition
            .complete_until
            .filter(|seen| partition.next >= partition.end && self.begun.duration_since(*seen).as_secs() > 2)
    }

    /// Takes the partitions in which `other` has got further.
    pub fn merge(&mut self, other: Self) {
        for (name, theirs) in other.topics {
            let Some(ours) = self.topics.get_mut(&name).filter(|ours| ours.id == theirs.id) else {
                continue;
            };
            for (number, partition) in theirs.partitions {
                let progress = |it: &Partition| (it.generation, it.next, it.end, it.complete_until, it.verified);
                if ours
                    .partitions
                    .get(&number)
                    .is_none_or(|own| progress(own) < progress(&partition))
                {
                    ours.partition_count = ours.partition_count.max(number.saturating_add(1));
                    ours.partitions.insert(number, partition);
                }
            }
        }
    }
}
