//! Writes batches and the positions after them in one transaction.
//!
//! A partition whose batch is rejected keeps the position before it, and the rest is committed. So consumers that read
//! uncommitted records see nothing twice. A batch that Kafka may have written is sent again, to whichever broker leads
//! the partition, until that is certain. Only if it stays uncertain is the transaction aborted.

use super::partition::{AuditPosition, QueuedBatch};
use crate::mirror::position::StoredPosition;
use futures::future::join_all;
use productionkafka_kafka_client::groups::coordinators::{Coordinator, Transactional};
use productionkafka_kafka_client::log::log_client::{Log, LogRange, take_offset};
use productionkafka_kafka_client::records::{Origin, Run};
use productionkafka_kafka_client::{BrokerError, ErrorCode, KafkaClient, KafkaError, LogPosition, Positions};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// After this time no further batch is begun.
const MAX_SEND_TIME: Duration = Duration::from_secs(1);
/// Time for a partition to get a new leader. A broker that has crashed is replaced after 9 seconds.
const RETRY_TIMEOUT: Duration = Duration::from_secs(25);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// Bytes of one request, unless a single batch has more.
const MAX_REQUEST_BYTES: usize = 4 * 1024 * 1024;

/// Errors with which a leader rejects a batch before it writes it.
const NOT_WRITTEN: [ErrorCode; 7] = [
    ErrorCode::MESSAGE_TOO_LARGE,
    ErrorCode::RECORD_LIST_TOO_LARGE,
    ErrorCode::INVALID_TIMESTAMP,
    ErrorCode::INVALID_RECORD,
    ErrorCode::CORRUPT_MESSAGE,
    ErrorCode::TOPIC_AUTHORIZATION_FAILED,
    ErrorCode::NOT_ENOUGH_REPLICAS,
];
/// Errors after which the producer can't continue: another one has started, or Kafka has aborted the transaction.
const FATAL: [ErrorCode; 9] = [
    ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER,
    ErrorCode::DUPLICATE_SEQUENCE_NUMBER,
    ErrorCode::INVALID_PRODUCER_EPOCH,
    ErrorCode::INVALID_TXN_STATE,
    ErrorCode::INVALID_PRODUCER_ID_MAPPING,
    ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    ErrorCode::UNKNOWN_PRODUCER_ID,
    ErrorCode::PRODUCER_FENCED,
    ErrorCode::TRANSACTION_ABORTABLE,
];

/// What one partition adds to a transaction.
pub struct Write {
    pub target: Log,
    pub stored: StoredPosition,
    /// Kafka doesn't have `stored` yet.
    pub is_changed: bool,
    pub audited: AuditPosition,
    /// Those that aren't written yet.
    pub batches: VecDeque<QueuedBatch>,
    /// The position after all of them.
    pub end: LogPosition,
    pub sequence: i32,
    pub obstacle: Option<Obstacle>,
    /// Kafka may have written the next batch.
    pub is_uncertain: bool,
}

/// Why the next batch isn't written.
pub enum Obstacle {
    Rejected(BrokerError),
    /// Its leader can't be reached.
    NotSent(String),
    /// It is sent again in the same transaction.
    Transient(String),
    /// The copy ended at this offset, before records that were written earlier.
    Shortened(i64),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Committed,
    Aborted,
}

pub struct Transactions {
    pub client: KafkaClient,
    pub producer: Transactional,
    /// The group with the mirror's positions.
    pub group: Coordinator,
}

impl Write {
    const fn is_repeated(&self) -> bool {
        matches!(self.obstacle, Some(Obstacle::Transient(_)))
    }

    fn has_next_batch(&self) -> bool {
        self.obstacle.is_none() && !self.batches.is_empty()
    }

    /// The copy may have got a batch that the position doesn't cover. After a commit, it would be copied twice.
    const fn needs_abort(&self) -> bool {
        self.is_uncertain || matches!(self.obstacle, Some(Obstacle::Shortened(_)))
    }

    /// Kafka has written the next batch at this offset.
    fn note_written(&mut self, offset: i64) {
        let Some(QueuedBatch { batch, .. }) = self.batches.pop_front() else {
            return;
        };

        // Kafka only uses an offset again if the log was truncated, or the topic was created again.
        if offset < self.audited.until {
            self.obstacle = Some(Obstacle::Shortened(offset));
            return;
        }

        for run in &batch.runs {
            self.stored.map.add(Run {
                to: offset + run.to,
                ..*run
            });
        }
        self.audited.note(LogRange {
            start: offset,
            end: offset + i64::from(batch.count),
        });

        self.sequence += batch.count;
        self.stored.next = batch.end;
        self.is_changed = true;
        self.is_uncertain = false;
        self.obstacle = None;
    }

