//! Reads where the logs of replicas end. This also works for partitions without a leader.

use super::{LogPosition, ReadFrom};
use crate::client::KafkaClient;
use crate::connection::endpoint::Target;
use crate::errors::{ErrorCode, KafkaError};
use crate::partition::{LogEnd, LogEnds, ReplicaLog, ReplicaLogs, TopicPartition};
use crate::topics::topic_id::TopicId;
use crate::views::PartitionState;
use crate::wire::log_ends::{ListEnds, OffsetQuery};
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const PARTITIONS_PER_REQUEST: usize = 2000;

/// The search for the leader epoch of a replica's last batch.
///
/// No request returns it: followers give consumers no records beyond their high watermark. But a fetch with an earlier
/// epoch returns where that one ends (`Partition.readRecords`), so each fetch can halve the range.
struct EpochSearch {
    topic: TopicId,
    end_offset: i64,
    lowest: i32,
    highest: i32,
}

impl EpochSearch {
    /// `None` once the epoch is known.
    fn next_guess(&self) -> Option<i32> {
        (self.lowest < self.highest).then(|| self.lowest.midpoint(self.highest))
    }

    fn narrow(&mut self, has_later_records: bool) {
        match self.next_guess() {
            Some(guess) if has_later_records => self.lowest = guess + 1,
            Some(guess) => self.highest = guess,
            None => {}
        }
    }

    /// At the end of the log, a fetch returns no records.
    fn read_at_end(&self, id: &TopicPartition, epoch: Option<i32>) -> ReadFrom {
        ReadFrom {
            partition: id.clone(),
            topic: self.topic,
            leader_epoch: None,
            position: LogPosition {
                offset: self.end_offset,
                epoch,
            },
        }
    }
}

impl KafkaClient {
    /// The ends of a broker's logs, with the records that aren't replicated yet.
    pub async fn log_ends(&self, broker: i32, partitions: &[TopicPartition]) -> Result<LogEnds, KafkaError> {
        self.list_ends(broker, OffsetQuery::LogEnd, partitions).await
    }

    /// Asks every replica that isn't offline. Also returns why brokers haven't answered.
    pub async fn replica_logs(&self, partitions: &[PartitionState]) -> (ReplicaLogs, BTreeMap<i32, KafkaError>) {
        let brokers: BTreeSet<i32> = partitions
            .iter()
            .flat_map(|partition| partition.replicas.clone())
            .collect();
        let answers = join_all(brokers.iter().map(|broker| self.logs_of(*broker, partitions))).await;

        let mut logs = ReplicaLogs::new();
        let mut errors = BTreeMap::new();
        for (broker, answer) in brokers.into_iter().zip(answers) {
            match answer {
                Ok(of_broker) => {
                    for (id, log) in of_broker {
                        logs.entry(id).or_default().insert(broker, log);
                    }
                }
                Err(error) => {
                    errors.insert(broker, error);
                }
            }
        }
        (logs, errors)
    }

    async fn logs_of(
        &self,
        broker: i32,
        partitions: &[PartitionState],
    ) -> Result<BTreeMap<TopicPartition, ReplicaLog>, KafkaError> {
        let online = partitions
            .iter()
            .filter(|partition| partition.replicas.contains(&broker) && !partition.offline.contains(&broker));
        let ids: Vec<TopicPartition> = online.clone().map(PartitionState::id).collect();

        let ends = self.list_ends(broker, OffsetQuery::LogEnd, &ids).await?;
        if ends.is_empty() {
            return Ok(BTreeMap::new());
        }

        let searches = online.filter_map(|partition| {
            let end = ends.get(&partition.id())?;
            let search = EpochSearch {
                topic: partition.topic_id,
                end_offset: end.offset,
                lowest: 0,
                highest: if end.epoch < 0 { i32::MAX } else { end.epoch },
            };
            Some((partition.id(), search))
        });
        let mut searches: BTreeMap<TopicPartition, EpochSearch> = searches.collect();
        self.find_last_epochs(broker, &mut searches).await?;

        // Only a fetch reports the high watermark of a follower.
        let at_end = searches.iter().map(|(id, search)| search.read_at_end(id, None));
        let fetched = self.fetch(broker, at_end.collect(), 1, Duration::ZERO).await?;

        let logs = fetched.into_iter().filter_map(|(id, part)| {
            let search = searches.get(&id)?;
            let part = part.ok()?;
            let is_empty = part.start >= search.end_offset;
            let log = ReplicaLog {
                end: LogEnd {
                    epoch: if is_empty { LogEnd::UNKNOWN_EPOCH } else { search.lowest },
                    offset: search.end_offset,
                },
                high_watermark: part.end,
            };
            Some((id, log))
        });
        Ok(logs.collect())
    }

    /// Completes the searches, and removes those for which the broker reports an error.
    async fn find_last_epochs(
        &self,
        broker: i32,
        searches: &mut BTreeMap<TopicPartition, EpochSearch>,
    ) -> Result<(), KafkaError> {
        loop {
            let guesses = searches
                .iter()
                .filter_map(|(id, search)| Some(search.read_at_end(id, Some(search.next_guess()?))));
            let guesses: Vec<ReadFrom> = guesses.collect();
            if guesses.is_empty() {
                return Ok(());
            }

            let answers = self.fetch(broker, guesses, 1, Duration::ZERO).await?;
            let answers: BTreeMap<_, _> = answers.into_iter().collect();
            searches.retain(|id, search| {
                let has_later_records = match answers.get(id) {
                    Some(Ok(part)) => part.diverges.is_some_and(|end| end.offset < search.end_offset),
                    // The replica knows no epoch as late as this one.
                    Some(Err(error)) if error.code == ErrorCode::OFFSET_OUT_OF_RANGE => false,
                    Some(Err(_)) => return false,
                    None => return search.next_guess().is_none(),
                };
                search.narrow(has_later_records);
                true
            });
        }
    }

    pub(crate) async fn list_ends(
        &self,
        broker: i32,
        query: OffsetQuery,
        partitions: &[TopicPartition],
    ) -> Result<LogEnds, KafkaError> {
        let mut ends = LogEnds::new();
        for batch in partitions.chunks(PARTITIONS_PER_REQUEST) {
            let api = ListEnds {
                query,
                partitions: batch,
                timeout_ms: self.broker_timeout_ms(),
            };
            ends.append(&mut self.caller.call(Target::Node(broker), api).await?);
        }
        Ok(ends)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_finds_every_epoch_up_to_the_present_one() {
        for (last, present) in [
            (0, 0),
            (0, 1),
            (1, 1),
            (3, 9),
            (9, 9),
            (7, i32::MAX),
            (i32::MAX, i32::MAX),
        ] {
            let mut search = EpochSearch {
                topic: TopicId::default(),
                end_offset: 100,
                lowest: 0,
                highest: present,
            };
            while let Some(guess) = search.next_guess() {
                search.narrow(guess < last);
            }
            assert_eq!(search.lowest, last);
        }
    }
}
