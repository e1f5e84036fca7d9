//! Writes records in batches, to all leaders at once. Each partition gets them in order, and once.

use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::session::{Needs, Session};
use crate::cli::cluster::topic::leaders::Leaders;
use crate::cli::error::CommandError;
use crate::cli::output;
use bytes::Bytes;
use futures::future::join_all;
use jiff::Timestamp;
use productionkafka_kafka_client::log::log_client::{Log, take_offset};
use productionkafka_kafka_client::records::{Batch, Fields, Origin};
use productionkafka_kafka_client::{AclOperation, ErrorCode, KafkaError, Producer, TopicPartition};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// A little below what brokers accept by default.
pub const BATCH_BYTES: usize = 1_000_000;

/// How long an interrupted command waits for the answers to its last requests.
const LAST_ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Where Kafka has put a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    pub partition: i32,
    pub offset: i64,
}

pub struct Writer<'a> {
    leaders: Leaders<'a>,
    /// With it, Kafka recognises a batch that is sent again.
    producer: Option<Producer>,
    queues: BTreeMap<TopicPartition, Queue>,
    /// The partitions, which take turns. The next one is the first.
    turns: VecDeque<TopicPartition>,
    /// What a quota has asked for after the last request.
    pause: Duration,
}

/// The records of one call of [`Writer::write`].
struct Round<'a> {
    records: &'a [Fields<'a>],
    time: i64,
    places: Vec<Option<Place>>,
}

/// What is still to be written to one partition.
struct Queue {
    /// Indexes of the round's records.
    waiting: VecDeque<usize>,
    /// The number of the first of them among all records of this producer.
    sequence: i32,
    batch_bytes: usize,
    /// Kafka may have the first batch already, so it must be sent again unchanged.
    is_in_doubt: bool,
}

impl<'a> Writer<'a> {
    pub async fn new(mut leaders: Leaders<'a>, partitions: Vec<TopicPartition>) -> Result<Self, CommandError> {
        Ok(Self {
            producer: new_producer(&mut leaders).await?,
            leaders,
            queues: BTreeMap::new(),
            turns: partitions.into(),
            pause: Duration::ZERO,
        })
    }

    pub const fn is_throttled(&self) -> bool {
        !self.pause.is_zero()
    }

