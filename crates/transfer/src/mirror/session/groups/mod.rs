//! Lets consumer groups follow: translates their positions, and stores them in the cluster of the copies.
//! `translation` decides which offset a group gets, and `shadow` whether it may be moved.

mod commits;
mod shadow;
mod share_groups;

use super::discovery::{PROBE, names_to_check};
use super::epochs::{self, Ends, Epoch};
use super::partition::Partition;
use super::search::{SearchPartition, Searcher};
use super::state::{Drain, GroupProgress, Part, SessionContext, pause};
use super::translation::{self, PartitionOffsets, SearchResult, Translation};
use crate::mirror::report::problems::{Problem, Severity};
use futures::future::join_all;
use jiff::Timestamp;
use productionkafka_kafka_client::groups::coordinators::ListedGroup;
use productionkafka_kafka_client::{CommittedOffset, Positions, TopicPartition};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Time between two rounds: usually, while a takeover or the first check waits for them, and at least.
const ROUND_INTERVAL: Duration = Duration::from_secs(3);
const AWAITED_ROUND_INTERVAL: Duration = Duration::from_millis(500);
const MIN_ROUND_INTERVAL: Duration = Duration::from_millis(100);
/// Limits of searches, unless a takeover waits. The interval is for the same group and partition.
const MAX_SEARCHES_PER_ROUND: usize = 16;
const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);
const SEARCH_INTERVAL: Duration = Duration::from_secs(30);
/// Searches that run at the same time, also during a takeover.
const MAX_CONCURRENT_SEARCHES: usize = 8;

/// Kafka lists no group that the mirror may not describe, and doesn't say so.
const MAY_NOT_LIST: &str = "consumer groups may be missing: allow the mirror Describe for all groups of the source \
                            cluster, as `mirror permissions` prints it, or set spec.groups";

struct Groups {
    shared: Arc<SessionContext>,
    searcher: Searcher,
    /// The last positions that were read, by the names of the copies. They still follow while the source is gone.
    source_positions: BTreeMap<String, Positions>,
    last_searches: BTreeMap<GroupPartition, LastSearch>,
    epoch_ends: Ends,
    renewed_at: Option<Instant>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct GroupPartition {
    group: String,
    id: TopicPartition,
}

/// The last search for a group in a partition.
#[derive(Clone, Copy)]
struct LastSearch {
    serial: u64,
    at: Instant,
    /// Of the last search that didn't fail.
    result: Option<SearchResult>,
}

/// One position of one group.
struct Entry {
    key: GroupPartition,
    serial: u64,
    translation: Translation,
    /// What the group has committed with the offset.
    metadata: String,
}

#[derive(Default)]
struct Round {
    is_draining: bool,
    entries: Vec<Entry>,
    /// Some positions can't be translated yet, for example because their records aren't copied.
    has_untranslated: bool,
    problems: Vec<Problem>,
    /// The selected share groups of the source, by the broker that coordinates them.
    share_groups: BTreeMap<i32, Vec<ListedGroup>>,
}

impl Round {
    fn is_blocked(&self) -> bool {
        self.problems.iter().any(Problem::blocks_switch)
    }

    fn progress(&self, groups: usize, begun: Timestamp) -> GroupProgress {
        let needs_search = self.entries.iter().any(|entry| entry.translation.needs_search);
        let is_exact = !self.has_untranslated && !needs_search && !self.is_blocked();

        GroupProgress {
            groups,
            reread: self.entries.iter().map(|entry| entry.translation.reread).sum(),
            unread: self.entries.iter().map(|entry| entry.translation.unread).sum(),
            exact_at: is_exact.then_some(begun),
        }
    }
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut groups = Groups {
        shared: Arc::clone(&shared),
        searcher: Searcher::new(&shared.clients),
        source_positions: BTreeMap::new(),
        last_searches: BTreeMap::new(),
        epoch_ends: Ends::new(),
        renewed_at: None,
    };

