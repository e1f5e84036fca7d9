//! What the objects of a group of workers are rendered from.

use crate::api::{EgressRule, Plugin, WorkerPods};
use crate::model::Cluster;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::labels;
use crate::render::network_policies::Manager;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use std::collections::BTreeMap;

/// Java requires a password for a key store. It protects nothing, because the same Secret has the key as PEM.
pub const STORE_PASSWORD: &str = "productionkafka";
pub const STORE: &str = "store.p12";
/// Where a worker finds its certificate.
pub(super) const TLS: &str = "/etc/connect/tls";

/// The identity of a group of workers in Kubernetes.
#[derive(Clone)]
pub struct Group {
    /// Name of its objects.
    pub name: String,
    pub namespace: String,
    /// The resource with which the objects are deleted.
    pub owner: OwnerReference,
    pub labels: BTreeMap<String, String>,
}

pub struct Workers<'a> {
    pub group: Group,
    /// The workers store their state in it.
    pub cluster: &'a Cluster,
    pub replicas: i32,
    pub(super) group_id: String,
    /// Beginning of the names of the three topics.
    pub(super) topics: String,
    pub(super) version: &'a str,
    pub(super) pods: &'a WorkerPods,
    pub(super) plugins: &'a [Plugin],
    pub(super) service_account: Option<String>,
    pub(super) manager: Manager<'a>,
    pub(super) egress: Vec<EgressRule>,
    /// A Secret with `client.properties`.
    pub(super) credentials: String,
    /// The Secrets that connectors can refer to.
    pub(super) secrets: Vec<String>,
    /// The only address from which connectors may get OAuth tokens for Kafka.
    pub(super) token_endpoint: Option<&'a str>,
    /// More settings. They replace defaults, but not the group, its topics, the REST listener or the login.
    pub(super) config: BTreeMap<String, String>,
}

impl Group {
    pub fn pod(&self, number: i32) -> String {
        format!("{}-{number}", self.name)
    }

    /// The DNS name of a worker's pod.
    pub fn host(&self, pod: &str) -> String {
        format!("{pod}.{}.{}.svc", self.name, self.namespace)
    }

    /// Name of the Secret with the CA and the certificate of the REST API.
    pub fn tls_secret(&self) -> String {
        format!("{}-rest-tls", self.name)
    }

    pub fn metadata(&self) -> ObjectMeta {
        ObjectMeta {
            owner_references: Some(vec![self.owner.clone()]),
            ..labels::plain(&self.namespace, &self.name, self.labels.clone())
        }
    }

    pub fn secret(&self, name: &str, files: impl IntoIterator<Item = (String, Vec<u8>)>) -> DesiredObject {
        let secret = Secret {
            metadata: ObjectMeta {
                name: Some(name.to_owned()),
                ..self.metadata()
            },
            type_: Some("Opaque".into()),
            data: Some(files.into_iter().map(|(key, bytes)| (key, ByteString(bytes))).collect()),
            ..Secret::default()
        };
        DesiredObject::new(ObjectKind::Secret, name, &secret)
    }
}
