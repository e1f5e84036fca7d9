//! Copies new records: reads what the leaders of the source have, and writes it in one transaction together with the
//! positions. A partition that can't be read or written holds up no other.

use super::partition::Copied;
use super::problems::no_answer;
use super::session::Session;
use crate::kafka::log::LogPart;
use crate::kafka::records::{Extract, Run, committed};
use crate::kafka::{BrokerError, ErrorCode, KafkaError, Position, ReadFrom, TopicPartition};
use bytes::Bytes;
use futures::FutureExt;
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long a leader waits for new records: while there are some elsewhere, and while there are none.
const BUSY: Duration = Duration::from_millis(20);
const IDLE: Duration = Duration::from_millis(500);
/// Pause before a write is repeated, because Kafka still completes the last transaction.
const PAUSE: Duration = Duration::from_millis(10);
const ATTEMPTS: usize = 500;
/// A leader that doesn't answer is asked again after this time.
const SILENT: Duration = Duration::from_secs(10);
/// A partition that Kafka doesn't accept is tried again after this time.
const BLOCKED: Duration = Duration::from_mins(1);

/// What problems with brokers are about.
const THEIR_BROKERS: &str = "brokers of the other cluster";
const OUR_BROKERS: &str = "brokers";

/// What one round has found for each partition.
type New = BTreeMap<TopicPartition, Extract>;

impl Session {
    /// Copies what is new. Returns after half a second at the latest if there's nothing.
    pub async fn copy(&mut self) -> Result<(), KafkaError> {
        let asked = Timestamp::now();
        let wait = if self.is_busy { BUSY } else { IDLE };
        let from = self.what_to_read();
        if from.is_empty() {
            tokio::time::sleep(IDLE).await;
        }
        self.rounds += 1;
        let source = Arc::clone(&self.clients.source);
        let fetches = from.into_iter().map(|(leader, mut from)| {
            // A response has a limited size. Each partition comes first in turn.
            let first = self.rounds.checked_rem(from.len()).unwrap_or(0);
            from.rotate_left(first);
            source.fetch(leader, from, wait).map(move |answer| (leader, answer))
        });
        let fetches: Vec<_> = fetches.collect();
        let (mut new, mut problem, mut answers) = (New::new(), None, 0);
        for (leader, answer) in join_all(fetches).await {
            match answer {
                Ok(parts) => {
                    answers += 1;
                    for (id, part) in parts {
                        self.take(id, part, asked, &mut new);
                    }
                }
                Err(error) => {
                    let text = no_answer(&format!("broker {leader} of the other cluster"), &error);
                    self.clients.problems.report(THEIR_BROKERS, &text);
                    self.silent.insert(leader, Instant::now() + SILENT);
                    self.is_outdated = true;
                    problem = Some(error);
                }
            }
        }
        if self.silent.is_empty() {
            self.clients.problems.solve(THEIR_BROKERS);
        }
        self.is_busy = new.values().any(|extract| !extract.batches.is_empty());
        if !self.is_busy || self.write(&new).await? {
            for (id, extract) in new {
                if let Some(partition) = self.partitions.get_mut(&id) {
                    partition.next = extract.next;
                    partition.progress.copy(extract.next);
                }
                self.accept(&id);
            }
        }
        problem.filter(|_| answers == 0).map_or(Ok(()), Err)
    }

    /// Partitions that can be read and written, by their leader in the source.
    fn what_to_read(&mut self) -> BTreeMap<i32, Vec<ReadFrom>> {
        let now = Instant::now();
        self.silent.retain(|_, until| *until > now);
        let mut from: BTreeMap<i32, Vec<ReadFrom>> = BTreeMap::new();
        for (id, partition) in &self.partitions {
            let leaders = partition.source_leader.zip(partition.leader);
            let Some((leader, _)) = leaders.filter(|(leader, _)| !self.silent.contains_key(leader)) else {
                continue;
            };
            if self.blocked.get(id).is_none_or(|until| *until <= now) {
                from.entry(leader).or_default().push(ReadFrom {
                    partition: id.clone(),
                    topic: partition.topic,
                    offset: partition.next,
                });
            }
        }
        from
    }

