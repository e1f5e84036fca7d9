//! Finds out where partitions continue that aren't being copied. It only trusts what Kafka has stored.

use super::partition::{Partition, Side, Storage};
use super::state::{Part, SessionContext, State, pause};
use crate::kafka::log_client::{Edge, Log, LogRange, by_leader};
use crate::kafka::{KafkaError, LogPosition, TopicPartition};
use crate::mirror::divergence;
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::problems::{Problem, Severity};
use crate::mirror::resume::{Facts, Restart, resume};
use crate::mirror::scan::{self, Scan};
use crate::mirror::settings::own_name;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const INTERVAL: Duration = Duration::from_secs(2);
const SOON: Duration = Duration::from_millis(100);
/// Partitions that a new mirror can't start within this time are copied whole.
const NEW: Duration = Duration::from_mins(1);

struct Starter {
    shared: Arc<SessionContext>,
    begun: Instant,
    restarts: BTreeMap<TopicPartition, Restart>,
    /// The partitions that begin at their newest record: those that a new mirror with `startAt: Newest` has found first.
    first: Option<BTreeSet<TopicPartition>>,
    /// Copies that aren't empty and have no position.
    scans: BTreeMap<TopicPartition, Scan>,
}

/// A partition that has a leader on both sides.
struct Candidate {
    id: TopicPartition,
    source: Log,
    copy: Log,
    theirs: LogRange,
    ours: LogRange,
}

/// What one round has found.
#[derive(Default)]
struct Round {
    problems: Vec<Problem>,
    uncopied: BTreeMap<TopicPartition, i64>,
    is_diverged: bool,
}

impl Round {
    fn wait(&mut self, id: &TopicPartition, why: &str) {
        let text = format!("{id} isn't copied: {why}");
        self.problems.push(Problem::new(Severity::Transient, &id.topic, text));
    }
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut starter = Starter {
        shared: Arc::clone(&shared),
        begun: Instant::now(),
        restarts: BTreeMap::new(),
        first: None,
        scans: BTreeMap::new(),
    };
    loop {
        if shared.state().findings.contains_key(&Part::Topics) {
            let mut round = Round::default();
            if let Err(error) = starter.round(&mut round).await {
                let what = "the mirror can't read where some partitions continue";
                round.problems.insert(0, Problem::failed("positions", what, &error));
            }
            starter.finish(round);
        }
        let longest = if shared.state().is_new { SOON * 2 } else { INTERVAL };
        pause(&shared.wake.starter, SOON, longest).await;
    }
}

impl Starter {
    async fn round(&mut self, round: &mut Round) -> Result<(), KafkaError> {
        let shared = Arc::clone(&self.shared);
        let (clients, terms) = (&shared.clients, &shared.terms);
        let candidates = self.candidates(round).await;
        let ids: Vec<TopicPartition> = candidates.iter().map(|one| one.id.clone()).collect();
        let mut own = position::read(&clients.target, &clients.settings.own_name(), &ids).await?;
        let mut new = Vec::new();
        for one in candidates {
            let Some(stored) = own
                .get(&one.id)
                .filter(|stored| stored.primary_epoch == terms.primary_epoch)
                .cloned()
            else {
                new.push(one);
                continue;
            };
            // The list of topics may come from a broker that is behind. A fetch names the topic by its id.
            if stored.topic != one.source.topic
                && let Err(error) = clients.source.fetch_one(&one.source, one.theirs.end, 1).await
            {
                round.wait(&one.id, &error.explain());
                continue;
            }
            self.start(one, stored, Origin::Stored, round);
        }
        let ids: Vec<TopicPartition> = new.iter().map(|one| one.id.clone()).collect();
        let mut inherited = match &terms.peer {
            Some(peer) => position::read(&clients.source, &own_name(peer), &ids).await?,
            None => BTreeMap::new(),
        };
        for one in new.iter().filter(|_| terms.peer.is_some()) {
            // If the peer has copied nothing since this cluster last did, the position from back then is the last one.
            let is_later = |own: &StoredPosition| {
                inherited
                    .get(&one.id)
                    .is_none_or(|theirs| theirs.primary_epoch < own.primary_epoch)
            };
            if let Some(own) = own
                .remove(&one.id)
                .filter(|own| own.topic == one.source.topic && is_later(own))
            {
                inherited.insert(one.id.clone(), own.reversed(one.copy.topic));
            }
        }
        self.scan(&new, &mut inherited).await;
        self.start_new(new, &inherited, round).await;
        Ok(())
    }

