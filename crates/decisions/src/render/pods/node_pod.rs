//! The pod template of a node. Annotations show what the pod runs: its revision and the serial number of its
//! certificate.

use super::{affinity, cloud_identity, containers, local_storage, pod_additions, security_context};
use crate::model::Node;
use crate::render::input::Input;
use crate::render::rolling_update::revision;
use crate::render::tiered_storage::{self, storage_plugin};
use crate::render::{config_maps, labels, volumes};
use k8s_openapi::api::core::v1::{PodSpec, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

/// Time in seconds for a broker to hand over its leaderships and close its logs. If it's killed before, it needs log
/// recovery at the next start.
/// The handover alone takes five minutes if another broker is behind on the metadata log.
const BROKER_GRACE_SECONDS: i64 = 600;
const CONTROLLER_GRACE_SECONDS: i64 = 60;

/// The pod template with its revision. `config_map` is the name of the ConfigMap with the node's files.
pub fn template(input: &Input<'_>, node: &Node<'_>, config_map: &str) -> PodTemplateSpec {
    let mut template = PodTemplateSpec {
        metadata: Some(pod_metadata(input, node)),
        spec: Some(pod_spec(input, node, config_map)),
    };
    without_sidecars(template.metadata.get_or_insert_default());
    cloud_identity::add_label(&mut template);
    let revision = revision::annotations(&template, input, node);

    let annotations = template
        .metadata
        .get_or_insert_default()
        .annotations
        .get_or_insert_default();
    annotations.extend(revision);
    annotations.insert(labels::IMAGE.into(), input.cluster.image.clone());
    // It's no part of the revision: a certificate is reloaded, or has a rolling update of its own.
    if let Some(serial) = input.certificates.get(&node.id) {
        annotations.insert(labels::CERTIFICATE.into(), serial.clone());
    }

    template
}

/// Turns the sidecars of service meshes off, unless the pool's template decides that. The NetworkPolicies don't let a
/// sidecar reach its control plane, so the pod would never get ready.
fn without_sidecars(metadata: &mut ObjectMeta) {
    let pod_labels = metadata.labels.get_or_insert_default();
    let annotations = metadata.annotations.get_or_insert_default();

    if !pod_labels.contains_key("istio.io/rev") && !annotations.contains_key(labels::ISTIO_SIDECAR) {
        pod_labels
            .entry(labels::ISTIO_SIDECAR.into())
            .or_insert_with(|| "false".into());
    }
    annotations
        .entry(labels::LINKERD_SIDECAR.into())
        .or_insert_with(|| "disabled".into());
}

/// Labels and annotations of the user, overridden by those of the operator.
fn pod_metadata(input: &Input<'_>, node: &Node<'_>) -> ObjectMeta {
    let mut pod_labels = node.pool.template.labels.clone();
    pod_labels.extend(labels::node_labels(&input.cluster.names, node));

    let mut annotations = node.pool.template.annotations.clone();
    annotations.insert("kubectl.kubernetes.io/default-container".into(), "kafka".into());
    let has_plugin_secrets =
        tiered_storage::of(input.cluster, node).is_some_and(|storage| storage.secret_names().next().is_some());
    if let Some(mark) = &input.addresses.listener_files
        && (volumes::has_files(input, node) || has_plugin_secrets)
    {
        annotations.insert(labels::LISTENER_FILES.to_owned(), mark.clone());
    }
    if let Some(mark) = &input.addresses.delegation_key {
        annotations.insert(labels::DELEGATION_KEY.to_owned(), mark.clone());
    }
    if let Some(keys) = input.addresses.usable_signing_keys().filter(|_| node.roles.broker) {
        annotations.insert(labels::TOKEN_ISSUER.to_owned(), keys.issuer.clone());
    }
    if input.cluster.tiered_storage.is_some() {
        annotations.insert(labels::TIERED_STORAGE.to_owned(), "true".to_owned());
    }
    let principals = input.state.principals;
    if principals.are_mapped() {
        annotations.insert(labels::PRINCIPALS.into(), principals.as_str().into());
    }

    ObjectMeta {
        labels: Some(pod_labels),
        annotations: Some(annotations),
        ..ObjectMeta::default()
    }
}

fn pod_spec(input: &Input<'_>, node: &Node<'_>, config_map: &str) -> PodSpec {
    let wanted = &node.pool.template;
    let grace = if node.roles.broker {
        BROKER_GRACE_SECONDS
    } else {
        CONTROLLER_GRACE_SECONDS
    };

    let mut spread = affinity::spread(input.cluster, node);
    spread.extend(affinity::over_zones(input.cluster, node));

    let mut spec = PodSpec {
        init_containers: Some(vec![
            containers::prepare(input.operator_image, &node.pool.resources),
            containers::format(input, node),
        ]),
        containers: vec![containers::kafka(input, node, &config_maps::full_hash(input, node))],
        volumes: Some(volumes::volumes(input, node, config_map)),
        security_context: Some(security_context::pod(
            input
                .cluster
                .security
                .run_as_user
                .unwrap_or(security_context::KAFKA_USER),
            &input.cluster.sysctls,
        )),
        termination_grace_period_seconds: Some(wanted.termination_grace_period_seconds.unwrap_or(grace)),
        affinity: affinity::affinity(input.cluster, node),
        topology_spread_constraints: Some(spread),
        host_aliases: pod_additions::non_empty(&wanted.host_aliases),
        dns_config: pod_additions::resolver(wanted),
        ..pod_additions::base_spec(wanted)
    };
    storage_plugin::add_to_pod(&mut spec, input.cluster, node);
    local_storage::cover_volumes(&mut spec, Some(&node.pool.resources));
    affinity::avoid_own_roles(&mut spec, input.cluster, node);
    spec
}
