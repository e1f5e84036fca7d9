//! `ProductionKafka`: one resource that states a posture, and the rules the apiserver itself enforces on it.

pub(crate) mod availability;
pub(crate) mod capacity;
pub(crate) mod exceptions;
pub(crate) mod listeners;
pub(crate) mod logging;
pub(crate) mod maintenance;
pub(crate) mod pod_template;
pub(crate) mod pools;
pub(crate) mod security;
pub(crate) mod team;
pub(crate) mod tiered_storage;
pub(crate) mod tuning;

use super::{
    Capacity, ExtraMetadata, HighAvailability, Listener, Logging, Maintenance, Monitoring, NodePool,
    ProductionKafkaStatus, Quotas, Security, Team, TieredStorage, Tuning, Upgrade,
};
use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

/// A hardened Apache Kafka cluster.
#[derive(Clone, Debug, PartialEq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "ProductionKafka",
    plural = "productionkafkas",
    shortname = "pk",
    category = "pkafka",
    namespaced,
    status = "ProductionKafkaStatus",
    derive = "PartialEq",
    doc = "A hardened Apache Kafka cluster: how available, how secure and how tuned it is.",
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Version", type_ = "string", json_path = ".status.kafkaVersion"),
    printcolumn(name = "Brokers", type_ = "string", json_path = ".status.brokers", description = "ready/desired, without those that leave"),
    printcolumn(name = "Under-replicated", type_ = "integer", json_path = ".status.replication.underReplicated"),
    printcolumn(name = "Status", type_ = "string", json_path = ".status.cause"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    printcolumn(name = "Next", type_ = "string", json_path = ".status.nextAction", priority = 1),
    validation = ("size(self.metadata.name) <= 30", "metadata.name can have at most 30 characters: pod, Service and StatefulSet names are formed from it"),
    validation = ("self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')", "metadata.name must start with a letter and hold only a-z, 0-9 and '-': Service names are formed from it")
)]
#[x_kube(
    validation = ("self.nodePools.filter(p, 'Controller' in p.roles).map(p, p.replicas).sum() in [1, 3, 5, 7]", "nodePools with the role Controller need 1, 3, 5 or 7 replicas together: an even number tolerates no more failures than one fewer"),
    validation = ("self.nodePools.exists(p, 'Broker' in p.roles)", "at least one pool must have the role Broker"),
    validation = ("self.nodePools.filter(p, 'Broker' in p.roles).map(p, p.replicas).sum() >= self.highAvailability.replicationFactor", "highAvailability.replicationFactor is above the number of brokers: lower it or add replicas to a pool with the role Broker"),
    validation = ("self.listeners.all(l, self.listeners.exists_one(m, m.port == l.port))", "two listeners have the same port")
)]
#[serde(rename_all = "camelCase")]
pub struct ProductionKafkaSpec {
    /// Version of Kafka, for example 4.4.0. Default: a new cluster gets the newest version without known vulnerabilities and
    /// keeps it. A newer patch release than the operator knows needs `image`.
    #[serde(default = "default_version")]
    #[schemars(length(min = 5, max = 12), regex(pattern = r"^4\.[0-9]{1,3}\.[0-9]{1,3}$"))]
    pub version: String,
    /// Kafka image, best by digest. It must have the layout of `apache/kafka` and contain the Kafka of `version`. Default:
    /// `docker.io/apache/kafka:<version>`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// Groups of Kafka nodes.
    #[schemars(length(min = 1, max = 32))]
    #[x_kube(merge_strategy = kube::core::ListMerge::Map(vec!["name".into()]))]
    pub node_pools: Vec<NodePool>,
    #[serde(default)]
    pub high_availability: HighAvailability,
    /// Certificates, authorisation, network policies and encryption.
    #[serde(default)]
    pub security: Security,
    /// Listeners for clients.
    #[schemars(length(min = 1, max = 16))]
    #[x_kube(merge_strategy = kube::core::ListMerge::Map(vec!["name".into()]))]
    pub listeners: Vec<Listener>,
    /// More names of bootstrap Services, each with the ports of all internal listeners, for applications that have the address
    /// of a former cluster. The certificates have these names at once. A Service is created once no other has its name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 63), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))
    )]
    pub bootstrap_aliases: Vec<String>,
    /// More labels and annotations of all Services. A change needs no restart.
    #[serde(default, skip_serializing_if = "ExtraMetadata::is_empty")]
    pub services: ExtraMetadata,
    /// Quotas of all users that have none of their own. Default: the operator neither sets nor removes them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_user_quotas: Option<Quotas>,
    /// Other namespaces that may have topics and users of this cluster. Removing a team revokes the access of its users, and
    /// deletes no topic.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 500))]
    #[x_kube(merge_strategy = kube::core::ListMerge::Map(vec!["namespace".into()]))]
    pub teams: Vec<Team>,
    /// Broker settings, JVM and kernel settings.
    #[serde(default)]
    pub tuning: Tuning,
    #[serde(default, skip_serializing_if = "Logging::is_empty")]
    pub logging: Logging,
    #[serde(default)]
    pub capacity: Capacity,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tiered_storage: Option<TieredStorage>,
    #[serde(default)]
    pub maintenance: Maintenance,
    #[serde(default)]
    pub upgrade: Upgrade,
    #[serde(default)]
    pub monitoring: Monitoring,
}

/// Annotation that requests an even distribution of replicas, with the time of the request (RFC 3339). To stop it, remove the
/// annotation.
pub const REBALANCE: &str = "productionkafka.dev/rebalance";
/// Annotation with the bytes per second that each broker may send and receive for replicas that are being moved, for example
/// `50Mi`.
pub const REBALANCE_THROTTLE: &str = "productionkafka.dev/rebalance-throttle";
/// Annotation: `"true"` gives nodes and the operator names in Kafka that no client can have. New clusters have them from the
/// start. Every node restarts twice.
pub const RESERVE_PRINCIPALS: &str = "productionkafka.dev/reserve-principals";
/// Annotation: `"true"` makes a static quorum dynamic. That can't be undone.
pub const DYNAMIC_QUORUM: &str = "productionkafka.dev/dynamic-quorum";

/// Annotation with a time. Losses that the operator has noticed until then leave the status.
pub const ACKNOWLEDGE_DATA_LOSS: &str = "productionkafka.dev/acknowledge-data-loss";

/// Annotation with a time. Until then the authorizer also logs allowed requests. Nothing restarts.
pub const AUDIT_UNTIL: &str = "productionkafka.dev/audit-until";

/// Of new clusters.
pub fn default_version() -> String {
    "4.4.0".into()
}
