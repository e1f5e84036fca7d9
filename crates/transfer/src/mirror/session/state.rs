//! What the parts of a session share. Topics and partitions have the names of their copies.

use super::partition::Partition;
use crate::mirror::clients::Clients;
use crate::mirror::report::Report;
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::topic_config::Lift;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::Pattern;
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_kafka_client::{TopicId, TopicLayout, TopicPartition};
use productionkafka_runtime::mutex::lock;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

/// What a session relies on. If it changes, a new one begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    pub source_id: String,
    /// The last epoch in which this cluster accepted writes.
    pub primary_epoch: i64,
    /// The mirror that copied from this cluster in that epoch.
    pub peer: Option<String>,
    /// Copying continues after records that the peer didn't get.
    pub accepts_divergence: bool,
    /// Beginnings of the names of topics in the source that are copies of this cluster's.
    pub excluded: BTreeSet<String>,
}

/// Why the other cluster gets no more records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drain {
    /// Its mirror has said so, at this time.
    Closed(Timestamp),
    /// It has no mirror, and the settings of its topics must show it.
    RejectsWrites,
    /// It has no mirror, so only logs that stop growing show it.
    Quiet,
}

pub struct SessionContext {
    pub clients: Arc<Clients>,
    pub terms: Terms,
    /// See [`Report::era`].
    pub era: i64,
    /// See [`Report::was_drill`].
    pub was_drill: bool,
    pub wake: Wakeups,
    state: Mutex<State>,
}

/// Each ends the pause of one part.
#[derive(Default)]
pub struct Wakeups {
    pub source: Notify,
    pub target: Notify,
    pub topics: Notify,
    pub starter: Notify,
    pub reader: Notify,
    pub writer: Notify,
    pub groups: Notify,
}

/// Waits for `longest`, or until it is woken, but at least for `shortest`.
pub async fn pause(wake: &Notify, shortest: Duration, longest: Duration) {
    sleep(shortest).await;
    let _elapsed = timeout(longest.saturating_sub(shortest), wake.notified()).await;
}

impl SessionContext {
    pub fn new(clients: Arc<Clients>, terms: Terms, report: &Report) -> Self {
        let state = State {
            was_complete_until: report.complete_until,
            was_followed_until: report.followed_until(),
            followed_topics: report.followed_topics.clone(),
            is_new: report.is_new,
            last_growth: Timestamp::now(),
            ..State::default()
        };
        Self {
            clients,
            terms,
            era: report.era(),
            was_drill: report.was_drill,
            wake: Wakeups::default(),
            state: Mutex::new(state),
        }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }
}

/// The topics of the source that are copied.
pub struct SourceTopics {
    /// It has all topics that existed at this time.
    pub at: Timestamp,
    pub brokers: Vec<i32>,
    pub topics: BTreeMap<String, SourceTopic>,
    /// Topics that are named or were copied before, and that the source doesn't describe.
    pub hidden: BTreeSet<String>,
}

pub struct SourceTopic {
    /// Its name in the source.
    pub name: String,
    pub layout: TopicLayout,
}

impl SourceTopics {
    pub fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        self.topics.iter().flat_map(|(name, topic)| {
            let numbers = topic.layout.partitions.keys();
            numbers.map(|number| TopicPartition::new(name.clone(), *number))
        })
    }

    pub fn partition_count(&self) -> usize {
        self.topics.values().map(|topic| topic.layout.partitions.len()).sum()
    }

    pub fn has(&self, id: &TopicPartition) -> bool {
        let topic = self.topics.get(&id.topic);
        topic.is_some_and(|topic| topic.layout.partitions.contains_key(&id.partition))
    }

    /// The original of a partition; `None` while it has no leader.
    pub fn log(&self, id: &TopicPartition) -> Option<Log> {
        let topic = self.topics.get(&id.topic)?;
        topic.layout.log(TopicPartition::new(&topic.name, id.partition))
    }
}

/// The topics of this cluster that can be copies.
#[derive(Default)]
pub struct Copies(pub BTreeMap<String, TopicLayout>);

impl Copies {
    /// `None` while the partition doesn't exist, or has no leader.
    pub fn log(&self, id: &TopicPartition) -> Option<Log> {
        self.0.get(&id.topic)?.log(id.clone())
    }
}

/// What follows from the settings of a copy.
#[derive(Clone, Copy, Debug)]
pub struct CopyLimits {
    pub copy: TopicId,
    /// The largest batch that it accepts, in bytes.
    pub largest_batch: usize,
    pub min_in_sync: usize,
    /// It keeps records as long as the original, so it may lose those that are deleted there.
    pub follows_deletions: bool,
    /// How long the original keeps its tombstones. `None` unless it is known to be compacted.
    pub tombstone_retention: Option<SignedDuration>,
}

/// A part of the session that checks something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    Source,
    Target,
    Topics,
    Starter,
    Groups,
    Audit,
    Deletions,
    Writer,
}

#[derive(Default)]
pub struct Findings {
    /// Each with the time since which there was one about the same thing.
    pub problems: Vec<(Problem, Instant)>,
    /// A check has ended without a transient problem.
    pub is_checked: bool,
}

