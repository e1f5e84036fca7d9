//! The objects of a `KafkaMirror`: its settings, the pod that copies, and the NetworkPolicy of that pod.

use super::hashes::hash_of;
use super::helper_pod::{self, File, MOUNT};
use super::labels::{self, CERTIFICATE};
use super::{DesiredObject, ObjectKind, file_paths, network_policies, security_context};
use crate::api::{KafkaMirror, Resources};
use crate::model::Cluster;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{
    ConfigMap, Container, PodTemplateSpec, ResourceRequirements, Secret, SecretVolumeSource, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

const SETTINGS: &str = "settings.json";
/// Where the pod finds the credentials for the other cluster.
const SOURCE: &str = "/etc/source";

/// What the objects of a mirror are rendered from.
pub struct MirrorInput<'a> {
    pub mirror: &'a KafkaMirror,
    pub cluster: &'a Cluster,
    pub operator_image: &'a str,
    /// What the pod reads when it starts, as JSON.
    pub settings: String,
    /// Serial number of the pod's certificate.
    pub certificate: &'a str,
}

/// Name of all objects of a mirror.
pub fn name_of(mirror: &KafkaMirror) -> String {
    format!("mirror-{}", mirror.name_any())
}

fn metadata(mirror: &KafkaMirror, cluster: &Cluster, name: &str) -> ObjectMeta {
    let owner = labels::owner("KafkaMirror", &mirror.name_any(), &mirror.uid().unwrap_or_default());
    let labels = labels::mirror_labels(&cluster.names, &mirror.name_any());
    ObjectMeta {
        owner_references: Some(vec![owner]),
        ..labels::plain(&cluster.names.namespace, name, labels)
    }
}

/// The certificate with which the pod logs in to the cluster.
pub fn certificate_secret(mirror: &KafkaMirror, cluster: &Cluster, texts: &BTreeMap<String, String>) -> DesiredObject {
    let name = name_of(mirror);
    let bytes = |(key, text): (&String, &String)| (key.clone(), ByteString(text.clone().into_bytes()));
    let object = Secret {
        metadata: metadata(mirror, cluster, &name),
        type_: Some("Opaque".into()),
        data: Some(texts.iter().map(bytes).collect()),
        ..Secret::default()
    };
    DesiredObject::new(ObjectKind::Secret, &name, &object)
}

/// The objects in the order in which they're applied.
pub fn objects(input: &MirrorInput<'_>) -> Vec<DesiredObject> {
    let (mirror, cluster) = (input.mirror, input.cluster);
    let name = name_of(mirror);
    let settings = ConfigMap {
        metadata: metadata(mirror, cluster, &name),
        data: Some(BTreeMap::from([(SETTINGS.to_owned(), input.settings.clone())])),
        ..ConfigMap::default()
    };
    let policy = cluster.security.network_policy.then(|| {
        let metadata = metadata(mirror, cluster, &name);
        network_policies::mirror(cluster, metadata, &ports(mirror))
    });
    let pod = StatefulSet {
        metadata: metadata(mirror, cluster, &name),
        spec: Some(StatefulSetSpec {
            replicas: Some(i32::from(!cluster.maintenance.hibernated)),
            service_name: Some(name.clone()),
            selector: labels::matching(labels::mirror_labels(&cluster.names, &mirror.name_any())),
            template: template(input),
            revision_history_limit: Some(1),
            ..StatefulSetSpec::default()
        }),
        status: None,
    };
    [DesiredObject::new(ObjectKind::ConfigMap, &name, &settings)]
        .into_iter()
        .chain(policy)
        .chain([DesiredObject::new(ObjectKind::StatefulSet, &name, &pod)])
        .collect()
}

/// Ports of the other cluster: those of the bootstrap servers, and of the OAuth provider.
fn ports(mirror: &KafkaMirror) -> BTreeSet<i32> {
    let source = &mirror.spec.source;
    let port = |address: &str| address.rsplit_once(':')?.1.parse().ok();
    let brokers = source.bootstrap_servers.iter().filter_map(|address| port(address));
    let tokens = source.authentication.token_endpoint.iter().map(|url| {
        let authority = url.trim_start_matches("https://").split('/').next().unwrap_or_default();
        port(authority).unwrap_or(443)
    });
    brokers.chain(tokens).chain(source.more_ports.iter().copied()).collect()
}

/// Changes with everything that the pod reads when it starts, so that Kubernetes replaces the pod.
fn template(input: &MirrorInput<'_>) -> PodTemplateSpec {
    let (mirror, cluster) = (input.mirror, input.cluster);
    let mut metadata = helper_pod::metadata(cluster, labels::mirror_labels(&cluster.names, &mirror.name_any()));
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.insert(labels::REVISION.into(), hash_of(input.settings.as_bytes()));
    annotations.insert(CERTIFICATE.into(), input.certificate.to_owned());
    let source = Volume {
        name: "source".into(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(mirror.spec.source.authentication.secret_name.clone()),
            default_mode: Some(file_paths::KEY_MODE),
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    };
    let name = name_of(mirror);
    let settings = File {
        config_map: name.clone(),
        key: SETTINGS,
        path: SETTINGS.to_owned(),
    };
    let own = helper_pod::input(std::iter::once(settings), name);
    PodTemplateSpec {
        metadata: Some(metadata),
        spec: Some(helper_pod::spec(cluster, container(input), vec![own, source])),
    }
}

fn container(input: &MirrorInput<'_>) -> Container {
    let (settings, tls) = (format!("{MOUNT}/{SETTINGS}"), format!("{MOUNT}/tls"));
    let words = [
        "/productionkafka",
        "mirror-copy",
        "--settings",
        &settings,
        "--tls",
        &tls,
        "--source",
        SOURCE,
    ];
    let source = VolumeMount {
        name: "source".into(),
        mount_path: SOURCE.into(),
        read_only: Some(true),
        ..VolumeMount::default()
    };
    Container {
        name: "mirror".into(),
        image: Some(input.operator_image.to_owned()),
        image_pull_policy: Some("IfNotPresent".into()),
        command: Some(words.map(str::to_owned).to_vec()),
        resources: Some(resources(input.mirror.spec.resources.as_ref())),
        security_context: Some(security_context::container()),
        volume_mounts: Some(vec![helper_pod::mount_input(), source]),
        ..Container::default()
    }
}

fn resources(given: Option<&Resources>) -> ResourceRequirements {
    let Some(given) = given else {
        return ResourceRequirements {
            requests: Some(helper_pod::amounts("64Mi", "50m")),
            limits: Some(helper_pod::amounts("256Mi", "1")),
            claims: None,
        };
    };
    let amounts = |all: &BTreeMap<String, crate::api::Quantity>| {
        let all = all
            .iter()
            .map(|(name, amount)| (name.clone(), Quantity(amount.0.clone())));
        Some(all.collect::<BTreeMap<_, _>>()).filter(|all| !all.is_empty())
    };
    ResourceRequirements {
        requests: amounts(&given.requests),
        limits: amounts(&given.limits),
        claims: None,
    }
}