    loop {
        if shared.state().findings.contains_key(&Part::Starter) {
            groups.run_round().await;
        }

        let is_awaited = {
            let state = shared.state();
            state.drain.is_some() || !state.is_checked(Part::Groups)
        };
        let interval = if is_awaited {
            AWAITED_ROUND_INTERVAL
        } else {
            ROUND_INTERVAL
        };
        pause(&shared.wake.groups, MIN_ROUND_INTERVAL, interval).await;
    }
}

impl Groups {
    async fn run_round(&mut self) {
        let begun = Timestamp::now();
        let mut round = Round::default();
        let has_started = {
            let state = self.shared.state();
            round.is_draining = state.drain.is_some();
            state.is_checked(Part::Starter)
        };

        self.read_source_positions(&mut round).await;
        let has_read_all = !round.is_blocked();
        let has_read_some = round.problems.len() < self.source_positions.len();

        self.find_epoch_ends().await;
        self.translate_positions(&mut round);

        // Searches read the source, so they would only delay the commits if it is gone. During a takeover, their
        // number and time have no limit.
        if has_read_all || (has_read_some && !round.is_draining) {
            self.run_due_searches(&mut round).await;
        }

        let independent = self.commit_positions(&mut round).await;
        round.entries.retain(|entry| !independent.contains(&entry.key.group));
        round.problems.extend(self.misplaced_stars());
        let share_groups = std::mem::take(&mut round.share_groups);
        round
            .problems
            .extend(share_groups::left_behind(&self.shared.clients, share_groups).await);
        let copied = self.source_positions.len().saturating_sub(independent.len());

        let mut state = self.shared.state();
        if has_read_all || !self.source_positions.is_empty() {
            state.followed = Some(round.progress(copied, begun));
        }

        // A report without problems counts as a check, which proves nothing before the partitions have started.
        if has_started || !round.problems.is_empty() || state.is_checked(Part::Groups) {
            state.report(Part::Groups, round.problems);
        }
    }

    fn misplaced_stars(&self) -> impl Iterator<Item = Problem> {
        let patterns = self.shared.clients.settings.spec.groups.iter().flatten();
        patterns.filter_map(|pattern| {
            let text = format!("spec.groups: {}", pattern.misplaced_star()?);
            Some(Problem::new(
                Severity::Missing,
                format!("groups {}", pattern.name),
                text,
            ))
        })
    }

    /// The groups to read. Kafka leaves those without an ACL or a coordinator out of a list, so all that should exist
    /// are named.
    async fn group_names(&self, round: &mut Round) -> Vec<String> {
        let settings = &self.shared.clients.settings;
        let mut names = names_to_check(&settings.spec.group_patterns());
        let has_prefixes = names.iter().any(|name| name.ends_with(PROBE));
        if names.is_empty() {
            return Vec::new();
        }
        names.extend(self.source_positions.keys().cloned());

        // Each broker lists only the groups that it coordinates.
        let listing = self.shared.state().source.clone();
        let brokers = listing.map_or_default(|listing| listing.brokers.clone());
        let mut requests = Vec::new();
        for broker in &brokers {
            requests.push(self.shared.clients.source.list_groups(*broker));
        }
        let answers = join_all(requests).await;

        for (broker, answer) in brokers.iter().zip(answers) {
            let groups = match answer {
                Ok(groups) => groups,
                Err(error) => {
                    let what = format!("the groups of broker {broker} of the source cluster aren't copied");
                    let about = format!("groups of broker {broker}");
                    round.problems.push(Problem::failed(about, &what, &error));
                    continue;
                }
            };

            for group in groups.into_iter().filter(|group| settings.has_group(&group.name)) {
                if has_prefixes && group.has_members && matches!(self.shared.state().drain, Some((Drain::Quiet, _))) {
                    round.problems.push(still_running(&group.name));
                }

                if group.is_share {
                    names.remove(&group.name);
                    round.share_groups.entry(*broker).or_default().push(group);
                } else {
                    names.insert(group.name);
                }
            }
        }
        names.into_iter().collect()
    }

