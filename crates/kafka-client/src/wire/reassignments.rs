//! `AlterPartitionReassignments`, `ListPartitionReassignments` (KIP-455) and `ElectLeaders` (KIP-183, KIP-460).
//!
//! A reassignment whose result is unknown is not sent again. A second cancellation would fail because the first one
//! succeeded, and meanwhile someone else may have started another reassignment. The caller lists the reassignments
//! first.

use super::{by_topic, entries_by_topic, ids, settled, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::check_names;
use crate::errors::{BrokerError, ErrorCode, Outcomes, ProtocolFault};
use crate::partition::{Reassignment, TopicPartition};
use crate::topics::internal_topics::PROBE_TOPIC;
use kafka_protocol::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use kafka_protocol::messages::elect_leaders_request::TopicPartitions;
use kafka_protocol::messages::list_partition_reassignments_response::OngoingPartitionReassignment;
use kafka_protocol::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, BrokerId, ElectLeadersRequest,
    ElectLeadersResponse, ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};
use std::collections::BTreeMap;

/// From this version on, the node checks that the number of replicas stays the same (KIP-860). Older ones accept any
/// number.
const FIRST_WITH_FACTOR_CHECK: i16 = 1;

pub(crate) struct AlterReassignments {
    pub targets: Vec<(TopicPartition, Option<Vec<i32>>)>,
    pub allow_factor_change: bool,
    pub timeout_ms: i32,
}

pub(crate) struct ListReassignments {
    pub timeout_ms: i32,
}

#[derive(Clone, Copy)]
pub(crate) enum ElectionType {
    Preferred = 0,
    Unclean = 1,
}

pub(crate) struct ElectLeaders {
    pub election: ElectionType,
    /// `None` means all partitions.
    pub partitions: Option<Vec<TopicPartition>>,
    pub timeout_ms: i32,
}

impl Api for AlterReassignments {
    const NAME: &'static str = "AlterPartitionReassignments";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 1;
    type Request = AlterPartitionReassignmentsRequest;
    type Output = Outcomes<TopicPartition>;

    fn request(&self, version: i16) -> Result<AlterPartitionReassignmentsRequest, ProtocolFault> {
        let wanted = self.targets.iter().map(|(partition, target)| {
            let replicas = target.as_ref().map(|ids| ids.iter().copied().map(BrokerId).collect());
            let wanted = ReassignablePartition::default()
                .with_partition_index(partition.partition)
                .with_replicas(replicas);
            (partition, wanted)
        });
        let topics = entries_by_topic(wanted).into_iter().map(|(topic, partitions)| {
            ReassignableTopic::default()
                .with_name(topic_name(topic))
                .with_partitions(partitions)
        });

        let request = AlterPartitionReassignmentsRequest::default()
            .with_timeout_ms(self.timeout_ms)
            .with_topics(topics.collect());
        if version < FIRST_WITH_FACTOR_CHECK {
            return Ok(request);
        }
        Ok(request.with_allow_replication_factor_change(self.allow_factor_change))
    }

    fn read(&self, response: AlterPartitionReassignmentsResponse) -> Result<Outcomes<TopicPartition>, Refusal> {
        verdict(response.error_code, response.error_message.as_ref())?;
        let topics = response.responses.iter();
        check_names(topics.map(|topic| (&topic.name.0, topic.partitions.len())))?;

        let outcomes = response.responses.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| {
                let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
                (id, verdict(partition.error_code, partition.error_message.as_ref()))
            })
        });
        answered(outcomes.collect(), self.targets.iter().map(|(partition, _)| partition))
    }
}

impl Api for ListReassignments {
    const NAME: &'static str = "ListPartitionReassignments";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = ListPartitionReassignmentsRequest;
    type Output = BTreeMap<TopicPartition, Reassignment>;

    fn request(&self, _version: i16) -> Result<ListPartitionReassignmentsRequest, ProtocolFault> {
        Ok(ListPartitionReassignmentsRequest::default()
            .with_timeout_ms(self.timeout_ms)
            .with_topics(None))
    }

    fn read(&self, response: ListPartitionReassignmentsResponse) -> Result<Self::Output, Refusal> {
        verdict(response.error_code, response.error_message.as_ref())?;
        let topics = response.topics.iter();
        check_names(topics.map(|topic| (&topic.name.0, topic.partitions.len())))?;

        let ongoing = response.topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| {
                let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
                (id, reassignment(partition))
            })
        });
        Ok(ongoing.filter(|(id, _)| id.topic != PROBE_TOPIC).collect())
    }
}

fn reassignment(partition: &OngoingPartitionReassignment) -> Reassignment {
    Reassignment {
        replicas: ids(&partition.replicas),
        adding: ids(&partition.adding_replicas),
        removing: ids(&partition.removing_replicas),
    }
}

impl Api for ElectLeaders {
    const NAME: &'static str = "ElectLeaders";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 2;
    type Request = ElectLeadersRequest;
    type Output = Outcomes<TopicPartition>;

    fn request(&self, _version: i16) -> Result<ElectLeadersRequest, ProtocolFault> {
        let topics = self.partitions.as_ref().map(|partitions| {
            let entry = |(topic, partitions): (&str, Vec<i32>)| {
                TopicPartitions::default()
                    .with_topic(topic_name(topic))
                    .with_partitions(partitions)
            };
            by_topic(partitions).into_iter().map(entry).collect()
        });

        Ok(ElectLeadersRequest::default()
            .with_election_type(self.election as i8)
            .with_topic_partitions(topics)
            .with_timeout_ms(self.timeout_ms))
    }

    fn read(&self, response: ElectLeadersResponse) -> Result<Outcomes<TopicPartition>, Refusal> {
        verdict(response.error_code, None)?;
        let topics = response.replica_election_results.iter();
        check_names(topics.map(|topic| (&topic.topic.0, topic.partition_result.len())))?;

        let outcomes = response.replica_election_results.iter().flat_map(|topic| {
            topic.partition_result.iter().map(|result| {
                let outcome = verdict(result.error_code, result.error_message.as_ref());
                let id = TopicPartition::new(topic.topic.to_string(), result.partition_id);
                (id, outcome.or_else(accept_election_not_needed))
            })
        });
        answered(outcomes.collect(), self.partitions.iter().flatten())
    }
}

/// `ELECTION_NOT_NEEDED` is a success: the preferred replica leads already.
fn accept_election_not_needed(error: BrokerError) -> Result<(), BrokerError> {
    match error.code {
        ErrorCode::ELECTION_NOT_NEEDED => Ok(()),
        _ => Err(error),
    }
}

/// Fails if the response has no result for a requested partition.
fn answered<'a>(
    outcomes: Outcomes<TopicPartition>,
    asked: impl IntoIterator<Item = &'a TopicPartition>,
) -> Result<Outcomes<TopicPartition>, Refusal> {
    match asked.into_iter().find(|partition| !outcomes.contains_key(partition)) {
        Some(missing) => Err(ProtocolFault::Missing(missing.to_string()).into()),
        None => settled(outcomes),
    }
}
