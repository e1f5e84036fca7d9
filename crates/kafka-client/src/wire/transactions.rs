//! Transactions as clients of Kafka 4.0 and later use them (KIP-890): brokers add partitions and groups themselves, and
//! each transaction has an epoch of its own.

use std::collections::BTreeMap;

use kafka_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kafka_protocol::messages::{
    EndTxnRequest, EndTxnResponse, FindCoordinatorRequest, FindCoordinatorResponse, GroupId, InitProducerIdRequest,
    InitProducerIdResponse, ProducerId, TransactionalId, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};

use super::{entries_by_topic, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{BrokerError, ProtocolFault};
use crate::log::{Positions, Producer};

/// First version of `FindCoordinator` that accepts several keys (KIP-699).
const FIRST_WITH_KEYS: i16 = 4;
/// First version of `EndTxn` that returns the epoch of the next transaction.
const FIRST_WITH_NEXT_EPOCH: i16 = 5;
/// No member of the group, and no generation.
const NO_GENERATION: i32 = -1;

/// What a broker coordinates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CoordinatorType {
    Groups = 0,
    Transactions = 1,
}

/// Asks which brokers coordinate these groups or transactional ids. Before Kafka 3.0, each name is a page.
pub(crate) struct FindCoordinators {
    pub kind: CoordinatorType,
    pub names: Vec<String>,
}

/// Starts as producer of this transactional id. Earlier producers with the same id can't write any more, and their open
/// transaction is aborted.
#[derive(Clone)]
pub(crate) struct StartProducer {
    pub transactional_id: String,
    /// The transaction is aborted if it takes longer.
    pub timeout_ms: i32,
    /// The caller, if it only wants a new epoch. Kafka rejects it if another producer has started since.
    pub current: Option<Producer>,
}

/// Stores positions of a group as part of a transaction.
#[derive(Clone)]
pub(crate) struct CommitInTransaction {
    pub transactional_id: String,
    pub producer: Producer,
    pub group: String,
    pub positions: Positions,
}

/// Commits or aborts a transaction. Returns the producer for the next one.
#[derive(Clone)]
pub(crate) struct EndTransaction {
    pub transactional_id: String,
    pub producer: Producer,
    pub commit: bool,
}

fn id(name: &str) -> TransactionalId {
    TransactionalId(text(name))
}

impl Api for FindCoordinators {
    const NAME: &'static str = "FindCoordinator";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 6;
    type Request = FindCoordinatorRequest;
    type Output = BTreeMap<String, Result<i32, BrokerError>>;

    fn request(&self, version: i16) -> Result<FindCoordinatorRequest, ProtocolFault> {
        let request = FindCoordinatorRequest::default().with_key_type(self.kind as i8);
        let mut names = self.names.iter().map(|name| text(name));

        if version < FIRST_WITH_KEYS {
            Ok(request.with_key(names.next().unwrap_or_default()))
        } else {
            Ok(request.with_coordinator_keys(names.collect()))
        }
    }

    fn read(&self, response: FindCoordinatorResponse) -> Result<Self::Output, Refusal> {
        let mut found = Self::Output::new();
        for coordinator in &response.coordinators {
            let outcome = verdict(coordinator.error_code, coordinator.error_message.as_ref());
            found.insert(coordinator.key.to_string(), outcome.map(|()| coordinator.node_id.0));
        }

        // Older versions answer for a single name, at the top level and without repeating it.
        if let Some(first) = self.names.first()
            && !found.contains_key(first)
        {
            if !found.is_empty() {
                return Err(ProtocolFault::Missing(first.clone()).into());
            }
            let outcome = verdict(response.error_code, response.error_message.as_ref());
            found.insert(first.clone(), outcome.map(|()| response.node_id.0));
        }
        Ok(found)
    }

    fn following(&self, page: &Self::Output) -> Option<Self> {
        let names = self.names.iter().filter(|name| !page.contains_key(*name));
        let names: Vec<String> = names.cloned().collect();
        (!names.is_empty()).then_some(Self { kind: self.kind, names })
    }