    async fn read_source_positions(&mut self, round: &mut Round) {
        let names = self.group_names(round).await;
        let clients = &self.shared.clients;

        // A takeover needs the final offsets, so it waits for transactions that are about to change them.
        let require_stable = round.is_draining;
        for (group, answer) in clients.source.positions_of(&names, require_stable).await {
            let positions = match answer {
                Ok(positions) => positions,
                Err(error) => {
                    let what = match group.strip_suffix(PROBE) {
                        Some(_) if clients.settings.spec.groups.is_none() => MAY_NOT_LIST.to_owned(),
                        Some(start) => format!(
                            "groups that match {start}* may be missing: the mirror needs Describe for all of them"
                        ),
                        None => format!("group {group} isn't copied: its offsets can't be read on the source cluster"),
                    };
                    let about = format!("group {group}");
                    round.problems.push(Problem::failed(about, &what, &error));
                    continue;
                }
            };

            let mut mirrored = Positions::new();
            for (id, position) in positions {
                if let Some(topic) = clients.settings.copy_of(&id.topic) {
                    mirrored.insert(TopicPartition::new(topic, id.partition), position);
                }
            }

            if mirrored.is_empty() || !clients.settings.has_group(&group) {
                self.source_positions.remove(&group);
            } else {
                self.source_positions.insert(group, mirrored);
            }
        }
    }

    /// Keeps the ends of the epochs that groups still have, and asks the source for those that are unknown.
    async fn find_epoch_ends(&mut self) {
        let earlier = std::mem::take(&mut self.epoch_ends);
        {
            let state = self.shared.state();
            for (id, position) in self.source_positions.values().flatten() {
                if let Some(partition) = state.partitions.get(id)
                    && let Some(epoch) = superseded_epoch(id, partition, position)
                {
                    let end = earlier.get(&epoch).copied().flatten();
                    self.epoch_ends.insert(epoch, end);
                }
            }
        }

        let lookup = epochs::find_ends(&self.shared, &self.shared.clients.source, &mut self.epoch_ends);
        let _late = timeout(SEARCH_TIMEOUT, lookup).await;
    }

    /// Where the epoch of a position ends in the source. `None` while that isn't known.
    fn epoch_end(&self, id: &TopicPartition, partition: &Partition, position: &CommittedOffset) -> Option<i64> {
        match superseded_epoch(id, partition, position) {
            Some(epoch) => self.epoch_ends.get(&epoch).copied().flatten(),
            None => Some(i64::MAX),
        }
    }

    fn translate_positions(&mut self, round: &mut Round) {
        let state = self.shared.state();
        let mut earlier = std::mem::take(&mut self.last_searches);

        for (group, positions) in &self.source_positions {
            for (id, position) in positions {
                let Some(partition) = state.partitions.get(id).filter(|partition| partition.restart.is_none()) else {
                    // A takeover must not wait for a partition that the source doesn't have.
                    round.has_untranslated |= state.is_listed(id);
                    continue;
                };
                let Some(epoch_end) = self.epoch_end(id, partition, position) else {
                    round.has_untranslated = true;
                    continue;
                };

                // With another serial number, the offsets of a search mean other records.
                let key = GroupPartition {
                    group: group.clone(),
                    id: id.clone(),
                };
                let last_search = earlier.remove(&key).filter(|search| search.serial == partition.serial);
                if let Some(search) = last_search {
                    self.last_searches.insert(key.clone(), search);
                }

                let offsets = PartitionOffsets {
                    map: &partition.stored.map,
                    copied_until: partition.stored.next.offset,
                    source_high_watermark: partition.progress.end(),
                    target_start_offset: partition.target.start,
                };
                let last_result = last_search.and_then(|search| search.result);
                let translation = translation::translate(&offsets, position.next.offset, epoch_end, last_result);

                round.has_untranslated |= translation.is_ahead_of_copy;
                round.entries.push(Entry {
                    key,
                    serial: partition.serial,
                    translation,
                    metadata: position.note.clone(),
                });
            }
        }
    }

