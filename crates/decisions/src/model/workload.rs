//! Expected workload and limits of the brokers, which the cluster's capacity is compared with.

use std::time::Duration;

/// What applications write and read at peak time, over all topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Workload {
    pub messages_per_second: u64,
    /// Size of a stored record in bytes.
    pub message_bytes: u64,
    pub retention: Duration,
    /// How many times each record is read.
    pub consumer_groups: u64,
    /// Consumers of one group that read at the same time.
    pub consumers: Option<u64>,
    /// Partitions of all topics, not counting further replicas. `None`: as many as the throughput needs.
    pub partitions: Option<u64>,
    /// Bytes per second that producers can write to one partition.
    pub producer_partition: Option<u64>,
    /// Bytes per second that one consumer can read from one partition.
    pub consumer_partition: Option<u64>,
    /// Percentage of the capacity that should stay free.
    pub headroom: u64,
    pub tiered: Option<TieredShare>,
    /// Only known if the workload was measured.
    pub open_segments: Option<OpenSegments>,
}

/// What a replica has beyond its retention, as an average of all partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenSegments {
    /// It has the writes of this time.
    pub seconds: u64,
    /// But no more than this.
    pub most_bytes: u64,
}

/// The part of a workload whose older records are only in the bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TieredShare {
    pub percent: u64,
    pub local_retention: Duration,
}

/// Maximum throughput of one broker in bytes per second; `None`: unknown, so it isn't checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BrokerLimits {
    pub disk: Option<u64>,
    /// In each direction.
    pub network: Option<u64>,
}
