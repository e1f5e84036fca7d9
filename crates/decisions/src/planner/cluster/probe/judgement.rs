//! Turns the probe's results into `status.probe`. Only brokers that Kafka and Kubernetes take for running are judged:
//! one that is down or restarts has a cause of its own.

use super::results::{BrokerChecks, Check, ProbeResults};
use crate::model::ClientListener;
use crate::model::text::first_chars;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::SignedDuration;
use productionkafka_api::{ProbeFailure, ProbeFault, ProbeInterruptions, ProbeStatus};
use std::collections::BTreeSet;

/// Results that are older say nothing. A new process of the operator has as long to repeat the checks.
pub(super) const MAX_AGE: SignedDuration = SignedDuration::from_secs(60);
const MAX_DETAIL_CHARS: usize = 200;

/// A broker that isn't fenced, and whose process runs and has been ready. It may hang.
pub(super) struct ServingBroker<'a> {
    pub id: i32,
    pub is_ready: bool,
    /// `None` until the probe has seen this process.
    pub checks: Option<&'a BrokerChecks>,
}

impl<'a> ServingBroker<'a> {
    /// The check of a listener, or else that of writes.
    pub fn check(&self, listener: Option<&str>) -> Option<&'a Check> {
        let checks = self.checks?;
        listener.map_or(Some(&checks.write), |name| checks.listeners.get(name))
    }
}

/// By id.
pub(super) fn serving_brokers(input: &ClusterInput) -> Vec<ServingBroker<'_>> {
    // Without an active controller, nobody fences a dead broker.
    let has_controller = |kafka: &&KafkaSnapshot| {
        !kafka.leaderless && kafka.quorum.as_ref().is_none_or(|quorum| quorum.leader_id.is_some())
    };
    let kafka = input.kafka().filter(has_controller);
    let unfenced: BTreeSet<i32> = kafka.into_iter().flat_map(KafkaSnapshot::all_serving).collect();

    let is_lost = |pod: &KafkaPod| {
        input
            .snapshot
            .delays
            .get(&pod.name)
            .is_some_and(|delay| delay.lost.is_some())
    };
    let has_started = |pod: &&KafkaPod| {
        pod.running && !pod.terminating && (pod.ready || pod.unready_since.is_some()) && !is_lost(pod)
    };
    let results = input.snapshot.probe.as_deref();

    let pods = input.snapshot.pods.iter().filter(has_started);
    let mut brokers: Vec<ServingBroker<'_>> = pods
        .filter_map(|pod| {
            let id = pod.node_id.filter(|id| unfenced.contains(id))?;
            let checks = results.and_then(|results| results.brokers.get(&id));
            Some(ServingBroker {
                id,
                is_ready: pod.ready,
                checks: checks.filter(|checks| checks.process == pod.process),
            })
        })
        .collect();
    brokers.sort_by_key(|broker| broker.id);
    brokers
}

pub fn status(input: &ClusterInput) -> Option<ProbeStatus> {
    let results = input.snapshot.probe.as_deref()?;
    let brokers = serving_brokers(input);
    if brokers.is_empty() {
        return None;
    }

    let is_recent = |at| input.now.duration_since(at).abs() < MAX_AGE;
    if !is_recent(results.at.unwrap_or(results.started)) {
        return Some(ProbeStatus {
            unknown: Some("the probe has had no result for a minute; see the operator's log".to_owned()),
            ..ProbeStatus::default()
        });
    }

    let old = input.status().and_then(|status| status.probe.as_ref());
    if results.at.is_none() {
        return old.cloned();
    }

    let evidence = Evidence {
        results,
        listeners: &input.cluster.listeners,
        replication_factor: input.cluster.replication_factor,
        brokers,
        idle: &input.report.idle_brokers,
        old: old.cloned().unwrap_or_default(),
        is_starting: is_recent(results.started),
        are_several_slow: results.are_several_slow(input.now),
        interruptions: interruptions(input, results),
    };
    Some(evidence.status())
}

/// They are over once their broker is stopped.
fn interruptions(input: &ClusterInput, results: &ProbeResults) -> Option<ProbeInterruptions> {
    let summary = results.interruptions.summary(input.now)?;
    let stopped = &input.cluster.maintenance.stopped;
    summary
        .broker
        .is_none_or(|id| !stopped.contains(&id))
        .then_some(summary)
}

