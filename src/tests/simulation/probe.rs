//! Faults that leave Kafka's processes running, and what the probe measures of them. They belong to a broker's Kubernetes
//! node, so they outlast its pod.

use super::kafka::{Kafka, KafkaState, node_id};
use super::{CLUSTER, Key, clock};
use productionkafka_api::ProbeFault;
use productionkafka_decisions::planner::cluster::probe::results::{Failure, ProbeResults, Write};
use productionkafka_decisions::render::labels::BROKER;
use serde_json::Value;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GreyFailure {
    /// No client listener of this broker answers.
    MuteListeners(i32),
    /// Followers can't fetch from this broker.
    Isolated(i32),
    /// This broker has too little CPU time.
    Starved(i32),
    DnsDown,
}

impl GreyFailure {
    pub const fn broker(self) -> Option<i32> {
        match self {
            Self::MuteListeners(broker) | Self::Isolated(broker) | Self::Starved(broker) => Some(broker),
            Self::DnsDown => None,
        }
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
    let grey_failure = kafka.state().grey_failure;
    let now = clock::now();

    for target in &targets {
        results.set_process(target.id, &target.process, now);
        let checks = results.brokers.get_mut(&target.id).unwrap();
        checks.listeners.retain(|name, _| target.listeners.contains(name));

        for name in &target.listeners {
            let check = results.listener(target.id, name, "host:9094");
            check.record(connect(target.id, grey_failure), now, now);
        }
    }
    for &id in &running {
        results.record_write(id, write(id, &running, grey_failure), now, now);
    }
    results.at = Some(now);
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
        GreyFailure::MuteListeners(mute) if mute == broker => ProbeFault::NoAnswer,
        _ => return None,
    };
    Some(failure(fault, BTreeSet::new()))
}

fn write(leader: i32, running: &BTreeSet<i32>, grey_failure: Option<GreyFailure>) -> Write {
    let followers = running - &[leader].into();
    if followers.is_empty() || grey_failure == Some(GreyFailure::Isolated(leader)) {
        return Write {
            failure: Some(failure(ProbeFault::NotReplicated, followers)),
            ..Write::default()
        };
    }

    match grey_failure {
        Some(GreyFailure::Starved(starved)) => Write {
            failure: None,
            is_leader_late: starved == leader,
            late_followers: &followers & &[starved].into(),
        },
        _ => Write::default(),
    }
}
