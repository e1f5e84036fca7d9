//! What to do next for one connector. Pure.

use crate::controller::resource::is_older;
use jiff::Timestamp;
use productionkafka_api::{ConnectorState, KafkaConnector};
use productionkafka_decisions::model::connect::with_secret_paths;
use productionkafka_decisions::model::time::backoff::{backoff, is_waiting};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_transfer::connect::{Config, Connector, State, TargetState};
use std::collections::BTreeSet;
use std::time::Duration;

/// Wait before failed tasks are restarted, or rejected settings are validated again. It doubles each time, and is
/// forgotten after the longest wait without a failure.
const FIRST_WAIT: Duration = Duration::from_secs(10);
const LONGEST_WAIT: Duration = Duration::from_mins(10);
/// Time until a change shows in what workers report.
const PROPAGATION_DELAY: Duration = Duration::from_secs(1);
/// A restarted task reports that it runs before it has tried anything.
const PROBATION_PERIOD: Duration = Duration::from_secs(15);

const CLASS: &str = "connector.class";
const TASKS: &str = "tasks.max";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Create(Config, TargetState),
    Configure(Config),
    SetState(TargetState),
    Restart,
    Delete,
}

impl Action {
    /// For the log, which must not have the settings.
    pub const fn verb(&self) -> &'static str {
        match self {
            Self::Create(..) => "create",
            Self::Configure(_) => "configure",
            Self::SetState(TargetState::Running) => "resume",
            Self::SetState(TargetState::Paused) => "pause",
            Self::SetState(TargetState::Stopped) => "stop",
            Self::Restart => "restart",
            Self::Delete => "delete",
        }
    }
}

/// What the workers should have.
#[derive(Clone, Copy)]
pub struct Desired<'a> {
    pub settings: Result<&'a Config, &'a ReadyState>,
    pub state: TargetState,
}

/// What has happened to one generation of a `KafkaConnector`.
#[derive(Default)]
pub struct History {
    pub uid: Option<String>,
    pub generation: Option<i64>,
    /// Changes when the workers do. Waits end then, because their cause may be gone.
    pub workers: u64,
    /// The last failure to apply the settings, and that of any other request.
    pub of_settings: Option<Setback>,
    pub of_state: Option<Setback>,
    /// The workers have accepted the desired state.
    pub is_requested: bool,
    /// The desired state is `Stopped`, although the spec says otherwise.
    pub is_suspended: bool,
    pub changed: Option<Timestamp>,
    pub failed_since: Option<Timestamp>,
    pub restarted: Option<Timestamp>,
    pub restarts_in_a_row: u32,
    /// Of all generations.
    pub restarts: i64,
}

pub struct Setback {
    pub state: ReadyState,
    earlier: u32,
    retry: Timestamp,
}

/// The settings that the workers should have.
pub fn config(name: &str, connector: &KafkaConnector) -> Config {
    let spec = &connector.spec;
    let own = [
        ("name", name.to_owned()),
        (CLASS, spec.class.clone()),
        (TASKS, spec.tasks.to_string()),
    ];
    let given = spec
        .config
        .iter()
        .map(|(key, value)| (key.clone(), with_secret_paths(value)));

    // The operator's own settings come last, so that `spec.config` can't replace them.
    Config(given.chain(own.map(|(key, value)| (key.to_owned(), value))).collect())
}

/// The fields of a rejected resource that differ from the connector.
pub fn waiting_fields(resource: &KafkaConnector, live: &Connector) -> Vec<String> {
    let wanted = config(live.config.0.get("name").map_or_default(String::as_str), resource);
    let keys: BTreeSet<&String> = wanted.0.keys().chain(live.config.0.keys()).collect();
    let changed = keys
        .into_iter()
        .filter(|key| wanted.0.get(*key) != live.config.0.get(*key));

    let path = |key: &String| match key.as_str() {
        CLASS => "spec.class".to_owned(),
        TASKS => "spec.tasks".to_owned(),
        _ => format!("spec.config.{key}"),
    };
    let is_halted = reached(live.instance.state).is_some_and(|reached| reached != TargetState::Running);
    let resumption = (resource.spec.state == ConnectorState::Running && is_halted).then(|| "spec.state".to_owned());
    changed.map(path).chain(resumption).collect()
}

pub const fn target(state: ConnectorState) -> TargetState {
    match state {
        ConnectorState::Running => TargetState::Running,
        ConnectorState::Paused => TargetState::Paused,
        ConnectorState::Stopped => TargetState::Stopped,
    }
}

