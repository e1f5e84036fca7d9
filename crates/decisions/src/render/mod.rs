//! Renders the validated cluster to Kubernetes objects. The module is pure and must not fail: `model::validate` has
//! found every error before. The same input renders the same bytes, so that an unchanged cluster causes no writes.

mod acl_job;
pub mod backup;
mod config_maps;
mod deletion_marker;
mod desired_object;
mod disruption_budgets;
mod hashes;
pub mod input;
pub mod labels;
pub mod mirror;
mod network_policies;
mod origin;
mod secrets;
mod stateful_set;
mod tiered_storage;
mod volumes;
pub mod workers;

mod listeners;
pub mod pods;
mod rolling_update;
pub mod settings;
#[cfg(test)]
pub(crate) mod tests;

pub use acl_job::{CONTAINER as ACL_CONTAINER, DOCUMENT as ACL_DOCUMENT, acl_job};
pub use config_maps::{
    ACCEPTED, SERVER_PROPERTIES, accepted_config_map, former_users_config_map, identity_config_map, records_config_map,
    report_config_map,
};
pub use deletion_marker::{deletion_marker, deletion_marker_name};
pub use desired_object::{DesiredObject, ObjectKind};
pub use disruption_budgets::{DisruptionsAllowed, budgets};
pub use hashes::{content_hash, hash_of};
pub(crate) use input::Input;
pub use listeners::listener_properties::CONTROLLER as CONTROLLER_LISTENER;
pub use listeners::services::{bootstrap_servers, client_address, client_addresses};
pub use listeners::tls_routes::routes;
pub use network_policies::{metrics_from, operator_namespace};
pub use origin::{origin, template_of};
pub use pods::containers::{CONFIG_HASH, DEFAULT_OPERATOR_IMAGE, PREPARE};
pub use pods::environment::{ADVERTISED_LISTENERS, CLUSTER_ID, INITIAL_VOTERS, SOLE_VOTER};
pub use pods::file_paths::{CERTIFICATE_SUFFIX, DELEGATION_FILE, JAAS, certificate_file};
pub use rolling_update::waiting_template::held;
pub use secrets::{
    FORMER, SINCE, UserOwner, acl_sync_tls_secret, ca_alias_secret, clients_ca_secret, cluster_ca_cert_secret,
    cluster_ca_secret, credentials_secret, delegation_secret, listener_files_secret, node_tls_secret,
    operator_tls_secret,
};
pub use settings::client_properties::{
    CA_LOCATION, ClientCredentials, LIBRDKAFKA_FILE, MOUNT, SYSTEM_TRUST, client_files,
};
pub use settings::server_properties::log_dir;
pub use settings::startup_config::is_known as is_starting_key;
pub use volumes::{CERTIFICATE_KEYS, CONFIG as CONFIG_VOLUME, KERBEROS_KEYS, LISTENERS, OAUTH_KEYS};

/// All objects of the cluster except Secrets, Jobs and disruption budgets, in the order in which they're applied.
/// Objects that a pod mounts and NetworkPolicies come before the pod.
pub fn desired_objects(input: &Input<'_>) -> Vec<DesiredObject> {
    let nodes = input.cluster.nodes(input.state);
    let mut children: Vec<DesiredObject> = nodes
        .iter()
        .map(|node| config_maps::node_config_map(input, node))
        .collect();

    let stateful_sets = nodes.iter().zip(&children);
    let stateful_sets: Vec<DesiredObject> = stateful_sets
        .map(|(node, files)| stateful_set::stateful_set(input, node, &files.name))
        .collect();

    children.push(settings::startup_config::config_map(
        input.cluster,
        crate::model::start_check::StartCheck::of(input.cluster, input.state).as_ref(),
        &input.addresses.node_addresses,
    ));
    children.extend(config_maps::signing_keys_config_map(input));
    children.extend(listeners::services::services(input.cluster, input.state));
    children.extend(listeners::services::aliases(input.cluster, input.addresses));
    children.extend(network_policies::network_policies(
        input.cluster,
        input.operator_namespace,
        input.metrics_from,
    ));
    children.extend(nodes.iter().flat_map(|node| volumes::claims(input, node)));
    children.extend(stateful_sets);

    children
}
