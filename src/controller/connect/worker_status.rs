//! The status of a `KafkaConnect`. Pure.

use super::connectors::Observation;
use crate::controller::workload::Pods;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{InstalledPlugin, KafkaConnect, KafkaConnectStatus};
use productionkafka_decisions::model::connect::ConnectNames;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::render::labels::CONNECT;

/// Limits of the lists in the status. The length is that of a plugin's class and version together, in bytes.
const MAX_PLUGIN_LENGTH: usize = 320;
const MAX_LISTED_PLUGINS: usize = 200;
const MAX_OTHER_CONNECTORS: usize = 20;

/// The plugins as the status lists them.
pub fn limited(mut plugins: Vec<InstalledPlugin>) -> Vec<InstalledPlugin> {
    plugins.retain(|plugin| plugin.class.len() + plugin.version.as_ref().map_or(0, String::len) <= MAX_PLUGIN_LENGTH);
    plugins.sort_by(|left, right| (&left.class, &left.version).cmp(&(&right.class, &right.version)));
    plugins.iter().take(MAX_LISTED_PLUGINS).cloned().collect()
}

pub fn of(
    connect: &KafkaConnect,
    pods: &Pods,
    observation: Option<&Observation<'_>>,
    state: &ReadyState,
    now: Timestamp,
) -> KafkaConnectStatus {
    let name = connect.name_any();
    let old = connect.status.clone().unwrap_or_default();

    let connectors = observation.iter().flat_map(|observation| observation.connectors.keys());
    let others = connectors.filter(|connector| ConnectNames(&name).resource(connector).is_none());
    KafkaConnectStatus {
        observed_generation: connect.metadata.generation,
        replicas: pods.all.len().try_into().ok(),
        ready_replicas: pods.ready().count().try_into().ok(),
        selector: Some(format!("{CONNECT}={name}")),
        plugins: observation
            .map_or(&old.plugins, |observation| &observation.plugins)
            .clone(),
        other_connectors: others
            .take(MAX_OTHER_CONNECTORS)
            .map(|name| format!("{name:.200}"))
            .collect(),
        conditions: state.conditions(&old.conditions, connect.metadata.generation, now),
        next_action: Some(state.message().to_owned()),
        ..KafkaConnectStatus::default()
    }
}
