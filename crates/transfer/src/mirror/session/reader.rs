//! Fetches from the source. Each broker gets several connections, because one connection moves only a socket buffer
//! of bytes for each round trip. Each connection has its partitions, and waits for no other.

use super::fetched::{self, Response};
use super::partition::Step;
use super::state::{SessionContext, State, pause};
use crate::mirror::report::problems::no_answer;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::log::log_client::{Edge, Log, by_leader};
use productionkafka_kafka_client::{KafkaClient, KafkaError, ReadFrom, TopicPartition};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// Connections to one broker, and to all of them if there aren't more brokers.
const MAX_CONNECTIONS_PER_BROKER: usize = 8;
const MAX_CONNECTIONS: usize = 32;
/// Bytes that a fetch asks for: without a backlog, and with one at most.
const MIN_FETCH_BYTES: usize = 64 * 1024;
const MAX_FETCH_BYTES: usize = 4 * 1024 * 1024;
/// How long a leader waits for new records.
const FETCH_MAX_WAIT: Duration = Duration::from_millis(500);
/// Pause after a fetch without a backlog, and what each partition adds to it.
const FETCH_PAUSE: Duration = Duration::from_millis(25);
const PAUSE_PER_PARTITION: Duration = Duration::from_micros(200);
/// The ends of logs that aren't being read are counted this often.
const COUNT_INTERVAL: Duration = Duration::from_secs(3);
/// A log counts as not being read if its end was last seen this long ago.
const UNREAD_AFTER: SignedDuration = SignedDuration::from_secs(2);
/// Time between two distributions of the partitions, at most.
const ASSIGN_INTERVAL: Duration = Duration::from_secs(3);

/// The memory for records that were read and aren't written yet.
struct Budget {
    bytes: Arc<Semaphore>,
    total: usize,
    /// Number of connections with a backlog.
    behind: AtomicUsize,
}

impl Budget {
    async fn take(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        let bytes = u32::try_from(bytes.min(self.total / 2)).ok()?;
        Arc::clone(&self.bytes).acquire_many_owned(bytes).await.ok()
    }

    /// Half of the memory is for responses that are under way, and half for those that are being written.
    fn share(&self) -> usize {
        let connections = self.behind.load(Ordering::Relaxed).max(1);
        (self.total / 2 / connections).clamp(MIN_FETCH_BYTES, MAX_FETCH_BYTES)
    }
}

