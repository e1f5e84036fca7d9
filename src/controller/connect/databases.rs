//! Reads from the workers' metrics which of Debezium's connectors have no connection to their database. Their tasks keep
//! running, and may log nothing. The alert `KafkaConnectorDisconnected` has the same rule.

use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::controller::workload::Pods;
use futures::future::join_all;
use jiff::Timestamp;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_runtime::scrape;
use productionkafka_transfer::connect::{Connector, State};
use std::collections::BTreeMap;
use std::time::Duration;

const CONNECTED: &str = "debezium_streaming_connected";
const SNAPSHOT_RUNNING: &str = "debezium_snapshot_snapshotrunning";
const READ_INTERVAL: Duration = Duration::from_secs(30);
/// Each connector is disconnected for a moment when it starts.
const DISCONNECTED_READ_INTERVAL: Duration = Duration::from_secs(5);
const READ_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Connection {
    Connected,
    Lost,
    /// Why the metrics can't be read.
    Unknown(String),
}

#[derive(Default)]
pub struct Databases {
    read_at: Option<Timestamp>,
    /// By the name of the connector on the workers.
    connections: BTreeMap<String, Connection>,
}

impl Databases {
    /// `None` for other plugins.
    pub fn of(&self, connector: &str) -> Option<&Connection> {
        self.connections.get(connector)
    }

    pub async fn refresh(
        &mut self,
        context: &Context,
        cluster: &Cluster,
        pods: &Pods,
        connectors: &BTreeMap<String, Connector>,
    ) {
        let prefixes: BTreeMap<&String, &String> = connectors
            .iter()
            .filter_map(|(name, connector)| Some((name, streaming_prefix(connector)?)))
            .collect();
        if prefixes.is_empty() {
            *self = Self::default();
            return;
        }

        let has_same_connectors = prefixes.keys().copied().eq(self.connections.keys());
        if has_same_connectors && !is_older(self.read_at, self.interval(), context.now()) {
            return;
        }
        self.read_at = Some(context.now());

        let metrics = read(context, cluster, pods).await;
        let connection = |prefix: &str| match &metrics {
            Ok(text) => connection(text, prefix),
            Err(why) => Connection::Unknown(why.clone()),
        };
        self.connections = prefixes
            .into_iter()
            .map(|(name, prefix)| (name.clone(), connection(prefix)))
            .collect();
    }

    fn interval(&self) -> Duration {
        if self.connections.values().any(|known| *known == Connection::Lost) {
            DISCONNECTED_READ_INTERVAL
        } else {
            READ_INTERVAL
        }
    }
}

/// The `topic.prefix` of a running connector of Debezium that follows its database.
fn streaming_prefix(connector: &Connector) -> Option<&String> {
    let setting = |key: &str| connector.config.0.get(key);
    let is_debezium = !connector.is_sink && setting("connector.class")?.starts_with("io.debezium.");
    let ends_with_snapshot = setting("snapshot.mode").is_some_and(|mode| mode.eq_ignore_ascii_case("initial_only"));
    let is_running = connector.tasks.iter().any(|task| task.instance.state == State::Running);

    if is_debezium && is_running && !ends_with_snapshot {
        setting("topic.prefix")
    } else {
        None
    }
}

/// The metrics of all ready workers, in one text.
async fn read(context: &Context, cluster: &Cluster, pods: &Pods) -> Result<String, String> {
    if !cluster.jmx_exporter {
        return Err("the cluster has monitoring.jmxExporter: false".to_owned());
    }

    let mut reads = Vec::new();
    for pod in pods.ready() {
        let address = format!("{}:{}", pod.host().unwrap_or_default(), ports::METRICS);
        let path = format!("/metrics?name[]={CONNECTED}&name[]={SNAPSHOT_RUNNING}");
        reads.push(async move {
            let text = context.connections.metrics(address, path, READ_TIMEOUT).await;
            text.ok_or_else(|| format!("the operator can't read the metrics of worker {}", pod.name))
        });
    }
    join_all(reads).await.into_iter().collect()
}

fn connection(metrics: &str, prefix: &str) -> Connection {
    let label = format!("topic_prefix=\"{prefix}\"");
    let is_set =
        |name: &'static str| scrape::values(metrics, name, |labels| labels.contains(&label)).map(|value| value > 0.0);

    if is_set(SNAPSHOT_RUNNING).any(|is_running| is_running) {
        return Connection::Connected;
    }
    match is_set(CONNECTED).min() {
        Some(true) => Connection::Connected,
        Some(false) => Connection::Lost,
        None => Connection::Unknown(format!("the workers have no metric {CONNECTED} for it")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_task_without_a_connection_counts_unless_a_snapshot_runs() {
        let metrics = r#"debezium_streaming_connected{task="0",topic_prefix="shop"} 1.0
debezium_streaming_connected{task="0",topic_prefix="shop2"} 1.0
debezium_streaming_connected{task="1",topic_prefix="shop2"} 0.0
debezium_streaming_connected{topic_prefix="new"} 0.0
debezium_snapshot_snapshotrunning{topic_prefix="new"} 1.0
debezium_snapshot_snapshotrunning{topic_prefix="shop2"} 0.0"#;

        assert_eq!(connection(metrics, "shop"), Connection::Connected);
        assert_eq!(connection(metrics, "shop2"), Connection::Lost);
        assert_eq!(connection(metrics, "new"), Connection::Connected);
        assert!(matches!(connection(metrics, "other"), Connection::Unknown(_)));
    }
}