/// The requested state, if the reported one shows it.
pub const fn reached(state: State) -> Option<TargetState> {
    match state {
        State::Running => Some(TargetState::Running),
        State::Paused => Some(TargetState::Paused),
        State::Stopped => Some(TargetState::Stopped),
        State::Unassigned | State::Restarting | State::Failed | State::Unknown => None,
    }
}

impl History {
    pub fn observe(&mut self, live: Option<&Connector>, workers: u64, now: Timestamp) {
        let previous_workers = std::mem::replace(&mut self.workers, workers);
        if previous_workers != workers {
            self.restarts_in_a_row = 0;
            for setback in [&mut self.of_settings, &mut self.of_state].into_iter().flatten() {
                setback.retry = now;
                setback.earlier = 0;
            }
        }

        if live.and_then(Connector::failure).is_some() {
            self.failed_since = self.failed_since.filter(|since| *since <= now).or(Some(now));
            return;
        }

        self.failed_since = None;
        if is_older(self.restarted, LONGEST_WAIT, now) {
            self.restarts_in_a_row = 0;
        }
    }

    pub const fn set_suspended(&mut self, is_suspended: bool) {
        if self.is_suspended != is_suspended {
            self.is_suspended = is_suspended;
            self.is_requested = false;
        }
    }

    /// A connector is resumed only after it has got new settings. If those are rejected, it can only be paused or
    /// stopped: with its former settings, it might send records to the place that the edit was to correct.
    pub fn next(&self, desired: Desired<'_>, live: Option<&Connector>, now: Timestamp) -> Option<Action> {
        let config = desired.settings.ok();
        let state = desired.state;
        if self.is_propagating(now) {
            return None;
        }

        let is_due = |setback: &Option<Setback>| {
            setback
                .as_ref()
                .is_none_or(|last| !is_waiting(last.retry, LONGEST_WAIT, now))
        };
        let due_config = if is_due(&self.of_settings) { config } else { None };
        let Some(live) = live else {
            return due_config.map(|config| Action::Create(config.clone(), state));
        };

        let is_configured = config == Some(&live.config);
        let needs_state_change = match reached(live.instance.state) {
            Some(reported) => reported != state,
            // A state such as `Failed` doesn't show which state was requested last.
            None => !self.is_requested,
        };

        let may_change_state = is_configured || state != TargetState::Running;
        if needs_state_change && is_due(&self.of_state) && may_change_state {
            return Some(Action::SetState(state));
        }

        if !is_configured && let Some(config) = due_config {
            return Some(Action::Configure(config.clone()));
        }

        let is_restart_due = is_due(&self.of_state) && self.next_restart().is_some_and(|at| at <= now);
        is_restart_due.then_some(Action::Restart)
    }

    pub fn note(&mut self, action: &Action, result: Result<(), ReadyState>, now: Timestamp) {
        let setback = match action {
            Action::Create(..) | Action::Configure(_) => &mut self.of_settings,
            Action::SetState(_) | Action::Restart | Action::Delete => &mut self.of_state,
        };
        let earlier = setback.take().map_or(0, |last| last.earlier + 1);

        if let Err(state) = result {
            let wait = if state.is_refused() {
                backoff(FIRST_WAIT, earlier, LONGEST_WAIT)
            } else {
                backoff(PROPAGATION_DELAY, earlier, FIRST_WAIT)
            };
            *setback = Some(Setback {
                state,
                earlier,
                retry: now.checked_add(wait).unwrap_or(now),
            });
            return;
        }

        self.changed = Some(now);
        self.failed_since = None;
        if matches!(action, Action::SetState(_)) {
            self.is_requested = true;
        }
        if *action == Action::Restart {
            self.restarted = Some(now);
            self.restarts_in_a_row += 1;
            self.restarts += 1;
        }
    }

    pub fn next_restart(&self) -> Option<Timestamp> {
        self.failed_since?
            .checked_add(backoff(FIRST_WAIT, self.restarts_in_a_row, LONGEST_WAIT))
            .ok()
    }

    pub fn is_propagating(&self, now: Timestamp) -> bool {
        !is_older(self.changed, PROPAGATION_DELAY, now)
    }

    pub fn is_on_probation(&self, now: Timestamp) -> bool {
        !is_older(self.restarted, PROBATION_PERIOD, now)
    }
}
