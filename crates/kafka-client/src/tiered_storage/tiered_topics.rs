//! The settings of tiered topics (KIP-405), and what a broker can read of them. This module does no I/O.

use crate::configs::ConfigEntry;
use crate::log::{LogPosition, ReadFrom};
use crate::partition::TopicPartition;
use crate::topics::topic_id::TopicId;
use std::collections::BTreeMap;

pub const ENABLE: &str = "remote.storage.enable";
pub const COPY_DISABLE: &str = "remote.log.copy.disable";
pub const DELETE_ON_DISABLE: &str = "remote.log.delete.on.disable";
pub const LOCAL_RETENTION: [&str; 2] = ["local.retention.ms", "local.retention.bytes"];
const COPY_LAG: [&str; 2] = ["remote.copy.lag.ms", "remote.copy.lag.bytes"];

/// The topics with `remote.storage.enable`.
pub type TieredTopics = BTreeMap<String, Uploads>;

/// When the closed segments of a tiered topic go to the bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Uploads {
    AtOnce,
    Delayed,
    Disabled,
}

/// Kafka accepts a boolean in any case, and with spaces around it.
pub fn is_true(value: Option<&str>) -> bool {
    value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

impl Uploads {
    /// The settings that [`Self::of`] reads.
    pub fn keys() -> Vec<String> {
        [ENABLE, COPY_DISABLE]
            .into_iter()
            .chain(COPY_LAG)
            .map(str::to_owned)
            .collect()
    }

    /// `None` if the topic isn't tiered.
    pub fn of(entries: &[ConfigEntry]) -> Option<Self> {
        let value = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.as_deref();
        if !is_true(value(ENABLE)) {
            return None;
        }

        // A segment is uploaded as soon as it has reached one of the two limits.
        let is_delayed = COPY_LAG.iter().all(|key| value(key).is_some_and(|lag| lag != "0"));
        Some(if is_true(value(COPY_DISABLE)) {
            Self::Disabled
        } else if is_delayed {
            Self::Delayed
        } else {
            Self::AtOnce
        })
    }
}

/// The offsets of one replica of a tiered partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TieredLog {
    pub partition: TopicPartition,
    pub topic: TopicId,
    pub start: i64,
    /// The records before it are only in the bucket.
    pub local_start: i64,
    /// The offset after the last uploaded record.
    pub uploaded_end: i64,
    pub end: i64,
}

impl TieredLog {
    pub const fn has_remote_records(&self) -> bool {
        self.start < self.local_start
    }

    pub fn record_at(&self, offset: i64) -> ReadFrom {
        ReadFrom {
            partition: self.partition.clone(),
            topic: self.topic,
            leader_epoch: None,
            position: LogPosition::at(offset),
        }
    }

    /// A record that is only in the bucket. Round 0 has the oldest. Each later one is far from those before it, so that
    /// a plugin's cache doesn't have it: at a half, a quarter, three quarters, and so on.
    pub fn remote_record(&self, round: u32) -> ReadFrom {
        let count = i128::from(self.local_start) - i128::from(self.start);
        let distance = (count * i128::from(round.reverse_bits())) >> u32::BITS;
        self.record_at(self.start.saturating_add(i64::try_from(distance).unwrap_or_default()))
    }
}

/// Whether a broker serves the records that are only in the bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemoteRead {
    /// It has all records of its partitions on its volumes.
    NothingRemote,
    Succeeded,
    /// It reads its part of `__remote_log_metadata` from the beginning at each start.
    Loading(TopicPartition),
    Failed {
        partition: TopicPartition,
        cause: String,
    },
}

impl RemoteRead {
    /// The partition that can't be read.
    pub const fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::Loading(partition) | Self::Failed { partition, .. } => Some(partition),
            Self::NothingRemote | Self::Succeeded => None,
        }
    }

    /// The rest of a sentence that begins with the broker.
    pub fn problem(&self) -> Option<String> {
        match self {
            Self::NothingRemote | Self::Succeeded => None,
            Self::Loading(partition) => Some(format!("hasn't loaded the list of remote segments of {partition}")),
            Self::Failed { partition, cause } => Some(format!("can't read {partition} from the bucket: {cause}")),
        }
    }
}
