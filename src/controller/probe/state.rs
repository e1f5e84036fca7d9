//! What the tasks of one cluster's probe share.

use super::access::Access;
use super::counters::Counters;
use super::targets::Targets;
use jiff::Timestamp;
use productionkafka_api::ProbeFault;
use productionkafka_decisions::planner::cluster::probe::results::{Failure, ProbeResults};
use productionkafka_kafka_client::PartitionState;
use productionkafka_kafka_client::probe::fault::{Fault, FaultKind};
use productionkafka_runtime::mutex::lock;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

pub struct Shared {
    state: Mutex<State>,
    /// Asks for the partitions to be read again.
    pub refresh: Notify,
    /// Whether the operator restarts pods, or gives partitions back to their leaders after that.
    pub is_restarting: watch::Sender<bool>,
    started: Instant,
    clock: fn() -> Timestamp,
}

pub struct State {
    pub access: Arc<Access>,
    pub targets: Targets,
    /// Those of the probe's topic, as they were last read.
    pub partitions: Vec<PartitionState>,
    /// The leaders whose last write has worked.
    pub working: BTreeSet<i32>,
    pub results: ProbeResults,
    pub counters: Counters,
}

/// A time by both clocks: the status shows the one, and seconds are counted by the other, which never jumps.
#[derive(Clone, Copy)]
pub struct Moment {
    pub at: Timestamp,
    pub elapsed: Duration,
}

impl Shared {
    pub fn new(access: Access, clock: fn() -> Timestamp) -> Self {
        let state = State {
            access: Arc::new(access),
            targets: Targets::default(),
            partitions: Vec::new(),
            working: BTreeSet::new(),
            results: ProbeResults::new(clock()),
            counters: Counters::default(),
        };

        Self {
            state: Mutex::new(state),
            refresh: Notify::new(),
            is_restarting: watch::Sender::new(false),
            started: Instant::now(),
            clock,
        }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    pub fn access(&self) -> Arc<Access> {
        Arc::clone(&self.state().access)
    }

    pub fn now(&self) -> Moment {
        Moment {
            at: (self.clock)(),
            elapsed: self.started.elapsed(),
        }
    }
}

pub fn failure_of(fault: &Fault) -> Failure {
    let kind = match fault.kind {
        FaultKind::Dns => ProbeFault::Dns,
        FaultKind::Connection => ProbeFault::Connection,
        FaultKind::NoAnswer => ProbeFault::NoAnswer,
        FaultKind::Certificate => ProbeFault::Certificate,
        FaultKind::Login => ProbeFault::Login,
        FaultKind::NotReplicated => ProbeFault::NotReplicated,
        FaultKind::NotLeader | FaultKind::Error => ProbeFault::Error,
    };

    Failure {
        fault: kind,
        detail: fault.detail.clone(),
        followers: BTreeSet::new(),
    }
}