/// What is known of the groups.
#[derive(Clone, Copy, Debug)]
pub struct GroupProgress {
    pub groups: usize,
    /// Records that groups would read again.
    pub reread: i64,
    /// Records that groups haven't read on the other cluster.
    pub unread: i64,
    /// The last round began at this time, and has stored the best position that there is for every group.
    pub exact_at: Option<Timestamp>,
}

#[derive(Default)]
pub struct State {
    pub source: Option<Arc<SourceTopics>>,
    pub copies: Option<Arc<Copies>>,
    pub limits: BTreeMap<String, CopyLimits>,
    /// Limits of topics that have rejected a record, and when.
    pub lifts: BTreeMap<String, BTreeMap<Lift, Instant>>,
    /// Topics for which `lifts` has something new.
    pub newly_lifted: BTreeSet<String>,
    pub partitions: BTreeMap<TopicPartition, Partition>,
    /// Topics that MirrorMaker may be writing to. Their copies aren't created, and their partitions don't restart.
    pub delegated: BTreeSet<String>,
    /// Partitions that aren't being copied, with the number of their records in the source.
    pub uncopied: BTreeMap<TopicPartition, i64>,
    /// Until when partitions are complete that have no time of their own yet.
    pub known_until: BTreeMap<TopicPartition, Timestamp>,
    pub was_complete_until: Option<Timestamp>,
    was_followed_until: Timestamp,
    /// See [`Report::followed_topics`].
    followed_topics: Option<Vec<Pattern>>,
    pub findings: BTreeMap<Part, Findings>,
    pub followed: Option<GroupProgress>,
    /// When the last complete check of the settings began.
    pub settings_at: Option<Timestamp>,
    /// Since when each such check has found that all topics of the source reject writes.
    pub rejects_writes_since: Option<Timestamp>,
    /// When a log of the source has last grown.
    pub last_growth: Timestamp,
    /// A takeover waits for this, since this time.
    pub drain: Option<(Drain, Timestamp)>,
    /// `spec.startAt` still has to be applied.
    pub is_new: bool,
    pub is_diverged: bool,
    pub is_stopping: bool,
    serial: u64,
}

impl State {
    /// A number that no earlier call has returned.
    pub const fn next_serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial
    }

    /// Whether offsets that were read when the partition had this serial number still mean the same records.
    pub fn is_current(&self, id: &TopicPartition, serial: u64) -> bool {
        let partition = self.partitions.get(id);
        partition.is_some_and(|partition| partition.serial == serial && partition.restart.is_none())
    }

    /// Whether the last listing of the source has this partition.
    pub fn is_listed(&self, id: &TopicPartition) -> bool {
        self.source.as_ref().is_some_and(|listing| listing.has(id))
    }

    /// The copies lack no tombstone that was written before this time.
    pub fn followed_until(&self) -> Timestamp {
        let listed = || self.partitions.iter().filter(|(id, _)| self.is_listed(id));
        let has_all = self
            .source
            .as_ref()
            .is_some_and(|listing| listing.hidden.is_empty() && listed().count() == listing.partition_count());

        let of_others = (!has_all).then_some(self.was_followed_until);
        let times = listed().map(|(_, partition)| partition.followed_until());
        times.chain(of_others).min().unwrap_or(self.was_followed_until)
    }

    /// The same for a copy with records that starts now.
    pub fn followed_before_start(&self, id: &TopicPartition) -> Timestamp {
        let is_added = |followed: &Vec<Pattern>| !followed.iter().any(|pattern| pattern.matches(&id.topic));
        match self.known_until.get(id) {
            Some(until) => *until,
            None if self.followed_topics.as_ref().is_some_and(is_added) => Timestamp::UNIX_EPOCH,
            None => self.was_followed_until,
        }
    }

    /// Whether the settings of this copy were read, and not only those of an earlier topic with its name.
    pub fn has_limits(&self, name: &str, copy: TopicId) -> bool {
        self.limits.get(name).is_some_and(|limits| limits.copy == copy)
    }

    /// Replaces the problems that a part has found.
    pub fn report(&mut self, part: Part, problems: Vec<Problem>) {
        let findings = self.findings.entry(part).or_default();
        findings.is_checked |= problems.iter().all(|problem| problem.severity != Severity::Transient);

        let earlier: BTreeMap<_, Instant> = std::mem::take(&mut findings.problems)
            .into_iter()
            .map(|(problem, since)| (problem.about, since))
            .collect();
        for problem in problems {
            let since = earlier.get(&problem.about).copied().unwrap_or_else(Instant::now);
            findings.problems.push((problem, since));
        }
    }

    pub fn is_checked(&self, part: Part) -> bool {
        self.findings.get(&part).is_some_and(|findings| findings.is_checked)
    }

    /// Returns whether a takeover has begun to wait.
    pub fn set_drain(&mut self, drain: Option<Drain>) -> bool {
        if drain == self.drain.map(|(drain, _)| drain) {
            return false;
        }

        self.drain = drain.map(|drain| (drain, Timestamp::now()));
        drain.is_some()
    }

    /// Asks for a limit of a copy to be lifted.
    pub fn lift(&mut self, topic: &str, lift: Lift) {
        let lifts = self.lifts.entry(topic.to_owned()).or_default();
        if lifts.insert(lift, Instant::now()).is_none() {
            self.newly_lifted.insert(topic.to_owned());
        }
    }
}
