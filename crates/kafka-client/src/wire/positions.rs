//! `OffsetFetch` and `OffsetCommit`: reads the positions of groups with their notes, and sets positions of a group that
//! has no members.

use std::collections::BTreeMap;

use kafka_protocol::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kafka_protocol::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use kafka_protocol::messages::{
    GroupId, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest, OffsetFetchResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;

use super::{by_topic, counted, entries_by_topic, epoch, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::check_names;
use crate::errors::{BrokerError, ProtocolFault};
use crate::log::{CommittedOffset, LogPosition, Positions};
use crate::partition::TopicPartition;

/// First version of `OffsetFetch` that accepts several groups (KIP-709).
const FIRST_WITH_GROUPS: i16 = 8;

/// Reads the positions of groups. The broker must be their coordinator. Before Kafka 3.0, each group is a page.
#[derive(Clone)]
pub(crate) struct ReadPositions {
    pub groups: Vec<String>,
    /// `None` for all partitions.
    pub partitions: Option<Vec<TopicPartition>>,
    /// A position that an open transaction changes is an error.
    pub is_stable: bool,
}

/// Sets positions of a group. The broker must be its coordinator.
#[derive(Clone)]
pub(crate) struct SetPositions {
    pub group: String,
    pub positions: Positions,
}

/// A position in a response of any version.
struct Entry<'a> {
    topic: &'a TopicName,
    partition: i32,
    offset: i64,
    epoch: i32,
    note: Option<&'a StrBytes>,
    error: i16,
}

/// The positions of a list of topics. The versions have different types with the same fields.
macro_rules! entries {
    ($topics:expr) => {
        $topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| Entry {
                topic: &topic.name,
                partition: partition.partition_index,
                offset: partition.committed_offset,
                epoch: partition.committed_leader_epoch,
                note: partition.metadata.as_ref(),
                error: partition.error_code,
            })
        })
    };
}

fn positions<'a>(error: i16, entries: impl Iterator<Item = Entry<'a>>) -> Result<Positions, BrokerError> {
    verdict(error, None)?;

    let mut positions = Positions::new();
    for entry in entries {
        verdict(entry.error, None)?;
        let Some(offset) = counted(entry.offset) else { continue };

        let epoch = epoch(entry.epoch);
        let position = CommittedOffset {
            next: LogPosition { offset, epoch },
            note: entry.note.map_or_default(ToString::to_string),
        };
        positions.insert(TopicPartition::new(entry.topic.to_string(), entry.partition), position);
    }
    Ok(positions)
}

impl ReadPositions {
    fn topics<T>(&self, entry: impl Fn(TopicName, Vec<i32>) -> T) -> Option<Vec<T>> {
        let topics = by_topic(self.partitions.as_ref()?).into_iter();
        Some(topics.map(|(name, numbers)| entry(topic_name(name), numbers)).collect())
    }
}

impl Api for ReadPositions {
    const NAME: &'static str = "OffsetFetch";
    const REPEAT: Repeat = Repeat::Safe;
    /// Later versions need topic ids.
    const NEWEST: i16 = 9;
    type Request = OffsetFetchRequest;
    type Output = BTreeMap<String, Result<Positions, BrokerError>>;

    fn request(&self, version: i16) -> Result<OffsetFetchRequest, ProtocolFault> {
        let request = OffsetFetchRequest::default().with_require_stable(self.is_stable);
        let mut groups = self.groups.iter().map(|name| GroupId(text(name)));

        if version < FIRST_WITH_GROUPS {
            let topics = self.topics(|name, numbers| {
                OffsetFetchRequestTopic::default()
                    .with_name(name)
                    .with_partition_indexes(numbers)
            });
            return Ok(request
                .with_group_id(groups.next().unwrap_or_default())
                .with_topics(topics));
        }

        let topics = self.topics(|name, numbers| {
            OffsetFetchRequestTopics::default()
                .with_name(name)
                .with_partition_indexes(numbers)
        });
        let group = |id| {
            OffsetFetchRequestGroup::default()
                .with_group_id(id)
                .with_topics(topics.clone())
        };
        Ok(request.with_groups(groups.map(group).collect()))
    }

    fn read(&self, response: OffsetFetchResponse) -> Result<Self::Output, Refusal> {
        let batched = response.groups.iter().flat_map(|group| entries!(group.topics));
        let entries = batched.chain(entries!(response.topics));
        check_names(entries.map(|entry| (&entry.topic.0, 1)))?;

        let mut by_group = Self::Output::new();
        for group in &response.groups {
            let outcome = positions(group.error_code, entries!(group.topics));
            by_group.insert(group.group_id.to_string(), outcome);
        }

        // Older versions answer for a single group, at the top level and without its name.
        if let Some(first) = self.groups.first()
            && !by_group.contains_key(first)
        {
            if !by_group.is_empty() {
                return Err(ProtocolFault::Missing(first.clone()).into());
            }
            by_group.insert(first.clone(), positions(response.error_code, entries!(response.topics)));
        }
        Ok(by_group)
    }

    fn following(&self, page: &Self::Output) -> Option<Self> {
        let mut rest = self.clone();
        rest.groups.retain(|group| !page.contains_key(group));
        (!rest.groups.is_empty()).then_some(rest)
    }

    fn append(pages: &mut Self::Output, page: Self::Output) {
        pages.extend(page);
    }
}

impl Api for SetPositions {
    const NAME: &'static str = "OffsetCommit";
    const REPEAT: Repeat = Repeat::Safe;
    /// Later versions need topic ids.
    const NEWEST: i16 = 9;
    type Request = OffsetCommitRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<OffsetCommitRequest, ProtocolFault> {
        let stored = self.positions.iter().map(|(partition, position)| {
            let stored = OffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition)
                .with_committed_offset(position.next.offset)
                .with_committed_leader_epoch(position.next.epoch.unwrap_or(-1))
                .with_committed_metadata(Some(text(&position.note)));
            (partition, stored)
        });
        let topics = entries_by_topic(stored).into_iter().map(|(name, partitions)| {
            OffsetCommitRequestTopic::default()
                .with_name(topic_name(name))
                .with_partitions(partitions)
        });

        Ok(OffsetCommitRequest::default()
            .with_group_id(GroupId(text(&self.group)))
            .with_generation_id_or_member_epoch(-1)
            .with_topics(topics.collect()))
    }

    /// Returns the first rejection. Kafka rejects all positions of a group that has members.
    fn read(&self, response: OffsetCommitResponse) -> Result<(), Refusal> {
        let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
        results.try_for_each(|result| Ok(verdict(result.error_code, None)?))
    }
}
