//! Faults that leave Kafka's processes running, and what the probe measures of them. They belong to a broker's Kubernetes
//! node, so they outlast its pod.

use super::kafka::{Kafka, KafkaState, node_id};
use super::{CLUSTER, Key, clock};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::ProbeFault;
use productionkafka_decisions::planner::cluster::probe::results::{Failure, ProbeResults, Write};
use productionkafka_decisions::render::labels::BROKER;
use serde_json::Value;
use std::collections::BTreeSet;

/// A broker that pauses does so for the first seconds of each period.
const PAUSE_SECONDS: i64 = 15;
const PAUSE_PERIOD: i64 = 40;
/// The clock also jumps, and nothing is assumed about that time.
const LONGEST_TICK: i64 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GreyFailure {
    /// No client listener of this broker answers.
    MuteListeners(i32),
    /// Followers can't fetch from this broker.
    Isolated(i32),
    /// This broker has too little CPU time.
    Starved(i32),
    /// This broker stands still again and again, as in long garbage collections.
    Pausing(i32),
    DnsDown,
    /// The probe gets no connection to this broker's client listeners, which applications use.
    ListenersOutOfReach(i32),
    /// It gets none to any port of this broker.
    BrokerOutOfReach(i32),
}

impl GreyFailure {
    /// The broker that fails clients.
    pub const fn broker(self) -> Option<i32> {
        match self {
            Self::MuteListeners(broker) | Self::Isolated(broker) | Self::Starved(broker) | Self::Pausing(broker) => {
                Some(broker)
            }
            Self::DnsDown | Self::ListenersOutOfReach(_) | Self::BrokerOutOfReach(_) => None,
        }
    }

    pub const fn is_only_for_operator(self) -> bool {
        matches!(self, Self::ListenersOutOfReach(_) | Self::BrokerOutOfReach(_))
    }

    fn applies_at(self, now: Timestamp) -> bool {
        !matches!(self, Self::Pausing(_)) || now.as_second() % PAUSE_PERIOD < PAUSE_SECONDS
    }
}

impl KafkaState {
    /// Ends the former one.
    pub fn set_grey_failure(&mut self, failure: Option<GreyFailure>) {
        if let Some(GreyFailure::Starved(broker)) = std::mem::replace(&mut self.grey_failure, failure) {
            self.stale_metadata.remove(&broker);
        }
        if let Some(GreyFailure::Starved(broker)) = failure {
            self.stale_metadata.insert(broker);
        }
    }
}

/// A broker whose pod is ready.
struct Target {
    id: i32,
    process: String,
    listeners: Vec<String>,
}

/// Checks each listener of each broker once, and writes through each broker.
pub fn measure(kafka: &Kafka, results: &mut ProbeResults) {
    let targets = targets(kafka);
    let running: BTreeSet<i32> = targets.iter().map(|target| target.id).collect();
    let now = clock::now();
    let grey_failure = kafka.state().grey_failure.filter(|failure| failure.applies_at(now));

    for target in &targets {
        results.set_process(target.id, &target.process, now);
        let checks = results.brokers.get_mut(&target.id).unwrap();
        checks.listeners.retain(|name, _| target.listeners.contains(name));

        for name in &target.listeners {
            let check = results.listener(target.id, name, "host:9094");
            check.record(connect(target.id, grey_failure), now, now);
            if grey_failure == Some(GreyFailure::ListenersOutOfReach(target.id)) {
                check.record_answers(now.as_second().unsigned_abs() * 10, now);
            }
        }
    }
    for &id in &running {
        results.record_write(id, write(id, &running, grey_failure), now, now);
    }
    results.at = Some(now);

    let is_slow = matches!(grey_failure, Some(GreyFailure::Starved(_)));
    let failing = grey_failure.and_then(GreyFailure::broker);
    if failing.is_some_and(|id| running.contains(&id)) && !is_slow {
        for age in 0..LONGEST_TICK {
            results
                .interruptions
                .record_bad_second(now - SignedDuration::from_secs(age));
        }
    }
}

fn targets(kafka: &Kafka) -> Vec<Target> {
    let api = kafka.api.state();
    let cluster = api.get(&Key::new(CLUSTER.0, CLUSTER.1)).unwrap_or(&Value::Null);
    let listeners = cluster["spec"]["listeners"].as_array().map_or_default(Vec::as_slice);

    let target = |pod: &Value| {
        let ports = pod["spec"]["containers"][0]["ports"].as_array()?;
        let names = listeners.iter().map(|listener| &listener["name"]);
        let names = names.filter(|name| ports.iter().any(|port| port["name"] == **name));
        let started = &pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"];

        Some(Target {
            id: node_id(pod),
            process: format!("{} {}", pod["metadata"]["uid"].as_str()?, started.as_str()?),
            listeners: names.filter_map(Value::as_str).map(str::to_owned).collect(),
        })
    };
    let is_ready_broker = |pod: &&Value| {
        pod["metadata"]["labels"][BROKER] == "true" && pod["status"]["conditions"][0]["status"] == "True"
    };
    let pods = api.of_kind("pods").map(|(_, pod)| pod);
    pods.filter(is_ready_broker).filter_map(target).collect()
}

fn failure(fault: ProbeFault, followers: BTreeSet<i32>) -> Failure {
    Failure {
        fault,
        detail: "simulated".into(),
        followers,
    }
}

fn connect(broker: i32, grey_failure: Option<GreyFailure>) -> Option<Failure> {
    let fault = match grey_failure? {
        GreyFailure::DnsDown => ProbeFault::Dns,
        GreyFailure::MuteListeners(id) | GreyFailure::Pausing(id) if id == broker => ProbeFault::NoAnswer,
        GreyFailure::ListenersOutOfReach(id) | GreyFailure::BrokerOutOfReach(id) if id == broker => {
            ProbeFault::Connection
        }
        _ => return None,
    };
    Some(failure(fault, BTreeSet::new()))
}

fn write(leader: i32, running: &BTreeSet<i32>, grey_failure: Option<GreyFailure>) -> Write {
    let followers = running - &[leader].into();
    let mut write = Write {
        followers: followers.clone(),
        ..Write::default()
    };

    match grey_failure {
        Some(GreyFailure::Pausing(id) | GreyFailure::BrokerOutOfReach(id)) if id == leader => {
            write.failure = Some(failure(ProbeFault::NoAnswer, BTreeSet::new()));
            write.is_leader_late = true;
        }
        _ if followers.is_empty() || grey_failure == Some(GreyFailure::Isolated(leader)) => {
            write.failure = Some(failure(ProbeFault::NotReplicated, followers));
        }
        Some(GreyFailure::Starved(slow) | GreyFailure::Pausing(slow)) => {
            write.is_leader_late = slow == leader;
            write.late_followers = &followers & &[slow].into();
        }
        _ => {}
    }
    write
}
