//! What the probe has measured, and which of it has lasted. The probe only calls the methods that record.

use super::answers::{Answers, Reading};
use super::delays::{self, Delay};
use super::interruptions::Interruptions;
use crate::model::time::age::is_recent;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::ProbeFault;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

/// A write or a read that takes longer is slow.
pub const SLOW: Duration = Duration::from_millis(500);

/// Longer than a pause of a busy machine, and than Kafka takes to fence a dead broker.
const FAILURE_TIME: SignedDuration = SignedDuration::from_secs(15);
/// DNS caches and load balancers take a while to find a new pod.
const FAILURE_TIME_OF_NEW_ADDRESS: SignedDuration = SignedDuration::from_secs(60);
const FAILURES: u32 = 3;
/// One success in a row of failures doesn't end them.
const SUCCESSES: u32 = 2;

/// How long a slow write counts.
const SLOW_WINDOW: SignedDuration = SignedDuration::from_secs(40);
/// A new JVM is slow until it has compiled its code.
const WARM_UP: SignedDuration = SignedDuration::from_secs(30);
/// A broker is slow once it has had a part in slow writes in this many periods of `SLOW_PERIOD` seconds.
const SLOW_PERIODS: usize = 4;
const SLOW_PERIOD: i64 = 5;
/// It stays slow until it has had none for this long.
const RECOVERY_TIME: SignedDuration = SignedDuration::from_secs(15);

/// Brokers that are slow within this time of each other probably have a common cause.
const COMMON_CAUSE_TIME: SignedDuration = SignedDuration::from_mins(3);

/// Three writes of each other broker.
const REPLICATION_PROOF_TIME: SignedDuration = SignedDuration::from_secs(10);

#[derive(Clone, Debug, Default)]
pub struct ProbeResults {
    /// When this process of the operator began to probe the cluster.
    pub started: Timestamp,
    /// When a check last ended.
    pub at: Option<Timestamp>,
    /// Why the probe can't write, for example because its topic can't be created. Only set once that has lasted.
    pub problem: Option<String>,
    pub brokers: BTreeMap<i32, BrokerChecks>,
    /// The broker for which writes wait.
    pub slow_broker: Option<i32>,
    /// When a broker last was slow, failed writes for long, or got a new process.
    pub last_incident: Option<Timestamp>,
    pub interruptions: Interruptions,
    delays: Vec<Delay>,
    /// When a lasting failure of writes last ended. Its delays alone make no broker slow.
    recovered: Timestamp,
}

#[derive(Clone, Debug, Default)]
pub struct BrokerChecks {
    /// `KafkaPod::process` of the process that was checked last.
    pub process: Option<String>,
    /// When the probe first saw that process.
    pub(super) seen: Timestamp,
    /// By name of the listener.
    pub listeners: BTreeMap<String, Check>,
    pub write: Check,
    /// The last write has failed because the followers are fenced, which isn't this broker's fault.
    pub lacks_followers: bool,
    /// When this process last was the slow broker.
    last_slow: Option<Timestamp>,
    /// When it has last copied a record of the probe from another leader in time.
    replicated: Option<Timestamp>,
    /// When a write has last waited for it, even while it warmed up.
    last_delay: Option<Timestamp>,
}

/// The attempts of one check.
#[derive(Clone, Debug, Default)]
pub struct Check {
    /// `host:port`. Empty for writes.
    pub address: String,
    /// It has worked with the present process.
    pub has_worked: bool,
    /// It has worked with some process.
    pub has_ever_worked: bool,
    /// The last failure, until the check works again.
    pub failure: Option<Failure>,
    pub is_lasting: bool,
    failing_since: Option<Timestamp>,
    failures: u32,
    successes: u32,
    answers: Answers,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub fault: ProbeFault,
    /// The error in the words of the library or of Kafka. It has no times, durations or pod addresses, because it gets
    /// into the status.
    pub detail: String,
    /// With `NotReplicated`: the followers that don't have the record, without those that are fenced.
    pub followers: BTreeSet<i32>,
}

/// One write with `acks=all` through a leader, and the read of its record.
#[derive(Clone, Debug, Default)]
pub struct Write {
    pub failure: Option<Failure>,
    /// The in-sync followers that didn't have the record after [`SLOW`]. Empty if the write had ended by then.
    pub late_followers: BTreeSet<i32>,
    /// The followers that were in sync when the write began.
    pub followers: BTreeSet<i32>,
    /// The leader took longer than [`SLOW`] for a request that needs no follower, such as the read.
    pub is_leader_late: bool,
}

impl ProbeResults {
    pub fn new(now: Timestamp) -> Self {
        Self {
            started: now,
            ..Self::default()
        }
    }

