//! Volumes of a node's pod, their mounts, and the PVCs of the node. PVCs are separate objects, not templates in the
//! StatefulSet. Those templates are immutable, so volumes couldn't grow or be added without recreating the
//! StatefulSet.

use super::input::Input;
use super::listeners::listener_properties::reachable;
use super::pods::file_paths::{
    DATA, DELEGATION, DELEGATION_FILE, JAAS, KERBEROS, KEY_MODE, LISTENER_FILES, OAUTH, SERVER_TLS, SIGNING_KEYS,
    STARTING, TLS, certificate_file,
};
use super::pods::pod_additions;
use super::{DesiredObject, ObjectKind, labels};
use crate::model::{ClientAuth, ClientListener, MountedVolume, Node, names};
use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, EmptyDirVolumeSource, KeyToPath, PersistentVolumeClaim, PersistentVolumeClaimSpec,
    PersistentVolumeClaimVolumeSource, SecretVolumeSource, Volume, VolumeMount, VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use productionkafka_api::Reclaim;
use std::collections::BTreeMap;

/// Keys that are used from Secrets which users provide: for Kerberos, for the CA of a JWKS endpoint, and for the
/// certificate of a listener.
pub const KERBEROS_KEYS: &[&str] = &["kafka.keytab", "krb5.conf"];
pub const OAUTH_KEYS: &[&str] = &["ca.crt"];
pub const CERTIFICATE_KEYS: [&str; 3] = ["tls.crt", "tls.key", "ca.crt"];

/// Volume with the ConfigMap of the node's files.
pub const CONFIG: &str = "config";

/// Volume with the operator's files for client listeners.
pub const LISTENERS: &str = "listeners";

/// All volumes of the pod. `config_map` is the name of the ConfigMap with the node's files.
pub fn volumes(input: &Input<'_>, node: &Node<'_>, config_map: &str) -> Vec<Volume> {
    let disk = |(index, disk): (usize, &MountedVolume)| Volume {
        name: names::volume(index),
        persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
            claim_name: disk.claim.clone(),
            read_only: None,
        }),
        ..Volume::default()
    };

    let mut volumes = vec![
        files(CONFIG, config_map),
        // Mount the directory, never a subPath: Kubernetes doesn't update files that are mounted by subPath.
        keys("tls", &node.names.tls_secret),
        // Kafka extracts and loads its native compression libraries here.
        scratch("tmp", "256Mi"),
        scratch("tools", "128Mi"),
    ];
    if node.roles.broker {
        volumes.push(keys(SERVER, &node.names.server_tls_secret));
        volumes.push(files("starting", &input.cluster.names.starting()));
    }

    let secrets = authentication_secrets(input, node).into_iter();
    volumes.extend(secrets.map(|(volume, _)| volume));
    volumes.extend(node.disks.iter().enumerate().map(disk));
    volumes.extend(pod_additions::volumes(&node.pool.template));

    volumes
}

/// Volume with the certificate that a broker presents to clients.
const SERVER: &str = "server-tls";

pub fn files(volume: &str, config_map: &str) -> Volume {
    Volume {
        name: volume.to_owned(),
        config_map: Some(ConfigMapVolumeSource {
            name: config_map.to_owned(),
            default_mode: Some(0o444),
            ..ConfigMapVolumeSource::default()
        }),
        ..Volume::default()
    }
}

