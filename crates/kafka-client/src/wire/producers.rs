//! `ListTransactions`, `DescribeTransactions` and `DescribeProducers` (KIP-664): the transactions that haven't ended.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kafka_protocol::messages::describe_producers_request::TopicRequest;
use kafka_protocol::messages::{
    DescribeProducersRequest, DescribeProducersResponse, DescribeTransactionsRequest, DescribeTransactionsResponse,
    ListTransactionsRequest, ListTransactionsResponse, ProducerId, TransactionalId,
};

use super::{by_topic, counted, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::ProtocolFault;
use crate::partition::TopicPartition;

/// Reads the ids of the producers whose commit this broker has decided, and whose markers it is still writing.
pub(crate) struct ListCommittingProducers;

/// Reads where the open transactions of these partitions begin. The broker must be their leader.
pub(crate) struct ReadTransactionStarts(pub Vec<TopicPartition>);

/// Reads the transactional ids of those of these producers that the broker coordinates.
pub(crate) struct ListTransactionsOf(pub Vec<i64>);

/// The broker must be the coordinator of these transactional ids. Those with an error are left out.
pub(crate) struct DescribeTransactions(pub Vec<String>);

pub(crate) struct TransactionState {
    pub id: String,
    pub producer: i64,
    pub began: Option<Timestamp>,
}

/// The first offset of each open transaction, by its partition and the id of its producer.
pub type TransactionStarts = BTreeMap<(TopicPartition, i64), i64>;

impl Api for ListCommittingProducers {
    const NAME: &'static str = "ListTransactions";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 2;
    type Request = ListTransactionsRequest;
    type Output = Vec<i64>;

    fn request(&self, _version: i16) -> Result<ListTransactionsRequest, ProtocolFault> {
        Ok(ListTransactionsRequest::default().with_state_filters(vec![text("PrepareCommit")]))
    }

    fn read(&self, response: ListTransactionsResponse) -> Result<Vec<i64>, Refusal> {
        verdict(response.error_code, None)?;

        let transactions = response.transaction_states.iter();
        Ok(transactions.map(|transaction| transaction.producer_id.0).collect())
    }
}

impl Api for ListTransactionsOf {
    const NAME: &'static str = ListCommittingProducers::NAME;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 2;
    type Request = ListTransactionsRequest;
    type Output = Vec<String>;

    fn request(&self, _version: i16) -> Result<ListTransactionsRequest, ProtocolFault> {
        let producers = self.0.iter().copied().map(ProducerId);
        Ok(ListTransactionsRequest::default().with_producer_id_filters(producers.collect()))
    }

    fn read(&self, response: ListTransactionsResponse) -> Result<Vec<String>, Refusal> {
        verdict(response.error_code, None)?;

        let transactions = response.transaction_states.iter();
        Ok(transactions.map(|state| state.transactional_id.to_string()).collect())
    }
}

impl Api for DescribeTransactions {
    const NAME: &'static str = "DescribeTransactions";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = DescribeTransactionsRequest;
    type Output = Vec<TransactionState>;

    fn request(&self, _version: i16) -> Result<DescribeTransactionsRequest, ProtocolFault> {
        let ids = self.0.iter().map(|id| TransactionalId(text(id)));
        Ok(DescribeTransactionsRequest::default().with_transactional_ids(ids.collect()))
    }

    fn read(&self, response: DescribeTransactionsResponse) -> Result<Self::Output, Refusal> {
        let described = response.transaction_states.iter().filter(|state| state.error_code == 0);
        let states = described.map(|state| TransactionState {
            id: state.transactional_id.to_string(),
            producer: state.producer_id.0,
            began: counted(state.transaction_start_time_ms).and_then(|time| Timestamp::from_millisecond(time).ok()),
        });
        Ok(states.collect())
    }
}

impl Api for ReadTransactionStarts {
    const NAME: &'static str = "DescribeProducers";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = DescribeProducersRequest;
    type Output = TransactionStarts;

    fn request(&self, _version: i16) -> Result<DescribeProducersRequest, ProtocolFault> {
        let topics = by_topic(&self.0).into_iter().map(|(name, numbers)| {
            TopicRequest::default()
                .with_name(topic_name(name))
                .with_partition_indexes(numbers)
        });
        Ok(DescribeProducersRequest::default().with_topics(topics.collect()))
    }

    fn read(&self, response: DescribeProducersResponse) -> Result<TransactionStarts, Refusal> {
        let mut starts = TransactionStarts::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                verdict(partition.error_code, partition.error_message.as_ref())?;

                let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
                for producer in &partition.active_producers {
                    if let Some(first) = counted(producer.current_txn_start_offset) {
                        starts.insert((id.clone(), producer.producer_id.0), first);
                    }
                }
            }
        }
        Ok(starts)
    }
}