    /// Names the process that the next results are about. Nothing is held against a new one.
    pub fn set_process(&mut self, broker: i32, process: &str, now: Timestamp) {
        let checks = self.brokers.entry(broker).or_default();
        let previous = checks.process.replace(process.to_owned());
        if previous.as_deref() == Some(process) {
            return;
        }
        checks.seen = now;
        checks.last_slow = None;
        checks.lacks_followers = false;
        if previous.is_none() {
            return;
        }

        for check in checks.listeners.values_mut().chain([&mut checks.write]) {
            *check = Check {
                address: std::mem::take(&mut check.address),
                has_ever_worked: check.has_ever_worked,
                ..Check::default()
            };
        }

        self.delays.retain(|delay| !delay.involves(broker));
        self.slow_broker.take_if(|slow| *slow == broker);
        self.interruptions.forget(now);
        self.last_incident = Some(now);
    }

    /// The check of a listener of a broker. It starts over if its address has changed.
    pub fn listener(&mut self, broker: i32, listener: &str, address: &str) -> &mut Check {
        let listeners = &mut self.brokers.entry(broker).or_default().listeners;
        let check = listeners.entry(listener.to_owned()).or_default();
        if check.address != address {
            *check = Check {
                address: address.to_owned(),
                ..Check::default()
            };
        }
        check
    }

    /// `began`: when the attempt began.
    pub fn record_write(&mut self, leader: i32, write: Write, began: Timestamp, now: Timestamp) {
        if !self.is_out_of_reach(leader, None) {
            self.record_delays(leader, &write, began);
        }
        self.record_replication(&write, began);

        // Brokers that are down are named as such, and not the leader that misses them.
        let misses_fenced =
            |failure: &Failure| failure.fault == ProbeFault::NotReplicated && failure.followers.is_empty();
        let checks = self.brokers.entry(leader).or_default();
        checks.lacks_followers = write.failure.as_ref().is_some_and(misses_fenced);
        let check = &mut checks.write;
        let was_lasting = check.is_lasting;
        if checks.lacks_followers {
            check.forget_failure();
        } else {
            check.record(write.failure, began, now);
        }
        if was_lasting && !check.is_lasting {
            self.recovered = began;
        }

        self.delays
            .retain(|delay| now.duration_since(delay.at).abs() < SLOW_WINDOW);
        let is_new = |delay: &&Delay| delay.at >= self.recovered && now.duration_since(delay.at) < RECOVERY_TIME;
        let still_delays = |broker: &i32| self.delays.iter().filter(is_new).any(|delay| delay.involves(*broker));
        self.slow_broker = self.lastingly_slow_broker().or(self.slow_broker).filter(still_delays);

        if let Some(checks) = self.slow_broker.and_then(|slow| self.brokers.get_mut(&slow)) {
            checks.last_slow = Some(now);
        }
        if was_lasting || self.slow_broker.is_some() {
            self.last_incident = Some(now);
        }
    }

    fn record_delays(&mut self, leader: i32, write: &Write, at: Timestamp) {
        // A leader that is late makes all its followers look late.
        let followers = if write.is_leader_late {
            vec![None]
        } else {
            write.late_followers.iter().copied().map(Some).collect()
        };
        let delays = followers.into_iter().map(|follower| Delay { at, leader, follower });
        for broker in delays.clone().flat_map(Delay::ends) {
            if let Some(checks) = self.brokers.get_mut(&broker) {
                checks.last_delay = Some(at);
            }
        }

        let is_warm = |broker: i32| {
            let checks = self.brokers.get(&broker);
            checks.is_some_and(|checks| at.duration_since(checks.seen) >= WARM_UP)
        };
        for delay in delays.filter(|delay| delay.ends().all(is_warm)) {
            self.delays.push(delay);
            self.interruptions.record_delay(delay);
        }
    }

    fn record_replication(&mut self, write: &Write, at: Timestamp) {
        if write.failure.is_some() {
            return;
        }
        for follower in write.followers.difference(&write.late_followers) {
            if let Some(checks) = self.brokers.get_mut(follower) {
                checks.replicated = Some(at);
            }
        }
    }

    /// The broker leads no partition of the probe now, so its last writes say nothing.
    pub fn skip_write(&mut self, broker: i32) {
        if let Some(checks) = self.brokers.get_mut(&broker) {
            checks.write.forget_failure();
            checks.lacks_followers = false;
        }
    }

    /// Whether a broker is slow, and another one has just been. An overloaded machine delays its brokers in turn.
    pub fn are_several_slow(&self, now: Timestamp) -> bool {
        let last_slow = self.brokers.values().filter_map(|checks| checks.last_slow);
        let recent = last_slow.filter(|at| is_recent(*at, COMMON_CAUSE_TIME, now));
        self.slow_broker.is_some() && recent.count() > 1
    }

    /// The one broker that nearly all slow writes have in common, if they go on.
    fn lastingly_slow_broker(&self) -> Option<i32> {
        let broker = delays::common_broker(&self.delays)?;
        let own = self.delays.iter().filter(|delay| delay.involves(broker));
        let periods: BTreeSet<i64> = own.map(|delay| delay.at.as_second() / SLOW_PERIOD).collect();
        (periods.len() >= SLOW_PERIODS).then_some(broker)
    }