    fn note_error(&mut self, error: KafkaError) -> Result<(), KafkaError> {
        let code = error.code();
        if code.is_some_and(|code| FATAL.contains(&code)) {
            return Err(error);
        }

        // Only success tells what became of an earlier attempt.
        let must_repeat = self.is_uncertain && code == Some(ErrorCode::NOT_ENOUGH_REPLICAS);
        self.obstacle = Some(match error {
            KafkaError::Broker { error, .. } if NOT_WRITTEN.contains(&error.code) && !must_repeat => {
                Obstacle::Rejected(error)
            }
            _ if error.is_certainly_not_sent() && !self.is_uncertain => Obstacle::NotSent(error.explain()),
            _ => {
                // With this code, Kafka still completes the last transaction.
                self.is_uncertain |= code != Some(ErrorCode::CONCURRENT_TRANSACTIONS);
                Obstacle::Transient(error.explain())
            }
        });
        Ok(())
    }
}

impl Transactions {
    /// An error ends the session.
    pub async fn write(&mut self, writes: &mut [Write]) -> Result<Outcome, KafkaError> {
        let begun = Instant::now();
        let deadline = begun + MAX_SEND_TIME;

        self.send(writes, deadline).await?;
        while writes.iter().any(Write::is_repeated) && begun.elapsed() < RETRY_TIMEOUT {
            sleep(RETRY_INTERVAL).await;
            if !self.find_leaders(writes).await {
                break;
            }
            self.send(writes, deadline).await?;
        }

        let mut positions = Positions::new();
        for write in writes.iter_mut() {
            // Markers and aborted records after the last batch move the position, too.
            if write.batches.is_empty() && write.stored.next != write.end {
                write.stored.next = write.end;
                write.is_changed = true;
            }
            write.audited.has_marker |= write.sequence > 0;
            if write.is_changed {
                positions.insert(write.target.partition.clone(), write.stored.to_position());
            }
        }

        let must_abort = writes.iter().any(Write::needs_abort);
        // Kafka rejects the commit of an empty transaction.
        let should_commit = !must_abort && !positions.is_empty();
        if should_commit {
            self.client
                .commit_in_transaction(&self.producer, &mut self.group, positions)
                .await?;
        }
        self.client.end_transaction(&mut self.producer, should_commit).await?;

        Ok(if must_abort {
            Outcome::Aborted
        } else {
            Outcome::Committed
        })
    }

    /// Finds the leaders of the partitions whose batch is repeated. Returns false if one of their topics is gone.
    async fn find_leaders(&self, writes: &mut [Write]) -> bool {
        let repeated = writes.iter().filter(|write| write.is_repeated());
        let topics: BTreeSet<String> = repeated.map(|write| write.target.partition.topic.clone()).collect();

        // Without an answer, the next attempt goes to the same brokers.
        let Ok(layout) = self.client.layout(Some(topics.into_iter().collect())).await else {
            return true;
        };
        self.client.use_brokers(&layout);

        for write in writes.iter_mut().filter(|write| write.is_repeated()) {
            let id = &write.target.partition;
            match layout.topics.get(&id.topic) {
                Some(topic) if topic.id == write.target.topic => {
                    write.target.leader = topic.leader(id.partition).unwrap_or(write.target.leader);
                }
                // A broker may not know a new topic yet.
                _ if write.audited.until == 0 => {}
                _ => return false,
            }
        }
        true
    }

    /// Sends batches to all leaders at the same time. Repeated ones are sent once more, and new ones until the
    /// deadline.
    async fn send(&self, writes: &mut [Write], deadline: Instant) -> Result<(), KafkaError> {
        let mut by_leader: BTreeMap<i32, VecDeque<&mut Write>> = BTreeMap::new();
        let is_late = Instant::now() >= deadline;
        for write in writes {
            if write.is_repeated() || (write.has_next_batch() && !is_late) {
                by_leader.entry(write.target.leader.id).or_default().push_back(write);
            }
        }

        let mut leaders = Vec::new();
        for (leader, writes) in by_leader {
            leaders.push(self.send_to(leader, writes, deadline));
        }
        join_all(leaders).await.into_iter().collect()
    }

    /// Each request has the next batch of several partitions. Every partition gets at least one turn.
    async fn send_to(
        &self,
        leader: i32,
        mut waiting: VecDeque<&mut Write>,
        deadline: Instant,
    ) -> Result<(), KafkaError> {
        while !waiting.is_empty() {
            let mut sent = Vec::new();
            let mut batches = Vec::new();
            let mut size = 0;
            while size < MAX_REQUEST_BYTES
                && let Some(write) = waiting.pop_front()
            {
                let Some(QueuedBatch { batch, .. }) = write.batches.front() else {
                    continue;
                };

                // A repeated batch has the same sequence number, so Kafka writes it only once.
                let origin = Origin {
                    producer: self.producer.producer,
                    sequence: write.sequence,
                    is_transactional: true,
                };
                size += batch.size();
                batches.push((write.target.partition.clone(), batch.encode(Some(origin))));
                sent.push(write);
            }

            let mut answer = self.client.produce(leader, batches, Some(self.producer.id())).await;
            for write in sent {
                match take_offset(&mut answer, "Produce", leader, &write.target.partition) {
                    Ok(offset) => write.note_written(offset),
                    Err(error) => write.note_error(error)?,
                }

                if write.has_next_batch() && Instant::now() < deadline {
                    waiting.push_back(write);
                }
            }

            if answer.is_err() {
                break;
            }
        }
        Ok(())
    }
}
