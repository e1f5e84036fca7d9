//! The operator's question for the lag of all groups, and its answer.

use super::lag::GroupLag;
use super::search::LagMemory;
use crate::errors::KafkaError;
use crate::partition::LogEnds;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

pub struct LagQuery {
    pub coordinators: Vec<i32>,
    /// Recent high watermarks. A group that has reached them needs no measurement.
    pub ends: Arc<LogEnds>,
    /// Of the last reading.
    pub memory: Arc<LagMemory>,
}

#[derive(Default)]
pub struct LagReading {
    pub at: Timestamp,
    /// Without the groups that read no topics, and those of the operator.
    pub groups: BTreeMap<String, GroupLag>,
    /// The coordinators whose groups are missing.
    pub failures: BTreeMap<i32, KafkaError>,
    pub memory: LagMemory,
}
