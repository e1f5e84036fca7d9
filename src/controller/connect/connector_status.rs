//! The status of `KafkaConnector`s.

use super::databases::Connection;
use super::decide::{self, Action, History};
use super::requests::Refusal;
use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::controller::gauges::readings::TaskCounts;
use crate::controller::status::finish_status;
use crate::controller::workload::{Pods, Secrets};
use crate::error::ReconcileError;
use crate::k8s::bulk;
use http::StatusCode;
use jiff::Timestamp;
use kube::Resource;
use productionkafka_api::{KafkaConnector, KafkaConnectorStatus, KafkaResource, OnDeniedWrite, TaskState, TaskStatus};
use productionkafka_decisions::model::validate::findings::Findings;
use productionkafka_decisions::planner::connect::access::{WorkerAccess, missing_acl};
use productionkafka_decisions::planner::connect::hints::{self, Hints};
use productionkafka_decisions::planner::connect::settings::{self, KafkaFacts, Settings};
use productionkafka_decisions::planner::connect::worker_log::Standstill;
use productionkafka_decisions::planner::connect::writers;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::ConnectorReason;
use productionkafka_kafka_client::{AclOperation, AclResourceType};
use productionkafka_transfer::connect::{Config, Connector, Failure, Instance, State, TargetState, cause};
use std::sync::Arc;

const MAX_LISTED_TASKS: usize = 20;
/// Of these, only the first ones have their error. Tasks usually fail for the same reason.
const MAX_LISTED_ERRORS: usize = 3;
const TASK_FAILED: &str = ConnectorReason::TaskFailed.into_str();

/// The state after a request has failed.
pub fn refused(refusal: &Refusal, action: &Action, secrets: &Secrets) -> ReadyState {
    let redacted = |text: &str| match action {
        Action::Create(config, _) | Action::Configure(config) => secrets.redact(text, config),
        Action::SetState(_) | Action::Restart | Action::Delete => text.to_owned(),
    };
    let no_settings = Settings::new();
    let hints = Hints {
        settings: match action {
            Action::Create(config, _) | Action::Configure(config) => &config.0,
            Action::SetState(_) | Action::Restart | Action::Delete => &no_settings,
        },
        access: &WorkerAccess::default(),
        is_sink: false,
    };
    let invalid = |why: String| {
        ReadyState::refused(
            ConnectorReason::InvalidConfig,
            &hints.add_to(format!("the settings are rejected, so nothing was changed: {why}")),
        )
    };

    match refusal {
        Refusal::Invalid(problems) => {
            let mut findings = Findings::default();
            for problem in problems.iter().take(100) {
                findings.add(
                    format!("spec.config[{}]", problem.key),
                    redacted(&problem.errors.join(" ")),
                );
            }
            invalid(findings.summary(1_500))
        }
        Refusal::Request(error) => match &error.failure {
            Failure::Rejected {
                status: StatusCode::BAD_REQUEST,
                message,
            } => invalid(redacted(message)),
            _ => ReadyState::waiting(
                ConnectorReason::RequestFailed,
                &hints.add_to(format!("retry: {}", redacted(&error.explain()))),
            ),
        },
    }
}

/// All that is known of one connector.
pub struct ObservedConnector<'a> {
    pub live: Option<&'a Connector>,
    /// The desired settings, or why the operator rejects them.
    pub config: Result<Config, ReadyState>,
    /// Why the operator has stopped it.
    pub suspension: Option<ReadyState>,
    pub history: &'a History,
    pub pods: &'a Pods,
    pub secrets: &'a Secrets,
    pub kafka: &'a KafkaFacts<'a>,
    pub standstill: Option<&'a Standstill>,
    pub database: Option<&'a Connection>,
    /// Why a worker's log, which shows standstills, can't be read.
    pub unread_log: Option<&'a str>,
    pub now: Timestamp,
}

pub struct Report {
    resource: Arc<KafkaConnector>,
    ready: ReadyState,
    state: Option<TaskState>,
    tasks: Vec<TaskStatus>,
    on_denied_write: Option<OnDeniedWrite>,
    is_suspended: bool,
    restarts: Option<i64>,
    counts: Option<TaskCounts>,
}

impl Report {
    pub fn unknown(resource: Arc<KafkaConnector>, ready: ReadyState) -> Self {
        let last = resource.status.clone().unwrap_or_default();
        Self {
            resource,
            ready,
            state: Some(TaskState::Unknown),
            tasks: Vec::new(),
            on_denied_write: last.on_denied_write,
            is_suspended: last.suspended,
            restarts: last.restarts,
            counts: None,
        }
    }

    /// Whether the next seconds should bring news.
    pub fn is_changing(&self) -> bool {
        self.ready.has_reason(ConnectorReason::Applying)
    }
}