    /// Removes the partitions that have to start again, and returns the logs of all that aren't being copied.
    fn waiting(&mut self, round: &mut Round) -> Vec<(TopicPartition, Log, Option<Log>)> {
        let state = &mut *self.shared.state();
        let State {
            partitions,
            known_until,
            delegated,
            ..
        } = state;
        partitions.retain(|id, partition| {
            let Some(restart) = partition
                .restart
                .filter(|_| !partition.is_writing && !delegated.contains(&id.topic))
            else {
                return true;
            };
            let until = partition
                .progress
                .complete_until()
                .filter(|_| restart != Restart::Replaced);
            known_until.remove(id);
            known_until.extend(until.map(|until| (id.clone(), until)));
            self.restarts.insert(id.clone(), restart);
            false
        });
        let Some((listing, copies)) = state.source.as_ref().zip(state.copies.as_ref()) else {
            return Vec::new();
        };
        self.first
            .get_or_insert_with(|| listing.partitions().filter(|_| state.is_new).collect());
        let mut waiting = Vec::new();
        for id in listing.partitions().filter(|id| !state.partitions.contains_key(id)) {
            round
                .uncopied
                .insert(id.clone(), state.uncopied.get(&id).copied().unwrap_or(0));
            let has_settings = |copy: &Log| {
                state
                    .limits
                    .get(&id.topic)
                    .is_some_and(|limits| limits.copy == copy.topic)
            };
            match listing.log(&id) {
                _ if state.delegated.contains(&id.topic) => round.wait(&id, "MirrorMaker has to stop first"),
                Some(source) => waiting.push((id.clone(), source, copies.log(&id).filter(has_settings))),
                None => round.wait(&id, NO_LEADER),
            }
        }
        waiting
    }

    async fn candidates(&mut self, round: &mut Round) -> Vec<Candidate> {
        let waiting = self.waiting(round);
        let clients = &self.shared.clients;
        let sources = by_leader(waiting.iter().map(|(_, source, _)| source));
        let copies = by_leader(waiting.iter().filter_map(|(.., copy)| copy.as_ref()));
        let (mut theirs, mut ours) =
            tokio::join!(clients.source.log_ranges(&sources), clients.target.log_ranges(&copies));
        let mut candidates = Vec::new();
        for (id, source, copy) in waiting {
            let theirs = theirs.remove(&source.partition);
            if let Some(Ok(range)) = &theirs {
                round.uncopied.insert(id.clone(), range.end - range.start);
            }
            match (theirs, copy.zip(ours.remove(&id))) {
                (Some(Ok(theirs)), Some((copy, Ok(ours)))) => candidates.push(Candidate {
                    id,
                    source,
                    copy,
                    theirs,
                    ours,
                }),
                (Some(Err(error)), _) => round.wait(
                    &id,
                    &format!("its offsets on the other cluster can't be read: {}", error.explain()),
                ),
                (_, Some((_, Err(error)))) => {
                    round.wait(&id, &format!("its offsets here can't be read: {}", error.explain()));
                }
                _ => round.wait(&id, "its copy doesn't exist yet, or has no leader"),
            }
        }
        candidates
    }

    /// Looks for records that the other cluster doesn't have. Removes positions of the peer that are for other topics.
    async fn scan(&mut self, new: &[Candidate], inherited: &mut BTreeMap<TopicPartition, StoredPosition>) {
        let mut earlier = std::mem::take(&mut self.scans);
        for one in new {
            if inherited
                .get(&one.id)
                .is_some_and(|stored| stored.topic != one.copy.topic)
            {
                inherited.remove(&one.id);
            }
            let from = inherited.get(&one.id).map(|stored| stored.next.offset);
            if from.is_some() && self.shared.terms.accepts_divergence {
                continue;
            }
            let mut scan = Scan::continued(earlier.remove(&one.id), one.copy.clone(), from.unwrap_or(0), one.ours);
            if scan.first.is_some_and(|first| first < one.ours.start) {
                // Records that were counted are deleted.
                scan = Scan::continued(None, one.copy.clone(), 0, one.ours);
            }
            self.scans.insert(one.id.clone(), scan);
        }
        // Only a former primary needs the numbers.
        let scans = self.scans.iter_mut();
        let scans = scans.filter(|(id, scan)| scan.found == 0 || inherited.contains_key(*id));
        let scans: Vec<&mut Scan> = scans.map(|(_, scan)| scan).collect();
        let clients = &self.shared.clients;
        scan::advance(&clients.target, scans, clients.settings.largest_batch()).await;
    }

