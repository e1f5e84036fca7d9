//! Names the open transactions at which consumers with `read_committed` stop.

use super::record_reads::Tier;
use crate::client::KafkaClient;
use crate::connection::endpoint::Target;
use crate::errors::KafkaError;
use crate::log::log_client::{Edge, Log, by_leader};
use crate::partition::TopicPartition;
use crate::wire::producers::{DescribeTransactions, ListTransactionsOf, TransactionState};
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Transactions whose first record is read for its timestamp.
const MAX_READ_RECORDS: usize = 20;

/// What the user may not describe is `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OpenTransaction {
    /// The `transactional.id`. It is also missing for a transaction that its coordinator has forgotten.
    pub id: Option<String>,
    pub producer: Option<i64>,
    /// By its coordinator, or else by the timestamp of its first record.
    pub began: Option<Timestamp>,
    /// The partitions in which it is the oldest open one, with its first offset.
    pub first_offsets: BTreeMap<TopicPartition, i64>,
}

impl KafkaClient {
    /// The oldest open transaction of each of these partitions, the oldest first.
    pub async fn open_transactions(&self, ids: &[TopicPartition]) -> Result<Vec<OpenTransaction>, KafkaError> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let topics: BTreeSet<String> = ids.iter().map(|id| id.topic.clone()).collect();
        let metadata = self.layout(Some(topics.into_iter().collect())).await?;
        let logs: Vec<Log> = ids.iter().filter_map(|id| metadata.log(id)).collect();

        let mut open = self.transactions_by_producer(logs).await;
        let producers: Vec<i64> = open.keys().flatten().copied().collect();
        let mut requests = Vec::new();
        for broker in metadata.brokers.iter().filter_map(|broker| broker.node_id) {
            requests.push(self.coordinated_transactions(broker, &producers));
        }
        for described in join_all(requests).await.into_iter().flatten().flatten() {
            if let Some(transaction) = open.get_mut(&Some(described.producer)) {
                transaction.id = Some(described.id);
                transaction.began = described.began;
            }
        }

        let mut open: Vec<OpenTransaction> = open.into_values().collect();
        let undated = open.iter_mut().filter(|transaction| transaction.began.is_none());
        for transaction in undated.take(MAX_READ_RECORDS) {
            if let Some((id, offset)) = transaction.first_offsets.first_key_value()
                && let Some(log) = metadata.log(id)
                && let Ok((search, _)) = self.search(&log, *offset, Tier::Local, Timestamp::now()).await
            {
                transaction.began = search.time;
            }
        }

        open.sort_by_key(|transaction| transaction.began);
        Ok(open)
    }

    async fn transactions_by_producer(&self, mut logs: Vec<Log>) -> BTreeMap<Option<i64>, OpenTransaction> {
        // In this order, new records don't look like an open transaction.
        let ends = self.log_offsets(Edge::End, &by_leader(&logs)).await;
        let stable = self.log_offsets(Edge::Stable, &by_leader(&logs)).await;
        let first_offset = |id: &TopicPartition| match (stable.get(id)?, ends.get(id)?) {
            (Ok(stable), Ok(end)) if stable < end => Some(*stable),
            _ => None,
        };
        logs.retain(|log| first_offset(&log.partition).is_some());

        let mut open: BTreeMap<Option<i64>, OpenTransaction> = BTreeMap::new();
        for (leader, ids) in by_leader(&logs) {
            let starts = self.transaction_starts(leader, ids.clone()).await;

            for id in ids {
                let Some(offset) = first_offset(&id) else { continue };
                let mut all = starts.iter().flatten();
                let found = all.find(|((partition, _), first)| *partition == id && **first == offset);
                let producer = found.map(|((_, producer), _)| *producer);

                // If its leader doesn't list it, it has just ended.
                if producer.is_some() || starts.is_err() {
                    let transaction = open.entry(producer).or_default();
                    transaction.producer = producer;
                    transaction.first_offsets.insert(id, offset);
                }
            }
        }
        open
    }

    async fn coordinated_transactions(
        &self,
        broker: i32,
        producers: &[i64],
    ) -> Result<Vec<TransactionState>, KafkaError> {
        // An empty filter would list all transactions.
        if producers.is_empty() {
            return Ok(Vec::new());
        }

        let broker = Target::Node(broker);
        let ids = self.caller.call(broker, ListTransactionsOf(producers.to_vec())).await?;
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        self.caller.call(broker, DescribeTransactions(ids)).await
    }
}
