//! Finds out where partitions continue that aren't being copied. It only trusts what Kafka has stored.

use super::partition::{Partition, Side, Storage};
use super::state::{Part, SessionContext, State, pause};
use crate::mirror::divergence;
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::resume::{Facts, Restart, resume};
use crate::mirror::scan::{self, Scan};
use crate::mirror::settings::own_name;
use productionkafka_kafka_client::log::log_client::{Edge, Log, LogRange, by_leader};
use productionkafka_kafka_client::{ErrorCode, KafkaError, LogPosition, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two rounds: usually, while the mirror is new, and at least.
const ROUND_INTERVAL: Duration = Duration::from_secs(2);
const NEW_MIRROR_INTERVAL: Duration = Duration::from_millis(200);
const MIN_ROUND_INTERVAL: Duration = Duration::from_millis(100);
/// Partitions that a new mirror can't start within this time are copied whole.
const START_AT_NEWEST_TIMEOUT: Duration = Duration::from_mins(1);

type ByPartition = BTreeMap<TopicPartition, StoredPosition>;

struct Starter {
    shared: Arc<SessionContext>,
    begun: Instant,
    restarts: BTreeMap<TopicPartition, Restart>,
    /// The partitions that begin at their newest record: those that a new mirror with `startAt: Newest` has found
    /// first.
    start_at_newest: Option<BTreeSet<TopicPartition>>,
    /// Copies that aren't empty and have no position.
    scans: BTreeMap<TopicPartition, Scan>,
}

/// A partition that isn't being copied, and has a leader in the source.
struct WaitingPartition {
    id: TopicPartition,
    source: Log,
    /// `None` until the copy exists, has a leader, and its settings are known.
    target: Option<Log>,
}

/// A partition that has a leader on both sides.
struct Candidate {
    id: TopicPartition,
    source: Log,
    target: Log,
    source_range: LogRange,
    target_range: LogRange,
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
        self.problems.push(Problem::of_partition(Severity::Transient, id, text));
    }

    /// Without its position, a partition could repeat or skip records.
    fn leave_out(&mut self, all: &mut Vec<Candidate>, unreadable: &BTreeSet<TopicPartition>, group: &str, place: &str) {
        all.retain(|candidate| !unreadable.contains(&candidate.id));
        let problems = unreadable.iter().map(|id| position::unreadable(id, group, place));
        self.problems.extend(problems);
    }
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut starter = Starter {
        shared: Arc::clone(&shared),
        begun: Instant::now(),
        restarts: BTreeMap::new(),
        start_at_newest: None,
        scans: BTreeMap::new(),
    };

    loop {
        if shared.state().findings.contains_key(&Part::Topics) {
            let mut round = Round::default();
            if let Err(error) = starter.start_waiting_partitions(&mut round).await {
                let what = "the mirror can't read where some partitions continue";
                round.problems.insert(0, Problem::failed("positions", what, &error));
            }
            starter.finish_round(round);
        }

        let longest = if shared.state().is_new {
            NEW_MIRROR_INTERVAL
        } else {
            ROUND_INTERVAL
        };
        pause(&shared.wake.starter, MIN_ROUND_INTERVAL, longest).await;
    }
}

impl Starter {
    async fn start_waiting_partitions(&mut self, round: &mut Round) -> Result<(), KafkaError> {
        let shared = Arc::clone(&self.shared);
        let clients = &shared.clients;

        let mut candidates = self.find_candidates(round).await;
        let ids: Vec<TopicPartition> = candidates.iter().map(|candidate| candidate.id.clone()).collect();
        let group = clients.settings.own_name();
        let stored = position::read(&clients.target, &group, &ids).await?;
        round.leave_out(&mut candidates, &stored.unreadable, &group, "here");
        let own = stored.readable;

        let mut new = Vec::new();
        for candidate in candidates {
            // A position from before this cluster last accepted writes doesn't cover the records of that time.
            let stored = match own.get(&candidate.id) {
                Some(stored) if stored.primary_epoch == shared.terms.primary_epoch => stored.clone(),
                _ => {
                    new.push(candidate);
                    continue;
                }
            };

            // The list of topics may come from a broker that is behind. A fetch names the topic by its id.
            let high_watermark = candidate.source_range.end;
            if stored.topic != candidate.source.topic
                && let Err(error) = clients.source.fetch_one(&candidate.source, high_watermark, 1).await
            {
                round.wait(&candidate.id, &error.explain());
                continue;
            }

            if let Err(why) = self.check_remote_position(&candidate, &stored).await {
                round.wait(&candidate.id, &why);
                continue;
            }

            self.start_partition(candidate, stored, Origin::Stored, round);
        }

        let inherited = self.inherited_positions(&mut new, &own, round).await?;
        self.scan_for_divergence(&new, &inherited).await;
        self.start_new(new, &inherited, round).await;
        Ok(())
    }

