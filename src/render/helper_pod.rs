//! Pods beside Kafka: ACL Jobs, mirrors and Connect workers. They use the pod template of the brokers, which
//! meets the requirements of the namespace and its Kubernetes nodes.

use super::labels::{ISTIO_SIDECAR, LINKERD_SIDECAR};
use super::{file_paths, security_context};
use crate::api::PodTemplate;
use crate::model::Cluster;
use k8s_openapi::api::core::v1::{
    Affinity, ConfigMapProjection, Container, KeyToPath, PodSpec, ProjectedVolumeSource, SecretProjection, Volume,
    VolumeMount, VolumeProjection,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use std::collections::BTreeMap;

/// Where a pod finds what it reads when it starts, and the name of that volume.
pub const MOUNT: &str = "/etc/productionkafka";
const INPUT: &str = "input";

/// Any user id works: these pods write only to their own volumes.
const USER: i64 = 10_001;

pub fn template(cluster: &Cluster) -> PodTemplate {
    let brokers = cluster.pools.iter().find(|pool| pool.roles.broker);
    brokers.map(|pool| pool.template.clone()).unwrap_or_default()
}

/// Labels and annotations of the brokers' pods, overridden by the operator's. Sidecars are disabled, because they
/// would keep a Job from completing.
pub fn metadata(cluster: &Cluster, own: BTreeMap<String, String>) -> ObjectMeta {
    metadata_from(template(cluster), own)
}

pub fn metadata_from(template: PodTemplate, own: BTreeMap<String, String>) -> ObjectMeta {
    let PodTemplate {
        mut labels,
        mut annotations,
        ..
    } = template;
    labels.insert(ISTIO_SIDECAR.into(), "false".into());
    labels.extend(own);
    annotations.insert(LINKERD_SIDECAR.into(), "disabled".into());
    ObjectMeta {
        labels: Some(labels),
        annotations: Some(annotations),
        ..ObjectMeta::default()
    }
}

pub fn spec(cluster: &Cluster, container: Container, volumes: Vec<Volume>) -> PodSpec {
    spec_from(template(cluster), cluster, container, volumes)
}

pub fn spec_from(template: PodTemplate, cluster: &Cluster, container: Container, volumes: Vec<Volume>) -> PodSpec {
    let places = template.affinity.and_then(|affinity| affinity.node_affinity);
    PodSpec {
        automount_service_account_token: Some(false),
        enable_service_links: Some(false),
        termination_grace_period_seconds: Some(10),
        security_context: Some(security_context::pod(
            cluster.security.run_as_user.unwrap_or(USER),
            &BTreeMap::new(),
        )),
        containers: vec![container],
        volumes: Some(volumes),
        affinity: places.map(|places| Affinity {
            node_affinity: Some(places),
            ..Affinity::default()
        }),
        tolerations: (!template.tolerations.is_empty()).then_some(template.tolerations),
        node_selector: (!template.node_selector.is_empty()).then_some(template.node_selector),
        priority_class_name: template.priority_class_name,
        scheduler_name: template.scheduler_name,
        image_pull_secrets: (!template.image_pull_secrets.is_empty()).then_some(template.image_pull_secrets),
        ..PodSpec::default()
    }
}

/// A file with the value of a key in a ConfigMap.
pub struct File {
    pub config_map: String,
    pub key: &'static str,
    /// Path below [`MOUNT`].
    pub path: String,
}

/// A volume with these files, and with a certificate and its key in the folder `tls`. It's one volume, because a mount point
/// can't be created inside a read-only volume.
pub fn input(files: impl Iterator<Item = File>, secret: String) -> Volume {
    let item = |key: &str, path: String| KeyToPath {
        key: key.to_owned(),
        path,
        mode: None,
    };
    let files = files.map(|file| VolumeProjection {
        config_map: Some(ConfigMapProjection {
            name: file.config_map,
            items: Some(vec![item(file.key, file.path)]),
            optional: None,
        }),
        ..VolumeProjection::default()
    });
    let certificate = ["ca.crt", "tls.crt", "tls.key"].map(|key| item(key, format!("tls/{key}")));
    let certificate = VolumeProjection {
        secret: Some(SecretProjection {
            name: secret,
            items: Some(certificate.to_vec()),
            optional: None,
        }),
        ..VolumeProjection::default()
    };
    Volume {
        name: INPUT.into(),
        projected: Some(ProjectedVolumeSource {
            default_mode: Some(file_paths::KEY_MODE),
            sources: Some(files.chain([certificate]).collect()),
        }),
        ..Volume::default()
    }
}

pub fn mount_input() -> VolumeMount {
    VolumeMount {
        name: INPUT.into(),
        mount_path: MOUNT.into(),
        read_only: Some(true),
        ..VolumeMount::default()
    }
}

/// Requests or limits of a container.
pub fn amounts(memory: &str, cpu: &str) -> BTreeMap<String, Quantity> {
    let all = [("memory", memory), ("cpu", cpu), ("ephemeral-storage", "16Mi")];
    all.map(|(name, amount)| (name.to_owned(), Quantity(amount.to_owned())))
        .into()
}
