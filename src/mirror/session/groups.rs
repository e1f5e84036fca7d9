//! Lets consumer groups follow: translates their positions, and stores them in the cluster of the copies.

use super::discovery::{PROBE, name_to_check};
use super::epochs::{self, Ends, Epoch};
use super::partition::Partition;
use super::search::{SearchPartition, Searcher};
use super::state::{GroupProgress, Part, SessionContext, pause};
use crate::kafka::coordinators::Coordinator;
use crate::kafka::{CommittedOffset, ErrorCode, KafkaError, LogPosition, Positions, TopicPartition};
use crate::mirror::problems::{Problem, Severity};
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Time between two rounds, and while a takeover waits for them.
const INTERVAL: Duration = Duration::from_secs(3);
const SOON: Duration = Duration::from_millis(500);
/// Unless a takeover waits: searches in one round, the time for each, and between two for the same group and partition.
const SEARCHES: usize = 16;
const SEARCH: Duration = Duration::from_secs(5);
const AGAIN: Duration = Duration::from_secs(30);
/// Searches, and writes of groups, that run at the same time.
const AT_ONCE: usize = 8;

struct Groups {
    shared: Arc<SessionContext>,
    searcher: Searcher,
    /// The last positions that were read, by the names of the copies. They still follow while the source is gone.
    known: BTreeMap<String, Positions>,
    searched: BTreeMap<(String, TopicPartition), LastSearch>,
    ends: Ends,
    renewed: Option<Instant>,
}

/// The last search for a group in a partition.
#[derive(Clone, Copy)]
struct LastSearch {
    serial: u64,
    at: Instant,
    /// The position in the source, and its offset in the copy if there is one. `None` if the search has failed.
    result: Option<(i64, Option<i64>)>,
}

/// One position of one group.
struct Entry {
    key: (String, TopicPartition),
    serial: u64,
    theirs: i64,
    ours: CommittedOffset,
    reread: i64,
    /// A search may find a later offset.
    is_open: bool,
}

#[derive(Default)]
struct Round {
    is_draining: bool,
    entries: Vec<Entry>,
    unread: i64,
    /// Some positions can't be translated yet, for example because their records aren't copied.
    is_early: bool,
    problems: Vec<Problem>,
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut groups = Groups {
        shared: Arc::clone(&shared),
        searcher: Searcher::new(&shared.clients),
        known: BTreeMap::new(),
        searched: BTreeMap::new(),
        ends: Ends::new(),
        renewed: None,
    };
    loop {
        if shared.state().findings.contains_key(&Part::Starter) {
            groups.round().await;
        }
        let is_awaited = {
            let state = shared.state();
            state.drain.is_some() || !state.is_checked(Part::Groups)
        };
        pause(&shared.wake.groups, SOON / 5, if is_awaited { SOON } else { INTERVAL }).await;
    }
}

impl Groups {
    async fn round(&mut self) {
        let begun = Timestamp::now();
        let (is_draining, has_started) = {
            let state = self.shared.state();
            (state.drain.is_some(), state.is_checked(Part::Starter))
        };
        let mut round = Round {
            is_draining,
            ..Round::default()
        };
        self.read(&mut round).await;
        let has_read = !round.problems.iter().any(Problem::blocks_switch);
        self.find_ends().await;
        self.translate(&mut round);
        if has_read || !is_draining && round.problems.len() < self.known.len() {
            self.search(&mut round).await;
        }
        self.store(&mut round).await;
        let is_exact = !round.is_early && !round.entries.iter().any(|entry| entry.is_open);
        let mut state = self.shared.state();
        if has_read || !self.known.is_empty() {
            state.followed = Some(GroupProgress {
                groups: self.known.len(),
                reread: round.entries.iter().map(|entry| entry.reread).sum(),
                unread: round.unread,
                exact_at: (is_exact && !round.problems.iter().any(Problem::blocks_switch)).then_some(begun),
            });
        }
        if has_started || !round.problems.is_empty() || state.is_checked(Part::Groups) {
            state.report(Part::Groups, round.problems);
        }
    }

