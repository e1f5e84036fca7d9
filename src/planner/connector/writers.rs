//! The connectors that must stop before `protectDisks` denies writes. With `errors.tolerance: all`, Connect counts a
//! rejected record or dead letter as done (`WorkerSourceTask.producerSendFailed`, `DeadLetterQueueReporter.report`).

use crate::api::{KafkaConnector, TaskState};
use kube::ResourceExt as _;
use std::sync::Arc;

#[derive(Clone, Default)]
pub struct WritingConnectors {
    pub exist: bool,
    /// Those that ignore errors, and aren't known to stand still. The others only fail, and continue afterwards.
    pub would_drop_records: Vec<String>,
}

impl WritingConnectors {
    pub fn of(connectors: &[Arc<KafkaConnector>]) -> Self {
        let writers = || connectors.iter().filter(|connector| may_write(connector));
        let dropping = writers().filter(|connector| ignores_errors(connector) && may_run(connector));

        Self {
            exist: writers().next().is_some(),
            would_drop_records: dropping.map(|connector| connector.name_any()).collect(),
        }
    }
}

/// This must also be known while no worker answers. A sink whose class has an unusual name is stopped needlessly.
pub fn may_write(connector: &KafkaConnector) -> bool {
    let spec = &connector.spec;
    let is_sink = spec.class.rsplit('.').next().is_some_and(|name| name.contains("Sink"));
    !is_sink || spec.config.contains_key("errors.deadletterqueue.topic.name")
}

fn ignores_errors(connector: &KafkaConnector) -> bool {
    let tolerance = connector.spec.config.get("errors.tolerance");
    tolerance.is_some_and(|value| !value.trim().eq_ignore_ascii_case("none"))
}

fn may_run(connector: &KafkaConnector) -> bool {
    let Some(status) = &connector.status else { return false };
    let mut reported = status.state.iter().chain(status.tasks.iter().map(|task| &task.state));
    reported.any(|state| !matches!(state, TaskState::Stopped | TaskState::Paused))
}
