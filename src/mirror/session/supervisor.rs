//! Takes the place of the reader and the writer if MirrorMaker copies: gives it the topics that are ready, and follows it.

use super::fetched;
use super::partition::{Partition, Step, Storage};
use super::state::{Part, SessionContext, State};
use crate::kafka::coordinators::Transactional;
use crate::kafka::log_client::{LogRange, by_leader};
use crate::kafka::{KafkaError, TopicPartition};
use crate::mirror::mirror_maker::{self, Check, Lease, Offsets, Verdict, Workers};
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::problems::{Problem, Severity};
use crate::mirror::resume::Restart;
use crate::mirror::settings::WorkerSettings;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const ROUND: Duration = Duration::from_secs(1);
/// Time between two checks of the tasks. A problem of the workers is reported after the same time.
const TASKS: Duration = Duration::from_secs(10);
/// Time for all topics to become ready, so that the connector doesn't start again for each.
const GATHER: Duration = Duration::from_secs(5);
/// The connector starts again if a partition has waited for this time. It doubles while that doesn't help.
const STALLED: Duration = Duration::from_secs(30);
const LONGEST_STALL: Duration = Duration::from_mins(10);
const TASKS_PER_WORKER: usize = 2;

struct Supervisor {
    shared: Arc<SessionContext>,
    settings: WorkerSettings,
    producer: Transactional,
    running: Option<RunningTask>,
    /// When the connector was last started or fenced.
    changed: Instant,
    /// Partitions whose position was valid in the last round.
    valid: BTreeSet<TopicPartition>,
    /// Since when partitions have had records that nobody has copied.
    waiting: BTreeMap<TopicPartition, Instant>,
    patience: Duration,
    /// What is wrong with the workers, and since when.
    problem: Option<(String, Instant)>,
}

struct RunningTask {
    lease: Lease,
    offsets: Offsets,
    checked: Instant,
    must_restart: bool,
}

/// Returns when the session stops, or the producer can't continue. The caller has fenced any earlier connector.
pub async fn run(
    shared: Arc<SessionContext>,
    settings: WorkerSettings,
    producer: Transactional,
) -> Result<(), KafkaError> {
    let (clients, mut renewal) = (&shared.clients, Instant::now());
    let mut supervisor = Supervisor {
        shared: Arc::clone(&shared),
        settings,
        producer,
        running: None,
        changed: Instant::now(),
        valid: BTreeSet::new(),
        waiting: BTreeMap::new(),
        patience: STALLED,
        problem: None,
    };
    while !shared.state().is_stopping {
        if Instant::now() >= renewal {
            position::renew(&clients.target, &clients.settings.own_name()).await?;
            renewal = Instant::now() + clients.settings.renewal();
        }
        let unread = supervisor.read_offsets().await.err();
        supervisor.follow().await?;
        supervisor.steer().await?;
        supervisor.report(unread);
        sleep(
            if supervisor.running.is_some() || supervisor.changed.elapsed() > GATHER {
                ROUND
            } else {
                ROUND / 4
            },
        )
        .await;
    }
    supervisor.drain().await;
    Ok(())
}

impl Supervisor {
    async fn read_offsets(&mut self) -> Result<(), KafkaError> {
        let Some(running) = &mut self.running else {
            return Ok(());
        };
        let copies = by_leader(
            self.shared
                .state()
                .partitions
                .values()
                .filter_map(|it| it.copy.reachable()),
        );
        running.offsets.read(&self.shared.clients, &copies).await.map(drop)
    }

    /// Checks all positions, and stores those that have changed.
    async fn follow(&mut self) -> Result<(), KafkaError> {
        let (shared, asked) = (Arc::clone(&self.shared), Timestamp::now());
        let (mut delegated, mut others, mut serials) = (Vec::new(), Vec::new(), BTreeMap::new());
        {
            let state = shared.state();
            for (id, it) in state.partitions.iter().filter(|(_, it)| it.restart.is_none()) {
                let copied = self
                    .running
                    .as_ref()
                    .and_then(|running| running.offsets.partitions.get(id))
                    .cloned();
                let check = Check::new(
                    it.copy.log.clone(),
                    it.source.reachable().cloned(),
                    it.stored.clone(),
                    copied.unwrap_or_default(),
                );
                if state.delegated.contains(&id.topic) {
                    &mut delegated
                } else {
                    &mut others
                }
                .push(check);
                serials.insert(id.clone(), it.serial);
            }
        }
        mirror_maker::verify(&shared.clients, &mut delegated, false).await;
        mirror_maker::verify(&shared.clients, &mut others, true).await;
        let mut changed = BTreeMap::new();
        self.valid.clear();
        for check in delegated.into_iter().chain(others) {
            let (state, id) = (&mut *shared.state(), &check.log.partition);
            if state
                .partitions
                .get(id)
                .is_some_and(|it| it.restart.is_none() && serials.get(id) == Some(&it.serial))
                && self.note(state, &check, asked)
            {
                changed.insert(check.log.partition, check.stored);
            }
        }
        if changed.is_empty() {
            Ok(())
        } else {
            self.store(changed).await
        }
    }