    /// Kafka also answers `OFFSET_OUT_OF_RANGE` inside the log, if a remote segment has no metadata. That is no
    /// truncation, so the position stays until it can be read.
    async fn check_remote_position(&mut self, candidate: &Candidate, stored: &StoredPosition) -> Result<(), String> {
        let log = &candidate.source;
        let source = &self.shared.clients.source;
        let offset = stored.next.offset;
        let is_rejected = self.restarts.get(&candidate.id) == Some(&Restart::OutOfRange) && stored.topic == log.topic;
        if !is_rejected
            || !source
                .is_only_remote(log, offset)
                .await
                .map_err(|error| error.explain())?
        {
            return Ok(());
        }

        let parts = source
            .fetch(log.leader.id, vec![log.from(stored.next)], 1, Duration::ZERO)
            .await;
        match parts.map_err(|error| error.explain())?.pop() {
            Some((_, Ok(_))) => {
                self.restarts.remove(&candidate.id);
                Ok(())
            }
            // The source was restored.
            Some((_, Err(error))) if error.code == ErrorCode::UNKNOWN_LEADER_EPOCH => Ok(()),
            _ => Err(format!(
                "offset {offset} is only in the source cluster's tiered storage, and Kafka doesn't find its segment: \
                 repair that there, or leave the records out with spec.skip"
            )),
        }
    }

    /// How far the other cluster has the records of this one, as positions of a mirror in the opposite direction.
    async fn inherited_positions(
        &self,
        new: &mut Vec<Candidate>,
        own: &ByPartition,
        round: &mut Round,
    ) -> Result<ByPartition, KafkaError> {
        let Some(peer) = &self.shared.terms.peer else {
            return Ok(ByPartition::new());
        };

        let ids: Vec<TopicPartition> = new.iter().map(|candidate| candidate.id.clone()).collect();
        let group = own_name(peer);
        let mut stored = position::read(&self.shared.clients.source, &group, &ids).await?;

        // The position only matters for a copy with records, so deleting the copy is a way out.
        let is_empty = |candidate: &&Candidate| candidate.target_range.end == 0;
        for candidate in new.iter().filter(is_empty) {
            stored.unreadable.remove(&candidate.id);
        }
        round.leave_out(new, &stored.unreadable, &group, "on the source cluster");

        let mut inherited = stored.readable;
        for Candidate { id, source, target, .. } in &*new {
            // If the peer has copied nothing since this cluster last did, the position from back then is the last one.
            if let Some(own) = own.get(id)
                && own.topic == source.topic
                && inherited
                    .get(id)
                    .is_none_or(|of_peer| of_peer.primary_epoch < own.primary_epoch)
            {
                inherited.insert(id.clone(), own.reversed(target.topic));
            }

            // The peer has read an earlier topic with the same name.
            if inherited.get(id).is_some_and(|stored| stored.topic != target.topic) {
                inherited.remove(id);
            }
        }
        Ok(inherited)
    }

    /// Removes the partitions that have to start again, and returns the logs of all that aren't being copied.
    fn collect_waiting_partitions(&mut self, round: &mut Round) -> Vec<WaitingPartition> {
        let state = &mut *self.shared.state();
        self.restarts.extend(remove_restarting(state));

        let (Some(listing), Some(copies)) = (&state.source, &state.copies) else {
            return Vec::new();
        };
        if self.start_at_newest.is_none() {
            let ids = if state.is_new {
                listing.partitions().collect()
            } else {
                BTreeSet::new()
            };
            self.start_at_newest = Some(ids);
        }

        let mut waiting = Vec::new();
        for id in listing.partitions().filter(|id| !state.partitions.contains_key(id)) {
            let last_count = state.uncopied.get(&id).copied().unwrap_or(0);
            round.uncopied.insert(id.clone(), last_count);

            if state.delegated.contains(&id.topic) {
                round.wait(&id, "MirrorMaker has to stop first");
            } else if let Some(source) = listing.log(&id) {
                let target = copies.log(&id).filter(|log| state.has_limits(&id.topic, log.topic));
                waiting.push(WaitingPartition { id, source, target });
            } else {
                round.wait(&id, NO_LEADER);
            }
        }
        waiting
    }

