//! What the objects of a group of workers are rendered from.

use crate::model::Cluster;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::labels;
use crate::render::network_policies::Manager;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PodTemplateSpec, Secret, TopologySpreadConstraint};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use productionkafka_api::{EgressRule, LogLevel, Plugin, PodTemplate, WorkerPods};
use std::collections::BTreeMap;

/// Java requires a password for a key store. It protects nothing, because the same Secret has the key as PEM.
pub const STORE_PASSWORD: &str = "productionkafka";
pub const STORE: &str = "store.p12";
/// Where a worker finds its certificate.
pub(super) const TLS: &str = "/etc/connect/tls";

/// The identity of a group of workers in Kubernetes, or of the pods of a backup or restore.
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
    pub(super) loggers: BTreeMap<String, LogLevel>,
}

impl Workers<'_> {
    /// A mirror has metrics of its own.
    pub(super) const fn exports_metrics(&self) -> bool {
        self.cluster.jmx_exporter && matches!(self.manager, Manager::Operator { .. })
    }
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

    /// The user's constraints, and a preference for different zones and Kubernetes nodes.
    pub fn spread(&self, given: Option<&PodTemplate>) -> Vec<TopologySpreadConstraint> {
        let templates = given.iter();
        let mut constraints: Vec<_> = templates
            .flat_map(|template| template.topology_spread_constraints.clone())
            .collect();

        for key in ["topology.kubernetes.io/zone", "kubernetes.io/hostname"] {
            if constraints.iter().all(|given| given.topology_key != key) {
                constraints.push(TopologySpreadConstraint {
                    topology_key: key.to_owned(),
                    max_skew: 1,
                    when_unsatisfiable: "ScheduleAnyway".into(),
                    ..TopologySpreadConstraint::default()
                });
            }
        }

        for constraint in &mut constraints {
            constraint
                .label_selector
                .get_or_insert_with(|| labels::matching(self.labels.clone()));
        }

        constraints
    }

    pub fn stateful_set(&self, replicas: i32, template: PodTemplateSpec) -> DesiredObject {
        let set = StatefulSet {
            metadata: self.metadata(),
            spec: Some(StatefulSetSpec {
                replicas: Some(replicas),
                service_name: Some(self.name.clone()),
                selector: labels::matching(self.labels.clone()),
                // One pod that isn't ready must not keep the others from starting. Updates still go one by one.
                pod_management_policy: Some("Parallel".into()),
                template,
                revision_history_limit: Some(1),
                ..StatefulSetSpec::default()
            }),
            status: None,
        };
        DesiredObject::new(ObjectKind::StatefulSet, &self.name, &set)
    }

    /// Name of the Secret with the certificate with which the pods of a backup or restore log in to Kafka.
    pub fn client_secret(&self) -> String {
        format!("{}-kafka-tls", self.name)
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