pub fn keys(volume: &str, secret: &str) -> Volume {
    Volume {
        name: volume.to_owned(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(secret.to_owned()),
            default_mode: Some(KEY_MODE),
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    }
}

/// A volume with only these keys of a Secret.
pub fn some_keys(volume: &str, secret: &str, names: &[&str]) -> Volume {
    let item = |name: &&str| KeyToPath {
        key: (*name).to_owned(),
        path: (*name).to_owned(),
        mode: None,
    };
    let mut volume = keys(volume, secret);
    volume.secret.get_or_insert_default().items = Some(names.iter().map(item).collect());
    volume
}

/// Volumes with the Secrets for the authentication on a broker's listeners, and for delegation tokens on every node. Each
/// comes with its mount path.
fn authentication_secrets(input: &Input<'_>, node: &Node<'_>) -> Vec<(Volume, String)> {
    let cluster = input.cluster;
    let listeners = reachable(input, node);

    let mut secrets = Vec::new();
    for listener in &listeners {
        match &listener.authentication {
            ClientAuth::Kerberos(kerberos) => {
                let volume = some_keys("kerberos", &kerberos.secret_name, KERBEROS_KEYS);
                secrets.push((volume, KERBEROS.to_owned()));
            }
            ClientAuth::OAuth(oauth) => {
                if let Some(secret) = &oauth.ca_secret_name {
                    let volume = some_keys(&format!("oauth-{}", listener.name), secret, OAUTH_KEYS);
                    secrets.push((volume, format!("{OAUTH}-{}", listener.name)));
                }
            }
            _ => {}
        }
    }

    if listeners
        .iter()
        .any(|listener| listener.authentication == ClientAuth::ServiceAccount)
    {
        let volume = files("oauth-signing-keys", &cluster.names.signing_keys());
        secrets.push((volume, SIGNING_KEYS.to_owned()));
    }

    let files = listener_file_keys(&listeners);
    if !files.is_empty() {
        let files: Vec<&str> = files.iter().map(String::as_str).collect();
        let volume = some_keys(LISTENERS, &cluster.names.listener_files(), &files);
        secrets.push((volume, LISTENER_FILES.to_owned()));
    }

    if cluster.security.delegation_tokens.is_some() {
        let volume = some_keys("delegation", &cluster.names.delegation_key(), &[DELEGATION_FILE]);
        secrets.push((volume, DELEGATION.to_owned()));
    }

    secrets
}

/// Whether the node reads any files of client listeners that it needs a restart for.
pub fn has_files(input: &Input<'_>, node: &Node<'_>) -> bool {
    let secrets = authentication_secrets(input, node);
    secrets
        .iter()
        .any(|(_, path)| path != DELEGATION && path != SIGNING_KEYS)
}

/// Keys of the Secret with the operator's files for client listeners.
fn listener_file_keys(listeners: &[&ClientListener]) -> Vec<String> {
    let mut files: Vec<String> = listeners
        .iter()
        .filter(|listener| listener.certificate.is_some())
        .map(|listener| certificate_file(&listener.name))
        .collect();

    if listeners
        .iter()
        .any(|listener| matches!(listener.authentication, ClientAuth::Plain(_)))
    {
        files.push(JAAS.to_owned());
    }
    files
}

pub fn scratch(name: &str, limit: &str) -> Volume {
    Volume {
        name: name.into(),
        empty_dir: Some(EmptyDirVolumeSource {
            size_limit: Some(Quantity(limit.into())),
            medium: None,
        }),
        ..Volume::default()
    }
}

/// Mount of the static binary and the metrics agent. Only `prepare` can write to it.
pub fn tools(read_only: bool) -> VolumeMount {
    mount("tools", "/opt/productionkafka", read_only)
}

/// Mounts of the init container `format`. It has no access to keys.
pub fn for_format(node: &Node<'_>) -> Vec<VolumeMount> {
    let mut mounts = vec![
        mount(CONFIG, "/etc/kafka/operator", true),
        mount("tmp", "/tmp", false),
        tools(true),
    ];
    mounts.extend((0..node.disks.len()).map(|index| {
        let name = names::volume(index);
        mount(&name, &format!("{DATA}/{name}"), false)
    }));
    mounts
}

/// Mounts of the container `kafka`.
pub fn for_kafka(input: &Input<'_>, node: &Node<'_>) -> Vec<VolumeMount> {
    let mut mounts = for_format(node);
    mounts.push(mount("tls", TLS, true));
    if node.roles.broker {
        mounts.push(mount(SERVER, SERVER_TLS, true));
        mounts.push(mount("starting", STARTING, true));
    }

    for (volume, path) in authentication_secrets(input, node) {
        mounts.push(mount(&volume.name, &path, true));
    }
    mounts.extend(pod_additions::mounts(&node.pool.template));
    mounts
}

pub fn mount(name: &str, path: &str, read_only: bool) -> VolumeMount {
    VolumeMount {
        name: name.to_owned(),
        mount_path: path.to_owned(),
        read_only: read_only.then_some(true),
        ..VolumeMount::default()
    }
}

/// One PVC for each volume in the spec. PVCs have no owner, because the data must survive the deletion of the
/// StatefulSet and of the resource. A PVC that is going to be replaced isn't changed any more.
pub fn claims(input: &Input<'_>, node: &Node<'_>) -> Vec<DesiredObject> {
    let disks = node.disks.iter().enumerate();
    disks
        .filter_map(|(index, disk)| volume_pvc(input, node, index, disk))
        .collect()
}

fn volume_pvc(input: &Input<'_>, node: &Node<'_>, index: usize, disk: &MountedVolume) -> Option<DesiredObject> {
    let size = disk.size.clone()?;

    let given = &node.pool.claim_metadata;
    let mut annotations = given.annotations.clone();
    annotations.extend(labels::kept_by_argo_cd());
    annotations.insert(labels::SIZE.to_owned(), size.clone());
    annotations.insert(labels::DISK.to_owned(), index.to_string());
    if let Some(class) = &disk.storage_class {
        annotations.insert(labels::STORAGE_CLASS.to_owned(), class.clone());
    }
    if node.pool.reclaim == Reclaim::Delete {
        annotations.insert(labels::RECLAIM.to_owned(), "Delete".to_owned());
    }

    let mut labels = given.labels.clone();
    labels.extend(labels::claim_labels(&input.cluster.names, node));

    let object = PersistentVolumeClaim {
        metadata: ObjectMeta {
            annotations: Some(annotations),
            ..labels::plain(&input.cluster.names.namespace, &disk.claim, labels)
        },
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".into()]),
            storage_class_name: disk.storage_class.clone(),
            volume_attributes_class_name: node.pool.volumes.get(index)?.attributes_class.clone(),
            volume_mode: Some("Filesystem".into()),
            resources: Some(VolumeResourceRequirements {
                requests: Some(BTreeMap::from([("storage".into(), Quantity(size))])),
                limits: None,
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        status: None,
    };
    Some(DesiredObject::new(ObjectKind::PersistentVolumeClaim, &object))
}
