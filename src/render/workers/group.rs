//! What the objects of a group of workers are rendered from.

use crate::api::Resources;
use crate::model::Cluster;
use crate::render::labels;
use crate::secret::{Secret, SecretPem};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use std::collections::{BTreeMap, BTreeSet};

/// Java requires a password for a key store. It protects nothing, because the same Secret has the key as PEM.
pub const STORE_PASSWORD: &str = "productionkafka";
pub(super) const STORE: &str = "store.p12";
/// Where a worker finds its certificate.
pub(super) const TLS: &str = "/etc/connect/tls";

pub struct Workers<'a> {
    /// Name of all objects, `group.id` of the workers, and the beginning of the names of their three topics.
    pub name: &'a str,
    /// The resource with which the objects are deleted.
    pub owner: OwnerReference,
    /// The workers run in its namespace, and store their state in it.
    pub cluster: &'a Cluster,
    /// A Kafka image. Its version may differ from the cluster's.
    pub image: &'a str,
    pub operator_image: &'a str,
    pub operator_namespace: Option<&'a str>,
    pub replicas: i32,
    /// Half of the memory limit becomes the heap.
    pub resources: &'a Resources,
    /// The Secret of a `KafkaUser` with the role `Connect` for this group.
    pub credentials_secret: &'a str,
    /// A text that changes with the credentials. Workers read them only when they start.
    pub credentials_revision: &'a str,
    pub certificate: &'a WorkerCertificate,
    /// More settings of the workers. They replace defaults, but not the group, its topics, the REST listener or the login.
    pub config: BTreeMap<String, String>,
    /// Ports that connectors may connect to at any address.
    pub egress_ports: BTreeSet<i32>,
}

/// The certificate that all workers of a group present, as servers and as clients of each other.
#[derive(Debug)]
pub struct WorkerCertificate {
    /// The group's CA, in PEM.
    pub ca: String,
    /// A certificate for [`Workers::host`] of `*`, in PEM.
    pub chain: String,
    pub key: SecretPem,
    /// The same three in PKCS#12, with [`STORE_PASSWORD`].
    pub store: Secret,
}

impl Workers<'_> {
    /// The DNS name of a worker's pod.
    pub fn host(&self, pod: &str) -> String {
        format!("{pod}.{}.{}.svc", self.name, self.cluster.names.namespace)
    }

    pub(super) fn labels(&self) -> BTreeMap<String, String> {
        labels::worker_labels(self.name)
    }

    pub(super) fn metadata(&self) -> ObjectMeta {
        ObjectMeta {
            owner_references: Some(vec![self.owner.clone()]),
            ..labels::plain(&self.cluster.names.namespace, self.name, self.labels())
        }
    }
}