/// One connection to one broker.
struct Lane {
    shared: Arc<SessionContext>,
    client: Arc<KafkaClient>,
    budget: Arc<Budget>,
    leader: i32,
    assigned: watch::Receiver<BTreeSet<TopicPartition>>,
    /// A broker fills a response in this order. Partitions that got records go to the end.
    order: VecDeque<TopicPartition>,
    /// Partitions in one request. It shrinks to find a partition whose batch is too large.
    max_partitions: usize,
    is_behind: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct LaneId {
    leader: i32,
    /// Which of the connections to that broker it is.
    connection: usize,
}

/// The partitions of one fetch.
struct Claim {
    ticket: u64,
    /// By the names of their copies.
    ids: BTreeSet<TopicPartition>,
    /// As the source gets them.
    from: Vec<ReadFrom>,
}

/// Distributes the partitions among connections.
pub async fn run(shared: Arc<SessionContext>) {
    let clients = &shared.clients;
    let readers: Vec<Arc<KafkaClient>> = (0..MAX_CONNECTIONS_PER_BROKER)
        .map(|_| Arc::new(clients.reader(&clients.source)))
        .collect();
    let total = clients.settings.largest_batch();
    let budget = Arc::new(Budget {
        bytes: Arc::new(Semaphore::new(total)),
        total,
        behind: AtomicUsize::new(0),
    });

    let mut lanes = BTreeMap::new();
    loop {
        // A connection that gets no partitions has to drop those that it had.
        let mut assignment = assign(&shared.state());
        for lane_id in lanes.keys() {
            assignment.entry(*lane_id).or_default();
        }

        for (lane_id, partitions) in assignment {
            let Some(client) = readers.get(lane_id.connection) else {
                continue;
            };
            let (sender, _task) = lanes.entry(lane_id).or_insert_with(|| {
                let (sender, assigned) = watch::channel(BTreeSet::new());
                let lane = Lane {
                    shared: Arc::clone(&shared),
                    client: Arc::clone(client),
                    budget: Arc::clone(&budget),
                    leader: lane_id.leader,
                    assigned,
                    order: VecDeque::new(),
                    max_partitions: usize::MAX,
                    is_behind: false,
                };
                (sender, AbortOnDropHandle::new(tokio::spawn(lane.run())))
            });

            if *sender.borrow() != partitions {
                sender.send_replace(partitions);
            }
        }

        pause(&shared.wake.reader, FETCH_PAUSE, ASSIGN_INTERVAL).await;
    }
}

/// The partitions of each connection. Those of a broker go to its connections in turn.
fn assign(state: &State) -> BTreeMap<LaneId, BTreeSet<TopicPartition>> {
    let brokers = state.source.as_ref().map_or(1, |listing| listing.brokers.len());
    let connections = (MAX_CONNECTIONS / brokers.max(1)).clamp(1, MAX_CONNECTIONS_PER_BROKER);

    let mut counts: BTreeMap<i32, usize> = BTreeMap::new();
    let mut lanes: BTreeMap<LaneId, BTreeSet<TopicPartition>> = BTreeMap::new();
    for (id, partition) in &state.partitions {
        let leader = partition.source.log.leader.id;
        let count = counts.entry(leader).or_default();
        let lane_id = LaneId {
            leader,
            connection: *count % connections,
        };
        lanes.entry(lane_id).or_default().insert(id.clone());
        *count += 1;
    }
    lanes
}

impl Lane {
    async fn run(mut self) {
        loop {
            if self.assigned.has_changed().unwrap_or(false) {
                // Partitions that stay keep their turn.
                let mut new = self.assigned.borrow_and_update().clone();
                self.order.retain(|id| new.remove(id));
                self.order.extend(new);
            }

            let is_behind = self.fetch_from_leader().await;
            if is_behind && !self.is_behind {
                self.budget.behind.fetch_add(1, Ordering::Relaxed);
            } else if !is_behind && self.is_behind {
                self.budget.behind.fetch_sub(1, Ordering::Relaxed);
            }
            self.is_behind = is_behind;

            if self.order.is_empty() {
                let _ended = self.assigned.clone().changed().await;
            }
            if !is_behind {
                sleep(FETCH_PAUSE + PAUSE_PER_PARTITION * u32::try_from(self.order.len()).unwrap_or(0)).await;
            }
        }
    }

    /// Returns whether the broker has more.
    async fn fetch_from_leader(&mut self) -> bool {
        let max_bytes = if self.is_behind {
            self.budget.share()
        } else {
            MIN_FETCH_BYTES
        };
        let Some(memory) = self.budget.take(max_bytes).await else {
            return false;
        };

        let Claim { ticket, ids, from } = self.claim_partitions();
        if from.is_empty() {
            return false;
        }

        // A request for only some partitions must not make the others wait.
        let is_narrow = self.max_partitions < self.order.len();
        let wait = if is_narrow { Duration::ZERO } else { FETCH_MAX_WAIT };
        let asked = Timestamp::now();
        let parts = match self.client.fetch(self.leader, from, max_bytes, wait).await {
            Ok(parts) => parts,
            Err(error) => return self.note_failed_fetch(ticket, &ids, &error),
        };

        let size = parts
            .iter()
            .filter_map(|(_, part)| Some(part.as_ref().ok()?.records.len()))
            .sum();
        let Some(memory) = self.resize(memory, size).await else {
            return false;
        };

        let response = Response {
            ticket,
            asked,
            leader: self.leader,
            memory: Arc::new(memory),
        };
        let taken = fetched::take(&self.shared, &response, &ids, parts);

        let had_turn = |id: &TopicPartition| taken.served.contains(id) || (is_narrow && ids.contains(id));
        let (served, waiting): (VecDeque<_>, VecDeque<_>) = self.order.drain(..).partition(had_turn);
        self.order = waiting.into_iter().chain(served).collect();
        self.max_partitions = self.max_partitions.saturating_mul(2);
        taken.has_more || is_narrow
    }

