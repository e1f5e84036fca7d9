//! What a session has found: how far the copies are, what is wrong, and whether a takeover would lose nothing.

use super::partition::{Failure, Partition, Step};
use super::starter::NO_LEADER;
use super::state::{Drain, Part, SourceTopics, State};
use crate::mirror::report::LISTED;
use crate::mirror::report::problems::{Problem, Severity, Subject};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{CopiedCounts, TopicBehind};
use productionkafka_kafka_client::TopicPartition;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A cluster without a mirror counts as closed if no log has grown for this time.
pub const QUIET: SignedDuration = SignedDuration::from_secs(10);
/// Consumer groups get this time to read the rest on a closed cluster.
const CONSUMER_GRACE_PERIOD: SignedDuration = SignedDuration::from_secs(10);
/// A transient problem is reported after this time.
const REPORT_TRANSIENT_AFTER: Duration = Duration::from_secs(10);
/// A partition that keeps failing is reported after this time.
const REPORT_FAILURE_AFTER: Duration = Duration::from_secs(5);
/// The parts that must have checked before the absence of problems means anything.
const REQUIRED_CHECKS: [Part; 6] = [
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
    pub followed_until: Timestamp,
    pub counted_at: Option<Timestamp>,
    pub missing: i64,
    pub reread: Option<i64>,
    pub behind: Vec<TopicBehind>,
    pub copied: CopiedCounts,
    /// `spec.startAt` was applied.
    pub has_begun: bool,
}

pub fn of(state: &State) -> Summary {
    let lag = match &state.source {
        Some(listing) if state.findings.contains_key(&Part::Starter) => Some(current_lag(state, listing)),
        _ => None,
    };

    let is_checked = !state.is_new && REQUIRED_CHECKS.iter().all(|part| state.is_checked(*part));
    let mut found = state.findings.values().flat_map(|findings| &findings.problems);
    let is_blocked = found.any(|(problem, _)| problem.blocks_switch());

    Summary {
        problems: problems_to_report(state),
        is_checked,
        is_drained: is_checked && !is_blocked && lag.as_ref().is_some_and(|lag| is_drained(state, lag)),
        lag,
        is_diverged: state.is_diverged,
    }
}

fn current_lag(state: &State, listing: &SourceTopics) -> Lag {
    let mut missing: BTreeMap<&str, i64> = BTreeMap::new();
    let mut counted_at = listing.at;
    let mut topics = BTreeSet::new();
    for (id, partition) in &state.partitions {
        if let Some(observed_at) = partition.progress.observed() {
            counted_at = counted_at.min(observed_at);
        }
        *missing.entry(&id.topic).or_default() += partition.progress.missing();
        topics.insert(&id.topic);
    }
    for (id, records) in &state.uncopied {
        *missing.entry(&id.topic).or_default() += records;
    }

    let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    Lag {
        complete_until: complete_until(state, listing),
        followed_until: state.followed_until(),
        counted_at: Some(counted_at),
        has_begun: !state.is_new,
        missing: missing.values().sum(),
        reread: state.followed.map(|followed| followed.reread),
        behind: furthest_behind(&missing),
        copied: CopiedCounts {
            topics: number(topics.len()),
            partitions: number(state.partitions.len()),
            groups: number(state.followed.map_or(0, |followed| followed.groups)),
        },
    }
}

/// The copies that may have keys which the source has deleted. Only a new copy ends that.
fn missing_tombstones(state: &State) -> impl Iterator<Item = &TopicPartition> {
    let partitions = state.partitions.iter();
    let inexact = partitions.filter(|(id, partition)| partition.stored.misses_tombstones && state.is_listed(id));
    inexact.map(|(id, _)| id)
}

/// Everything that was written before this time is copied. `None` unless that is known of every partition.
fn complete_until(state: &State, listing: &SourceTopics) -> Option<Timestamp> {
    if !listing.hidden.is_empty() || missing_tombstones(state).next().is_some() {
        return None;
    }

    // Topics that were created after the listing aren't known.
    let mut earliest = listing.at;
    let mut started_count = 0;
    for (id, partition) in &state.partitions {
        let own = partition.progress.complete_until();
        let until = own.or_else(|| state.known_until.get(id).copied())?;
        earliest = earliest.min(until);
        started_count += usize::from(listing.has(id));
    }

    if started_count < listing.partition_count() {
        for id in listing.partitions().filter(|id| !state.partitions.contains_key(id)) {
            earliest = earliest.min(*state.known_until.get(&id)?);
        }
    }
    Some(earliest)
}

/// The topics with the most records that aren't copied.
fn furthest_behind(missing: &BTreeMap<&str, i64>) -> Vec<TopicBehind> {
    let mut behind = Vec::new();
    for (&topic, &records) in missing.iter().filter(|(_, records)| **records > 0) {
        let topic = topic.to_owned();
        behind.push(TopicBehind { topic, records });
    }

    behind.sort_by_key(|topic| std::cmp::Reverse(topic.records));
    behind.truncate(LISTED);
    behind
}