    async fn start_new(
        &mut self,
        new: Vec<Candidate>,
        inherited: &BTreeMap<TopicPartition, StoredPosition>,
        round: &mut Round,
    ) {
        let shared = Arc::clone(&self.shared);
        let first = self.first.as_ref();
        let newest = new
            .iter()
            .filter(|one| first.is_some_and(|first| first.contains(&one.id)));
        let newest = by_leader(newest.map(|one| &one.source));
        let mut ends = shared.clients.source.log_offsets(Edge::Stable, &newest).await;
        let diverged = self.scans.iter().filter(|(id, _)| inherited.contains_key(*id));
        round
            .problems
            .extend(divergence::by_topic(diverged.map(|(_, scan)| scan)));
        for one in new {
            let before = inherited.get(&one.id);
            match self.scans.get(&one.id) {
                Some(scan) if scan.found > 0 && before.is_some() => round.is_diverged = true,
                Some(scan) if scan.found > 0 => round.problems.push(foreign(&one.id)),
                Some(scan) if !scan.is_done() => round.problems.extend(divergence::unfinished(scan)),
                _ => match ends.remove(&one.source.partition).transpose() {
                    Ok(end) => {
                        let map = before.map(|before| before.map.reversed()).unwrap_or_default();
                        let next = map.end().map(|end| end.from).or(end).unwrap_or(one.theirs.start);
                        // The peer's last records are followed by a marker, which is no loss if it was deleted.
                        let next = next + i64::from(map.ends_with_records() && one.theirs.start == next + 1);
                        let stored = StoredPosition {
                            next: LogPosition::at(next),
                            primary_epoch: shared.terms.primary_epoch,
                            topic: one.source.topic,
                            map,
                        };
                        self.start(one, stored, Origin::New, round);
                    }
                    Err(error) => round.wait(&one.id, &error.explain()),
                },
            }
        }
    }

    fn start(&mut self, one: Candidate, mut stored: StoredPosition, origin: Origin, round: &mut Round) {
        let (shared, original, before) = (&self.shared, &one.source.partition, stored.clone());
        let skip = shared.clients.settings.spec.skip.iter();
        let mut skip: Vec<_> = skip
            .filter(|skip| skip.topic == original.topic && skip.partition == original.partition)
            .collect();
        skip.sort_by_key(|skip| skip.from);
        let restart = self.restarts.remove(&one.id);
        let facts = Facts {
            id: &one.id,
            topic: one.source.topic,
            theirs: one.theirs,
            ours: one.ours,
            restart: restart.filter(|_| origin == Origin::Stored),
            skip,
        };
        for loss in resume(&mut stored, &facts) {
            shared.clients.losses.add(loss);
        }
        if origin == Origin::New {
            stored.continue_at(one.ours.end);
        }
        let is_same = origin == Origin::Stored && stored == before;
        let mut state = shared.state();
        if let Some(until) = state.was_complete_until.filter(|_| is_same && restart.is_none()) {
            state.known_until.entry(one.id.clone()).or_insert(until);
        }
        let (source, copy) = (
            Side::new(one.source, one.theirs.start),
            Side::new(one.copy, one.ours.start),
        );
        let mut partition = Partition::new(state.next_serial(), source, copy, stored, one.theirs.end);
        if is_same {
            partition.storage = Storage::Current;
        }
        round.uncopied.remove(&one.id);
        state.uncopied.remove(&one.id);
        state.partitions.insert(one.id, partition);
        shared.wake.writer.notify_one();
        shared.wake.reader.notify_one();
    }

    fn finish(&mut self, round: Round) {
        let mut state = self.shared.state();
        let is_stored = |id| {
            state
                .partitions
                .get(id)
                .is_some_and(|one| one.storage != Storage::Missing)
        };
        if self
            .first
            .as_ref()
            .is_some_and(|first| first.iter().all(is_stored) || self.begun.elapsed() > NEW)
        {
            (state.is_new, self.first) = (false, Some(BTreeSet::new()));
        }
        if let Some(first) = &mut self.first {
            first.retain(|id| {
                state
                    .partitions
                    .get(id)
                    .is_none_or(|one| one.storage == Storage::Missing)
            });
        }
        self.restarts.retain(|id, _| round.uncopied.contains_key(id));
        (state.uncopied, state.is_diverged) = (round.uncopied, round.is_diverged);
        let was_checked = state.is_checked(Part::Starter);
        state.report(Part::Starter, round.problems);
        if !was_checked {
            self.shared.wake.groups.notify_one();
        }
    }
}

/// Where a position comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Stored,
    /// The copy is empty, or has what the other cluster got from here.
    New,
}

pub const NO_LEADER: &str = "it has no leader on the other cluster; start the brokers with its replicas there";

fn foreign(id: &TopicPartition) -> Problem {
    let text = format!(
        "{id} isn't copied: the topic here has records that the mirror didn't write; delete the topic here, or leave it out \
         of spec.topics"
    );
    Problem::new(Severity::Missing, &id.topic, text)
}