    /// Takes what a leader returned for one partition.
    fn take(&mut self, id: TopicPartition, part: Result<LogPart, BrokerError>, asked: Timestamp, new: &mut New) {
        let Some(partition) = self.partitions.get_mut(&id) else {
            return;
        };
        match part {
            Ok(part) => {
                if part.end > partition.progress.end() {
                    self.last_growth = Instant::now();
                }
                partition.progress.observe(asked, part.end);
                match committed(&part, partition.next) {
                    Ok(extract) if extract.next > partition.next => drop(new.insert(id, extract)),
                    Ok(_) => self.accept(&id),
                    Err(error) => self.block(id, &error.to_string()),
                }
            }
            // The log begins later, or is shorter than before. The next refresh finds out, and begins again.
            Err(error) if error.code == ErrorCode::OFFSET_OUT_OF_RANGE => self.set_aside(&id),
            Err(error) if is_outdated(&error) => {
                partition.source_leader = None;
                self.is_outdated = true;
            }
            Err(error) => self.block(
                id,
                &format!("the other cluster doesn't let the mirror read it: {error}"),
            ),
        }
    }

    fn block(&mut self, id: TopicPartition, why: &str) {
        let text = format!("{id} isn't copied: {why}");
        self.clients.problems.report(&id.topic, &text);
        self.blocked.insert(id, Instant::now() + BLOCKED);
    }

    /// Kafka accepts this partition. Solves the problem of its topic if no other partition has it.
    fn accept(&mut self, id: &TopicPartition) {
        self.blocked.remove(id);
        let mut others = self.blocked.keys().chain(self.uncopied.keys());
        if !others.any(|other| other.topic == id.topic) {
            self.clients.problems.solve(&id.topic);
        }
    }

    /// Writes all records and positions in one transaction. Returns false if a partition can't be written. Then nothing
    /// was written, and the next round leaves that partition out.
    async fn write(&mut self, new: &New) -> Result<bool, KafkaError> {
        let mut runs: BTreeMap<&TopicPartition, Vec<Run>> = BTreeMap::new();
        let mut sequences: BTreeMap<&TopicPartition, i32> = BTreeMap::new();
        let rounds = new.values().map(|extract| extract.batches.len()).max().unwrap_or(0);
        for round in 0..rounds {
            let mut batches: BTreeMap<i32, Vec<(TopicPartition, Bytes)>> = BTreeMap::new();
            for (id, extract) in new {
                let (Some(batch), Some(partition)) = (extract.batches.get(round), self.partitions.get(id)) else {
                    continue;
                };
                let sequence = sequences.entry(id).or_default();
                let encoded = batch.encode(Some((self.writer.producer, *sequence)));
                let (Some(encoded), Some(leader)) = (encoded, partition.leader) else {
                    return Err(no_leader(id));
                };
                *sequence += batch.count;
                batches.entry(leader).or_default().push((id.clone(), encoded));
            }
            let writes = batches.into_iter().map(|(leader, batches)| self.send(leader, batches));
            let writes: Vec<_> = writes.collect();
            let mut written = BTreeMap::new();
            let mut rejected = Vec::new();
            for (id, outcome) in join_all(writes).await.into_iter().flatten() {
                match outcome {
                    Ok(offset) => drop(written.insert(id, offset)),
                    Err(error) => rejected.push((id, error)),
                }
            }
            if !rejected.is_empty() {
                self.leave_out(rejected).await?;
                return Ok(false);
            }
            for (id, offset) in written {
                let Some((id, extract)) = new.get_key_value(&id) else {
                    continue;
                };
                let written = extract.batches.get(round).into_iter().flat_map(|batch| &batch.runs);
                let written = written.map(|run| Run {
                    to: offset + run.to,
                    ..*run
                });
                runs.entry(id).or_default().extend(written);
            }
        }
        self.commit(new, &runs).await?;
        self.clients.problems.solve(OUR_BROKERS);
        Ok(true)
    }

    /// Aborts the transaction, and leaves these partitions alone for a while. Returns an error if it's no partition that
    /// was rejected, but the mirror.
    async fn leave_out(&mut self, rejected: Vec<(TopicPartition, Rejection)>) -> Result<(), KafkaError> {
        for (id, rejection) in rejected {
            match rejection {
                Rejection::Mirror(error) => return Err(error),
                Rejection::Records(error) => self.block(id, &format!("Kafka rejects its records here: {error}")),
                Rejection::Leader => {
                    if let Some(partition) = self.partitions.get_mut(&id) {
                        partition.leader = None;
                    }
                    self.is_outdated = true;
                }
            }
        }
        self.writer = self.clients.target.start_producer(&self.writer.id).await?;
        Ok(())
    }