    /// Returns whether the position has to be stored.
    fn note(&mut self, state: &mut State, check: &Check, asked: Timestamp) -> bool {
        let id = &check.log.partition;
        let Some(partition) = state.partitions.get_mut(id) else {
            return false;
        };
        let has_moved = partition.stored != check.stored;
        partition.is_writing = has_moved || partition.storage != Storage::Current;
        let since = self.waiting.remove(id).filter(|_| !has_moved);
        let running = self.running.as_mut().filter(|_| state.delegated.contains(&id.topic));
        match &check.verdict {
            Verdict::Valid { start, stable, end } => {
                if *end > partition.progress.end() {
                    state.last_growth = Timestamp::now();
                }
                partition.progress.observe(asked, *end);
                (partition.source.start, partition.last_read, partition.failure) = (*start, Instant::now(), None);
                self.valid.insert(id.clone());
                self.waiting.extend(
                    (check.stored.next.offset < *stable).then(|| (id.clone(), since.unwrap_or_else(Instant::now))),
                );
                // What a copy has got while MirrorMaker stood still is from somebody else.
                if let Some(end) = running
                    .and_then(|running| running.offsets.partitions.get(id)?.end)
                    .filter(|_| !has_moved)
                {
                    super::audit::note_end(partition, end);
                }
            }
            Verdict::Diverged => running.into_iter().for_each(|running| running.must_restart = true),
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

    async fn store(&mut self, positions: BTreeMap<TopicPartition, StoredPosition>) -> Result<(), KafkaError> {
        while !self.shared.clients.losses.are_saved() {
            sleep(ROUND / 10).await;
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
                if lease.is_none() || stored.next.offset < partition.stored.next.offset {
                    partition.serial = serial;
                }
                adopt(partition, stored);
            }
        }
        Ok(())
    }

    /// Starts, checks or fences the connector.
    async fn steer(&mut self) -> Result<(), KafkaError> {
        let (ready, is_whole, is_outdated) = {
            let state = self.shared.state();
            let ready = self.ready_topics(&state);
            let is_whole = state
                .source
                .as_ref()
                .is_some_and(|listing| listing.topics.len() == ready.len());
            let has_more = !ready.is_subset(&state.delegated) && self.changed.elapsed() > GATHER;
            (ready, is_whole, has_more || needs_starter(&state))
        };
        let is_stalled = self.is_stalled();
        match &mut self.running {
            None if !ready.is_empty() && (is_whole || self.changed.elapsed() > GATHER) => self.start(ready).await?,
            Some(running) if running.must_restart || is_outdated || is_stalled => self.fence().await?,
            Some(running) if running.checked.elapsed() >= TASKS => {
                running.checked = Instant::now();
                let checked = async { Workers::find(&self.settings).await?.check().await }.await;
                self.note_workers(checked);
            }
            _ => {}
        }
        Ok(())
    }

    /// MirrorMaker copies all partitions of a topic or none.
    fn ready_topics(&self, state: &State) -> BTreeSet<String> {
        let Some(listing) = &state.source else {
            return BTreeSet::new();
        };
        let mut ready: BTreeSet<String> = listing.topics.keys().cloned().collect();
        for id in listing.partitions() {
            if !self.valid.contains(&id)
                || state
                    .partitions
                    .get(&id)
                    .is_none_or(|it| it.restart.is_some() || !it.is_idle())
            {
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
        let longest = delegated.map(|(_, since)| since.elapsed()).max().unwrap_or_default();
        let is_stalled = longest.min(self.changed.elapsed()) > self.patience;
        if is_stalled {
            self.patience = (self.patience * 2).min(LONGEST_STALL);
        } else if self.running.is_some() && longest < STALLED {
            self.patience = STALLED;
        }
        is_stalled
    }

    async fn start(&mut self, topics: BTreeSet<String>) -> Result<(), KafkaError> {
        let shared = Arc::clone(&self.shared);
        let (next, largest_batch) = {
            let state = &mut *shared.state();
            let own = state.partitions.iter().filter(|(id, _)| topics.contains(&id.topic));
            let next: BTreeMap<_, _> = own
                .map(|(_, it)| (it.source.log.partition.clone(), it.stored.next.offset))
                .collect();
            let largest = topics
                .iter()
                .filter_map(|topic| Some(state.limits.get(topic)?.largest_batch))
                .min();
            state.delegated = topics;
            (next, largest.unwrap_or(usize::MAX))
        };
        let workers = match Workers::find(&self.settings).await {
            Ok(workers) => workers,
            Err(why) => {
                shared.state().delegated.clear();
                self.note_workers(Err(why));
                return Ok(());
            }
        };
        let (clients, tasks) = (
            &shared.clients,
            (self.settings.workers.len() * TASKS_PER_WORKER).min(next.len()),
        );
        tracing::info!(partitions = next.len(), tasks, "starting MirrorMaker");
        let lease = Lease::new(clients, tasks).await?;
        mirror_maker::commit(clients, &mut self.producer, &BTreeMap::new(), Some(lease)).await?;
        let started = workers.start(&clients.settings, &next, tasks, largest_batch).await;
        self.changed = Instant::now();
        self.running = Some(RunningTask {
            lease,
            offsets: lease.offsets(&clients.settings),
            checked: self.changed,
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

    async fn fence(&mut self) -> Result<(), KafkaError> {
        tracing::info!("stopping MirrorMaker, to start it again from checked positions");
        // A pod that was replaced fails here.
        self.store(BTreeMap::new()).await?;
        self.drain().await;
        let positions = mirror_maker::fence(&self.shared.clients).await?;
        self.running = None;
        self.store(positions).await?;
        let state = &mut *self.shared.state();
        for partition in state.partitions.values_mut() {
            // MirrorMaker may have got further than the position that was out of range.
            partition.restart.take_if(|restart| *restart == Restart::OutOfRange);
        }
        state.delegated.clear();
        self.changed = Instant::now();
        self.shared.wake.topics.notify_one();
        self.shared.wake.starter.notify_one();
        Ok(())
    }

    fn note_workers(&mut self, outcome: Result<(), String>) {
        let since = self.problem.take().map_or_else(Instant::now, |(_, since)| since);
        self.problem = outcome.err().map(|why| (why, since));
    }

    /// Workers that are down don't block a switch. Records that wait for them do.
    fn report(&self, unread: Option<KafkaError>) {
        let mut problems = Vec::from_iter(unread.map(|error| {
            Problem::failed(
                "offsets of MirrorMaker",
                "how far MirrorMaker has copied can't be read",
                &error,
            )
        }));
        let lasting = self
            .problem
            .as_ref()
            .filter(|(_, since)| since.elapsed() >= TASKS)
            .map(|(why, _)| why.as_str());
        problems.extend(lasting.map(|why| {
            Problem::new(
                Severity::Difference,
                "MirrorMaker",
                format!("MirrorMaker doesn't copy everything: {why}"),
            )
        }));
        let mut state = self.shared.state();
        for (id, _) in self.waiting.iter().filter(|(_, since)| since.elapsed() > STALLED) {
            let why = lasting.unwrap_or(if state.delegated.contains(&id.topic) {
                "see the logs of its workers"
            } else {
                "it waits for all partitions of the topic"
            });
            problems.push(Problem::new(
                Severity::Missing,
                &id.topic,
                format!("{id} isn't copied by MirrorMaker: {why}"),
            ));
        }
        state.report(Part::Writer, problems);
    }
}

/// Whether a topic that MirrorMaker copies has a partition that is new, or has to start again.
fn needs_starter(state: &State) -> bool {
    let is_delegated = |id: &TopicPartition| state.delegated.contains(&id.topic);
    let mut listed = state.source.iter().flat_map(|listing| listing.partitions());
    listed.any(|id| is_delegated(&id) && !state.partitions.contains_key(&id))
        || state
            .partitions
            .iter()
            .any(|(id, it)| is_delegated(id) && it.restart.is_some())
}

fn adopt(partition: &mut Partition, mut stored: StoredPosition) {
    let (audited, end) = (&mut partition.audited, stored.copy_end());
    if end > audited.until {
        audited.note(LogRange {
            start: audited.until,
            end,
        });
        audited.has_marker = stored.map.ends_with_records();
    }
    stored.map.forget_before(partition.copy.start);
    partition.progress.copy(stored.next.offset);
    (partition.stored, partition.storage, partition.is_writing) = (stored, Storage::Current, false);
    partition.rewind();
}
