//! When a topic was last written to. Only its offsets can tell that it is empty: Kafka also gives no timestamp while the
//! newest record isn't replicated yet, and still gives that of a deleted one.

use super::LogPosition;
use super::log_client::{Edge, Log, by_leader};
use crate::client::KafkaClient;
use crate::connection::sizes::LARGEST;
use crate::errors::KafkaError;
use crate::partition::TopicPartition;
use crate::records::CommittedBatches;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

const CONCURRENT_READS: usize = 16;

impl KafkaClient {
    /// The highest timestamp in these logs. `None` if they are empty. Fails if that of one log is unknown.
    pub async fn last_write(&self, logs: &[Log]) -> Result<Option<Timestamp>, KafkaError> {
        let mut ends: BTreeMap<TopicPartition, i64> = BTreeMap::new();
        for (id, range) in self.log_ranges(&by_leader(logs)).await {
            let range = range?;
            if range.start < range.end {
                ends.insert(id, range.end);
            }
        }

        let with_records = logs.iter().filter(|log| ends.contains_key(&log.partition));
        let mut times = self.log_times(Edge::Newest, &by_leader(with_records)).await;

        let mut newest = None;
        let mut undated = Vec::new();
        for log in logs {
            match (times.remove(&log.partition).transpose()?, ends.get(&log.partition)) {
                (Some(None), Some(end)) => undated.push(self.time_before(log, *end)),
                (time, _) => newest = newest.max(time.flatten()),
            }
        }

        // A broker sends the whole batch for each, so only a few are read at a time.
        while !undated.is_empty() {
            let reads = undated.split_off(undated.len().saturating_sub(CONCURRENT_READS));
            newest = newest.max(futures::future::try_join_all(reads).await?.into_iter().max());
        }
        Ok(newest)
    }

    /// The timestamp of the last record before `end`, also in an open transaction.
    async fn time_before(&self, log: &Log, end: i64) -> Result<Timestamp, KafkaError> {
        let offset = end - 1;
        let missing = || KafkaError::missing("Fetch", &format!("the last timestamp of {}", log.partition));

        let from = vec![log.from(LogPosition::at(offset))];
        let (_, part) = self
            .fetch_uncommitted(log.leader.id, from, 1)
            .await?
            .pop()
            .ok_or_else(missing)?;
        let part = part.map_err(|error| KafkaError::rejected("Fetch", log.leader.id, error))?;
        let batch = CommittedBatches::of(&part)
            .next()
            .and_then(Result::ok)
            .ok_or_else(missing)?;

        let mut millis = None;
        let _first = batch.each_record(offset, LARGEST, |record| {
            millis = Some(record.time);
            ControlFlow::Break(())
        });
        let time = millis.filter(|millis| *millis >= 0).map(Timestamp::from_millisecond);
        time.and_then(Result::ok).ok_or_else(missing)
    }
}
