//! Says whether a broker is fit to lead. The probe's own partition returns to a broker before those of applications, so
//! it shows within seconds whether followers can fetch from there. The in-sync replicas take over 30 s to show that.

use super::judgement::MAX_AGE;
use super::notices::sentence;
use super::results::{Check, Failure};
use crate::model::listeners::ports;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::LeaderVerdict;
use jiff::SignedDuration;
use productionkafka_api::{ProbeFailure, ProbeFault};

/// A new broker has no partition in the probe's topic yet, so nothing waits longer for the first write.
const FIRST_WRITE_TIMEOUT: SignedDuration = SignedDuration::from_secs(20);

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
    let is_within = |at, limit| input.now.duration_since(at).abs() < limit;
    let results = input.snapshot.probe.as_deref();
    let Some(results) = results.filter(|results| results.at.is_some_and(|at| is_within(at, MAX_AGE))) else {
        return LeaderVerdict::Unknown;
    };

    let pod = input.snapshot.pods.iter().find(|pod| pod.node_id == Some(broker));
    let checks = results.brokers.get(&broker);
    let Some(checks) = checks.filter(|checks| pod.is_some_and(|pod| pod.process == checks.process)) else {
        // A reconciliation can see a new process before the probe does.
        return if pod.is_some_and(|pod| pod.ready && probed_process(pod).is_some()) {
            LeaderVerdict::Pending
        } else {
            LeaderVerdict::Unknown
        };
    };

    let describe = |listener: Option<&String>, failure: &Failure| {
        sentence(&ProbeFailure {
            listener: listener.cloned(),
            fault: failure.fault,
            brokers: vec![broker],
            detail: failure.detail.clone(),
        })
    };
    let is_brokers_fault = |failure: &&Failure| match failure.fault {
        ProbeFault::NoAnswer => true,
        // Every leader waits for one follower that hangs.
        ProbeFault::NotReplicated => failure.followers.len() > 1 || input.cluster.replication_factor <= 2,
        // These are the probe's own, such as a missing ACL.
        _ => false,
    };
    if let Some(failure) = checks.write.lasting().filter(is_brokers_fault) {
        return LeaderVerdict::Fails(describe(None, failure));
    }

    for (name, check) in &checks.listeners {
        // What fails on all brokers, such as DNS, speaks against none of them.
        let mut same = results.brokers.values().filter_map(|other| other.listeners.get(name));
        let is_internal = input
            .cluster
            .listeners
            .iter()
            .any(|own| own.name == *name && !own.is_exposed());
        let must_work = (check.has_ever_worked || is_internal) && same.any(Check::works);
        if let Some(failure) = check
            .lasting()
            .filter(|failure| must_work && failure.fault != ProbeFault::Dns)
        {
            return LeaderVerdict::Fails(describe(Some(name), failure));
        }
    }
    if results.slow_broker == Some(broker) {
        return LeaderVerdict::Fails(format!("writes wait for broker {broker}"));
    }

    let write = &checks.write;
    let does_probe_write = results.brokers.values().any(|other| other.write.has_ever_worked);
    match &write.failure {
        None if write.has_worked => LeaderVerdict::Passes,
        Some(failure) if is_brokers_fault(&failure) => LeaderVerdict::Pending,
        _ if does_probe_write && is_within(checks.seen, FIRST_WRITE_TIMEOUT) => LeaderVerdict::Pending,
        _ => LeaderVerdict::Unknown,
    }
}