    /// Returns the place of each record that Kafka has confirmed, also after an error or a signal.
    pub async fn write(
        &mut self,
        records: &[Fields<'_>],
        signal: &CancellationToken,
    ) -> (Vec<Option<Place>>, Result<(), CommandError>) {
        for (index, id) in (0..records.len()).zip(self.turns.iter().cycle()) {
            let queue = self.queues.entry(id.clone()).or_insert_with(Queue::new);
            queue.waiting.push_back(index);
        }
        let turn = records.len().checked_rem(self.turns.len()).unwrap_or_default();
        self.turns.rotate_left(turn);

        let mut round = Round {
            records,
            time: Timestamp::now().as_millisecond(),
            places: vec![None; records.len()],
        };
        let result = self.empty_queues(&mut round, signal).await;

        for (id, _) in self.queues.iter().filter(|(_, queue)| queue.is_in_doubt) {
            output::note(format_args!(
                "warning: Kafka may have more records than it has confirmed: read the end of {id} before you write them again"
            ));
        }
        (round.places, result)
    }

    async fn empty_queues(&mut self, round: &mut Round<'_>, signal: &CancellationToken) -> Result<(), CommandError> {
        while self.queues.values().any(|queue| !queue.waiting.is_empty()) {
            // Within a request, a long pause would count as a timeout.
            signal
                .run_until_cancelled(tokio::time::sleep(self.pause))
                .await
                .ok_or_else(interrupted)?;

            let step = async |session: &Session, logs: &[Log]| {
                send_first_batches(session, logs, self.producer, &mut self.queues, round).await?;
                Ok(session.kafka.take_throttle_time())
            };
            let gives_up = async {
                signal.cancelled().await;
                tokio::time::sleep(LAST_ANSWER_TIMEOUT).await;
            };
            tokio::select! {
                pause = self.leaders.with_retries(step) => self.pause = pause?,
                () = gives_up => {
                    for queue in self.queues.values_mut() {
                        queue.is_in_doubt |= !queue.waiting.is_empty();
                    }
                }
            }
        }
        Ok(())
    }
}

pub fn interrupted() -> CommandError {
    CommandError::Failed("a signal has interrupted the command".to_owned())
}

/// `None` if Kafka refuses an id. It does so for a user who may write nowhere, and the first record names the ACL.
async fn new_producer(leaders: &mut Leaders<'_>) -> Result<Option<Producer>, CommandError> {
    leaders
        .with_retries(async |session, logs| {
            let Some(log) = logs.first() else { return Ok(None) };

            match session.kafka.next_producer_id(log.leader.id).await {
                Ok(id) => Ok(Some(Producer { id, epoch: 0 })),
                Err(error) if error.is_transient() => Err(Failure::from(error)),
                Err(_) => Ok(None),
            }
        })
        .await
}

/// One request to each leader, with one batch of each partition.
async fn send_first_batches(
    session: &Session,
    logs: &[Log],
    producer: Option<Producer>,
    queues: &mut BTreeMap<TopicPartition, Queue>,
    round: &mut Round<'_>,
) -> Result<(), Failure> {
    let leaders: BTreeMap<_, _> = logs.iter().map(|log| (&log.partition, log.leader.id)).collect();
    let mut requests: BTreeMap<i32, Vec<(TopicPartition, Bytes)>> = BTreeMap::new();
    let mut sent = Vec::new();
    for (id, queue) in queues.iter_mut().filter(|(_, queue)| !queue.waiting.is_empty()) {
        let missing = || CommandError::Failed(format!("partition {id} doesn't exist"));
        let leader = *leaders.get(id).ok_or_else(missing)?;
        let batch = queue.first_batch(round, producer);
        requests.entry(leader).or_default().push((id.clone(), batch));
        sent.push((leader, id, queue));
    }

    let request = async |(leader, batches)| (leader, session.kafka.produce_each_once(leader, batches).await);
    let mut answers = BTreeMap::from_iter(join_all(requests.into_iter().map(request)).await);

    let mut failures = Vec::new();
    for (leader, id, queue) in sent {
        let Some(answer) = answers.get_mut(&leader) else {
            continue;
        };
        let Err(error) = queue.note_answer(round, id.partition, take_offset(answer, "Produce", leader, id)) else {
            continue;
        };

        // All records have the same key.
        let lacks_keys = round.records.first().is_some_and(|record| record.key.is_none());
        let error = match error.code() {
            Some(ErrorCode::MESSAGE_TOO_LARGE) => CommandError::Failed(format!(
                "a line is too long for topic {}: shorten it, or raise the topic's max.message.bytes ({error})",
                id.topic
            )),
            Some(ErrorCode::INVALID_RECORD) if lacks_keys => CommandError::Failed(format!(
                "topic {} has rejected a record without a key: pass --key, which a compacted topic needs ({error})",
                id.topic
            )),
            _ => session.explain(error, Needs::on_topic(AclOperation::Write, &id.topic)),
        };
        let could_repeat_records = queue.is_in_doubt && producer.is_none();
        failures.push(if could_repeat_records {
            Failure::Final(error)
        } else {
            Failure::from(error)
        });
    }

    let is_transient = |failure: &Failure| matches!(failure, Failure::Transient(_));
    failures.into_iter().min_by_key(is_transient).map_or(Ok(()), Err)
}

impl Queue {
    const fn new() -> Self {
        Self {
            waiting: VecDeque::new(),
            sequence: 0,
            batch_bytes: BATCH_BYTES,
            is_in_doubt: false,
        }
    }

    /// The records of the next batch: at least one.
    fn first_records<'a>(&self, records: &'a [Fields<'a>]) -> Vec<&'a Fields<'a>> {
        let mut first = Vec::new();
        let mut bytes = 0;
        for record in self.waiting.iter().filter_map(|index| records.get(*index)) {
            bytes += record.max_stored_bytes();
            if bytes > self.batch_bytes && !first.is_empty() {
                break;
            }
            first.push(record);
        }
        first
    }

