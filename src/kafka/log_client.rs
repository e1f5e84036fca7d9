//! Reads and writes the logs of partitions. Only mirrors do that. Unlike administrative calls, most of these have to
//! reach one particular broker.

use super::client::KafkaClient;
use super::endpoint::Target;
use super::errors::{BrokerError, ErrorCode, KafkaError, ProtocolFault};
use super::log::{Position, Producer, ReadFrom};
use super::partition::TopicPartition;
use super::records::{Batch, committed};
use super::views::PartitionsView;
use super::wire::groups::{Edge, LogOffsets};
use super::wire::logs::{Fetch, Parts, Produce};
use super::wire::partitions::Partitions;
use super::wire::positions::{ReadPositions, SetPositions};
use super::wire::transactions::{CommitInTransaction, Coordinated, EndTransaction, FindCoordinators, StartProducer};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::time::Duration;

/// Bytes of records in one response.
const MOST: i32 = 2 * 1024 * 1024;
/// Kafka aborts a transaction that takes longer.
const TRANSACTION: Duration = Duration::from_mins(1);
/// Names in one `FindCoordinator` request.
const NAMES: usize = 500;

/// Outcome of a write for each partition: the offset of its first record.
pub type Written = BTreeMap<TopicPartition, Result<i64, BrokerError>>;

/// The offsets that a log has: from `start` on, and before `end`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogRange {
    pub start: i64,
    pub end: i64,
}

/// A producer that writes in transactions.
#[derive(Clone, Debug)]
pub struct Transactional {
    pub id: String,
    pub producer: Producer,
    /// The broker that coordinates its transactions.
    coordinator: i32,
}

impl KafkaClient {
    /// Reads partitions from these offsets on. Waits for new records if there are none.
    pub async fn fetch(&self, leader: i32, from: Vec<ReadFrom>, wait: Duration) -> Result<Parts, KafkaError> {
        let wait_ms = i32::try_from(wait.as_millis()).unwrap_or_default();
        let api = Fetch {
            from,
            wait_ms,
            most: MOST,
        };
        self.caller.call(Target::Node(leader), api).await
    }

    /// Writes one batch to each partition.
    pub async fn produce(
        &self,
        leader: i32,
        batches: Vec<(TopicPartition, Bytes)>,
        transaction: Option<&Transactional>,
    ) -> Result<Written, KafkaError> {
        let api = Produce {
            batches,
            transactional_id: transaction.map(|transaction| transaction.id.clone()),
            timeout_ms: self.broker_timeout_ms(),
        };
        self.caller.call(Target::Node(leader), api).await
    }

    /// Becomes the only producer with this transactional id. Its predecessor can't write any more.
    pub async fn start_producer(&self, id: &str) -> Result<Transactional, KafkaError> {
        let coordinator = self.coordinator(Coordinated::Transactions, id).await?;
        let api = StartProducer {
            transactional_id: id.to_owned(),
            timeout_ms: i32::try_from(TRANSACTION.as_millis()).unwrap_or(i32::MAX),
        };
        Ok(Transactional {
            id: id.to_owned(),
            producer: self.caller.call(Target::Node(coordinator), api).await?,
            coordinator,
        })
    }

    /// Stores positions of a group, if the transaction is committed.
    pub async fn commit_in_transaction(
        &self,
        transaction: &Transactional,
        group: &str,
        coordinator: i32,
        positions: BTreeMap<TopicPartition, Position>,
    ) -> Result<(), KafkaError> {
        let api = CommitInTransaction {
            transactional_id: transaction.id.clone(),
            producer: transaction.producer,
            group: group.to_owned(),
            positions,
        };
        self.caller.call(Target::Node(coordinator), api).await
    }

    /// Commits a transaction and prepares the next one.
    pub async fn commit(&self, transaction: &mut Transactional) -> Result<(), KafkaError> {
        let api = EndTransaction {
            transactional_id: transaction.id.clone(),
            producer: transaction.producer,
            commit: true,
        };
        transaction.producer = self.caller.call(Target::Node(transaction.coordinator), api).await?;
        Ok(())
    }

    /// The broker that coordinates a group.
    pub async fn group_coordinator(&self, group: &str) -> Result<i32, KafkaError> {
        self.coordinator(Coordinated::Groups, group).await
    }