struct Evidence<'a> {
    results: &'a ProbeResults,
    listeners: &'a [ClientListener],
    /// The probe's topic has the cluster's.
    replication_factor: i32,
    brokers: Vec<ServingBroker<'a>>,
    /// These lead nothing, so writes that fail there are no failure of the cluster. Clients still ask them for metadata, and
    /// consumers in their rack read from them.
    idle: &'a BTreeSet<i32>,
    /// The last status.
    old: ProbeStatus,
    /// This process of the operator may not have repeated every check yet.
    is_starting: bool,
    are_several_slow: bool,
    interruptions: Option<ProbeInterruptions>,
}

impl Evidence<'_> {
    fn status(&self) -> ProbeStatus {
        let mut status = ProbeStatus {
            checks_writes: self.has_answered(None) || self.is_starting && self.old.checks_writes,
            unknown: self
                .results
                .problem
                .as_ref()
                .map(|why| first_chars(why, MAX_DETAIL_CHARS)),
            interruptions: self.interruptions,
            ..ProbeStatus::default()
        };

        self.judge_writes(&mut status);
        let do_writes_work = status.checks_writes && status.failures.is_empty() && status.unknown.is_none();
        for listener in self.listeners {
            self.judge_listener(&listener.name, &mut status);
        }
        status.cut_off = do_writes_work && self.is_cut_off(&status);

        // A write that fails has waited, too.
        let is_failing = status.failures.iter().any(|failure| failure.listener.is_none());
        let kept = self.old.slow_broker.filter(|_| self.is_starting);
        let is_serving = |id: &i32| {
            self.brokers
                .iter()
                .any(|broker| broker.id == *id && broker.checks.is_some())
        };
        let slow = self.results.slow_broker.or(kept);
        status.slow_broker =
            slow.filter(|id| is_serving(id) && !is_failing && !self.results.is_out_of_reach(*id, None));
        if status.slow_broker.take_if(|_| self.are_several_slow).is_some() {
            let why = "writes wait for several brokers in turn; check the Kubernetes nodes, disks and network that they share";
            status.unknown.get_or_insert_with(|| why.to_owned());
        }

        if !is_failing && status.slow_broker.is_none() && status.unknown.is_none() {
            status.unknown = self.unexplained_write_failure().map(str::to_owned);
        }
        status
    }

    /// A failure that is no leader's fault. The probe doesn't pass then either.
    fn unexplained_write_failure(&self) -> Option<&'static str> {
        let is_in_use = |broker: &&ServingBroker<'_>| !self.idle.contains(&broker.id);
        let in_reach = self.brokers.iter().filter(|broker| !self.is_out_of_reach(broker, None));
        let in_use = in_reach.filter(is_in_use);
        in_use.filter_map(|broker| broker.checks).find_map(|checks| {
            let failure = checks.write.lasting().filter(|_| !checks.write.has_just_worked());
            if checks.lacks_followers || failure?.fault == ProbeFault::NotReplicated {
                Some("the probe's writes fail, because too few replicas take them")
            } else {
                Some("the probe's writes fail")
            }
        })
    }

    /// Adds the leaders that hang, and then those that their followers can't reach.
    fn judge_writes(&self, status: &mut ProbeStatus) {
        let mut unreplicated = Vec::new();
        for broker in &self.brokers {
            let Some(failure) = self.failure(broker, None) else {
                continue;
            };
            match failure.fault {
                _ if self.is_out_of_reach(broker, None) => add(&mut status.out_of_reach, failure),
                ProbeFault::NoAnswer => add(&mut status.failures, failure),
                ProbeFault::NotReplicated => unreplicated.push(failure),
                // Clients use neither the operator's connection nor its ACLs.
                _ => {
                    let why = format!("the probe can't write: {}", failure.detail);
                    status.unknown.get_or_insert(why);
                }
            }
        }

        // Every leader waits for a follower that hangs. So a leader is only the cause if sound followers miss its
        // records, and more than one, unless it has no other.
        let hanging = status.failing_leaders(ProbeFault::NoAnswer);
        let ids = self.brokers.iter().map(|broker| broker.id);
        let sound: BTreeSet<i32> = ids.filter(|id| !hanging.contains(id)).collect();
        let needed = if self.replication_factor > 2 { 2 } else { 1 };
        for failure in unreplicated {
            let checks = failure.brokers.first().and_then(|id| self.results.brokers.get(id));
            let last = checks.and_then(|checks| checks.write.failure.as_ref());
            if last.is_none_or(|last| last.followers.intersection(&sound).count() >= needed) {
                add(&mut status.failures, failure);
            }
        }
    }

    fn judge_listener(&self, listener: &str, status: &mut ProbeStatus) {
        let mut is_checked = self.has_answered(Some(listener))
            || self.is_starting && self.old.checked_listeners.iter().any(|name| name == listener);
        let mut has_silent_address = false;

        for broker in &self.brokers {
            let Some(failure) = self.failure(broker, Some(listener)) else {
                let check = broker.check(Some(listener));
                has_silent_address |= check.is_some_and(|check| check.is_lasting && !check.has_ever_worked);
                continue;
            };

            is_checked = true;
            // All listeners of a broker that hangs are silent, but its name still resolves.
            let is_sound = broker.is_ready && !status.failing_leaders(ProbeFault::NoAnswer).contains(&broker.id);
            if self.is_out_of_reach(broker, Some(listener)) {
                add(&mut status.out_of_reach, failure);
            } else if is_sound || failure.fault == ProbeFault::Dns {
                add(&mut status.failures, failure);
            }
        }

        if is_checked && !has_silent_address {
            status.checked_listeners.push(listener.to_owned());
        } else {
            status.unchecked_listeners.push(listener.to_owned());
        }
    }

    /// The kubelet, too, must find the broker well.
    fn is_out_of_reach(&self, broker: &ServingBroker<'_>, listener: Option<&str>) -> bool {
        broker.is_ready && broker.checks.is_some() && self.results.is_out_of_reach(broker.id, listener)
    }

    fn has_answered(&self, listener: Option<&str>) -> bool {
        let mut checks = self.brokers.iter().filter_map(|broker| broker.check(listener));
        checks.any(|check| check.has_ever_worked)
    }

    /// An address that has never answered may be out of the operator's reach by design. Those in the pod network aren't,
    /// if the same listener of another broker answers.
    fn must_answer(&self, listener: Option<&str>) -> bool {
        let Some(name) = listener else { return true };

        let is_internal = |listener: &ClientListener| listener.name == name && !listener.is_exposed();
        self.listeners.iter().any(is_internal) && self.has_answered(listener)
    }

    /// How one check of one broker fails. A failure that the status has stays as it is until the check works, also
    /// across a restart of the operator.
    fn failure(&self, broker: &ServingBroker<'_>, listener: Option<&str>) -> Option<ProbeFailure> {
        if listener.is_none() && self.idle.contains(&broker.id) {
            return None;
        }

        let check = broker.check(listener);
        let is_same = |old: &&ProbeFailure| old.listener.as_deref() == listener && old.brokers.contains(&broker.id);
        let old = self.old.failures.iter().find(is_same);

        let counts = |check: &&Check| {
            old.is_some() || (check.has_ever_worked || self.must_answer(listener)) && !check.has_just_worked()
        };
        let lasting = check.filter(counts).and_then(Check::lasting);
        if let Some(new) = lasting.filter(|new| old.is_none_or(|old| old.fault != new.fault)) {
            return Some(ProbeFailure {
                listener: listener.map(str::to_owned),
                fault: new.fault,
                brokers: vec![broker.id],
                detail: first_chars(&new.detail, MAX_DETAIL_CHARS),
            });
        }

        let is_untried = self.is_starting && check.is_none_or(|check| !check.has_worked);
        let goes_on = is_untried || check.is_some_and(|check| check.failure.is_some());
        old.filter(|_| goes_on).map(|old| ProbeFailure {
            brokers: vec![broker.id],
            ..old.clone()
        })
    }

    /// Whether nothing answers that once has. Failures that haven't lasted yet count, because they don't all begin in
    /// the same second.
    fn is_cut_off(&self, status: &ProbeStatus) -> bool {
        let is_silence = |fault| matches!(fault, ProbeFault::Connection | ProbeFault::NoAnswer);
        let checks = self.brokers.iter().filter_map(|broker| broker.checks);
        let mut answered = checks
            .flat_map(|checks| checks.listeners.values())
            .filter(|check| check.has_ever_worked)
            .peekable();

        let is_known = answered.peek().is_some() || self.old.cut_off;
        is_known
            && !status.failures.is_empty()
            && status.failures.iter().all(|failure| is_silence(failure.fault))
            && answered.all(|check| check.failure.is_some())
    }
}

/// Brokers that fail in the same way share an entry.
fn add(all: &mut Vec<ProbeFailure>, failure: ProbeFailure) {
    let is_same = |other: &&mut ProbeFailure| other.listener == failure.listener && other.fault == failure.fault;
    match all.iter_mut().find(is_same) {
        Some(same) => same.brokers.extend(failure.brokers),
        None => all.push(failure),
    }
}
