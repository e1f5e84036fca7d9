//! Checks the listeners of one Kafka process, each at its own pace.

use super::answers::Readings;
use super::counters::{Attempts, Span};
use super::state::{Moment, Shared, State, failure_of};
use productionkafka_decisions::model::with_port;
use productionkafka_kafka_client::probe::fault::{Fault, FaultKind};
use productionkafka_kafka_client::probe::listener::{AdvertisedListener, ListenerCheck};
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(8);
const RETRY: Duration = Duration::from_secs(1);
/// An address that has never answered is probably out of the operator's reach, so it's tried less and less often.
const LONGEST_INTERVAL: Duration = Duration::from_mins(1);
/// A broker that stops closes its listeners, and the probe learns only within this time that it leads nothing.
const LEADER_DELAY: Duration = Duration::from_secs(6);

pub async fn run(shared: Arc<Shared>, broker: i32) {
    let listeners = loop {
        let access = shared.access();
        match access.client.listeners(broker).await {
            Ok(listeners) => break listeners,
            Err(error) => tracing::debug!(broker, error = error.explain(), "can't read the advertised listeners"),
        }
        tokio::time::sleep(RETRY * 3).await;
    };

    forget(&mut shared.state(), broker, |name| {
        listeners.iter().all(|listener| listener.name != name)
    });
    let checks = listeners.into_iter().map(|listener| watch(&shared, broker, listener));
    futures::future::join_all(checks).await;
}

fn forget(state: &mut State, broker: i32, is_gone: impl Fn(&str) -> bool) {
    if let Some(checks) = state.results.brokers.get_mut(&broker) {
        checks.listeners.retain(|name, _| !is_gone(name));
    }
    let counters = &mut state.counters.listeners;
    counters.retain(|(id, name), _| *id != broker || !is_gone(name));
}

/// A pod's own name is within the operator's reach if the same listener of any broker has answered.
fn must_answer(state: &State, listener: &AdvertisedListener) -> bool {
    let mut endpoints = state.targets.endpoints.iter();
    let brokers = state.results.brokers.values();
    let mut checks = brokers.filter_map(|checks| checks.listeners.get(&listener.name));

    endpoints.any(|endpoint| endpoint.server_name == listener.host) && checks.any(|check| check.has_ever_worked)
}

async fn watch(shared: &Shared, broker: i32, listener: AdvertisedListener) {
    let mut watched = WatchedListener {
        broker,
        check: ListenerCheck::new(listener),
        attempts: Attempts::default(),
        outage: None,
        readings: None,
        first_check: shared.now().elapsed,
    };

    loop {
        let access = shared.access();
        let pause = if let Some(access) = access.to_listener(&watched.check.listener) {
            let began = shared.now();
            let result = watched.check.run(access).await;
            let ended = shared.now();
            let answers = watched.answers_to_others(shared, &result).await;
            let finished = FinishedCheck {
                result,
                answers,
                began,
                ended,
            };
            watched.record(&mut shared.state(), &finished)
        } else {
            watched.check.disconnect();
            forget(&mut shared.state(), broker, |name| name == watched.check.listener.name);
            INTERVAL
        };

        drop(access);
        tokio::time::sleep(pause).await;
    }
}

struct WatchedListener {
    broker: i32,
    check: ListenerCheck,
    attempts: Attempts,
    /// While the listener doesn't serve clients.
    outage: Option<Outage>,
    /// While the probe gets no connection.
    readings: Option<Readings>,
    first_check: Duration,
}

struct FinishedCheck {
    result: Result<Duration, Fault>,
    /// The broker's count, if it was read.
    answers: Option<u64>,
    began: Moment,
    ended: Moment,
}

#[derive(Clone, Copy)]
struct Outage {
    assumed_since: Duration,
    noticed: Duration,
}

impl WatchedListener {
    /// The broker's count of its answers, if the probe gets no connection to an address that it should reach.
    async fn answers_to_others(&mut self, shared: &Shared, result: &Result<Duration, Fault>) -> Option<u64> {
        let is_blocked = matches!(result, Err(fault) if fault.kind == FaultKind::Connection);
        if !is_blocked || !self.is_in_reach(&shared.state()) {
            self.readings = None;
            return None;
        }

        let now = shared.now().elapsed;
        let readings = self.readings.get_or_insert(Readings::starting_at(now));
        readings
            .read_if_due(shared, self.broker, &self.check.listener.name)
            .await
    }

