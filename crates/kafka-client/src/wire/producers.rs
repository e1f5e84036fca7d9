//! `ListTransactions` and `DescribeProducers` (KIP-664): the transactions that haven't ended.

use std::collections::BTreeMap;

use kafka_protocol::messages::describe_producers_request::TopicRequest;
use kafka_protocol::messages::{
    DescribeProducersRequest, DescribeProducersResponse, ListTransactionsRequest, ListTransactionsResponse,
};

use super::{by_topic, counted, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::ProtocolFault;
use crate::partition::TopicPartition;

/// Reads the ids of the producers whose commit this broker has decided, and whose markers it is still writing.
pub(crate) struct ListCommittingProducers;

/// Reads where the open transactions of these partitions begin. The broker must be their leader.
pub(crate) struct ReadTransactionStarts(pub Vec<TopicPartition>);

/// The first offset of each open transaction, by its partition and the id of its producer.
pub type TransactionStarts = BTreeMap<(TopicPartition, i64), i64>;

impl Api for ListCommittingProducers {
    const NAME: &'static str = "ListTransactions";
    const REPEAT: Repeat = Repeat::Safe;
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

impl Api for ReadTransactionStarts {
    const NAME: &'static str = "DescribeProducers";
    const REPEAT: Repeat = Repeat::Safe;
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