    async fn find_candidates(&mut self, round: &mut Round) -> Vec<Candidate> {
        let waiting = self.collect_waiting_partitions(round);

        let clients = &self.shared.clients;
        let sources = by_leader(waiting.iter().map(|partition| &partition.source));
        let targets = by_leader(waiting.iter().filter_map(|partition| partition.target.as_ref()));
        let (mut source_ranges, mut target_ranges) =
            tokio::join!(clients.source.log_ranges(&sources), clients.target.log_ranges(&targets));

        let mut candidates = Vec::new();
        for WaitingPartition { id, source, target } in waiting {
            let source_range = source_ranges.remove(&source.partition);
            if let Some(Ok(range)) = &source_range {
                round.uncopied.insert(id.clone(), range.end - range.start);
            }

            match (source_range, target, target_ranges.remove(&id)) {
                (Some(Ok(source_range)), Some(target), Some(Ok(target_range))) => candidates.push(Candidate {
                    id,
                    source,
                    target,
                    source_range,
                    target_range,
                }),
                (Some(Err(error)), _, _) => {
                    let why = format!("its offsets on the source cluster can't be read: {}", error.explain());
                    round.wait(&id, &why);
                }
                (_, Some(_), Some(Err(error))) => {
                    let why = format!("its offsets here can't be read: {}", error.explain());
                    round.wait(&id, &why);
                }
                _ => round.wait(&id, "its copy doesn't exist yet, or has no leader"),
            }
        }
        candidates
    }

    /// Looks for records that the other cluster doesn't have.
    async fn scan_for_divergence(&mut self, new: &[Candidate], inherited: &ByPartition) {
        let mut earlier = std::mem::take(&mut self.scans);
        for candidate in new {
            let id = &candidate.id;
            let from = match inherited.get(id) {
                Some(_) if self.shared.terms.accepts_divergence => continue,
                Some(stored) => stored.next.offset,
                None => 0,
            };

            let range = candidate.target_range;
            let mut scan = Scan::continued(earlier.remove(id), candidate.target.clone(), from, range);
            if scan.first.is_some_and(|first| first < range.start) {
                // Records that were counted are deleted.
                scan = Scan::continued(None, candidate.target.clone(), 0, range);
            }
            self.scans.insert(id.clone(), scan);
        }

        // Only a former primary needs the number of such records. For any other copy, the first one decides.
        let mut needed = Vec::new();
        for (id, scan) in &mut self.scans {
            if scan.found == 0 || inherited.contains_key(id) {
                needed.push(scan);
            }
        }

        let clients = &self.shared.clients;
        scan::advance(&clients.target, needed, clients.settings.largest_batch()).await;
    }

    fn starts_at_newest(&self, id: &TopicPartition) -> bool {
        self.start_at_newest.as_ref().is_some_and(|ids| ids.contains(id))
    }

    async fn start_new(&mut self, new: Vec<Candidate>, inherited: &ByPartition, round: &mut Round) {
        // The high watermark could lie inside an open transaction, of which only a part would be copied.
        let leaders = {
            let at_newest = new.iter().filter(|candidate| self.starts_at_newest(&candidate.id));
            by_leader(at_newest.map(|candidate| &candidate.source))
        };
        let mut last_stable_offsets = self.shared.clients.source.log_offsets(Edge::Stable, &leaders).await;

        let diverged = self.scans.iter().filter(|(id, _)| inherited.contains_key(*id));
        round
            .problems
            .extend(divergence::by_topic(diverged.map(|(_, scan)| scan)));

        // Unless its divergence was accepted, a copy that has records of its own, or may have, doesn't start: they
        // would mix with those of the source.
        for candidate in new {
            let inherited = inherited.get(&candidate.id);
            match self.scans.get(&candidate.id) {
                Some(scan) if scan.found > 0 && inherited.is_some() => round.is_diverged = true,
                Some(scan) if scan.found > 0 => round.problems.push(foreign(&candidate.id)),
                Some(scan) if !scan.is_done() => round.problems.extend(divergence::unfinished(scan)),
                _ => match last_stable_offsets.remove(&candidate.source.partition).transpose() {
                    Ok(newest) => {
                        let stored = self.first_position(&candidate, inherited, newest);
                        self.start_partition(candidate, stored, Origin::New, round);
                    }
                    Err(error) => round.wait(&candidate.id, &error.explain()),
                },
            }
        }
    }