    /// The brokers that coordinate these groups.
    pub async fn group_coordinators(&self, groups: Vec<String>) -> Result<BTreeMap<String, i32>, KafkaError> {
        let mut found = BTreeMap::new();
        for names in groups.chunks(NAMES) {
            let api = FindCoordinators {
                kind: Coordinated::Groups,
                names: names.to_vec(),
            };
            found.extend(self.caller.call(Target::Brokers, api).await?);
        }
        Ok(found)
    }

    async fn coordinator(&self, kind: Coordinated, name: &str) -> Result<i32, KafkaError> {
        let names = vec![name.to_owned()];
        let found = self
            .caller
            .call(Target::Brokers, FindCoordinators { kind, names })
            .await?;
        found.get(name).copied().ok_or_else(|| missing("FindCoordinator", name))
    }

    /// The positions of a group, with their notes.
    pub async fn positions(&self, group: &str) -> Result<BTreeMap<TopicPartition, Position>, KafkaError> {
        let coordinator = self.group_coordinator(group).await?;
        let group = group.to_owned();
        self.caller
            .call(Target::Node(coordinator), ReadPositions { group })
            .await
    }

    /// Sets positions of a group. Kafka rejects them while the group has members.
    pub async fn set_positions(
        &self,
        group: &str,
        coordinator: i32,
        positions: BTreeMap<TopicPartition, Position>,
    ) -> Result<Result<(), BrokerError>, KafkaError> {
        let group = group.to_owned();
        self.caller
            .call(Target::Node(coordinator), SetPositions { group, positions })
            .await
    }

    /// The first and the last offset that each partition still has, by the id of their leader. Offsets that a leader
    /// doesn't report are missing.
    pub async fn log_ranges(&self, leaders: BTreeMap<i32, Vec<TopicPartition>>) -> BTreeMap<TopicPartition, LogRange> {
        let starts = self.log_offsets(Edge::Start, leaders.clone()).await;
        let ends = self.log_offsets(Edge::End, leaders).await;
        let range = |(partition, start): (TopicPartition, i64)| {
            let end = *ends.get(&partition)?;
            Some((partition, LogRange { start, end }))
        };
        starts.into_iter().filter_map(range).collect()
    }

    /// The partitions of one topic.
    pub async fn partitions_of(&self, topic: &str) -> Result<PartitionsView, KafkaError> {
        let of = Some(vec![topic.to_owned()]);
        self.caller.call(Target::Brokers, Partitions { of }).await
    }

    pub(super) async fn last_value_of(&self, topic: String) -> Result<Option<Bytes>, KafkaError> {
        let view = self.partitions_of(&topic).await?;
        match view.errors.get(&topic) {
            Some(error) if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Ok(None),
            Some(error) => {
                return Err(KafkaError::Broker {
                    api: "Metadata",
                    address: topic,
                    error: error.clone(),
                });
            }
            None => {}
        }
        let found = view.partitions.first();
        let found = found.and_then(|partition| Some((partition.leader?, partition.topic_id)));
        let (leader, id) = found.ok_or_else(|| missing("Metadata", &topic))?;
        let partition = TopicPartition::new(topic.clone(), 0);
        let api = LogOffsets {
            edge: Edge::End,
            partitions: vec![partition.clone()],
            timeout_ms: self.broker_timeout_ms(),
        };
        let ends = self.caller.call(Target::Node(leader), api).await?;
        let end = ends.get(&partition).ok_or_else(|| missing("ListOffsets", &topic))?;
        let Some(last) = end.checked_sub(1).filter(|last| *last >= 0) else {
            return Ok(None);
        };
        let from = ReadFrom {
            partition,
            topic: id,
            offset: last,
        };
        let parts = self.fetch(leader, vec![from], Duration::ZERO).await?;
        let part = parts.into_iter().find_map(|(_, part)| part.ok());
        let extract = part.and_then(|part| committed(&part, last).ok());
        let extract = extract.ok_or_else(|| missing("Fetch", &topic))?;
        Ok(extract.batches.last().and_then(Batch::last_value))
    }
}

fn missing(api: &'static str, what: &str) -> KafkaError {
    KafkaError::Protocol {
        api,
        address: "the cluster".to_owned(),
        what: ProtocolFault::Missing(what.to_owned()),
    }
}
