//! Checks behind `/healthz` and `/readyz`: heartbeats that must not stop, and gates that must be open.

use crate::mutex::lock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// All registered checks. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Health {
    checks: Arc<Mutex<Checks>>,
}

#[derive(Debug, Default)]
struct Checks {
    heartbeats: Vec<(&'static str, Heartbeat, Duration)>,
    gates: Vec<(&'static str, Gate)>,
}

/// Shows that a task makes progress. The task must call [`Heartbeat::beat`] regularly.
#[derive(Clone, Debug)]
pub struct Heartbeat(Arc<Mutex<Instant>>);

impl Heartbeat {
    pub fn beat(&self) {
        *lock(&self.0) = Instant::now();
    }

    fn age(&self) -> Duration {
        lock(&self.0).elapsed()
    }
}

/// A condition for readiness, closed at first.
#[derive(Clone, Debug, Default)]
pub struct Gate(Arc<AtomicBool>);

impl Gate {
    pub fn set(&self, open: bool) {
        self.0.store(open, Ordering::Relaxed);
    }

    fn is_open(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

impl Health {
    /// Registers a heartbeat. Liveness fails while it's older than `max_age`, and the kubelet then restarts the
    /// container.
    #[must_use]
    pub fn heartbeat(&self, name: &'static str, max_age: Duration) -> Heartbeat {
        let heartbeat = Heartbeat(Arc::new(Mutex::new(Instant::now())));
        lock(&self.checks).heartbeats.push((name, heartbeat.clone(), max_age));
        heartbeat
    }

    /// Registers a gate. Readiness fails until it's open.
    #[must_use]
    pub fn readiness_gate(&self, name: &'static str) -> Gate {
        let gate = Gate::default();
        lock(&self.checks).gates.push((name, gate.clone()));
        gate
    }

    pub(super) fn failing_liveness(&self) -> Vec<String> {
        let checks = lock(&self.checks);
        let stale = checks
            .heartbeats
            .iter()
            .filter(|(_, heartbeat, max_age)| heartbeat.age() > *max_age);
        stale
            .map(|(name, heartbeat, _)| format!("{name}: no progress for {:?}", heartbeat.age()))
            .collect()
    }

    pub(super) fn closed_gates(&self) -> Vec<String> {
        let checks = lock(&self.checks);
        let closed = checks.gates.iter().filter(|(_, gate)| !gate.is_open());
        closed.map(|(name, _)| format!("{name}: not ready")).collect()
    }
}