    /// The groups to read. Kafka leaves those without an ACL or a coordinator out of a list, so all that should exist are named.
    async fn names(&self, round: &mut Round) -> Vec<String> {
        let (settings, source) = (&self.shared.clients.settings, &self.shared.clients.source);
        let mut names: BTreeSet<String> = settings.spec.groups.iter().map(name_to_check).collect();
        if !names.iter().any(|name| name.ends_with(PROBE)) {
            return names.into_iter().collect();
        }
        names.extend(self.known.keys().cloned());
        let listing = self.shared.state().source.clone();
        let brokers = listing.map(|listing| listing.brokers.clone()).unwrap_or_default();
        let mut lists = Vec::new();
        for broker in &brokers {
            lists.push(source.list_groups(*broker));
        }
        for (broker, list) in brokers.iter().zip(join_all(lists).await) {
            let groups = list.unwrap_or_else(|error| {
                let what = format!("the groups of broker {broker} of the other cluster aren't copied");
                round
                    .problems
                    .push(Problem::failed(format!("groups of broker {broker}"), &what, &error));
                Vec::new()
            });
            for group in groups.into_iter().filter(|group| settings.has_group(&group.name)) {
                if group.is_share {
                    let text = format!(
                        "share group {} isn't copied: only consumer groups have positions; leave it out of spec.groups",
                        group.name
                    );
                    round.problems.push(Problem::new(
                        Severity::Difference,
                        format!("group {}", group.name),
                        text,
                    ));
                } else {
                    names.insert(group.name);
                }
            }
        }
        names.into_iter().collect()
    }

    async fn read(&mut self, round: &mut Round) {
        let names = self.names(round).await;
        let clients = &self.shared.clients;
        for (group, positions) in clients.source.positions_of(&names, round.is_draining).await {
            let positions = match positions {
                Ok(positions) => positions.into_iter(),
                Err(error) => {
                    let what = match group.strip_suffix(PROBE) {
                        Some(start) => format!(
                            "groups that match {start}* may be missing: the mirror needs Describe for all of them"
                        ),
                        None => format!("group {group} isn't copied: its positions can't be read on the other cluster"),
                    };
                    round
                        .problems
                        .push(Problem::failed(format!("group {group}"), &what, &error));
                    continue;
                }
            };
            let renamed = |(id, position): (TopicPartition, CommittedOffset)| {
                Some((
                    TopicPartition::new(clients.settings.copy_of(&id.topic)?, id.partition),
                    position,
                ))
            };
            let positions: Positions = positions.filter_map(renamed).collect();
            if positions.is_empty() || !clients.settings.has_group(&group) {
                self.known.remove(&group);
            } else {
                self.known.insert(group, positions);
            }
        }
    }

    async fn find_ends(&mut self) {
        let earlier = std::mem::take(&mut self.ends);
        {
            let state = self.shared.state();
            let positions = self.known.values().flatten();
            let epochs = positions.filter_map(|(id, position)| earlier_epoch(id, state.partitions.get(id)?, position));
            self.ends
                .extend(epochs.map(|epoch| (epoch.clone(), earlier.get(&epoch).copied().flatten())));
        }
        let _late = timeout(
            SEARCH,
            epochs::find_ends(&self.shared, &self.shared.clients.source, &mut self.ends),
        )
        .await;
    }

    fn translate(&mut self, round: &mut Round) {
        let (state, mut earlier) = (self.shared.state(), std::mem::take(&mut self.searched));
        for (group, positions) in &self.known {
            for (id, position) in positions {
                let Some(partition) = state.partitions.get(id).filter(|it| it.restart.is_none()) else {
                    round.is_early |= state.source.as_ref().is_some_and(|listing| listing.has(id));
                    continue;
                };
                let epoch_end =
                    earlier_epoch(id, partition, position).map(|epoch| self.ends.get(&epoch).copied().flatten());
                let Some(epoch_end) = epoch_end.unwrap_or(Some(i64::MAX)) else {
                    round.is_early = true;
                    continue;
                };
                let (theirs, end) = (position.next.offset.min(epoch_end), partition.progress.end());
                round.unread += (end - theirs).max(0);
                round.is_early |= theirs.min(end) > partition.stored.next.offset;
                let translated = partition.stored.map.translate(theirs);
                let mut entry = Entry {
                    key: (group.clone(), id.clone()),
                    serial: partition.serial,
                    theirs,
                    ours: CommittedOffset {
                        next: LogPosition::at(translated.offset),
                        note: position.note.clone(),
                    },
                    reread: translated.reread,
                    is_open: translated.reread > 0,
                };
                if let Some(searched) = earlier
                    .remove(&entry.key)
                    .filter(|searched| searched.serial == entry.serial)
                {
                    entry.improve(searched);
                    self.searched.insert(entry.key.clone(), searched);
                }
                // A consumer before the start of a log would jump to its end.
                entry.ours.next.offset = entry.ours.next.offset.max(partition.copy.start);
                round.entries.push(entry);
            }
        }
    }

