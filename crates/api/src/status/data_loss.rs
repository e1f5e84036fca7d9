//! `status.dataLoss`: what Kafka has lost, or may have lost.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The losses of records or topics, until they are acknowledged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DataLossStatus {
    /// When the operator noticed the last one (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub noticed_at: String,
    /// The entries as a sentence.
    pub message: String,
    /// The losses, the certain ones first. There are at most 50 for each reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<DataLossEntry>,
    /// There are more losses than entries. The operator's log has them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more: bool,
}

/// A loss in one topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DataLossEntry {
    /// Name of the topic, or its id if Kafka hasn't described it.
    pub topic: String,
    /// The partitions. Absent if the whole topic is lost, or if there are more than 100.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partitions: Vec<i32>,
    /// If it is false, only the producers can tell whether records are missing.
    pub certain: bool,
    /// What the operator has noticed.
    pub reason: DataLossReason,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offsets: Option<LostOffsets>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum DataLossReason {
    /// A recovery of the quorum has lost the topic.
    TopicLost,
    /// The log ends before a former high watermark.
    LogTruncated,
    /// The last leader has a new PVC.
    NewVolume,
    /// Kafka has elected a replica that wasn't in sync.
    UncleanElection,
}

/// The offsets that are lost at least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LostOffsets {
    /// The first lost offset.
    pub first: i64,
    /// The last offset that is known to be lost.
    pub last: i64,
}

impl DataLossEntry {
    /// An entry without offsets.
    pub fn new(reason: DataLossReason, topic: &str, partitions: impl IntoIterator<Item = i32>) -> Self {
        Self {
            topic: topic.to_owned(),
            partitions: partitions.into_iter().collect(),
            certain: matches!(reason, DataLossReason::TopicLost | DataLossReason::LogTruncated),
            reason,
            offsets: None,
        }
    }
}
