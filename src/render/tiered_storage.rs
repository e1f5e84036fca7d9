//! What tiered storage adds to a node. A controller gets only the switch, without which it rejects tiered topics.

use super::file_paths::{DATA, TLS};
use super::listener_properties::REPLICATION;
use super::pod_additions;
use super::volumes::{keys, mount, scratch, tools};
use super::workers::plugins;
use crate::api::{Plugin, TieredStorage};
use crate::model::tiered_storage::{PLUGIN_PREFIX, VOLUME_PREFIX};
use crate::model::{Cluster, Node, names};
use k8s_openapi::api::core::v1::{Container, PodSpec};
use std::collections::{BTreeMap, BTreeSet};

const PLUGIN: &str = "/etc/kafka/tiered-storage/plugin";
const SECRETS: &str = "/etc/kafka/tiered-storage/secrets";
/// A volume in memory, because the configuration has values of Secrets.
const CONFIG: &str = "/etc/kafka/tiered-storage/config";
/// The configuration that a broker with tiered storage starts with.
pub const MERGED_CONFIG: &str = "/etc/kafka/tiered-storage/config/server.properties";

/// The broker ends itself if its metadata manager can't create its topic in this time. With Kafka's two minutes, one
/// broker of a new cluster that isn't scheduled would stop the others.
const INITIALIZATION_TIMEOUT_MS: u64 = 24 * 60 * 60 * 1000;

/// `None` unless the node runs the plugin.
pub fn of<'a>(cluster: &'a Cluster, node: &Node<'_>) -> Option<&'a TieredStorage> {
    cluster.tiered_storage.as_ref().filter(|_| node.roles.broker)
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
pub fn configure_flags() -> String {
    format!(" --storage-plugin={PLUGIN} --storage-secrets={SECRETS} --to={MERGED_CONFIG}")
}

pub fn add_to_pod(pod: &mut PodSpec, cluster: &Cluster, node: &Node<'_>) {
    let Some(storage) = of(cluster, node) else { return };

    let mut config = scratch(&volume_name("config"), "4Mi");
    config.empty_dir.get_or_insert_default().medium = Some("Memory".into());
    let mut mounts = vec![
        mount(&volume_name("plugin"), PLUGIN, true),
        mount(&config.name, CONFIG, false),
    ];
    let mut volumes = vec![scratch(&volume_name("plugin"), "512Mi"), config];

    // Sorted, because their order in the resource has no meaning.
    let secrets: BTreeSet<&String> = storage.secrets.iter().collect();
    for (index, secret) in secrets.into_iter().enumerate() {
        let name = volume_name(&format!("secret-{index}"));
        mounts.push(mount(&name, &format!("{SECRETS}/{secret}"), true));
        volumes.push(keys(&name, secret));
    }

    pod.service_account_name.clone_from(&storage.service_account_name);
    pod.volumes.get_or_insert_default().extend(volumes);
    pod.init_containers
        .get_or_insert_default()
        .push(installer(storage, cluster, node));
    if let Some(kafka) = pod.containers.first_mut() {
        kafka.volume_mounts.get_or_insert_default().extend(mounts);
    }
}

fn volume_name(suffix: &str) -> String {
    format!("{VOLUME_PREFIX}{suffix}")
}

/// It downloads in the Kafka image. With the operator's image, each upgrade of the operator would change the revision.
fn installer(storage: &TieredStorage, cluster: &Cluster, node: &Node<'_>) -> Container {
    let plugin = Plugin::from(&storage.plugin);
    let mut container = plugins::installer(&plugin, PLUGIN, &cluster.image, &node.pool.resources);
    let mut mounts = vec![tools(true), mount(&volume_name("plugin"), PLUGIN, false)];

    if !plugin.archives.is_empty() {
        let volume = names::volume(0);
        let cache = format!("--cache={DATA}/{volume}/plugin-archives");
        container.command.get_or_insert_default().push(cache);
        mounts.push(mount(&volume, &format!("{DATA}/{volume}"), false));

        // They may name a proxy, or the CA of the server.
        let template = &node.pool.template;
        mounts.extend(pod_additions::mounts(template));
        container.env = (!template.env.is_empty()).then(|| pod_additions::environment(template).collect());
    }

    container.volume_mounts = Some(mounts);
    container
}