    /// Writes one batch to each partition that a broker leads. Repeats those for which it's too early.
    async fn send(
        &self,
        leader: i32,
        mut batches: Vec<(TopicPartition, Bytes)>,
    ) -> Vec<(TopicPartition, Result<i64, Rejection>)> {
        let mut outcomes = Vec::new();
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                tokio::time::sleep(PAUSE).await;
            }
            let target = &self.clients.target;
            let mut written = match target.produce(leader, batches.clone(), Some(&self.writer)).await {
                Ok(written) => written,
                Err(error) => {
                    let text = format!("broker {leader} doesn't answer: {}", error.explain());
                    self.clients.problems.report(OUR_BROKERS, &text);
                    break;
                }
            };
            let is_early = |id: &TopicPartition| {
                let outcome = written.get(id);
                outcome.is_some_and(
                    |outcome| matches!(outcome, Err(error) if error.code == ErrorCode::CONCURRENT_TRANSACTIONS),
                )
            };
            let (early, done): (Vec<_>, Vec<_>) = batches.into_iter().partition(|(id, _)| is_early(id));
            for (id, _) in done {
                let outcome = written
                    .remove(&id)
                    .unwrap_or(Err(BrokerError::new(ErrorCode::LEADER_NOT_AVAILABLE, None)));
                outcomes.push((id, outcome.map_err(|error| Rejection::new(leader, error))));
            }
            batches = early;
            if batches.is_empty() {
                break;
            }
        }
        outcomes.extend(batches.into_iter().map(|(id, _)| (id, Err(Rejection::Leader))));
        outcomes
    }

    async fn commit(&mut self, new: &New, runs: &BTreeMap<&TopicPartition, Vec<Run>>) -> Result<(), KafkaError> {
        let mut changed: BTreeMap<TopicPartition, Copied> = BTreeMap::new();
        for (id, extract) in new {
            let Some(mut partition) = self.partitions.get(id).cloned() else {
                continue;
            };
            runs.get(id)
                .into_iter()
                .flatten()
                .for_each(|run| partition.map.add(*run));
            partition.next = extract.next;
            changed.insert(id.clone(), partition);
        }
        let positions = changed
            .iter()
            .map(|(id, partition)| (id.clone(), partition.stored(self.led).to_position()));
        let positions: BTreeMap<TopicPartition, Position> = positions.collect();
        let (group, target) = (self.clients.settings.own_name(), &self.clients.target);
        target
            .commit_in_transaction(&self.writer, &group, self.coordinator, positions)
            .await?;
        target.commit(&mut self.writer).await?;
        self.partitions.extend(changed);
        Ok(())
    }
}

/// Why a broker didn't write a batch.
enum Rejection {
    /// It isn't the leader of the partition any more, or doesn't answer.
    Leader,
    /// The same records would be rejected again.
    Records(BrokerError),
    /// Another process has the same transactional id, or the transaction took too long.
    Mirror(KafkaError),
}

impl Rejection {
    fn new(leader: i32, error: BrokerError) -> Self {
        match error.code {
            ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
            | ErrorCode::DUPLICATE_SEQUENCE_NUMBER
            | ErrorCode::INVALID_PRODUCER_EPOCH
            | ErrorCode::INVALID_TXN_STATE
            | ErrorCode::UNKNOWN_PRODUCER_ID
            | ErrorCode::PRODUCER_FENCED => Self::Mirror(KafkaError::Broker {
                api: "Produce",
                address: format!("broker {leader}"),
                error,
            }),
            _ if is_outdated(&error) => Self::Leader,
            _ => Self::Records(error),
        }
    }
}

/// Whether the next refresh will know better: the partition has another leader, or its topic was deleted.
fn is_outdated(error: &BrokerError) -> bool {
    let is_gone = [
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ErrorCode::UNKNOWN_TOPIC_ID,
        ErrorCode::INCONSISTENT_TOPIC_ID,
    ];
    error.code.is_retriable() || is_gone.contains(&error.code)
}

fn no_leader(id: &TopicPartition) -> KafkaError {
    KafkaError::Broker {
        api: "Produce",
        address: id.to_string(),
        error: BrokerError::new(ErrorCode::LEADER_NOT_AVAILABLE, None),
    }
}