    async fn search(&mut self, round: &mut Round) {
        let is_draining = round.is_draining;
        let last = |entry: &Entry| self.searched.get(&entry.key).map(|searched| searched.at);
        let is_due =
            |entry: &Entry| entry.is_open && (is_draining || last(entry).is_none_or(|at| at.elapsed() > AGAIN));
        let mut open: Vec<&mut Entry> = round.entries.iter_mut().filter(|entry| is_due(entry)).collect();
        open.sort_by_key(|entry| (last(entry), std::cmp::Reverse(entry.reread)));
        open.truncate(if is_draining { usize::MAX } else { SEARCHES });
        for entries in open.chunks_mut(AT_ONCE) {
            let mut all = Vec::new();
            for entry in entries.iter() {
                all.push(self.find(entry, is_draining));
            }
            let outcomes = join_all(all).await;
            for (entry, outcome) in entries.iter_mut().zip(outcomes) {
                let before = self.searched.get(&entry.key).and_then(|searched| searched.result);
                let searched = LastSearch {
                    serial: entry.serial,
                    at: Instant::now(),
                    result: outcome.as_ref().ok().map(|found| (entry.theirs, *found)).or(before),
                };
                entry.improve(searched);
                self.searched.insert(entry.key.clone(), searched);
                // Until a takeover, the status says what would be read again.
                if let Some(why) = outcome.err().filter(|_| is_draining) {
                    let (group, id) = &entry.key;
                    let text = format!("the exact position of group {group} in {id} can't be found: {why}");
                    round
                        .problems
                        .push(Problem::new(Severity::Transient, format!("group {group}"), text));
                }
            }
        }
    }

    async fn find(&self, entry: &Entry, is_draining: bool) -> Result<Option<i64>, String> {
        let place = self
            .shared
            .state()
            .partitions
            .get(&entry.key.1)
            .filter(|it| it.serial == entry.serial)
            .and_then(SearchPartition::of);
        let place = place.ok_or("the partition has no leader")?;
        let search = self.searcher.find(&place, entry.theirs, entry.ours.next.offset);
        if is_draining {
            return search.await;
        }
        timeout(SEARCH, search).await.map_err(|error| error.to_string())?
    }

    /// Stores the positions that this cluster has differently. Now and then it stores all, because Kafka deletes old ones.
    async fn store(&mut self, round: &mut Round) {
        let clients = Arc::clone(&self.shared.clients);
        let renews = self
            .renewed
            .is_none_or(|last| last.elapsed() >= clients.settings.renewal());
        let names: Vec<String> = self.known.keys().cloned().collect();
        let current = clients.target.positions_of(&names, false).await;
        let mut changes: BTreeMap<&str, Positions> = BTreeMap::new();
        for Entry {
            key: (group, id), ours, ..
        } in &round.entries
        {
            let stored = current
                .get(group)
                .and_then(|positions| positions.as_ref().ok()?.get(id));
            if renews || stored.is_none_or(|stored| stored.next.offset != ours.next.offset || stored.note != ours.note)
            {
                changes.entry(group).or_default().insert(id.clone(), ours.clone());
            }
        }
        let (mut changes, mut problems) = (Vec::from_iter(changes), Vec::new());
        for changes in changes.chunks_mut(AT_ONCE) {
            let mut writes = Vec::new();
            for (group, positions) in changes.iter_mut() {
                let (target, positions, mut coordinator) =
                    (&clients.target, std::mem::take(positions), Coordinator::of_group(group));
                writes.push(async move { target.set_positions(&mut coordinator, positions).await });
            }
            let outcomes = changes.iter().zip(join_all(writes).await);
            problems.extend(outcomes.filter_map(|((group, _), outcome)| Some(not_moved(group, &outcome.err()?))));
        }
        if renews && !problems.iter().any(|problem| problem.severity == Severity::Transient) {
            self.renewed = Some(Instant::now());
        }
        round.problems.extend(problems);
    }
}

impl Entry {
    /// Uses a search for this position, or for an earlier one.
    fn improve(&mut self, searched: LastSearch) {
        let Some((position, found)) = searched.result.filter(|(position, _)| *position <= self.theirs) else {
            return;
        };
        self.is_open &= position != self.theirs;
        if let Some(offset) = found {
            self.ours.next.offset = self.ours.next.offset.max(offset);
            self.reread = self.reread.min(self.theirs - position);
        }
    }
}

/// The epoch of a group's position, if the partition has had another leader since.
fn earlier_epoch(id: &TopicPartition, partition: &Partition, position: &CommittedOffset) -> Option<Epoch> {
    let number = position
        .next
        .epoch
        .filter(|epoch| Some(*epoch) < partition.stored.next.epoch)?;
    let (id, serial) = (id.clone(), partition.serial);
    Some(Epoch { id, serial, number })
}

fn not_moved(group: &str, error: &KafkaError) -> Problem {
    let about = format!("group {group}");
    if error.code() != Some(ErrorCode::UNKNOWN_MEMBER_ID) {
        return Problem::failed(
            about,
            &format!("group {group} isn't copied: Kafka doesn't store its positions here"),
            error,
        );
    }
    let text = format!(
        "Kafka doesn't move group {group} here, because it has members here: stop them, or leave it out of spec.groups"
    );
    Problem::new(Severity::Difference, about, text)
}
