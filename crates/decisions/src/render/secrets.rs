//! Secrets with keys and certificates that `pki` creates. Secrets with CA keys have no owner reference, so they
//! survive the deletion of the resource.

use super::labels::{self, Component};
use super::{DesiredObject, ObjectKind};
use crate::model::{Cluster, ClusterNames, Node};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use productionkafka_api::ExtraMetadata;
use std::collections::BTreeMap;

/// Keys of a Secret with their values.
type Texts = BTreeMap<String, String>;

/// The `KafkaUser` that a credentials Secret belongs to.
#[derive(Clone, Copy, Debug)]
pub struct UserOwner<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
    pub uid: &'a str,
    /// Name of the user's `ProductionKafka`.
    pub cluster: &'a str,
    /// Labels and annotations that the user wants the Secret to have.
    pub template: &'a ExtraMetadata,
}

/// The cluster CA, which signs certificates of nodes and the operator: `ca.crt`, `ca.key`.
pub fn cluster_ca_secret(names: &ClusterNames, texts: &Texts) -> DesiredObject {
    secret(surviving(names, &names.cluster_ca()), texts)
}

/// The clients CA, which signs certificates of users: `ca.crt`, `ca.key`.
pub fn clients_ca_secret(names: &ClusterNames, texts: &Texts) -> DesiredObject {
    secret(surviving(names, &names.clients_ca()), texts)
}

/// The CA certificate that applications must trust: `ca.crt`.
pub fn cluster_ca_cert_secret(cluster: &Cluster, texts: &Texts) -> DesiredObject {
    secret(owned(cluster, &cluster.names.cluster_ca_cert()), texts)
}

/// The operator's client certificate: `tls.crt`, `tls.key`, `ca.crt`.
pub fn operator_tls_secret(cluster: &Cluster, texts: &Texts) -> DesiredObject {
    secret(owned(cluster, &cluster.names.operator_tls()), texts)
}

/// The client certificate of ACL Jobs: `tls.crt`, `tls.key`, `ca.crt`.
pub fn acl_sync_tls_secret(cluster: &Cluster, texts: &Texts) -> DesiredObject {
    secret(owned(cluster, &cluster.names.acl_sync_tls()), texts)
}

/// A node's key with its certificate chain, and the CAs that it trusts. For connections between nodes these are
/// `node.pem` and `cluster-ca.crt`, for clients `server.pem` and `clients-ca.crt`.
pub fn node_tls_secret(cluster: &Cluster, node: &Node<'_>, name: &str, texts: &Texts) -> DesiredObject {
    let labels = labels::node_labels(&cluster.names, node);
    secret(labels::owned(cluster, name, labels), texts)
}

/// Files that brokers read for client listeners: `jaas.conf` with SASL/PLAIN users, and `<listener>.pem` with a
/// user-provided certificate and its key. Also a mark that changes with them.
pub fn listener_files_secret(cluster: &Cluster, texts: &Texts) -> DesiredObject {
    secret(owned(cluster, &cluster.names.listener_files()), texts)
}

/// The master key for delegation tokens, as a line of Kafka's configuration.
pub fn delegation_secret(cluster: &Cluster, texts: &Texts) -> DesiredObject {
    secret(owned(cluster, &cluster.names.delegation_key()), texts)
}

/// Everything that an application needs to connect. The Secret is deleted together with the `KafkaUser`.
/// `files` are the keys whose values need not be text.
pub fn credentials_secret(
    name: &str,
    user: &UserOwner<'_>,
    texts: &Texts,
    files: BTreeMap<String, Vec<u8>>,
) -> DesiredObject {
    let cluster = ClusterNames {
        cluster: user.cluster.to_owned(),
        namespace: user.namespace.to_owned(),
        domain: String::new(),
    };

    let mut labels = user.template.labels.clone();
    labels.extend(labels::labels(&cluster, Component::Credentials));
    labels.insert(labels::USER.into(), user.name.to_owned());
    let annotations = user.template.annotations.clone();

    let metadata = ObjectMeta {
        annotations: Some(annotations).filter(|annotations| !annotations.is_empty()),
        owner_references: Some(vec![labels::owner("KafkaUser", user.name, user.uid)]),
        ..labels::plain(user.namespace, name, labels)
    };
    secret_with(metadata, texts, files)
}

fn surviving(names: &ClusterNames, name: &str) -> ObjectMeta {
    labels::surviving(&names.namespace, name, labels::labels(names, Component::Certificates))
}

fn owned(cluster: &Cluster, name: &str) -> ObjectMeta {
    labels::owned(cluster, name, labels::labels(&cluster.names, Component::Certificates))
}

/// The Secret that `caSecretAlias` names.
pub fn ca_alias_secret(cluster: &Cluster, name: &str, files: BTreeMap<String, Vec<u8>>) -> DesiredObject {
    secret_with(owned(cluster, name), &Texts::new(), files)
}

fn secret(metadata: ObjectMeta, texts: &Texts) -> DesiredObject {
    secret_with(metadata, texts, BTreeMap::new())
}

pub(super) fn secret_with(metadata: ObjectMeta, texts: &Texts, files: BTreeMap<String, Vec<u8>>) -> DesiredObject {
    let bytes = |(key, text): (&String, &String)| (key.clone(), ByteString(text.clone().into_bytes()));
    let files = files.into_iter().map(|(key, content)| (key, ByteString(content)));

    let object = Secret {
        metadata,
        type_: Some("Opaque".into()),
        data: Some(texts.iter().map(bytes).chain(files).collect()),
        ..Secret::default()
    };
    DesiredObject::new(ObjectKind::Secret, &object)
}

/// Key of a CA Secret: the replaced certificate, while it's still trusted.
pub const FORMER: &str = "former.crt";

/// Key of a CA Secret: since when there is a second certificate besides that of the signing CA.
pub const SINCE: &str = "since";