impl ObservedConnector<'_> {
    pub fn report(&self, resource: Arc<KafkaConnector>) -> Report {
        let running = |live: &Connector| {
            live.tasks
                .iter()
                .filter(|task| self.state_of(&task.instance) == TaskState::Running)
                .count()
        };
        let failed = |live: &Connector| {
            live.instances()
                .filter(|instance| instance.state == State::Failed)
                .count()
        };

        // Until then, the schema lets `spec.connect` be corrected.
        let was_created = self.live.is_some()
            || self.history.changed.is_some()
            || resource.status.as_ref().is_some_and(|status| status.restarts.is_some());

        let target = decide::target(resource.spec.state);
        let ready = match (self.check_readiness(target), self.live) {
            (Ok(()), _) => ReadyState::ready(&self.remark()),
            (Err(state), Some(live)) if state.rejects_spec() => {
                state.with_waiting_changes(&decide::waiting_fields(&resource, live))
            }
            (Err(state), _) => state,
        };

        Report {
            ready,
            state: self
                .live
                .map(|live| self.state_of(live.failure().unwrap_or(&live.instance))),
            tasks: self.live.map_or_default(|live| self.tasks(live)),
            on_denied_write: self
                .live
                .and_then(|live| writers::on_denied_write(live.is_sink, &live.config.0)),
            is_suspended: self.suspension.is_some(),
            restarts: was_created.then_some(self.history.restarts),
            counts: Some(TaskCounts {
                running: self.live.map_or(0, running),
                failed: self.live.map_or(0, failed),
            }),
            resource,
        }
    }

    fn check_readiness(&self, target: TargetState) -> Result<(), ReadyState> {
        if let Some(state) = &self.suspension {
            let failure = self.history.of_state.iter().map(|setback| setback.state.message());
            let parts: Vec<&str> = std::iter::once(state.message()).chain(failure).collect();
            return Err(ReadyState::waiting(ConnectorReason::WritesDenied, &parts.join("; ")));
        }

        let config = self.config.as_ref().map_err(Clone::clone)?;
        let history = self.history;
        let applying = || {
            ReadyState::waiting(
                ConnectorReason::Applying,
                "wait: the workers validate and apply the spec",
            )
        };

        let Some(live) = self.live.filter(|live| live.config == *config) else {
            return Err(history
                .of_settings
                .as_ref()
                .map_or_else(applying, |setback| setback.state.clone()));
        };
        if history.is_propagating(self.now) {
            return Err(applying());
        }

        if let Some(failed) = live.failure() {
            return Err(self.failure(live, failed));
        }
        if decide::reached(live.instance.state).is_some_and(|reached| reached != target) {
            return Err(history
                .of_state
                .as_ref()
                .map_or_else(applying, |setback| setback.state.clone()));
        }

        let is_in_target_state = |instance: &Instance| {
            decide::reached(instance.state) == Some(target) && self.state_of(instance) != TaskState::Unknown
        };
        if let Some(other) = live.instances().find(|instance| !is_in_target_state(instance)) {
            let message = format!(
                "wait: the connector or a task is {:?} on worker {:.63}",
                self.state_of(other),
                other.pod()
            );
            return Err(ReadyState::waiting(ConnectorReason::Applying, &message));
        }

        if target == TargetState::Running && live.tasks.is_empty() {
            let advice = hints::client_without_login(&live.config.0)
                .unwrap_or_else(|| format!("if this lasts, see the log of worker {:.63}", live.instance.pod()));
            let message = format!("wait: the connector has no tasks; {advice}");
            return Err(ReadyState::waiting(ConnectorReason::Applying, &message));
        }

        if target == TargetState::Running {
            self.check_progress(live)?;
        }

        if history.is_on_probation(self.now) {
            return Err(ReadyState::waiting(
                ConnectorReason::Restarted,
                "wait: failed tasks were restarted, and must keep running",
            ));
        }

        Ok(())
    }

    /// Fails if the tasks run, and still can't move their records.
    fn check_progress(&self, live: &Connector) -> Result<(), ReadyState> {
        if let Some(mistake) = settings::mistakes(&live.config.0, self.kafka).pop() {
            return Err(mistake.state);
        }
        if live.is_sink {
            settings::check_sink(&live.config.0, self.kafka)?;
        }

        match self.standstill {
            Some(Standstill::UnknownTopic(topic)) if self.kafka.lacks_topic(topic) => {
                Err(settings::waiting_for_topic(topic, self.kafka))
            }
            Some(Standstill::DeniedTopic(topic)) if self.kafka.access.lacks_on_topic(AclOperation::Write, topic) => {
                let message = missing_acl(AclOperation::Write, AclResourceType::Topic, topic);
                Err(ReadyState::waiting(ConnectorReason::AclMissing, &message))
            }
            Some(Standstill::Retrying(trace)) => {
                let why = self
                    .hints(live)
                    .add_to(cause(&self.secrets.redact(trace, &live.config)));
                let message = format!("a task keeps failing, and tries again by itself: {why}");
                Err(ReadyState::waiting(ConnectorReason::Retrying, &message))
            }
            _ if self.database == Some(&Connection::Lost) => Err(ReadyState::waiting(
                ConnectorReason::Retrying,
                "Debezium has no connection to its database; if this lasts, check that the server runs, and that \
                 spec.egress of the KafkaConnect allows its address",
            )),
            // The log is older than the topic or the ACL.
            Some(Standstill::UnknownTopic(_) | Standstill::DeniedTopic(_)) | None => Ok(()),
        }
    }

    /// The message of a connector that is ready.
    fn remark(&self) -> String {
        if let Some(why) = self.unread_log {
            return format!("the tasks run, but it's unknown whether they wait for something: {why:.500}");
        }

        if let Some(Connection::Unknown(why)) = self.database {
            return format!("the tasks run, but it's unknown whether they are connected to the database: {why}");
        }

        let warning = self.live.and_then(|live| settings::unknown_provider(&live.config.0));
        warning.unwrap_or_else(|| "nothing to do".to_owned())
    }

    fn hints<'h>(&'h self, live: &'h Connector) -> Hints<'h> {
        Hints {
            settings: &live.config.0,
            access: &self.kafka.access,
            is_sink: live.is_sink,
        }
    }

    fn failure(&self, live: &Connector, failed: &Instance) -> ReadyState {
        let task = live.tasks.iter().find(|task| task.instance == *failed);
        let what = task.map_or_else(|| "the connector".to_owned(), |task| format!("task {}", task.id));
        let why = self
            .hints(live)
            .add_to(self.error(live, failed).unwrap_or_else(|| "see its log".to_owned()));
        let then = match &self.history.of_state {
            Some(setback) => setback.state.message().to_owned(),
            None => format!("next restart at {:.0}", self.history.next_restart().unwrap_or(self.now)),
        };

        ReadyState::waiting(
            ConnectorReason::TaskFailed,
            &format!("{what} has failed on worker {:.63}: {why}; {then}", failed.pod()),
        )
    }

    fn error(&self, live: &Connector, instance: &Instance) -> Option<String> {
        Some(cause(&self.secrets.redact(instance.trace.as_ref()?, &live.config)))
    }

    /// The last report of a worker stays after it has died.
    fn state_of(&self, instance: &Instance) -> TaskState {
        match instance.state {
            State::Running if self.pods.ready().all(|pod| pod.name != instance.pod()) => TaskState::Unknown,
            State::Running => TaskState::Running,
            State::Unassigned => TaskState::Unassigned,
            State::Paused => TaskState::Paused,
            State::Stopped => TaskState::Stopped,
            State::Restarting => TaskState::Restarting,
            State::Failed => TaskState::Failed,
            State::Unknown => TaskState::Unknown,
        }
    }

    fn tasks(&self, live: &Connector) -> Vec<TaskStatus> {
        let mut tasks: Vec<_> = live.tasks.iter().collect();
        tasks.sort_by_key(|task| (task.instance.state != State::Failed, task.id));

        let listed = tasks.into_iter().take(MAX_LISTED_TASKS).enumerate();
        listed
            .map(|(index, task)| TaskStatus {
                id: task.id.into(),
                state: self.state_of(&task.instance),
                worker: format!("{:.63}", task.instance.pod()),
                error: if index < MAX_LISTED_ERRORS {
                    self.error(live, &task.instance)
                } else {
                    None
                },
            })
            .collect()
    }
}