    /// Keeps as much memory as a response has. A broker sends the first batch whole, so it may have more than was
    /// reserved.
    async fn resize(&self, mut memory: OwnedSemaphorePermit, size: usize) -> Option<OwnedSemaphorePermit> {
        if let Some(part) = memory.split(size) {
            return Some(part);
        }

        // Connections that kept their memory while they wait for more could block each other.
        drop(memory);
        self.budget.take(size).await
    }

    /// Reserves the partitions for the next fetch, so that no other connection reads the same records.
    fn claim_partitions(&self) -> Claim {
        let mut state = self.shared.state();
        let now = Instant::now();
        let mut claim = Claim {
            ticket: state.next_serial(),
            ids: BTreeSet::new(),
            from: Vec::new(),
        };

        for id in &self.order {
            if claim.from.len() >= self.max_partitions {
                break;
            }

            if let Some(partition) = state.partitions.get_mut(id)
                && partition.is_readable(now)
                && partition.source.log.leader.id == self.leader
            {
                partition.ticket = Some(claim.ticket);
                claim.ids.insert(id.clone());
                claim.from.push(partition.source.log.from(partition.fetched));
            }
        }
        claim
    }

    /// Returns whether to try again at once.
    fn note_failed_fetch(&mut self, ticket: u64, ids: &BTreeSet<TopicPartition>, error: &KafkaError) -> bool {
        // A response that is too large isn't read, so only smaller requests show which partition causes it.
        let oversized = error.oversized_fetch();
        let is_bisecting = oversized.is_some() && ids.len() > 1;
        self.max_partitions = if is_bisecting { ids.len() / 2 } else { usize::MAX };

        let cause = match oversized {
            Some(size) => format!(
                "its next record batch has about {size} bytes, and the mirror reads at most {}: raise the memory \
                 limit in spec.resources to eight times the batch",
                self.budget.total
            ),
            None => no_answer(&format!("broker {} of the source cluster", self.leader), error),
        };
        let cause: Arc<str> = cause.into();
        let is_transient = oversized.is_none();

        let mut state = self.shared.state();
        for id in ids {
            if let Some(partition) = state.partitions.get_mut(id)
                && partition.ticket == Some(ticket)
            {
                partition.ticket = None;
                if !is_bisecting {
                    partition.fail(Step::Read, Arc::clone(&cause), is_transient);
                }
            }
        }

        if is_transient {
            self.shared.wake.source.notify_one();
        }
        is_bisecting
    }
}

/// Notes the ends of logs that aren't being read, so that the loss of a failover is known.
pub async fn count_unread(shared: Arc<SessionContext>) {
    loop {
        sleep(COUNT_INTERVAL).await;

        let asked = Timestamp::now();
        let unread = unread_logs(&shared.state(), asked);
        let leaders = by_leader(unread.values());
        let high_watermarks = shared.clients.source.log_offsets(Edge::End, &leaders).await;

        let mut state = shared.state();
        for (id, log) in unread {
            // A partition whose end can't be read keeps its old time, and its fetches report why.
            let Some(Ok(high_watermark)) = high_watermarks.get(&log.partition) else {
                continue;
            };

            // Only a fetch proves that an equal or shorter log is the one that was copied.
            if let Some(partition) = state.partitions.get_mut(&id)
                && partition.source.log.topic == log.topic
                && *high_watermark > partition.stored.next.offset
            {
                partition.progress.observe(asked, *high_watermark);
            }
        }
    }
}

/// The logs of the source that have a leader and aren't being read, by the names of their copies.
fn unread_logs(state: &State, now: Timestamp) -> BTreeMap<TopicPartition, Log> {
    let mut unread = BTreeMap::new();
    for (id, partition) in &state.partitions {
        let observed_at = partition.progress.observed();
        let is_unread = observed_at.is_none_or(|at| now.duration_since(at) > UNREAD_AFTER);
        if is_unread && let Some(log) = partition.source.reachable() {
            unread.insert(id.clone(), log.clone());
        }
    }
    unread
}
