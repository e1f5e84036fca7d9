//! The security exceptions that are in force, and how many connections use them.

use crate::planner::cluster::input::ClusterInput;
use productionkafka_api::ExceptionStatus;

pub fn status(input: &ClusterInput) -> Vec<ExceptionStatus> {
    let mut all = input.cluster.security.exceptions.clone();

    // A broker has an exception until it restarts, which may wait for a maintenance window.
    let may_be_running = !input.is_settled() && !input.snapshot.hibernation.is_resting();
    let kept = input.state.observed.listeners.kept();
    for former in input.status().iter().flat_map(|status| &status.exceptions) {
        let is_kept = kept
            .iter()
            .any(|listener| listener.authentication.is_exception() && Some(&listener.name) == former.listener.as_ref());

        match all
            .iter_mut()
            .find(|other| other.listener == former.listener && other.allows == former.allows)
        {
            Some(same) => same.last_used.clone_from(&former.last_used),
            None if may_be_running || is_kept => all.push(ExceptionStatus {
                removed: true,
                ..former.clone()
            }),
            None => {}
        }
    }

    for exception in &mut all {
        exception.expired = exception.end().is_some_and(|end| end <= input.now);
        exception.connections = match &exception.listener {
            Some(listener) if !exception.removed => connections(input, listener),
            _ => None,
        };

        let brokers = input.snapshot.broker_loads().map(|(_, load)| load);
        if let Some(time) = brokers
            .filter_map(|load| load.last_used.get(exception.listener.as_ref()?))
            .max()
        {
            exception.last_used = exception
                .last_used
                .take()
                .max(Some(time.strftime("%Y-%m-%d").to_string()));
        }
    }
    all
}

/// The sum of all ready brokers. It's unknown if one of them hasn't reported the listener.
fn connections(input: &ClusterInput, listener: &str) -> Option<i32> {
    let brokers = input.snapshot.broker_load.as_ref()?;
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
