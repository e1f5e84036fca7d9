//! `KafkaTopic`: a topic of a cluster.

use super::immutable::{KEEPS_PARTITIONS, OnceApplied};
use super::{Condition, settings};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A topic.
#[derive(Clone, Debug, PartialEq, Eq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaTopic",
    plural = "kafkatopics",
    shortname = "pkt",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaTopicStatus",
    derive = "PartialEq",
    doc = "A topic of a ProductionKafka cluster.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Partitions", type_ = "integer", json_path = ".status.partitions"),
    printcolumn(name = "Replication", type_ = "integer", json_path = ".status.replicationFactor"),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type=='Ready')].status"
    ),
    printcolumn(name = "Status", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].reason"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = OnceApplied::Topic.keeps("cluster", "create a KafkaTopic for the other cluster"),
    validation = OnceApplied::Topic.keeps("clusterNamespace", "delete the resource and create it again"),
    validation = OnceApplied::Topic.keeps("topicName", "create another KafkaTopic"),
    validation = OnceApplied::Topic.requires("partitions", KEEPS_PARTITIONS, "partitions can't be lowered: Kafka can't take partitions away without losing their records")
)]
/// A topic.
#[serde(rename_all = "camelCase")]
pub struct KafkaTopicSpec {
    /// Name of the ProductionKafka.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// Namespace of the ProductionKafka, whose `spec.teams` must list the namespace of this resource. Default: the same one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster_namespace: Option<String>,
    /// Name of the topic in Kafka. Default: `metadata.name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249), regex(pattern = r"^[a-zA-Z0-9._-]+$"))]
    pub topic_name: Option<String>,
    /// Number of partitions. You can raise it, but not lower it. Default: an existing topic keeps its partitions, and a new one
    /// gets `num.partitions` of the cluster, or one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100_000))]
    pub partitions: Option<i32>,
    /// Number of replicas. Default: that of the cluster when the topic is created; it then stays. If you change it, the
    /// operator moves replicas; see `status.rebalance` of the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 7))]
    pub replication_factor: Option<i32>,
    /// Settings of the topic. If you remove one, the cluster's default applies again, unless that keeps fewer records.
    /// Settings that were never listed here stay as they are. Numbers and booleans need no quotes.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 64), extend("additionalProperties" = settings::value_schema()))]
    pub config: BTreeMap<String, String>,
    /// What happens to the topic in Kafka when this resource is deleted.
    #[serde(default)]
    pub deletion_policy: DeletionPolicy,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeletionPolicy {
    /// The topic stays.
    #[default]
    Orphan,
    /// The topic and its records are deleted.
    Delete,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
// A resource that the operator hasn't seen is in progress, for tools that wait (kstatus: Flux, Helm).
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaTopicStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Name of the topic in Kafka. Absent until Kafka has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic_name: Option<String>,
    /// Kafka's id of the topic that this resource manages. Absent until the resource was applied; deleting it then changes
    /// nothing in Kafka.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic_id: Option<String>,
    /// Names of the settings that this resource has set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub applied_config: Vec<String>,
    /// Other settings of the topic. They stay as they are. To change one, list it in `spec.config`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub other_config: BTreeMap<String, String>,
    /// Number of partitions in Kafka.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partitions: Option<i32>,
    /// Number of replicas in Kafka.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i32>,
    /// Partitions with fewer in-sync replicas than assigned. During a rolling restart, one missing replica doesn't count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub under_replicated: Option<i32>,
    /// Conditions: `Ready` and others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
}