    fn is_in_reach(&self, state: &State) -> bool {
        let checks = state.results.brokers.get(&self.broker);
        let check = checks.and_then(|checks| checks.listeners.get(&self.check.listener.name));
        check.is_some_and(|check| check.has_ever_worked) || must_answer(state, &self.check.listener)
    }

    /// Returns the pause before the next check.
    fn record(&mut self, state: &mut State, finished: &FinishedCheck) -> Duration {
        let &FinishedCheck {
            ref result,
            answers,
            began,
            ended,
        } = finished;
        let listener = &self.check.listener;
        let address = with_port(&listener.host, listener.port.into());
        let must_answer = must_answer(state, listener);
        let check = state.results.listener(self.broker, &listener.name, &address);
        check.record(result.as_ref().err().map(failure_of), began.at, ended.at);
        if let Some(answers) = answers {
            check.record_answers(answers, ended.at);
        }

        // DNS caches and load balancers take a while to find a new pod, whose broker then isn't at fault.
        let is_in_reach = check.has_ever_worked || must_answer;
        let counts = check.has_worked || is_in_reach && check.is_lasting;
        // Other checks may have ended while the broker's metrics were read.
        state.results.at = state.results.at.max(Some(ended.at));

        if counts {
            let attempt = Span {
                from: began.elapsed,
                to: ended.elapsed,
                is_bad: result.is_err(),
            };
            self.count(state, attempt, result, began);
        }

        match result {
            Ok(_) => INTERVAL,
            Err(_) if !is_in_reach => {
                (ended.elapsed.saturating_sub(self.first_check) / 4).clamp(INTERVAL, LONGEST_INTERVAL)
            }
            // The broker logs each of these as a failed login.
            Err(fault) if matches!(fault.kind, FaultKind::Certificate | FaultKind::Login) => INTERVAL,
            Err(_) => RETRY,
        }
    }

    fn count(&mut self, state: &mut State, attempt: Span, result: &Result<Duration, Fault>, began: Moment) {
        let key = (self.broker, self.check.listener.name.clone());
        let own = state.counters.listeners.entry(key).or_default();
        let [earlier, latest] = self.attempts.add(attempt);
        own.seconds.mark(earlier);
        own.seconds.mark(latest);
        if let Ok(took) = result {
            own.latencies.observe(*took);
        }

        // A broker that stops or is fenced leads no partition of the probe. A demoted one does, and has readers in its rack.
        let mut partitions = state.partitions.iter();
        if serves_clients(result, self.check.is_connected())
            || state
                .results
                .is_out_of_reach(self.broker, Some(&self.check.listener.name))
            || !partitions.any(|partition| partition.leader == Some(self.broker))
        {
            self.outage = None;
            return;
        }

        let outage = *self.outage.get_or_insert(Outage {
            assumed_since: latest.from,
            noticed: attempt.from,
        });
        if attempt.to.saturating_sub(outage.noticed) >= LEADER_DELAY {
            state
                .results
                .interruptions
                .record_listener_failure(self.broker, began.at);
            state.counters.cluster.mark(Span {
                from: outage.assumed_since,
                ..attempt
            });
        }
    }
}

/// Broken DNS isn't the cluster's outage while open connections work. A broker that takes no new connections is one.
fn serves_clients(result: &Result<Duration, Fault>, is_connected: bool) -> bool {
    match result {
        Ok(_) => true,
        Err(fault) => fault.kind == FaultKind::Dns && is_connected,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_open_connection_excuses_only_broken_dns() {
        for (kind, is_connected, expected) in [
            (FaultKind::Dns, true, true),
            (FaultKind::Dns, false, false),
            (FaultKind::NoAnswer, true, false),
            (FaultKind::Certificate, true, false),
        ] {
            let detail = String::new();
            assert_eq!(
                serves_clients(&Err(Fault { kind, detail }), is_connected),
                expected,
                "{kind:?}"
            );
        }
    }
}
