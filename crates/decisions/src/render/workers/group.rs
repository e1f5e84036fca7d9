//! What the objects of a group of workers are rendered from.

use crate::model::Cluster;
use crate::render::network_policies::Manager;
use crate::render::pods::workload::Group;
use productionkafka_api::{EgressRule, LogLevel, Plugin, PodTemplate, TrustedCertificates, WorkerPods};
use std::collections::BTreeMap;

/// Java requires a password for a key store. It protects nothing, because the same Secret has the key as PEM.
pub const STORE_PASSWORD: &str = "productionkafka";
pub const STORE: &str = "store.p12";
/// Where a worker finds its certificate.
pub(super) const TLS: &str = "/etc/connect/tls";

pub struct Workers<'a> {
    pub group: Group,
    /// The workers store their state in it.
    pub cluster: &'a Cluster,
    pub replicas: i32,
    /// The pod template for workers without one of their own.
    pub(super) inherited: PodTemplate,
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
    pub(super) trusted_certificates: &'a [TrustedCertificates],
    /// The only address from which connectors may get OAuth tokens for Kafka.
    pub(super) token_endpoint: Option<&'a str>,
    /// More settings. They replace defaults, but not the group, its topics, the REST listener or the login.
    pub(super) config: BTreeMap<String, String>,
    pub(super) loggers: BTreeMap<String, LogLevel>,
}

impl Workers<'_> {
    /// Users write the `config` of a `KafkaConnect`, so it may have credentials, and viewers can read ConfigMaps.
    pub(super) const fn has_secret_config(&self) -> bool {
        matches!(self.manager, Manager::Operator { .. })
    }

    /// A mirror has metrics of its own.
    pub(super) const fn exports_metrics(&self) -> bool {
        self.cluster.jmx_exporter && matches!(self.manager, Manager::Operator { .. })
    }
}
