//! What tiered storage adds to a node's settings. A controller gets only the switch, without which it rejects tiered topics.

pub(super) mod storage_plugin;

use super::listeners::listener_properties::REPLICATION;
use super::pods::file_paths::TLS;
use crate::model::tiered_storage::{CA_KEY, PLUGIN_PREFIX, TRUST_STORE_OPTIONS};
use crate::model::{Cluster, Node};
use productionkafka_api::TieredStorage;
use std::collections::BTreeMap;

pub const PLUGIN: &str = "/etc/kafka/tiered-storage/plugin";
pub const SECRETS: &str = "/etc/kafka/tiered-storage/secrets";
pub const CA: &str = "/etc/kafka/tiered-storage/ca";
/// A volume in memory, because the configuration has values of Secrets.
pub const CONFIG: &str = "/etc/kafka/tiered-storage/config";
/// The configuration that a broker with tiered storage starts with.
pub const MERGED_CONFIG: &str = "/etc/kafka/tiered-storage/config/server.properties";

/// The broker ends itself if its metadata manager can't create its topic in this time. With Kafka's two minutes, one
/// broker of a new cluster that isn't scheduled would stop the others.
const INITIALIZATION_TIMEOUT_MS: u64 = 24 * 60 * 60 * 1000;

/// `None` unless the node runs the plugin.
pub fn of<'a>(cluster: &'a Cluster, node: &Node<'_>) -> Option<&'a TieredStorage> {
    if node.roles.broker {
        cluster.tiered_storage.as_ref()
    } else {
        None
    }
}

pub fn add_settings(all: &mut BTreeMap<String, String>, cluster: &Cluster, node: &Node<'_>) {
    if cluster.tiered_storage.is_some() {
        all.insert("remote.log.storage.system.enable".into(), "true".into());
    }
    let Some(storage) = of(cluster, node) else { return };

    all.insert(
        "remote.log.storage.manager.class.name".into(),
        storage.class_name.clone(),
    );
    for (key, value) in &storage.config {
        all.insert(format!("{PLUGIN_PREFIX}{key}"), value.clone());
    }

    all.insert("remote.log.metadata.manager.listener.name".into(), REPLICATION.into());
    let of_metadata_manager = [
        ("common.client.ssl.keystore.type", "PEM".to_owned()),
        ("common.client.ssl.keystore.location", format!("{TLS}/node.pem")),
        ("common.client.ssl.truststore.type", "PEM".to_owned()),
        ("common.client.ssl.truststore.location", format!("{TLS}/cluster-ca.crt")),
        (
            "initialization.retry.max.timeout.ms",
            INITIALIZATION_TIMEOUT_MS.to_string(),
        ),
        ("topic.replication.factor", cluster.replication_factor.to_string()),
        ("topic.min.isr", cluster.min_in_sync_replicas.to_string()),
    ];
    for (key, value) in of_metadata_manager {
        all.insert(format!("rlmm.config.remote.log.metadata.{key}"), value);
    }
}

/// For `node-init configure`.
pub fn configure_flags(storage: &TieredStorage) -> String {
    let flags = format!(" --storage-plugin={PLUGIN} --storage-secrets={SECRETS} --to={MERGED_CONFIG}");
    match storage.ca_secret_name {
        Some(_) => format!("{flags} --storage-ca={CA}/{CA_KEY}"),
        None => flags,
    }
}

/// Makes the JVM read the options that `node-init configure` writes for the bucket's CA.
pub fn trust_store_option(storage: &TieredStorage) -> Option<String> {
    storage
        .ca_secret_name
        .is_some()
        .then(|| format!("@{CONFIG}/{TRUST_STORE_OPTIONS}"))
}
