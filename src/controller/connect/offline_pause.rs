//! Pauses the connectors that are deleted, stopped or paused while no worker is ready.
//!
//! A worker starts all connectors of its config topic before its REST API answers. So the operator writes the record
//! that a worker would write for a pause. It's a pause also for a stop, because tasks that start in the state `STOPPED` run.
//! Once a worker answers, it deletes or stops the connector as usual.

use super::orphans;
use crate::controller::context::Context;
use crate::controller::workload::Pods;
use crate::error::{ReconcileError, in_kafka};
use bytes::Bytes;
use kube::ResourceExt as _;
use productionkafka_api::ConnectorState;
use productionkafka_decisions::model::connect::ConnectNames;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::ConnectReason;
use productionkafka_kafka_client::KafkaAdmin;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// Keys and a value of `KafkaConfigBackingStore`.
const SETTINGS_PREFIX: &str = "connector-";
const STATE_PREFIX: &str = "target-state-";
const PAUSED: &str = r#"{"state":"PAUSED","state.v2":"PAUSED"}"#;

const TIMEOUT: Duration = Duration::from_secs(15);

/// `spec.state` by the name of the `KafkaConnector`.
type States = BTreeMap<String, ConnectorState>;

#[derive(Default)]
pub struct OfflinePause {
    /// The resources that the config topic is known to agree with.
    done_for: Option<States>,
}

impl OfflinePause {
    pub async fn apply(
        &mut self,
        context: &Context,
        key: &ClusterKey,
        admin: &dyn KafkaAdmin,
        pods: &Pods,
    ) -> Result<(), ReadyState> {
        if pods.ready().next().is_some() || !context.leads() {
            self.done_for = None;
            return Ok(());
        }

        let connectors = &context.stores.connectors;
        let resources = connectors.select(&key.namespace, |connector| connector.spec.connect == key.name);
        let states: States = resources
            .objects
            .iter()
            .map(|resource| (resource.name_any(), resource.spec.state))
            .collect();
        if self.done_for.as_ref() == Some(&states) {
            return Ok(());
        }

        let why = match tokio::time::timeout(TIMEOUT, pause_in_config_topic(context, key, admin, &states)).await {
            Ok(Ok(())) => {
                self.done_for = Some(states);
                return Ok(());
            }
            Ok(Err(error)) => error.chain(),
            Err(_) => "Kafka doesn't answer in time".to_owned(),
        };
        let message = format!("retry: deleted or stopped connectors may run briefly when a worker starts: {why}");
        Err(ReadyState::waiting(ConnectReason::ConnectorNotDeleted, &message))
    }
}

async fn pause_in_config_topic(
    context: &Context,
    key: &ClusterKey,
    admin: &dyn KafkaAdmin,
    states: &States,
) -> Result<(), ReconcileError> {
    let names = ConnectNames(&key.name);
    let topic = format!("{}config", names.topics());
    let prefixes = [SETTINGS_PREFIX, STATE_PREFIX].map(str::to_owned).to_vec();
    let stored = admin.entries(topic.clone(), prefixes).await;
    let stored = stored.map_err(in_kafka("read the workers' config topic"))?;

    let mut pauses = BTreeMap::new();
    for connector in stored.keys().filter_map(|key| key.strip_prefix(SETTINGS_PREFIX)) {
        let state_key = format!("{STATE_PREFIX}{connector}");
        if !would_run(stored.get(&state_key)) {
            continue;
        }
        let Some(name) = names.resource(connector) else {
            continue;
        };

        let must_not_run = match states.get(name) {
            Some(state) => *state != ConnectorState::Running,
            None => orphans::is_name(name) && orphans::is_gone(context, key, name).await?,
        };
        if must_not_run {
            tracing::info!(connector, "pausing a connector while no worker is ready");
            pauses.insert(state_key, PAUSED.to_owned());
        }
    }

    if pauses.is_empty() {
        return Ok(());
    }
    let written = admin.append_entries(topic, pauses).await;
    written.map_err(in_kafka("write to the workers' config topic"))
}

/// A connector without a stored state runs. A stopped one has `PAUSED` in this field, too.
fn would_run(state: Option<&Bytes>) -> bool {
    let state: Option<Value> = state.and_then(|bytes| serde_json::from_slice(bytes).ok());
    state.is_none_or(|state| state.get("state").is_none_or(|name| name != "PAUSED"))
}
