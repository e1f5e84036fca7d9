//! Takes the place of the reader and the writer if MirrorMaker copies: gives it the topics that are ready, and follows
//! it.

use super::fetched;
use super::partition::{Partition, Step, Storage};
use super::state::{CopyLimits, Part, SessionContext, State};
use crate::mirror::mirror_maker::{self, Check, Lease, Offsets, Verdict, Workers};
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::resume::Restart;
use crate::mirror::settings::WorkerSettings;
use jiff::Timestamp;
use productionkafka_kafka_client::groups::coordinators::Transactional;
use productionkafka_kafka_client::log::log_client::{LogRange, by_leader};
use productionkafka_kafka_client::{KafkaError, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Time between two rounds, and while the connector waits for topics to become ready.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
const GATHER_INTERVAL: Duration = Duration::from_millis(250);
/// Time between two checks whether the losses are stored.
const LOSSES_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Time between two checks of the tasks. A problem of the workers is reported after the same time.
const TASK_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Time for all topics to become ready, so that the connector doesn't start again for each.
const GATHER_TIMEOUT: Duration = Duration::from_secs(5);
/// The connector starts again if a partition has waited for this time. It doubles while that doesn't help.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_STALL_TIMEOUT: Duration = Duration::from_mins(10);
const TASKS_PER_WORKER: usize = 2;

struct Supervisor {
    shared: Arc<SessionContext>,
    settings: WorkerSettings,
    producer: Transactional,
    running: Option<RunningConnector>,
    /// When the connector was last started or fenced.
    changed_at: Instant,
    /// Partitions whose position was valid in the last round.
    valid: BTreeSet<TopicPartition>,
    /// Since when partitions have had records that nobody has copied.
    waiting: BTreeMap<TopicPartition, Instant>,
    stall_timeout: Duration,
    problem: Option<WorkerProblem>,
}

/// What is wrong with the workers.
struct WorkerProblem {
    why: String,
    since: Instant,
}

struct RunningConnector {
    lease: Lease,
    offsets: Offsets,
    checked_at: Instant,
    must_restart: bool,
}

/// What MirrorMaker could copy now.
struct Readiness {
    topics: BTreeSet<String>,
    has_all_topics: bool,
    /// A running connector has to start again, because topics or partitions have changed.
    needs_restart: bool,
}

/// Returns when the session stops, or the producer can't continue. The caller has fenced any earlier connector.
pub async fn run(
    shared: Arc<SessionContext>,
    settings: WorkerSettings,
    producer: Transactional,
) -> Result<(), KafkaError> {
    let clients = &shared.clients;
    let mut supervisor = Supervisor {
        shared: Arc::clone(&shared),
        settings,
        producer,
        running: None,
        changed_at: Instant::now(),
        valid: BTreeSet::new(),
        waiting: BTreeMap::new(),
        stall_timeout: STALL_TIMEOUT,
        problem: None,
    };

    let mut next_renewal = Instant::now();
    while !shared.state().is_stopping {
        if Instant::now() >= next_renewal {
            position::renew(&clients.target, &clients.settings.own_name()).await?;
            next_renewal = Instant::now() + clients.settings.renewal();
        }

        let offsets_error = supervisor.read_offsets().await.err();
        supervisor.check_and_store_positions().await?;
        supervisor.steer_connector().await?;
        supervisor.report_problems(offsets_error);

        let is_gathering = supervisor.running.is_none() && !supervisor.has_gathered();
        sleep(if is_gathering { GATHER_INTERVAL } else { ROUND_INTERVAL }).await;
    }

    supervisor.drain().await;
    Ok(())
}

impl Supervisor {
    /// Whether the topics have had their time to become ready.
    fn has_gathered(&self) -> bool {
        self.changed_at.elapsed() > GATHER_TIMEOUT
    }

    async fn read_offsets(&mut self) -> Result<(), KafkaError> {
        let Some(running) = &mut self.running else {
            return Ok(());
        };

        let leaders = {
            let state = self.shared.state();
            let partitions = state.partitions.values();
            by_leader(partitions.filter_map(|partition| partition.target.reachable()))
        };
        running.offsets.read(&self.shared.clients, &leaders).await?;

        // Fencing reports that record, and the next connector starts from offsets that are known.
        running.must_restart |= running.offsets.has_unreadable_record;
        Ok(())
    }

    fn new_check(&self, id: &TopicPartition, partition: &Partition, limits: Option<&CopyLimits>) -> Check {
        let running = self.running.as_ref();
        let copied = running.and_then(|running| running.offsets.partitions.get(id));
        let mut check = Check::new(
            partition.target.log.clone(),
            partition.source.reachable().cloned(),
            partition.stored.clone(),
            copied.cloned().unwrap_or_default(),
        );

        let retention = limits.and_then(|limits| limits.tombstone_retention);
        check.note_age(partition.followed_until(), retention);
        check
    }

    /// Checks all positions, and stores those that have changed.
    async fn check_and_store_positions(&mut self) -> Result<(), KafkaError> {
        let shared = Arc::clone(&self.shared);
        let asked = Timestamp::now();

        let mut delegated = Vec::new();
        let mut others = Vec::new();
        let mut serials = BTreeMap::new();
        {
            let state = shared.state();
            for (id, partition) in &state.partitions {
                if partition.restart.is_some() {
                    continue;
                }

                let check = self.new_check(id, partition, state.limits.get(&id.topic));
                if state.delegated.contains(&id.topic) {
                    delegated.push(check);
                } else {
                    others.push(check);
                }
                serials.insert(id.clone(), partition.serial);
            }
        }

        mirror_maker::verify(&shared.clients, &mut delegated, false).await;
        mirror_maker::verify(&shared.clients, &mut others, true).await;

        let mut changed = BTreeMap::new();
        self.valid.clear();
        for check in delegated.into_iter().chain(others) {
            let state = &mut *shared.state();
            let id = &check.log.partition;

            // The partition may have started again during the check.
            let is_current = serials.get(id).is_some_and(|serial| state.is_current(id, *serial));
            if is_current && self.note_check(state, &check, asked) {
                changed.insert(check.log.partition, check.stored);
            }
        }

        if !changed.is_empty() {
            self.store_positions(changed).await?;
        }
        Ok(())
    }

    /// Returns whether the position has to be stored.
    fn note_check(&mut self, state: &mut State, check: &Check, asked: Timestamp) -> bool {
        let id = &check.log.partition;
        let Some(partition) = state.partitions.get_mut(id) else {
            return false;
        };

        let has_moved = partition.stored != check.stored;
        partition.is_writing = has_moved || partition.storage != Storage::Current;

        let waiting_since = match self.waiting.remove(id) {
            Some(since) if !has_moved => since,
            _ => Instant::now(),
        };
        let is_delegated = state.delegated.contains(&id.topic);
        let running = if is_delegated { self.running.as_mut() } else { None };

        match &check.verdict {
            Verdict::Valid { start, stable, end } => {
                if *end > partition.progress.end() {
                    state.last_growth = Timestamp::now();
                }
                partition.progress.observe(asked, *end);
                partition.source.start = *start;
                partition.last_read = Instant::now();
                partition.failure = None;

                self.valid.insert(id.clone());
                if check.stored.next.offset < *stable {
                    self.waiting.insert(id.clone(), waiting_since);
                }

                // What a copy has got while MirrorMaker stood still is from somebody else.
                let target_end = running.and_then(|running| running.offsets.partitions.get(id)?.end);
                if !has_moved && let Some(target_end) = target_end {
                    super::audit::note_end(partition, target_end);
                }
            }
            Verdict::Diverged => {
                if let Some(running) = running {
                    running.must_restart = true;
                }
            }
            Verdict::Rejected(error) => {
                fetched::rejected(&self.shared, partition, partition.source.log.leader.id, error);
            }
            Verdict::Failed(why) => {
                partition.fail(Step::Read, why.as_str().into(), true);
                self.shared.wake.source.notify_one();
            }
            Verdict::Unknown => {}
        }
        partition.is_writing
    }

    async fn store_positions(&mut self, positions: BTreeMap<TopicPartition, StoredPosition>) -> Result<(), KafkaError> {
        // No position may move past a loss that isn't stored, or the next process would know nothing of it.
        while !self.shared.clients.losses.are_saved() {
            sleep(LOSSES_POLL_INTERVAL).await;
        }

        let lease = self.running.as_ref().map(|running| running.lease);
        mirror_maker::commit(&self.shared.clients, &mut self.producer, &positions, lease).await?;

        let state = &mut *self.shared.state();
        let serial = state.next_serial();
        for (id, stored) in positions {
            if let Some(running) = &mut self.running {
                running.offsets.forget_before(&id, stored.copy_end());
            }

            if let Some(partition) = state.partitions.get_mut(&id) {
                // A position that was corrected makes earlier searches and checks invalid.
                if lease.is_none() || stored.next.offset < partition.stored.next.offset {
                    partition.serial = serial;
                }
                adopt(partition, stored);
            }
        }
        Ok(())
    }

    /// Starts, checks or fences the connector.
    async fn steer_connector(&mut self) -> Result<(), KafkaError> {
        let readiness = self.readiness(&self.shared.state());
        let can_start = !readiness.topics.is_empty() && (readiness.has_all_topics || self.has_gathered());
        let is_stalled = self.is_stalled();

        match &mut self.running {
            None if can_start => self.start_connector(readiness.topics).await?,
            Some(running) if running.must_restart || readiness.needs_restart || is_stalled => {
                self.fence_connector().await?;
            }
            Some(running) if running.checked_at.elapsed() >= TASK_CHECK_INTERVAL => {
                running.checked_at = Instant::now();
                let outcome = match Workers::find(&self.settings).await {
                    Ok(workers) => workers.check().await,
                    Err(why) => Err(why),
                };
                self.note_workers(outcome);
            }
            _ => {}
        }
        Ok(())
    }

    fn readiness(&self, state: &State) -> Readiness {
        let topics = self.ready_topics(state);
        let listed_count = state.source.as_ref().map(|listing| listing.topics.len());
        let has_new_topics = !topics.is_subset(&state.delegated) && self.has_gathered();

        Readiness {
            has_all_topics: listed_count == Some(topics.len()),
            needs_restart: has_new_topics || needs_starter(state),
            topics,
        }
    }

    /// MirrorMaker copies all partitions of a topic or none.
    fn ready_topics(&self, state: &State) -> BTreeSet<String> {
        let Some(listing) = &state.source else {
            return BTreeSet::new();
        };

        let mut ready: BTreeSet<String> = listing.topics.keys().cloned().collect();
        for id in listing.partitions() {
            let partition = state.partitions.get(&id);
            let is_settled = partition.is_some_and(|partition| partition.restart.is_none() && partition.is_idle());
            if !is_settled || !self.valid.contains(&id) {
                ready.remove(&id.topic);
            }
        }
        ready
    }

    fn is_stalled(&mut self) -> bool {
        let state = self.shared.state();
        self.waiting.retain(|id, _| state.partitions.contains_key(id));

        let delegated = self
            .waiting
            .iter()
            .filter(|(id, _)| state.delegated.contains(&id.topic));
        let longest_wait = delegated.map(|(_, since)| since.elapsed()).max().unwrap_or_default();

        let is_stalled = longest_wait.min(self.changed_at.elapsed()) > self.stall_timeout;
        if is_stalled {
            self.stall_timeout = (self.stall_timeout * 2).min(MAX_STALL_TIMEOUT);
        } else if self.running.is_some() && longest_wait < STALL_TIMEOUT {
            self.stall_timeout = STALL_TIMEOUT;
        }
        is_stalled
    }

    async fn start_connector(&mut self, topics: BTreeSet<String>) -> Result<(), KafkaError> {
        let shared = Arc::clone(&self.shared);
        let clients = &shared.clients;

        // Under one lock, so that no partition starts again after its offset was taken.
        let mut next_offsets = BTreeMap::new();
        let mut largest_batch = usize::MAX;
        {
            let mut state = shared.state();
            for (id, partition) in &state.partitions {
                if topics.contains(&id.topic) {
                    next_offsets.insert(partition.source.log.partition.clone(), partition.stored.next.offset);
                }
            }
            for limits in topics.iter().filter_map(|topic| state.limits.get(topic)) {
                largest_batch = largest_batch.min(limits.largest_batch);
            }
            state.delegated = topics;
        }

        let workers = match Workers::find(&self.settings).await {
            Ok(workers) => workers,
            Err(why) => {
                shared.state().delegated.clear();
                self.note_workers(Err(why));
                return Ok(());
            }
        };

        let tasks = (self.settings.workers.len() * TASKS_PER_WORKER).min(next_offsets.len());
        tracing::info!(partitions = next_offsets.len(), tasks, "starting MirrorMaker");

        // The lease is stored first, so that a later process knows of the connector and can fence it.
        let lease = Lease::new(clients, tasks).await?;
        mirror_maker::commit(clients, &mut self.producer, &BTreeMap::new(), Some(lease)).await?;
        let started = workers
            .start(&clients.settings, &next_offsets, tasks, largest_batch)
            .await;

        self.changed_at = Instant::now();
        self.running = Some(RunningConnector {
            lease,
            offsets: lease.offsets(&clients.settings),
            checked_at: self.changed_at,
            must_restart: started.is_err(),
        });
        self.note_workers(started.map_err(|error| error.explain()));
        Ok(())
    }

    async fn drain(&self) {
        if self.running.is_some()
            && let Ok(workers) = Workers::find(&self.settings).await
        {
            workers.drain().await;
        }
    }

    async fn fence_connector(&mut self) -> Result<(), KafkaError> {
        tracing::info!("stopping MirrorMaker, to start it again from checked offsets");

        // A pod that was replaced fails here.
        self.store_positions(BTreeMap::new()).await?;

        self.drain().await;
        let followed_until = self.shared.state().followed_until();
        let positions = mirror_maker::fence(&self.shared.clients, followed_until).await?;
        self.running = None;
        self.store_positions(positions).await?;

        let state = &mut *self.shared.state();
        for partition in state.partitions.values_mut() {
            // MirrorMaker may have got further than the position that was out of range.
            partition.restart.take_if(|restart| *restart == Restart::OutOfRange);
        }
        state.delegated.clear();
        self.changed_at = Instant::now();

        self.shared.wake.topics.notify_one();
        self.shared.wake.starter.notify_one();
        Ok(())
    }

    fn note_workers(&mut self, outcome: Result<(), String>) {
        let since = self.problem.take().map_or_else(Instant::now, |problem| problem.since);
        self.problem = outcome.err().map(|why| WorkerProblem { why, since });
    }

    /// Workers that are down don't block a switch. Records that wait for them do.
    fn report_problems(&self, offsets_error: Option<KafkaError>) {
        let mut problems = Vec::new();
        if let Some(error) = offsets_error {
            let about = "offsets of MirrorMaker";
            let what = "how far MirrorMaker has copied can't be read";
            problems.push(Problem::failed(about, what, &error));
        }

        let lasting = self
            .problem
            .as_ref()
            .filter(|problem| problem.since.elapsed() >= TASK_CHECK_INTERVAL);
        if let Some(WorkerProblem { why, .. }) = lasting {
            let text = format!("MirrorMaker doesn't copy everything: {why}");
            problems.push(Problem::new(Severity::Difference, "MirrorMaker", text));
        }

        let mut state = self.shared.state();
        for (id, _) in self.waiting.iter().filter(|(_, since)| since.elapsed() > STALL_TIMEOUT) {
            let why = match lasting {
                Some(problem) => problem.why.as_str(),
                None if state.delegated.contains(&id.topic) => "see the logs of its workers",
                None => "it waits for all partitions of the topic",
            };
            let text = format!("{id} isn't copied by MirrorMaker: {why}");
            problems.push(Problem::of_partition(Severity::Missing, id, text));
        }
        state.report(Part::Writer, problems);
    }
}

/// Whether a topic that MirrorMaker copies has a partition that is new, or has to start again.
fn needs_starter(state: &State) -> bool {
    let is_delegated = |id: &TopicPartition| state.delegated.contains(&id.topic);
    let mut listed = state.source.iter().flat_map(|listing| listing.partitions());
    let mut started = state.partitions.iter();

    listed.any(|id| is_delegated(&id) && !state.partitions.contains_key(&id))
        || started.any(|(id, partition)| is_delegated(id) && partition.restart.is_some())
}

/// Continues from a position that was just stored.
fn adopt(partition: &mut Partition, mut stored: StoredPosition) {
    // What MirrorMaker has written counts as written by the mirror.
    let audited = &mut partition.audited;
    let end = stored.copy_end();
    if end > audited.until {
        audited.note(LogRange {
            start: audited.until,
            end,
        });
        audited.has_marker = stored.map.ends_with_records();
    }

    stored.map.forget_before(partition.target.start);
    partition.progress.copy(stored.next.offset);
    partition.stored = stored;
    partition.storage = Storage::Current;
    partition.is_writing = false;
    partition.rewind();
}
