//! Fetches from the source. Each broker gets several connections, because one connection moves only a socket buffer of bytes
//! for each round trip. Each connection has its partitions, and waits for no other.

use super::fetched::{self, Response};
use super::partition::Step;
use super::state::{SessionContext, pause};
use crate::kafka::log_client::{Edge, by_leader};
use crate::kafka::{KafkaClient, KafkaError, ReadFrom, TopicPartition};
use crate::mirror::problems::no_answer;
use crate::mirror::task::Task;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, sleep};

/// Connections to one broker, and to all of them if there aren't more brokers.
const PER_BROKER: usize = 8;
const IN_ALL: usize = 32;
/// Bytes that a fetch asks for: without a backlog, and with one at most.
const SMALL: usize = 64 * 1024;
const LARGE: usize = 4 * 1024 * 1024;
/// How long a leader waits for new records.
const WAIT: Duration = Duration::from_millis(500);
/// Pause after a fetch without a backlog, and what each partition adds to it.
const PAUSE: Duration = Duration::from_millis(25);
const PER_PARTITION: Duration = Duration::from_micros(200);
/// The ends of logs that aren't being read are counted this often.
const COUNT: Duration = Duration::from_secs(3);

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
        (self.total / 2 / self.behind.load(Ordering::Relaxed).max(1)).clamp(SMALL, LARGE)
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
    width: usize,
    is_behind: bool,
}

/// Distributes the partitions among connections.
pub async fn run(shared: Arc<SessionContext>) {
    let clients = &shared.clients;
    let readers: Vec<Arc<KafkaClient>> = (0..PER_BROKER)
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
        let mut assignment = assign(&shared);
        for key in lanes.keys() {
            assignment.entry(*key).or_default();
        }
        for ((leader, index), partitions) in assignment {
            let Some(client) = readers.get(index) else { continue };
            let (sender, _task) = lanes.entry((leader, index)).or_insert_with(|| {
                let (sender, assigned) = watch::channel(BTreeSet::new());
                let lane = Lane {
                    shared: Arc::clone(&shared),
                    client: Arc::clone(client),
                    budget: Arc::clone(&budget),
                    leader,
                    assigned,
                    order: VecDeque::new(),
                    width: usize::MAX,
                    is_behind: false,
                };
                (sender, Task::spawn(lane.run()))
            });
            if *sender.borrow() != partitions {
                sender.send_replace(partitions);
            }
        }
        pause(&shared.wake.reader, PAUSE, COUNT).await;
    }
}

/// The partitions of each connection, by the id of the broker and the number of the connection.
fn assign(shared: &SessionContext) -> BTreeMap<(i32, usize), BTreeSet<TopicPartition>> {
    let state = shared.state();
    let brokers = state.source.as_ref().map_or(1, |listing| listing.brokers.len());
    let connections = (IN_ALL / brokers.max(1)).clamp(1, PER_BROKER);
    let (mut counts, mut lanes) = (BTreeMap::<i32, usize>::new(), BTreeMap::<_, BTreeSet<_>>::new());
    for (id, partition) in &state.partitions {
        let leader = partition.source.log.leader.id;
        let count = counts.entry(leader).or_default();
        lanes
            .entry((leader, *count % connections))
            .or_default()
            .insert(id.clone());
        *count += 1;
    }
    lanes
}

impl Lane {
    async fn run(mut self) {
        loop {
            if self.assigned.has_changed().unwrap_or(false) {
                let mut new = self.assigned.borrow_and_update().clone();
                self.order.retain(|id| new.remove(id));
                self.order.extend(new);
            }
            let is_behind = self.fetch().await;
            if std::mem::replace(&mut self.is_behind, is_behind) != is_behind {
                let change = if is_behind {
                    AtomicUsize::fetch_add
                } else {
                    AtomicUsize::fetch_sub
                };
                change(&self.budget.behind, 1, Ordering::Relaxed);
            }
            if self.order.is_empty() {
                let _ended = self.assigned.clone().changed().await;
            }
            if !is_behind {
                sleep(PAUSE + PER_PARTITION * u32::try_from(self.order.len()).unwrap_or(0)).await;
            }
        }
    }