    /// Whether this check of a listener, or else that of writes, fails only for the operator.
    pub fn is_out_of_reach(&self, broker: i32, listener: Option<&str>) -> bool {
        let (Some(checks), Some(now)) = (self.brokers.get(&broker), self.at) else {
            return false;
        };
        let check = listener.and_then(|name| checks.listeners.get(name));
        checks.is_out_of_reach(now) || check.is_some_and(|check| check.is_out_of_reach(now))
    }

    /// A value that changes when the status may. The probe then asks for a reconciliation.
    pub fn digest(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.problem.hash(&mut hasher);
        self.slow_broker.hash(&mut hasher);
        let now = self.at.unwrap_or(self.started);
        self.interruptions.summary(now).hash(&mut hasher);
        for checks in self.brokers.values() {
            (checks.lacks_followers, checks.is_out_of_reach(now)).hash(&mut hasher);
            for check in checks.listeners.values().chain([&checks.write]) {
                let lasting = check.lasting().map(|failure| (failure.fault, &failure.followers));
                (
                    check.works(),
                    check.has_just_worked(),
                    check.is_out_of_reach(now),
                    lasting,
                )
                    .hash(&mut hasher);
            }
        }
        hasher.finish()
    }
}

impl BrokerChecks {
    /// Whether writes wait for a process that is too new to be called slow. After that time, a cluster in which all writes
    /// are slow mustn't wait for it, because it may need this broker to recover.
    pub(super) fn may_turn_out_slow(&self, now: Timestamp) -> bool {
        let is_new = is_recent(self.seen, WARM_UP + SLOW_WINDOW + RECOVERY_TIME, now);
        is_new && self.last_delay.is_some_and(|at| is_recent(at, RECOVERY_TIME, now))
    }

    /// Whether the probe gets no connection to this broker, while it copies the records of other leaders. One that hangs
    /// still accepts connections.
    fn is_out_of_reach(&self, now: Timestamp) -> bool {
        let is_silent = matches!(self.write.fault(), Some(ProbeFault::Connection | ProbeFault::NoAnswer));
        let replicates = self.replicated.is_some_and(|at| {
            self.write.failing_since.is_some_and(|since| at > since) && is_recent(at, REPLICATION_PROOF_TIME, now)
        });

        // A probe that has never reached the broker doesn't know its listeners.
        let is_known = !self.listeners.is_empty() || !self.write.has_ever_worked;
        let mut listeners = self.listeners.values().filter(|check| check.has_ever_worked);
        is_silent && replicates && is_known && listeners.all(|check| check.fault() == Some(ProbeFault::Connection))
    }
}

impl Check {
    /// `failure` is `None` if the attempt has worked. `began`: when it began.
    pub fn record(&mut self, failure: Option<Failure>, began: Timestamp, now: Timestamp) {
        let Some(failure) = failure else {
            self.has_worked = true;
            self.has_ever_worked = true;
            self.successes = self.successes.saturating_add(1);
            if !self.is_lasting || self.successes >= SUCCESSES {
                self.forget_failure();
            }
            return;
        };

        // Writes go to the pod's own address.
        let is_new_address = !self.has_worked && !self.address.is_empty();
        let limit = if is_new_address {
            FAILURE_TIME_OF_NEW_ADDRESS
        } else {
            FAILURE_TIME
        };

        let since = *self.failing_since.get_or_insert(began);
        self.successes = 0;
        self.failures = self.failures.saturating_add(1);
        self.is_lasting |= self.failures >= FAILURES && now.duration_since(since) >= limit;
        self.failure = Some(failure);
    }

    /// `answers`: how many the broker has sent at this listener. Call this after the attempt that has failed.
    pub fn record_answers(&mut self, answers: u64, now: Timestamp) {
        self.answers.record(Reading {
            at: now,
            answers,
            own_attempts: self.failures,
        });
    }

    /// Whether the probe gets no connection, while the broker answers others. A listener that accepts connections, and whose
    /// answers get lost, counts those answers, too.
    fn is_out_of_reach(&self, now: Timestamp) -> bool {
        self.fault() == Some(ProbeFault::Connection) && self.answers.reach_others(now)
    }

    fn fault(&self) -> Option<ProbeFault> {
        self.failure.as_ref().map(|failure| failure.fault)
    }

    fn forget_failure(&mut self) {
        self.answers = Answers::default();
        self.failure = None;
        self.failing_since = None;
        self.failures = 0;
        self.is_lasting = false;
    }

    pub fn lasting(&self) -> Option<&Failure> {
        self.failure.as_ref().filter(|_| self.is_lasting)
    }

    /// The last attempt has worked, although the failure before it had lasted.
    pub const fn has_just_worked(&self) -> bool {
        self.is_lasting && self.successes > 0
    }

    /// It has worked with the present process, and hasn't failed since.
    pub const fn works(&self) -> bool {
        self.has_worked && self.failure.is_none()
    }
}