    fn first_batch(&self, round: &Round<'_>, producer: Option<Producer>) -> Bytes {
        let origin = producer.map(|producer| Origin {
            producer,
            sequence: self.sequence,
            is_transactional: false,
        });
        Batch::of_fields(self.first_records(round.records), round.time).encode(origin)
    }

    /// `answer`: the offset of the first batch.
    fn note_answer(
        &mut self,
        round: &mut Round<'_>,
        partition: i32,
        answer: Result<i64, KafkaError>,
    ) -> Result<(), KafkaError> {
        let count = self.first_records(round.records).len();
        let first_offset = match answer {
            Ok(offset) => offset,
            // The topic has a lower `max.message.bytes`, which a user may not be allowed to read.
            Err(error) if error.code() == Some(ErrorCode::MESSAGE_TOO_LARGE) && count > 1 && !self.is_in_doubt => {
                self.batch_bytes /= 2;
                return Ok(());
            }
            Err(error) => {
                self.is_in_doubt |= may_have_written(&error);
                return Err(error);
            }
        };

        for (index, offset) in self.waiting.drain(..count).zip(first_offset..) {
            if let Some(place) = round.places.get_mut(index) {
                *place = Some(Place { partition, offset });
            }
            self.sequence = self.sequence.checked_add(1).unwrap_or_default();
        }
        self.is_in_doubt = false;
        Ok(())
    }
}

/// A leader that is replaced while it waits for the replicas answers that it isn't the leader, although they may have
/// the record.
fn may_have_written(error: &KafkaError) -> bool {
    match error.code() {
        Some(ErrorCode::NOT_ENOUGH_REPLICAS) => false,
        Some(code) => code.is_transient() || code == ErrorCode::UNKNOWN_SERVER_ERROR,
        None => !error.is_certainly_not_sent(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::{BrokerError, Target};
    use std::io;

    fn rejected(code: ErrorCode) -> KafkaError {
        KafkaError::rejected("Produce", 0, BrokerError::new(code, None))
    }

    #[test]
    fn a_record_is_in_doubt_unless_the_error_proves_that_kafka_lacks_it() {
        let disconnected = KafkaError::Disconnected {
            address: "broker".to_owned(),
            source: io::Error::from(io::ErrorKind::UnexpectedEof).into(),
        };

        for (error, is_in_doubt) in [
            (disconnected, true),
            (rejected(ErrorCode::NOT_LEADER_OR_FOLLOWER), true),
            (rejected(ErrorCode::REQUEST_TIMED_OUT), true),
            (rejected(ErrorCode::NOT_ENOUGH_REPLICAS), false),
            (rejected(ErrorCode::MESSAGE_TOO_LARGE), false),
            (
                KafkaError::NoEndpoint {
                    target: Target::Node(0),
                },
                false,
            ),
        ] {
            assert_eq!(may_have_written(&error), is_in_doubt, "{error}");
        }
    }

    #[test]
    fn a_batch_shrinks_if_it_is_too_large_and_stays_the_same_while_kafka_may_have_it() {
        let value = vec![0; 200_000];
        let record = |_| Fields {
            key: None,
            value: Some(&value),
            headers: Vec::new(),
        };
        let records: Vec<_> = (0..3).map(record).collect();
        let mut round = Round {
            records: &records,
            time: 0,
            places: vec![None; 3],
        };
        let mut queue = Queue::new();
        queue.waiting.extend(0..3);
        let producer = Some(Producer { id: 1, epoch: 0 });

        let too_large = || Err(rejected(ErrorCode::MESSAGE_TOO_LARGE));
        queue.note_answer(&mut round, 7, too_large()).unwrap();
        let batch = queue.first_batch(&round, producer);

        for answer in [Err(rejected(ErrorCode::REQUEST_TIMED_OUT)), too_large()] {
            queue.note_answer(&mut round, 7, answer).unwrap_err();
            assert_eq!(queue.first_batch(&round, producer), batch);
        }

        queue.note_answer(&mut round, 7, Ok(40)).unwrap();
        let place = |offset| Some(Place { partition: 7, offset });
        assert_eq!(round.places, [place(40), place(41), None]);
        assert_eq!(queue.sequence, 2);
        queue.note_answer(&mut round, 7, too_large()).unwrap_err();
    }
}
