//! Says whether a broker is fit to lead. That takes a success of each check, because a failure needs up to a minute to
//! count.
//!
//! The probe's own partition returns to a broker before those of applications, so it shows within seconds whether
//! followers can fetch from there. The in-sync replicas take over 30 s to show that.

use super::judgement::MAX_AGE;
use super::notices::sentence;
use super::results::{BrokerChecks, Check, Failure, ProbeResults};
use crate::model::ClientListener;
use crate::model::listeners::ports;
use crate::model::time::age::is_recent;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::LeaderVerdict;
use jiff::SignedDuration;
use productionkafka_api::{ProbeFailure, ProbeFault};

/// A new broker has no partition in the probe's topic yet, and a broker gets a new listener only with its restart. So
/// nothing waits longer for a check to begin.
const FIRST_ATTEMPT_TIMEOUT: SignedDuration = SignedDuration::from_secs(20);

/// Whether Kafka runs as a broker in this pod. A node that has just gained the role doesn't until it restarts.
pub fn is_broker(pod: &KafkaPod) -> bool {
    pod.ports.iter().any(|(_, port)| *port == ports::REPLICATION)
}

/// The process that the probe checks. A broker that hangs is no longer ready, and is what the probe should find.
pub fn probed_process(pod: &KafkaPod) -> Option<&String> {
    let is_checked = is_broker(pod) && !pod.terminating && (pod.ready || pod.unready_since.is_some());
    pod.process.as_ref().filter(|_| is_checked)
}

pub fn verdict(input: &ClusterInput, broker: i32) -> LeaderVerdict {
    let Some(results) = input.snapshot.probe.as_deref() else {
        return LeaderVerdict::Unknown;
    };
    if let Some(failure) = unrepeated_failures(input, results).find(|failure| failure.brokers == [broker]) {
        return LeaderVerdict::Fails(sentence(failure));
    }
    if !results.at.is_some_and(|at| is_recent(at, MAX_AGE, input.now)) {
        return LeaderVerdict::Unknown;
    }

    let pod = pod_of(input, broker);
    let Some(checks) = pod.and_then(|pod| checks_of(results, pod)) else {
        // A reconciliation can see a new process before the probe does.
        return if pod.is_some_and(|pod| pod.ready && probed_process(pod).is_some()) {
            LeaderVerdict::Pending
        } else {
            LeaderVerdict::Unknown
        };
    };

    let candidate = Candidate {
        input,
        results,
        broker,
        checks,
    };
    let listeners = input.cluster.listeners.iter();
    let of_listeners = listeners.map(|listener| candidate.judge_listener(listener));
    of_listeners.fold(candidate.judge_writes(), LeaderVerdict::or_worse)
}

/// Whether the broker passes, but only between writes that wait for it.
pub fn may_turn_out_slow(input: &ClusterInput, broker: i32) -> bool {
    let results = input.snapshot.probe.as_deref();
    let checks = results.and_then(|results| results.brokers.get(&broker));
    checks.is_some_and(|checks| checks.may_turn_out_slow(input.now))
}

/// Whether DNS has stopped resolving the broker's name in the pod network.
pub fn is_unresolved(input: &ClusterInput, broker: i32) -> bool {
    let Some(results) = input.snapshot.probe.as_deref() else {
        return false;
    };
    let pod = pod_of(input, broker).filter(|pod| pod.serves());
    let checks = pod.and_then(|pod| checks_of(results, pod));
    let reported = input.status().and_then(|status| status.probe.as_ref()?.dns_failure());

    let mut internal = input.cluster.listeners.iter().filter(|listener| !listener.is_exposed());
    internal.any(|listener| {
        let is_reported = reported.is_some_and(|failure| {
            failure.listener.as_ref() == Some(&listener.name) && failure.brokers.contains(&broker)
        });
        let check = checks.and_then(|checks| checks.listeners.get(&listener.name));
        let fails = |check: &Check| check.failure.as_ref().is_some_and(|last| last.fault == ProbeFault::Dns);
        is_reported || check.is_some_and(|check| check.has_ever_worked && fails(check))
    })
}

