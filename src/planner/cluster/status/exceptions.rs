//! The security exceptions that are in force, and how many connections use them.

use crate::api::ExceptionStatus;
use crate::planner::cluster::input::ClusterInput;

pub fn status(input: &ClusterInput) -> Vec<ExceptionStatus> {
    let mut all = input.cluster.security.exceptions.clone();

    // A broker has an exception until it restarts, which may wait for a maintenance window.
    if !input.is_settled() && !input.snapshot.hibernation.is_resting() {
        for former in input.status().iter().flat_map(|status| &status.exceptions) {
            let is_same = |other: &ExceptionStatus| other.listener == former.listener && other.allows == former.allows;
            if !all.iter().any(is_same) {
                all.push(ExceptionStatus {
                    removed: true,
                    ..former.clone()
                });
            }
        }
    }

    for exception in &mut all {
        exception.expired = exception.end().is_some_and(|end| end <= input.now);
        exception.connections = match &exception.listener {
            Some(listener) if !exception.removed => connections(input, listener),
            _ => None,
        };
    }
    all
}

/// The sum of all ready brokers. It's unknown if one of them hasn't reported the listener.
fn connections(input: &ClusterInput, listener: &str) -> Option<i32> {
    let brokers = &input.snapshot.broker_load;
    if brokers.is_empty() {
        return None;
    }

    // A new process, of the operator or of a broker, hasn't been read yet.
    if brokers.values().any(|load| load.last.is_none() && !load.is_unknown()) {
        let mut former = input.status().into_iter().flat_map(|status| &status.exceptions);
        return former
            .find(|former| former.listener.as_deref() == Some(listener))?
            .connections;
    }

    let counts = brokers.values().map(|load| load.connections.get(listener).copied());
    counts.sum()
}

/// For the condition `Secure`.
pub fn message(exceptions: &[ExceptionStatus]) -> String {
    let described = exceptions.iter().map(|exception| {
        let summary = exception.summary();
        let until = &exception.until;
        if exception.removed {
            format!("{summary} until all brokers have restarted")
        } else if exception.expired {
            format!("{summary}, which should have ended on {until}")
        } else {
            format!("{summary} until {until}")
        }
    });

    let described: Vec<String> = described.collect();
    format!("{}; see docs/harden-a-cluster.md", described.join("; "))
}