    /// Copying begins after what the source got from here, or else at `newest`, or else at the start of its log.
    fn first_position(
        &self,
        candidate: &Candidate,
        inherited: Option<&StoredPosition>,
        newest: Option<i64>,
    ) -> StoredPosition {
        let log_start_offset = candidate.source_range.start;
        let map = inherited.map_or_default(|stored| stored.map.reversed());
        let mut next = match map.end() {
            Some(end) => end.from,
            None => newest.unwrap_or(log_start_offset),
        };

        // The peer's last records are followed by a marker, which is no loss if it was deleted.
        if map.ends_with_records() && log_start_offset == next + 1 {
            next = log_start_offset;
        }

        StoredPosition {
            next: LogPosition::at(next),
            primary_epoch: self.shared.terms.primary_epoch,
            topic: candidate.source.topic,
            map,
            misses_tombstones: false,
        }
    }

    fn start_partition(&mut self, candidate: Candidate, mut stored: StoredPosition, origin: Origin, round: &mut Round) {
        let Candidate {
            id,
            source,
            target,
            source_range,
            target_range,
        } = candidate;
        let shared = &self.shared;
        let restart = self.restarts.remove(&id);

        let original = &source.partition;
        let entries = shared.clients.settings.spec.skip.iter();
        let mut skip: Vec<_> = entries
            .filter(|entry| entry.topic == original.topic && entry.partition == original.partition)
            .collect();
        skip.sort_by_key(|entry| entry.from);

        let before = stored.clone();
        let facts = Facts {
            id: &id,
            topic: source.topic,
            source: source_range,
            target: target_range,
            restart: if origin == Origin::Stored { restart } else { None },
            skip,
        };
        for loss in resume(&mut stored, &facts) {
            shared.clients.losses.add(loss);
        }
        if origin == Origin::New {
            stored.continue_at(target_range.end);
        }
        let is_unchanged = origin == Origin::Stored && stored == before;

        // What the last session has reported only holds for a partition that continues where it was.
        let mut state = shared.state();
        if is_unchanged
            && restart.is_none()
            && let Some(until) = state.was_complete_until
        {
            state.known_until.entry(id.clone()).or_insert(until);
        }

        let source = Side::new(source, source_range.start);
        let target = Side::new(target, target_range.start);
        let mut partition = Partition::new(state.next_serial(), source, target, stored, source_range.end);
        if is_unchanged {
            partition.storage = Storage::Current;
        }
        if target_range.end > 0 {
            partition.followed_since = state.followed_before_start(&id);
        }

        round.uncopied.remove(&id);
        state.uncopied.remove(&id);
        state.partitions.insert(id, partition);
        shared.wake.writer.notify_one();
        shared.wake.reader.notify_one();
    }

    fn finish_round(&mut self, round: Round) {
        let mut state = self.shared.state();

        // A partition begins at its newest record only once. A second time, it would leave out records.
        if let Some(ids) = &mut self.start_at_newest {
            ids.retain(|id| {
                let partition = state.partitions.get(id);
                partition.is_none_or(|partition| partition.storage == Storage::Missing)
            });
            if ids.is_empty() || self.begun.elapsed() > START_AT_NEWEST_TIMEOUT {
                ids.clear();
                state.is_new = false;
            }
        }

        self.restarts.retain(|id, _| round.uncopied.contains_key(id));
        state.uncopied = round.uncopied;
        state.is_diverged = round.is_diverged;

        let was_checked = state.is_checked(Part::Starter);
        state.report(Part::Starter, round.problems);
        if !was_checked {
            self.shared.wake.groups.notify_one();
        }
    }
}

/// Removes the partitions that have to start again, and returns why they have to.
fn remove_restarting(state: &mut State) -> BTreeMap<TopicPartition, Restart> {
    let mut restarts = BTreeMap::new();
    state.partitions.retain(|id, partition| {
        let Some(restart) = partition.restart else {
            return true;
        };

        // Its stored position may still move. Starting from the old one would copy records twice.
        if partition.is_writing || state.delegated.contains(&id.topic) {
            return true;
        }

        state.known_until.remove(id);
        if restart != Restart::Replaced
            && let Some(until) = partition.progress.complete_until()
        {
            state.known_until.insert(id.clone(), until);
        }
        restarts.insert(id.clone(), restart);
        false
    });
    restarts
}

/// Where a position comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Stored,
    /// The copy is empty, or has what the other cluster got from here.
    New,
}

pub const NO_LEADER: &str = "it has no leader on the source cluster; start the brokers with its replicas there";

fn foreign(id: &TopicPartition) -> Problem {
    let text = format!(
        "{id} isn't copied: the topic here has records that the mirror didn't write; delete the topic here, or \
         leave it out of spec.topics"
    );
    Problem::of_partition(Severity::Missing, id, text)
}
