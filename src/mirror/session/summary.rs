//! What a session has found: how far the copies are, what is wrong, and whether a takeover would lose nothing.

use super::partition::{Failure, Partition, Step};
use super::starter::NO_LEADER;
use super::state::{Drain, Part, SourceTopics, State};
use crate::api::{CopiedCounts, TopicBehind};
use crate::kafka::TopicPartition;
use crate::mirror::problems::{Problem, SOURCE, Severity};
use crate::mirror::report::LISTED;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A cluster without a mirror counts as closed if no log has grown for this time.
pub const QUIET: SignedDuration = SignedDuration::from_secs(10);
/// Consumer groups get this time to read the rest on a closed cluster.
const READ_REST: SignedDuration = SignedDuration::from_secs(10);
/// A transient problem is reported after this time.
const LASTING: Duration = Duration::from_secs(10);
/// The parts that must have checked before the absence of problems means anything.
const CHECKS: [Part; 6] = [
    Part::Source,
    Part::Target,
    Part::Topics,
    Part::Starter,
    Part::Groups,
    Part::Audit,
];

#[derive(Clone, Default)]
pub struct Summary {
    pub problems: Vec<Problem>,
    pub is_checked: bool,
    /// `None` until the partitions are known. The last figures count until then.
    pub lag: Option<Lag>,
    /// Everything is here, with the positions of groups, and the other cluster gets no more.
    pub is_drained: bool,
    /// This cluster has records that the other one didn't get before it took over.
    pub is_diverged: bool,
}

#[derive(Clone)]
pub struct Lag {
    pub complete_until: Option<Timestamp>,
    pub counted_at: Option<Timestamp>,
    pub missing: i64,
    pub reread: Option<i64>,
    pub behind: Vec<TopicBehind>,
    pub copied: CopiedCounts,
    /// `spec.startAt` was applied.
    pub has_begun: bool,
}

pub fn of(state: &State) -> Summary {
    let listing = state
        .source
        .as_deref()
        .filter(|_| state.findings.contains_key(&Part::Starter));
    let lag = listing.map(|listing| lag(state, listing));
    let is_checked = !state.is_new && CHECKS.iter().all(|part| state.is_checked(*part));
    let mut all = state.findings.values().flat_map(|findings| &findings.problems);
    let is_blocked = all.any(|(problem, _)| problem.blocks_switch());
    Summary {
        problems: problems(state),
        is_checked,
        is_drained: is_checked && !is_blocked && lag.as_ref().is_some_and(|lag| is_drained(state, lag)),
        lag,
        is_diverged: state.is_diverged,
    }
}

fn lag(state: &State, listing: &SourceTopics) -> Lag {
    let mut missing: BTreeMap<&str, i64> = BTreeMap::new();
    let (mut complete_until, mut counted_at) = (listing.hidden.is_empty().then_some(listing.at), listing.at);
    let (mut topics, mut listed) = (BTreeSet::new(), 0);
    for (id, partition) in &state.partitions {
        let own = partition.progress.complete_until();
        complete_until = complete_until.min(own.or_else(|| state.known_until.get(id).copied()));
        counted_at = counted_at.min(partition.progress.observed().unwrap_or(counted_at));
        *missing.entry(&id.topic).or_default() += partition.progress.missing();
        topics.insert(&id.topic);
        listed += usize::from(listing.has(id));
    }
    if listed < listing.topics.values().map(|topic| topic.layout.partitions.len()).sum() {
        for id in listing.partitions().filter(|id| !state.partitions.contains_key(id)) {
            complete_until = complete_until.min(state.known_until.get(&id).copied());
        }
    }
    for (id, records) in &state.uncopied {
        *missing.entry(&id.topic).or_default() += records;
    }
    let behind = missing.iter().filter(|(_, records)| **records > 0);
    let mut behind: Vec<TopicBehind> = behind
        .map(|(topic, records)| TopicBehind {
            topic: (*topic).to_owned(),
            records: *records,
        })
        .collect();
    behind.sort_by_key(|one| std::cmp::Reverse(one.records));
    behind.truncate(LISTED);
    let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    Lag {
        complete_until,
        counted_at: Some(counted_at),
        has_begun: !state.is_new,
        missing: missing.values().sum(),
        reread: state.followed.map(|followed| followed.reread),
        behind,
        copied: CopiedCounts {
            topics: number(topics.len()),
            partitions: number(state.partitions.len()),
            groups: number(state.followed.map_or(0, |followed| followed.groups)),
        },
    }
}