fn pod_of(input: &ClusterInput, broker: i32) -> Option<&KafkaPod> {
    input.snapshot.pods.iter().find(|pod| pod.node_id == Some(broker))
}

/// `None` until the probe has seen the pod's process.
fn checks_of<'a>(results: &'a ProbeResults, pod: &KafkaPod) -> Option<&'a BrokerChecks> {
    let checks = results.brokers.get(&pod.node_id?)?;
    (checks.process == pod.process).then_some(checks)
}

/// What the status has from the former process of the operator. It holds until this one has had time for its own checks.
fn unrepeated_failures<'a>(input: &'a ClusterInput, results: &ProbeResults) -> impl Iterator<Item = &'a ProbeFailure> {
    let is_starting = is_recent(results.started, MAX_AGE, input.now);
    let status = input.status().and_then(|status| status.probe.as_ref());
    let status = status.filter(|status| is_starting && !status.cut_off);
    status.into_iter().flat_map(|status| &status.failures)
}

/// A broker whose present process the probe has seen.
struct Candidate<'a> {
    input: &'a ClusterInput,
    results: &'a ProbeResults,
    broker: i32,
    checks: &'a BrokerChecks,
}

impl Candidate<'_> {
    fn judge_writes(&self) -> LeaderVerdict {
        let is_brokers_fault = |failure: &&Failure| match failure.fault {
            ProbeFault::NoAnswer => true,
            // Every leader waits for one follower that hangs.
            ProbeFault::NotReplicated => failure.followers.len() > 1 || self.input.cluster.replication_factor <= 2,
            // These are the probe's own, such as a missing ACL.
            _ => false,
        };

        let write = &self.checks.write;
        if let Some(failure) = write.lasting().filter(is_brokers_fault) {
            return self.fails(None, failure);
        }
        if self.results.slow_broker == Some(self.broker) {
            return LeaderVerdict::Fails(format!("writes wait for broker {}", self.broker));
        }

        let interruptions = self.results.interruptions.summary(self.input.now);
        if interruptions.is_some_and(|found| found.broker == Some(self.broker)) {
            return LeaderVerdict::Fails(format!("broker {} keeps pausing", self.broker));
        }

        let does_probe_write = self.results.brokers.values().any(|other| other.write.has_ever_worked);
        match &write.failure {
            None if write.has_worked => LeaderVerdict::Passes,
            // With one follower left, either of the two may be the cause.
            Some(failure) if matches!(failure.fault, ProbeFault::NoAnswer | ProbeFault::NotReplicated) => {
                LeaderVerdict::Pending
            }
            _ if does_probe_write && self.is_new() => LeaderVerdict::Pending,
            _ => LeaderVerdict::Unknown,
        }
    }

    fn judge_listener(&self, listener: &ClientListener) -> LeaderVerdict {
        let check = self.checks.listeners.get(&listener.name);
        let is_in_reach = !listener.is_exposed() || check.is_some_and(|check| check.has_ever_worked);
        // What fails on all brokers, such as DNS, speaks against none of them.
        let running = self.input.snapshot.pods.iter().filter(|pod| pod.serves());
        let brokers = running.filter_map(|pod| checks_of(self.results, pod));
        let mut same = brokers.filter_map(|other| other.listeners.get(&listener.name));
        if !is_in_reach || !same.any(Check::works) {
            return LeaderVerdict::Passes;
        }

        if let Some(failure) = check.and_then(Check::lasting) {
            self.fails(Some(&listener.name), failure)
        } else if check.map_or(!self.is_new(), Check::works) {
            LeaderVerdict::Passes
        } else {
            LeaderVerdict::Pending
        }
    }

    fn is_new(&self) -> bool {
        is_recent(self.checks.seen, FIRST_ATTEMPT_TIMEOUT, self.input.now)
    }

    fn fails(&self, listener: Option<&String>, failure: &Failure) -> LeaderVerdict {
        LeaderVerdict::Fails(sentence(&ProbeFailure {
            listener: listener.cloned(),
            fault: failure.fault,
            brokers: vec![self.broker],
            detail: failure.detail.clone(),
        }))
    }
}
