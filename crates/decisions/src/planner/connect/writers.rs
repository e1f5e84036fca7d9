//! The connectors that must stop before `protectDisks` denies writes. With `errors.tolerance: all`, Connect counts a
//! rejected record or dead letter as done (`WorkerSourceTask.producerSendFailed`, `DeadLetterQueueReporter.report`).

use kube::ResourceExt as _;
use productionkafka_api::{KafkaConnect, KafkaConnector, OnDeniedWrite, TaskState};
use std::collections::BTreeMap;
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
        let tolerant = writers().filter(|connector| worst_case(connector) == Some(OnDeniedWrite::Drop));
        let dropping = tolerant.filter(|connector| may_run(connector));

        Self {
            exist: writers().next().is_some(),
            would_drop_records: dropping.map(|connector| connector.name_any()).collect(),
        }
    }
}

pub fn may_write(connector: &KafkaConnector) -> bool {
    worst_case(connector).is_some()
}

/// Whether a quota is enough to make the connector drop records. By default, the producers of Connect wait without a limit.
pub fn drops_delayed_records(connector: &KafkaConnector, workers: &KafkaConnect) -> bool {
    let is_limited = |key: &&str| {
        connector.spec.config.contains_key(&format!("producer.override.{key}"))
            || workers.spec.config.contains_key(&format!("producer.{key}"))
    };
    worst_case(connector) == Some(OnDeniedWrite::Drop)
        && ["delivery.timeout.ms", "max.block.ms", "retries"]
            .iter()
            .any(is_limited)
}

/// The spec may be applied at any moment. If it's rejected, the settings that the status describes keep running.
fn worst_case(connector: &KafkaConnector) -> Option<OnDeniedWrite> {
    // This must also be known while no worker answers. A sink whose class has an unusual name is stopped needlessly.
    let spec = &connector.spec;
    let is_sink = spec.class.rsplit('.').next().is_some_and(|name| name.contains("Sink"));

    let running = connector.status.as_ref().and_then(|status| status.on_denied_write);
    on_denied_write(is_sink, &spec.config).max(running)
}

/// `None` for a connector that writes no records.
pub fn on_denied_write(is_sink: bool, config: &BTreeMap<String, String>) -> Option<OnDeniedWrite> {
    if is_sink && !config.contains_key("errors.deadletterqueue.topic.name") {
        return None;
    }

    match config.get("errors.tolerance") {
        Some(tolerance) if !tolerance.trim().eq_ignore_ascii_case("none") => Some(OnDeniedWrite::Drop),
        _ => Some(OnDeniedWrite::Fail),
    }
}

fn may_run(connector: &KafkaConnector) -> bool {
    let Some(status) = &connector.status else { return false };
    let mut reported = status.state.iter().chain(status.tasks.iter().map(|task| &task.state));
    reported.any(|state| !matches!(state, TaskState::Stopped | TaskState::Paused))
}