    /// Returns whether the broker has more.
    async fn fetch(&mut self) -> bool {
        let most = if self.is_behind { self.budget.share() } else { SMALL };
        let Some(memory) = self.budget.take(most).await else {
            return false;
        };
        let (ticket, ids, from) = self.claim();
        if from.is_empty() {
            return false;
        }
        let is_narrow = self.width < self.order.len();
        let wait = if is_narrow { Duration::ZERO } else { WAIT };
        let asked = Timestamp::now();
        let parts = match self.client.fetch(self.leader, from, most, wait).await {
            Ok(parts) => parts,
            Err(error) => return self.fail(ticket, &ids, &error),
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
        let moves = |id: &TopicPartition| taken.served.contains(id) || (is_narrow && ids.contains(id));
        let (last, first): (VecDeque<_>, VecDeque<_>) = self.order.drain(..).partition(moves);
        self.order = first.into_iter().chain(last).collect();
        self.width = self.width.saturating_mul(2);
        taken.has_more || is_narrow
    }

    /// Keeps as much memory as a response has. A broker sends the first batch whole, so it may have more than was reserved.
    async fn resize(&self, mut memory: OwnedSemaphorePermit, size: usize) -> Option<OwnedSemaphorePermit> {
        if let Some(part) = memory.split(size) {
            return Some(part);
        }
        drop(memory);
        self.budget.take(size).await
    }

    /// The partitions for the next fetch, by the names of their copies and as the source gets them.
    fn claim(&self) -> (u64, BTreeSet<TopicPartition>, Vec<ReadFrom>) {
        let (mut state, now) = (self.shared.state(), Instant::now());
        let (ticket, mut ids, mut from) = (state.next_serial(), BTreeSet::new(), Vec::new());
        for id in &self.order {
            let partition = state.partitions.get_mut(id).filter(|_| from.len() < self.width);
            if let Some(partition) =
                partition.filter(|it| it.is_readable(now) && it.source.log.leader.id == self.leader)
            {
                partition.ticket = Some(ticket);
                ids.insert(id.clone());
                from.push(partition.source.log.from(partition.fetched));
            }
        }
        (ticket, ids, from)
    }

    /// Returns whether to try again at once.
    fn fail(&mut self, ticket: u64, ids: &BTreeSet<TopicPartition>, error: &KafkaError) -> bool {
        let size = error.oversized_fetch();
        let is_searching = size.is_some() && ids.len() > 1;
        self.width = if is_searching { ids.len() / 2 } else { usize::MAX };
        let cause: Arc<str> = match size {
            Some(size) => format!(
                "its next record batch has about {size} bytes, and the mirror reads at most {}: raise the memory limit in \
                 spec.resources to eight times the batch",
                self.budget.total
            ),
            None => no_answer(&format!("broker {} of the other cluster", self.leader), error),
        }
        .into();
        let mut state = self.shared.state();
        for id in ids {
            let Some(partition) = state.partitions.get_mut(id).filter(|it| it.ticket == Some(ticket)) else {
                continue;
            };
            partition.ticket = None;
            if !is_searching {
                partition.fail(Step::Read, Arc::clone(&cause), size.is_none());
            }
        }
        if size.is_none() {
            self.shared.wake.source.notify_one();
        }
        is_searching
    }
}

/// Notes the ends of logs that aren't being read, so that the loss of a failover is known.
pub async fn count_unread(shared: Arc<SessionContext>) {
    loop {
        sleep(COUNT).await;
        let asked = Timestamp::now();
        let unread: BTreeMap<TopicPartition, _> = {
            let is_old = |at: Timestamp| asked.duration_since(at) > SignedDuration::from_secs(2);
            let state = shared.state();
            let unread = state
                .partitions
                .iter()
                .filter(|(_, it)| it.progress.observed().is_none_or(is_old));
            unread
                .filter_map(|(id, it)| Some((id.clone(), it.source.reachable()?.clone())))
                .collect()
        };
        // A partition whose end can't be read keeps its old time, and its fetches report why.
        let ends = shared
            .clients
            .source
            .log_offsets(Edge::End, &by_leader(unread.values()))
            .await;
        let mut state = shared.state();
        for (id, log) in unread {
            let partition = state
                .partitions
                .get_mut(&id)
                .filter(|it| it.source.log.topic == log.topic);
            if let Some((partition, Ok(end))) = partition.zip(ends.get(&log.partition)) {
                // Only a fetch proves that an equal or shorter log is the one that was copied.
                if *end > partition.stored.next.offset {
                    partition.progress.observe(asked, *end);
                }
            }
        }
    }
}
