//! What a restore writes.

use super::selection::Selection;
use crate::backup::checkpoint::Topic;
use jiff::Timestamp;
use productionkafka_kafka_client::TopicPartition;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Plan {
    /// The time of the checkpoint with the groups' offsets. It is at or before the restore point.
    pub checkpoint: Timestamp,
    /// The time of the last checkpoint that exists.
    pub last_checkpoint: Timestamp,
    pub topics: BTreeMap<String, Topic>,
    pub partitions: BTreeMap<TopicPartition, Selection>,
    /// Messages about what the backup is missing at the restore point.
    pub gaps: Vec<String>,
    /// Hints on how to restore deleted topics that match the patterns.
    pub notes: Vec<String>,
    /// Topics that were recreated and are empty, each with a hint on how to restore the deleted topic of that name.
    pub empty_successors: BTreeMap<String, String>,
    /// The ids of the topics that are left out, by name.
    pub excluded: BTreeMap<String, String>,
    /// Share groups have no offsets that could be saved.
    pub share_groups: Vec<String>,
    /// Transactions end at the cut of `checkpoint`.
    pub has_whole_transactions: bool,
}
