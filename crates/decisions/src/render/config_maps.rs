//! ConfigMaps: the files of each node, the identity of the cluster, the last accepted spec and the certificates of
//! deleted users.

use super::hashes::{content_hash, hash_of_json};
use super::input::Input;
use super::labels::{self, Component};
use super::listeners::listener_properties::reachable;
use super::settings::java_security::java_security;
use super::settings::jmx_exporter;
use super::settings::log4j2::log4j2;
use super::settings::server_properties::server_properties;
use super::{DesiredObject, ObjectKind, tiered_storage};
use crate::model::state::{cluster_state, observed_state};
use crate::model::{Cluster, ClusterNames, ClusterState, Node};
use k8s_openapi::api::core::v1::ConfigMap;
use std::collections::BTreeMap;

/// Key of Kafka's configuration in the ConfigMap of a node.
pub const SERVER_PROPERTIES: &str = "server.properties";

/// The node's files in an immutable ConfigMap. Its name contains the hash of the files, so the pod shows which
/// configuration it runs.
pub(super) fn node_config_map(input: &Input<'_>, node: &Node<'_>) -> DesiredObject {
    let files = files(input, node);
    let name = node.names.config_map(&hash_of_json(&files));
    let object = ConfigMap {
        metadata: labels::owned(input.cluster, &name, labels::node_labels(&input.cluster.names, node)),
        immutable: Some(true),
        data: Some(files),
        binary_data: None,
    };
    DesiredObject::new(ObjectKind::ConfigMap, &object)
}

/// Hash by which a node checks its files when it starts.
pub(super) fn full_hash(input: &Input<'_>, node: &Node<'_>) -> String {
    content_hash(&files(input, node))
}

pub(super) fn files(input: &Input<'_>, node: &Node<'_>) -> BTreeMap<String, String> {
    let mut files = BTreeMap::from([
        (SERVER_PROPERTIES.to_owned(), server_properties(input, node)),
        ("java.security".to_owned(), java_security(&reachable(input, node))),
        (
            "log4j2.yaml".to_owned(),
            log4j2(input.cluster.log_format, input.cluster.security.audit),
        ),
    ]);
    if input.cluster.jmx_exporter {
        let plugin_domain =
            tiered_storage::of(input.cluster, node).and_then(|storage| storage.metrics_domain.as_deref());
        files.insert("jmx-exporter.yaml".to_owned(), jmx_exporter::file(plugin_domain));
    }
    files
}

/// Its name stays the same, so that brokers get new keys without a restart.
pub(super) fn signing_keys_config_map(input: &Input<'_>) -> Option<DesiredObject> {
    let keys = input.addresses.usable_signing_keys()?;
    let names = &input.cluster.names;
    let metadata = labels::owned(
        input.cluster,
        &names.signing_keys(),
        labels::labels(names, Component::Credentials),
    );
    Some(DesiredObject::config_map(metadata, keys.files()))
}

/// Key of the ConfigMap with the last accepted spec.
pub const ACCEPTED: &str = "accepted.json";

/// The last accepted spec, in a ConfigMap that is deleted with the resource.
pub fn accepted_config_map(cluster: &Cluster, json: &str) -> DesiredObject {
    let name = cluster.names.accepted();
    let metadata = labels::owned(cluster, &name, labels::labels(&cluster.names, Component::Accepted));
    DesiredObject::config_map(metadata, [(ACCEPTED.to_owned(), json.to_owned())].into())
}

/// The identity, in a ConfigMap that survives the deletion of the resource.
pub fn identity_config_map(names: &ClusterNames, state: &ClusterState) -> DesiredObject {
    let text = serde_json::to_string(state).unwrap_or_default();

    let permits = state
        .formats
        .iter()
        .map(|(id, permit)| (cluster_state::format_key(*id), permit.clone()));
    let mut data: BTreeMap<String, String> = permits.collect();
    data.insert(cluster_state::KEY.to_owned(), text);
    let observed = serde_json::to_string(&state.observed).unwrap_or_default();
    data.insert(observed_state::KEY.to_owned(), observed);

    records_config_map(names, &names.identity(), Component::Identity, data)
}

/// Certificates of deleted users by name of the `KafkaUser`, in a ConfigMap that survives the deletion of the
/// resource.
pub fn former_users_config_map(names: &ClusterNames, texts: BTreeMap<String, String>) -> DesiredObject {
    records_config_map(names, &names.former_users(), Component::Credentials, texts)
}

/// A ConfigMap that outlives the cluster's resource.
pub fn records_config_map(
    names: &ClusterNames,
    name: &str,
    component: Component,
    texts: BTreeMap<String, String>,
) -> DesiredObject {
    let metadata = labels::surviving(&names.namespace, name, labels::labels(names, component));
    DesiredObject::config_map(metadata, texts)
}

/// It has no owner, because that would have to be in the same namespace.
pub fn report_config_map(namespace: &str, name: &str, texts: BTreeMap<String, String>) -> DesiredObject {
    DesiredObject::config_map(labels::plain(namespace, name, labels::report_labels()), texts)
}
