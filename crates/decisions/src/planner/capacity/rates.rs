//! How fast each partition is written and read.
//!
//! Writes are the growth of the leader's log between two readings, so they need no metrics, and hot partitions show.
//! Kafka counts reads only for whole topics. They are divided among the partitions like the writes.

use super::moving_average::{DAY, HOUR, MovingAverage};
use crate::planner::reassignment::load::float;
use crate::planner::reassignment::{PlannerInput, Traffic};
use jiff::Timestamp;
use productionkafka_kafka_client::{LogDir, PartitionState};
use std::collections::BTreeMap;

/// Seconds of readings before replicas are moved for their traffic.
const MIN_SECONDS: f64 = 300.0;
/// After a longer time without a reading, retention has hidden an unknown part of the writes.
const MAX_GAP_SECONDS: f64 = 600.0;

/// Bytes per second, averaged over two spans.
#[derive(Clone, Copy, Debug, Default)]
pub struct Averages {
    pub hour: MovingAverage,
    pub day: MovingAverage,
}

impl Averages {
    fn add(&mut self, bytes: f64, seconds: f64) {
        self.hour.add(bytes, seconds, HOUR);
        self.day.add(bytes, seconds, DAY);
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub struct PartitionRate {
    leader: Option<i32>,
    /// Number of the reading that `bytes` is from, or 0 if it is from another leader.
    reading: u32,
    pub bytes: u64,
    pub written: Averages,
    /// Bytes per second between the last two readings that tell.
    pub last_written: u64,
    /// What is written, minus what retention and compaction remove.
    pub growth: Averages,
    consumed: u64,
}

impl PartitionRate {
    /// The size of the leader's log. `None` until that has been read.
    pub fn size(&self) -> Option<u64> {
        (self.reading > 0 || self.bytes > 0).then_some(self.bytes)
    }

    /// `None` until two readings tell.
    pub fn recent_writes(&self) -> Option<u64> {
        self.written.hour.has_samples().then_some(self.last_written)
    }

    pub fn traffic(&self) -> Traffic {
        Traffic {
            produced: whole(self.written.hour.rate()),
            consumed: self.consumed,
        }
    }

    fn add(&mut self, bytes: u64, seconds: f64) {
        let growth = float(bytes) - float(self.bytes);
        self.growth.add(growth, seconds);

        // If segments were deleted, the growth says nothing about the writes.
        if growth >= 0.0 {
            self.written.add(growth, seconds);
            self.last_written = whole(growth / seconds);
        }
    }
}

/// The bytes per second that each partition of a topic is written and read with. It's all that a rebalance needs.
pub type TrafficByTopic = BTreeMap<String, Vec<[u64; 2]>>;

#[derive(Clone, Debug, Default)]
pub struct PartitionRates {
    /// The index is the number of the partition.
    topics: BTreeMap<String, Vec<PartitionRate>>,
    read_at: Option<Timestamp>,
    readings: u32,
    seconds: f64,
    has_consumers: bool,
}

impl PartitionRates {
    /// Adds a reading of the brokers' log directories.
    pub fn record(&mut self, now: Timestamp, partitions: &[PartitionState], answers: &BTreeMap<i32, &[LogDir]>) {
        self.track_partition_leaders(partitions);

        let seconds = self
            .read_at
            .replace(now)
            .map(|last| now.duration_since(last).as_secs_f64());
        let seconds = seconds.filter(|seconds| *seconds > 0.0 && *seconds <= MAX_GAP_SECONDS);
        self.seconds += seconds.unwrap_or_default();
        self.readings = self.readings.saturating_add(1);

        for (broker, dirs) in answers {
            for replica in dirs
                .iter()
                .flat_map(|dir| &dir.replicas)
                .filter(|replica| !replica.future)
            {
                let rates = self.topics.get_mut(&replica.partition.topic);
                let rate = rates.and_then(|rates| rates.get_mut(usize::try_from(replica.partition.partition).ok()?));
                let Some(rate) = rate.filter(|rate| rate.leader == Some(*broker)) else {
                    continue;
                };

                let bytes = replica.size_bytes.max(0).unsigned_abs();
                if let Some(seconds) = seconds
                    && rate.reading > 0
                    && rate.reading == self.readings - 1
                {
                    rate.add(bytes, seconds);
                }
                rate.bytes = bytes;
                rate.reading = self.readings;
            }
        }
    }

    /// Replicas have segments of their own, so sizes from two leaders can't be compared.
    fn track_partition_leaders(&mut self, partitions: &[PartitionState]) {
        let mut former = std::mem::take(&mut self.topics);
        for partitions in PartitionState::by_topic(partitions) {
            let Some(first) = partitions.first() else { continue };
            let known = || former.remove(&first.topic).unwrap_or_default();
            let rates = self.topics.entry(first.topic.clone()).or_insert_with(known);

            // Numbers begin at 0 and have no gaps, so a higher one is an error of the broker.
            rates.resize(partitions.len(), PartitionRate::default());
            for partition in partitions {
                let rate = usize::try_from(partition.partition)
                    .ok()
                    .and_then(|index| rates.get_mut(index));
                if let Some(rate) = rate.filter(|rate| rate.leader != partition.leader) {
                    rate.leader = partition.leader;
                    rate.reading = 0;
                }
            }
        }
    }

    /// `by_topic`: bytes per second that consumers read.
    pub fn record_consumers(&mut self, by_topic: &BTreeMap<&str, f64>) {
        self.has_consumers = true;

        for (topic, rates) in &mut self.topics {
            let consumed = by_topic.get(topic.as_str()).copied().unwrap_or_default();
            let written: f64 = rates.iter().map(|rate| rate.written.hour.rate()).sum();
            let even_share = 1.0 / float(rates.len() as u64);

            for rate in rates {
                let share = if written > 0.0 {
                    rate.written.hour.rate() / written
                } else {
                    even_share
                };
                rate.consumed = whole(consumed * share);
            }
        }
    }

    pub fn get(&self, topic: &str, partition: i32) -> Option<&PartitionRate> {
        self.topics.get(topic)?.get(usize::try_from(partition).ok()?)
    }

    /// The topics that were written to.
    pub fn written_topics(&self) -> impl Iterator<Item = &String> {
        let is_written = |rates: &[PartitionRate]| rates.iter().any(|rate| rate.written.day.rate() > 0.0);
        self.topics
            .iter()
            .filter(move |(_, rates)| is_written(rates))
            .map(|(topic, _)| topic)
    }

    /// For how many seconds the partitions were observed.
    pub const fn seconds(&self) -> f64 {
        self.seconds
    }

    pub fn are_writes_known(&self) -> bool {
        self.seconds >= MIN_SECONDS
    }

    pub fn is_known(&self) -> bool {
        self.are_writes_known() && self.has_consumers
    }

    /// `None` until it's known.
    pub fn traffic(&self) -> Option<TrafficByTopic> {
        let pair = |Traffic { produced, consumed }| [produced, consumed];
        let of_topic = |rates: &[PartitionRate]| rates.iter().map(PartitionRate::traffic).map(pair).collect();
        let all = self.topics.iter().map(|(name, rates)| (name.clone(), of_topic(rates)));
        self.is_known().then(|| all.collect())
    }

    /// The opposite of [`Self::traffic`], for a preview.
    pub fn of_traffic(traffic: TrafficByTopic) -> Self {
        let rate = |[produced, consumed]: [u64; 2]| {
            let mut rate = PartitionRate {
                consumed,
                ..PartitionRate::default()
            };
            rate.written.add(float(produced), 1.0);
            rate
        };
        let topics = traffic.into_iter();
        Self {
            topics: topics
                .map(|(name, all)| (name, all.into_iter().map(rate).collect()))
                .collect(),
            seconds: MIN_SECONDS,
            has_consumers: true,
            ..Self::default()
        }
    }

    /// Lets a short measurement count, for a preview.
    pub const fn assume_known(&mut self) {
        self.seconds = self.seconds.max(MIN_SECONDS);
    }

    pub fn add_to(&self, input: &mut PlannerInput) {
        input.is_traffic_known = self.is_known();
        for partition in &mut input.partitions {
            let rate = self.get(&partition.id.topic, partition.id.partition);
            partition.traffic = rate.map_or_default(PartitionRate::traffic);
        }
    }

    /// The memory that they take.
    pub fn bytes(&self) -> usize {
        let of_topic = |(topic, rates): (&String, &Vec<_>)| topic.len() + rates.len() * size_of::<PartitionRate>();
        self.topics.iter().map(of_topic).sum()
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
pub fn whole(bytes: f64) -> u64 {
    bytes as u64
}

/// What consumers read from one broker.
#[derive(Clone, Debug, Default)]
pub struct ConsumerRates {
    read_at: Option<Timestamp>,
    /// The average of a topic that nobody has read so far.
    idle: MovingAverage,
    topics: BTreeMap<String, TopicReads>,
}

#[derive(Clone, Copy, Debug)]
struct TopicReads {
    total: f64,
    average: MovingAverage,
}

impl ConsumerRates {
    /// `totals`: the bytes of each topic since the broker has started.
    pub fn record<'a>(&mut self, now: Timestamp, totals: impl Iterator<Item = (&'a str, f64)>) {
        let seconds = self
            .read_at
            .replace(now)
            .map(|last| now.duration_since(last).as_secs_f64());
        let seconds = seconds.unwrap_or_default();
        let former = std::mem::take(&mut self.topics);

        for (topic, total) in totals {
            let unread = TopicReads {
                total: 0.0,
                average: self.idle,
            };
            let mut reads = former.get(topic).copied().unwrap_or(unread);
            reads.average.add((total - reads.total).max(0.0), seconds, HOUR);
            self.topics.insert(topic.to_owned(), TopicReads { total, ..reads });
        }
        self.idle.add(0.0, seconds, HOUR);
    }

    pub fn is_known(&self) -> bool {
        self.idle.has_samples()
    }

    /// Bytes per second of each topic, from all of these brokers.
    pub fn by_topic<'a>(brokers: impl IntoIterator<Item = &'a Self>) -> BTreeMap<&'a str, f64> {
        let mut sums = BTreeMap::new();
        for (topic, reads) in brokers.into_iter().flat_map(|broker| &broker.topics) {
            *sums.entry(topic.as_str()).or_default() += reads.average.rate();
        }
        sums
    }
}
