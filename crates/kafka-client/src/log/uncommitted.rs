//! Reads what a consumer with `read_committed` doesn't see: the transactions that haven't ended.

use super::ReadFrom;
use crate::client::KafkaClient;
use crate::connection::endpoint::Target;
use crate::errors::KafkaError;
use crate::partition::TopicPartition;
use crate::wire::logs::{Fetch, FetchUncommitted, Parts};
pub use crate::wire::producers::TransactionStarts;
use crate::wire::producers::{ListCommittingProducers, ReadTransactionStarts};

impl KafkaClient {
    /// Reads partitions up to their high watermarks, about `most` bytes in all. Aborted batches aren't marked.
    pub async fn fetch_uncommitted(&self, leader: i32, from: Vec<ReadFrom>, most: i32) -> Result<Parts, KafkaError> {
        let api = FetchUncommitted(Fetch { from, wait_ms: 0, most });
        self.caller.call(Target::Node(leader), api).await
    }

    /// The ids of the producers whose commit this broker coordinates, and whose markers it is still writing.
    pub async fn committing_producers(&self, broker: i32) -> Result<Vec<i64>, KafkaError> {
        self.caller.call(Target::Node(broker), ListCommittingProducers).await
    }

    pub async fn transaction_starts(
        &self,
        leader: i32,
        partitions: Vec<TopicPartition>,
    ) -> Result<TransactionStarts, KafkaError> {
        let api = ReadTransactionStarts(partitions);
        self.caller.call(Target::Node(leader), api).await
    }
}