/// Writes the statuses that have changed. Each is tried; returns the first error.
pub async fn write(context: &Context, reports: Vec<Report>) -> Result<(), ReconcileError> {
    let writes: Vec<_> = reports
        .into_iter()
        .map(|report| async move { Box::pin(write_one(context, report)).await })
        .collect();
    bulk::send(writes).await.into_iter().collect()
}

/// A failure is also an event, so that its cause can still be found after a restart has helped.
async fn write_one(context: &Context, report: Report) -> Result<(), ReconcileError> {
    let resource = report.resource.as_ref();
    let ready = &report.ready;
    context.stores.readings.connectors.note(resource, report.counts);

    let old = resource.conditions();
    let generation = resource.metadata.generation;
    let status = KafkaConnectorStatus {
        observed_generation: generation,
        state: report.state,
        tasks: report.tasks,
        restarts: report.restarts,
        on_denied_write: report.on_denied_write,
        suspended: report.is_suspended,
        conditions: ready.conditions(old, generation, context.now()),
        next_action: Some(ready.message().to_owned()),
    };
    let is_written = match finish_status(context, resource, status).await {
        Err(deleted) if deleted.is_unknown_kind() => return Ok(()),
        finished => finished?.is_written,
    };

    if is_written && ready.has_reason(ConnectorReason::TaskFailed) && old.iter().all(|old| old.reason != TASK_FAILED) {
        let reference = resource.object_ref(&());
        publish_warning(context, &reference, TASK_FAILED, ready.message()).await;
    }
    Ok(())
}
