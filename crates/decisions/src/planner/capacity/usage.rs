//! How full the volumes are, as brokers report it for their log directories (KIP-827).

use super::units::{Bytes, Rate, Seconds};
use jiff::Timestamp;
use productionkafka_kafka_client::LogDir;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// How many topics are listed at most.
const MAX_LISTED_TOPICS: usize = 10;

/// The volume of one log directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Volume {
    pub node: i32,
    /// Path of the log directory.
    pub path: String,
    pub total: Bytes,
    pub used: Bytes,
    pub read_at: Timestamp,
    /// How fast it has filled throughout the last minute. A burst doesn't count.
    pub fill_rate: Rate,
    /// How fast it has filled on average in the last minute.
    pub last_fill_rate: Rate,
    /// The part of `used` that is replicas.
    pub logs: Bytes,
    /// How fast the replicas have grown, measured like `fill_rate` and `last_fill_rate`.
    pub log_rate: Rate,
    pub last_log_rate: Rate,
    /// What it gains in six hours and in a day, at the write rates of the last hour and within retention.
    pub growth_in_six_hours: Bytes,
    pub growth_in_a_day: Bytes,
}

impl Volume {
    /// Rounded down, so that 85 means that at least 85 % are used.
    pub fn percent(&self) -> i32 {
        let percent = u128::from(self.used.0) * 100 / u128::from(self.total.0.max(1));
        i32::try_from(percent).unwrap_or(100)
    }

    /// Whether it is full within this time if the bursts of the last minute are repeated.
    pub(crate) fn may_be_full_within(&self, time: Seconds) -> bool {
        self.last_fill_rate * time >= self.free()
    }

    /// Takes over the forecast of the previous reading.
    pub const fn follow(&mut self, before: &Self) {
        self.growth_in_six_hours = before.growth_in_six_hours;
        self.growth_in_a_day = before.growth_in_a_day;
    }

    pub const fn free(&self) -> Bytes {
        Bytes(self.total.0.saturating_sub(self.used.0))
    }
}

/// The size of a topic on the disks of all brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicSize {
    pub topic: String,
    pub bytes: Bytes,
}

/// The usage of all volumes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    pub volumes: Vec<Volume>,
    /// Log directories that are offline, by broker.
    pub failed_dirs: BTreeMap<i32, Vec<String>>,
    /// The largest topics first, at most ten.
    pub topics: Vec<TopicSize>,
    /// Size of all replicas of all topics.
    pub data: Bytes,
    /// The size at which the topics with a retention level off, once their rates are known for half a day.
    pub level: Option<Bytes>,
}

impl Usage {
    /// Sums up the log directories of each broker that has answered.
    pub fn of<'a>(answers: impl IntoIterator<Item = (i32, &'a [LogDir])>) -> Self {
        let mut usage = Self::default();
        let mut topics: BTreeMap<&str, u64> = BTreeMap::new();

        for (node, dirs) in answers {
            for dir in dirs {
                usage.volumes.extend(volume(node, dir));
                if dir.error.is_some() {
                    usage.failed_dirs.entry(node).or_default().push(dir.path.clone());
                }

                for replica in &dir.replicas {
                    let size = u64::try_from(replica.size_bytes).unwrap_or_default();
                    let sum = topics.entry(&replica.partition.topic).or_default();
                    *sum = sum.saturating_add(size);
                    usage.data = usage.data + Bytes(size);
                }
            }
        }

        let mut topics: Vec<(&str, u64)> = topics.into_iter().collect();
        topics.sort_by_key(|&(topic, bytes)| (Reverse(bytes), topic));
        topics.truncate(MAX_LISTED_TOPICS);
        let named = topics.into_iter().map(|(topic, bytes)| TopicSize {
            topic: topic.to_owned(),
            bytes: Bytes(bytes),
        });
        usage.topics = named.collect();

        usage
    }

    pub fn volume(&self, node: i32, path: &str) -> Option<&Volume> {
        self.volumes
            .iter()
            .find(|volume| volume.node == node && volume.path == path)
    }

    pub fn fullest(&self) -> Option<&Volume> {
        self.volumes.iter().max_by_key(|volume| volume.percent())
    }
}

/// `None` if the log directory has failed, or if the broker doesn't report its size.
fn volume(node: i32, dir: &LogDir) -> Option<Volume> {
    let total = u64::try_from(dir.total_bytes?).ok().filter(|total| *total > 0)?;
    let usable = u64::try_from(dir.usable_bytes?).ok()?;
    let sizes = dir
        .replicas
        .iter()
        .filter_map(|replica| u64::try_from(replica.size_bytes).ok());

    dir.error.is_none().then(|| Volume {
        node,
        path: dir.path.clone(),
        total: Bytes(total),
        used: Bytes(total.saturating_sub(usable)),
        logs: Bytes(sizes.fold(0, u64::saturating_add)),
        ..Volume::default()
    })
}