/// Whether `time` is known, and more than `margin` after `other`.
fn is_after(time: Option<Timestamp>, other: Timestamp, margin: SignedDuration) -> bool {
    time.is_some_and(|time| time.duration_since(other) > margin)
}

fn is_drained(state: &State, lag: &Lag) -> bool {
    let (Some((drain, since)), Some(followed)) = (state.drain, state.followed) else {
        return false;
    };

    let is_settled = state
        .partitions
        .values()
        .all(|partition| partition.is_idle() && partition.restart.is_none());
    let misses_records = !state.uncopied.is_empty() || lag.missing > 0;
    let has_old_settings = state.settings_at < Some(since);
    if !is_settled || misses_records || has_old_settings {
        return false;
    }

    match drain {
        // A log that can't be read doesn't grow either, so each one must have been read after the quiet time.
        Drain::Quiet => {
            let quiet_since = state.last_growth;
            is_after(lag.complete_until, quiet_since, QUIET)
                && is_after(followed.exact_at, quiet_since, QUIET)
                && followed.exact_at > Some(since)
        }
        Drain::RejectsWrites => state.rejects_writes_since.is_some_and(|closed| {
            lag.complete_until > Some(closed) && followed.exact_at > Some(closed.max(state.last_growth))
        }),
        Drain::Closed(closed) => {
            let wait = if followed.unread == 0 {
                SignedDuration::ZERO
            } else {
                CONSUMER_GRACE_PERIOD
            };

            // Positions that were read before the last records arrived may not be the final ones.
            let last_change = closed.max(state.last_growth);
            lag.complete_until > Some(closed)
                && is_after(followed.exact_at, closed, wait)
                && followed.exact_at > Some(last_change)
        }
    }
}

fn problems_to_report(state: &State) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (problem, since) in state.findings.values().flat_map(|findings| &findings.problems) {
        if problem.severity != Severity::Transient || since.elapsed() >= REPORT_TRANSIENT_AFTER {
            problems.push(problem.clone());
        }
    }

    // If the other cluster is gone, the same is wrong with everything else.
    let is_source_gone = problems.iter().any(|problem| problem.about == Subject::Source);
    if is_source_gone {
        problems.retain(|problem| problem.severity != Severity::Transient || problem.about == Subject::Source);
    }

    for (id, partition) in &state.partitions {
        let is_relevant = if is_source_gone {
            partition
                .failure
                .as_ref()
                .is_some_and(|failure| failure.step == Step::Write)
        } else {
            state.is_listed(id)
        };
        if is_relevant {
            problems.extend(stuck_partition_problem(id, partition));
        }
    }

    problems.extend(missing_tombstones(state).map(inexact_copy_problem));
    merged(problems)
}

fn inexact_copy_problem(id: &TopicPartition) -> Problem {
    let text = format!(
        "{id} may have keys here that were deleted on the source cluster: delete the topic here to copy it again, \
         and raise its delete.retention.ms there if a copy takes longer than that"
    );
    Problem::of_partition(Severity::Missing, id, text)
}

/// Why a partition doesn't advance, if that has lasted.
fn stuck_partition_problem(id: &TopicPartition, partition: &Partition) -> Option<Problem> {
    let failure = partition
        .failure
        .as_ref()
        .filter(|failure| failure.since.elapsed() >= REPORT_FAILURE_AFTER);
    if failure.is_none() && partition.last_read.elapsed() < REPORT_TRANSIENT_AFTER {
        return None;
    }

    let why = match failure {
        None | Some(Failure { step: Step::Read, .. }) if !partition.source.has_leader => NO_LEADER.to_owned(),
        _ if !partition.target.has_leader => "its copy has no leader".to_owned(),
        _ if !partition.is_writable => "its copy has too few in-sync replicas".to_owned(),
        Some(failure) => failure.cause.to_string(),
        None if partition.ticket.is_some() => format!(
            "broker {} of the source cluster doesn't answer, or is very slow",
            partition.source.log.leader.id
        ),
        None => return None,
    };

    let text = format!("{id} isn't copied: {why}");
    Some(Problem::of_partition(Severity::Missing, id, text))
}

/// One problem about each thing: the most severe one, with the number of the others.
fn merged(problems: Vec<Problem>) -> Vec<Problem> {
    let mut by_subject: BTreeMap<Subject, Vec<Problem>> = BTreeMap::new();
    for problem in problems {
        by_subject.entry(problem.about.clone()).or_default().push(problem);
    }

    by_subject.into_values().filter_map(most_severe).collect()
}

fn most_severe(problems: Vec<Problem>) -> Option<Problem> {
    let count = problems.len();
    let mut problem = problems.into_iter().min_by_key(|problem| problem.severity)?;

    if count > 1 && problem.is_of_partition {
        problem.text = format!("{} (one of {count} problems of this topic)", problem.text);
    }
    Some(problem)
}