    fn append(pages: &mut Self::Output, page: Self::Output) {
        pages.extend(page);
    }
}

impl Api for StartProducer {
    const NAME: &'static str = "InitProducerId";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 5;
    type Request = InitProducerIdRequest;
    type Output = Producer;

    fn request(&self, _version: i16) -> Result<InitProducerIdRequest, ProtocolFault> {
        Ok(InitProducerIdRequest::default()
            .with_transactional_id(Some(id(&self.transactional_id)))
            .with_transaction_timeout_ms(self.timeout_ms)
            .with_producer_id(ProducerId(self.current.map_or(-1, |producer| producer.id)))
            .with_producer_epoch(self.current.map_or(-1, |producer| producer.epoch)))
    }

    fn read(&self, response: InitProducerIdResponse) -> Result<Producer, Refusal> {
        verdict(response.error_code, None)?;
        Ok(Producer {
            id: response.producer_id.0,
            epoch: response.producer_epoch,
        })
    }
}

/// Takes the next id for an idempotent producer.
pub(crate) struct NextProducerId;

impl Api for NextProducerId {
    const NAME: &'static str = "InitProducerId";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 5;
    type Request = InitProducerIdRequest;
    type Output = i64;

    fn request(&self, _version: i16) -> Result<InitProducerIdRequest, ProtocolFault> {
        Ok(InitProducerIdRequest::default().with_transactional_id(None))
    }

    fn read(&self, response: InitProducerIdResponse) -> Result<i64, Refusal> {
        verdict(response.error_code, None)?;
        Ok(response.producer_id.0)
    }
}

impl Api for CommitInTransaction {
    const NAME: &'static str = "TxnOffsetCommit";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 5;
    type Request = TxnOffsetCommitRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<TxnOffsetCommitRequest, ProtocolFault> {
        let stored = self.positions.iter().map(|(partition, position)| {
            let stored = TxnOffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition)
                .with_committed_offset(position.next.offset)
                .with_committed_leader_epoch(position.next.epoch.unwrap_or(-1))
                .with_committed_metadata(Some(text(&position.note)));
            (partition, stored)
        });
        let topics = entries_by_topic(stored).into_iter().map(|(name, partitions)| {
            TxnOffsetCommitRequestTopic::default()
                .with_name(topic_name(name))
                .with_partitions(partitions)
        });

        Ok(TxnOffsetCommitRequest::default()
            .with_transactional_id(id(&self.transactional_id))
            .with_group_id(GroupId(text(&self.group)))
            .with_producer_id(ProducerId(self.producer.id))
            .with_producer_epoch(self.producer.epoch)
            .with_generation_id_or_member_epoch(NO_GENERATION)
            .with_topics(topics.collect()))
    }

    fn read(&self, response: TxnOffsetCommitResponse) -> Result<(), Refusal> {
        let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
        results.try_for_each(|result| Ok(verdict(result.error_code, None)?))
    }
}

impl Api for EndTransaction {
    const NAME: &'static str = "EndTxn";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 5;
    type Request = EndTxnRequest;
    type Output = Producer;

    fn request(&self, version: i16) -> Result<EndTxnRequest, ProtocolFault> {
        if version < FIRST_WITH_NEXT_EPOCH {
            return Err(ProtocolFault::Missing("transactions of Kafka 4.0".to_owned()));
        }

        Ok(EndTxnRequest::default()
            .with_transactional_id(id(&self.transactional_id))
            .with_producer_id(ProducerId(self.producer.id))
            .with_producer_epoch(self.producer.epoch)
            .with_committed(self.commit))
    }

    fn read(&self, response: EndTxnResponse) -> Result<Producer, Refusal> {
        verdict(response.error_code, None)?;
        Ok(Producer {
            id: response.producer_id.0,
            epoch: response.producer_epoch,
        })
    }
}