    /// The entries to search now: first those that have waited longest, and of those the least exact.
    fn due_searches<'a>(&self, entries: &'a mut [Entry], is_draining: bool) -> Vec<&'a mut Entry> {
        let searched_at = |entry: &Entry| self.last_searches.get(&entry.key).map(|search| search.at);

        let mut due: Vec<&mut Entry> = entries
            .iter_mut()
            .filter(|entry| entry.translation.needs_search)
            .collect();
        due.sort_by_key(|entry| (searched_at(entry), Reverse(entry.translation.reread)));

        if !is_draining {
            due.retain(|entry| searched_at(entry).is_none_or(|at| at.elapsed() > SEARCH_INTERVAL));
            due.truncate(MAX_SEARCHES_PER_ROUND);
        }
        due
    }

    async fn run_due_searches(&mut self, round: &mut Round) {
        let is_draining = round.is_draining;
        let mut due = self.due_searches(&mut round.entries, is_draining);

        for entries in due.chunks_mut(MAX_CONCURRENT_SEARCHES) {
            let mut searches = Vec::new();
            for entry in entries.iter() {
                searches.push(self.find_target_offset(entry, is_draining));
            }
            let outcomes = join_all(searches).await;

            for (entry, outcome) in entries.iter_mut().zip(outcomes) {
                self.note_search(entry, outcome.as_ref().ok().copied());

                // Until a takeover, the status says what would be read again.
                if is_draining && let Err(why) = outcome {
                    let GroupPartition { group, id } = &entry.key;
                    let text = format!("the exact offset of group {group} in {id} can't be found: {why}");
                    let about = format!("group {group}");
                    round.problems.push(Problem::new(Severity::Transient, about, text));
                }
            }
        }
    }

    async fn find_target_offset(&self, entry: &Entry, is_draining: bool) -> Result<SearchResult, String> {
        let partition = self
            .shared
            .state()
            .partitions
            .get(&entry.key.id)
            .filter(|partition| partition.serial == entry.serial)
            .and_then(SearchPartition::of);
        let partition = partition.ok_or("the partition has no leader")?;

        let source_offset = entry.translation.source_offset;
        let search = self
            .searcher
            .find(&partition, source_offset, entry.translation.target_offset);
        let target_offset = if is_draining {
            search.await?
        } else {
            timeout(SEARCH_TIMEOUT, search)
                .await
                .map_err(|error| error.to_string())??
        };
        Ok(SearchResult {
            source_offset,
            target_offset,
        })
    }

    /// `result` is `None` if the search has failed. The one before it stays in use then.
    fn note_search(&mut self, entry: &mut Entry, result: Option<SearchResult>) {
        let earlier = self.last_searches.get(&entry.key).and_then(|search| search.result);
        let search = LastSearch {
            serial: entry.serial,
            at: Instant::now(),
            result: result.or(earlier),
        };

        if let Some(result) = search.result {
            entry.translation.improve(result);
        }
        self.last_searches.insert(entry.key.clone(), search);
    }
}

fn superseded_epoch(id: &TopicPartition, partition: &Partition, position: &CommittedOffset) -> Option<Epoch> {
    let number = translation::superseded_epoch(position.next, partition.stored.next)?;
    Some(Epoch {
        id: id.clone(),
        serial: partition.serial,
        number,
    })
}

/// An application that still reads there may also write there, too rarely for the quiet time to show it.
fn still_running(group: &str) -> Problem {
    let text = format!(
        "group {group} still has members on the source cluster: stop that application, or what it writes there \
         later is lost"
    );
    Problem::new(Severity::Difference, format!("members of group {group}"), text)
}