fn is_drained(state: &State, lag: &Lag) -> bool {
    let Some(((drain, since), followed)) = state.drain.zip(state.followed) else {
        return false;
    };
    let is_after = |time: Option<Timestamp>, other: Timestamp, by: SignedDuration| {
        time.is_some_and(|time| time.duration_since(other) > by)
    };
    let is_settled = state.partitions.values().all(|it| it.is_idle() && it.restart.is_none());
    if !is_settled || !state.uncopied.is_empty() || lag.missing > 0 || state.settings_at < Some(since) {
        return false;
    }
    match drain {
        // A log that can't be read doesn't grow either, so each one must have been read after the quiet time.
        Drain::Quiet => {
            let quiet = state.last_growth;
            is_after(lag.complete_until, quiet, QUIET)
                && is_after(followed.exact_at, quiet, QUIET)
                && followed.exact_at > Some(since)
        }
        Drain::Closed(closed) => {
            let wait = if followed.unread == 0 {
                SignedDuration::ZERO
            } else {
                READ_REST
            };
            let last = closed.max(state.last_growth);
            lag.complete_until > Some(closed)
                && is_after(followed.exact_at, closed, wait)
                && followed.exact_at > Some(last)
        }
    }
}

fn problems(state: &State) -> Vec<Problem> {
    let all = state.findings.values().flat_map(|findings| &findings.problems);
    let shown = all.filter(|(problem, since)| problem.severity != Severity::Transient || since.elapsed() >= LASTING);
    let mut problems: Vec<Problem> = shown.map(|(problem, _)| problem.clone()).collect();
    // If the other cluster is gone, the same is wrong with everything else.
    if problems.iter().any(|problem| problem.about == SOURCE) {
        problems.retain(|problem| problem.severity != Severity::Transient || problem.about == SOURCE);
        problems.extend(
            state
                .partitions
                .iter()
                .filter(|(_, it)| it.failure.as_ref().is_some_and(|failure| failure.step == Step::Write))
                .filter_map(stuck),
        );
    } else {
        let is_listed = |id: &TopicPartition| state.source.as_ref().is_some_and(|listing| listing.has(id));
        problems.extend(
            state
                .partitions
                .iter()
                .filter(|(id, _)| is_listed(id))
                .filter_map(stuck),
        );
    }
    merged(problems)
}

/// Why a partition doesn't advance, if that has lasted.
fn stuck((id, partition): (&TopicPartition, &Partition)) -> Option<Problem> {
    let failure = partition
        .failure
        .as_ref()
        .filter(|failure| failure.since.elapsed() >= LASTING / 2);
    if failure.is_none() && partition.last_read.elapsed() < LASTING {
        return None;
    }
    let why = match failure {
        None | Some(Failure { step: Step::Read, .. }) if !partition.source.has_leader => NO_LEADER.to_owned(),
        _ if !partition.copy.has_leader => "its copy has no leader".to_owned(),
        _ if !partition.is_writable => "its copy has too few in-sync replicas".to_owned(),
        Some(failure) => failure.cause.to_string(),
        None => {
            partition.ticket?;
            format!(
                "broker {} of the other cluster doesn't answer, or is very slow",
                partition.source.log.leader.id
            )
        }
    };
    Some(Problem::new(
        Severity::Missing,
        &id.topic,
        format!("{id} isn't copied: {why}"),
    ))
}

/// One problem about each thing: the most severe one, with the number of the others.
fn merged(problems: Vec<Problem>) -> Vec<Problem> {
    let mut by_subject: BTreeMap<String, (Problem, usize)> = BTreeMap::new();
    for problem in problems {
        let (first, count) = by_subject
            .entry(problem.about.clone())
            .or_insert_with(|| (problem.clone(), 0));
        *count += 1;
        if problem.severity < first.severity {
            *first = problem;
        }
    }
    let counted = |(mut problem, count): (Problem, usize)| {
        if count > 1 && problem.text.contains(&format!("{}-", problem.about)) {
            problem.text = format!("{} (one of {count} problems of this topic)", problem.text);
        }
        problem
    };
    by_subject.into_values().map(counted).collect()
}
