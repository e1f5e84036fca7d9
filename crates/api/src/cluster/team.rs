//! Other namespaces whose topics and users may belong to a cluster.

use crate::{KafkaTopic, KafkaUser, Pattern, Quantity};
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A namespace, and the names in Kafka that it owns. The prefixes of two teams must not overlap.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Team {
    /// Name of the namespace. The operator must watch it.
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub namespace: String,
    /// The team may create, change, delete and grant the topics that begin with one of these, also existing ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        inner(length(min = 1, max = 200), regex(pattern = r"^[a-zA-Z0-9][-._a-zA-Z0-9]*$"))
    )]
    pub topic_prefixes: Vec<String>,
    /// It may grant the consumer groups and transactional ids that begin with one of these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        inner(length(min = 1, max = 200), regex(pattern = r"^[a-zA-Z0-9][-._a-zA-Z0-9]*$"))
    )]
    pub group_prefixes: Vec<String>,
    /// The names of its users in Kafka must begin with one of these. The ServiceAccounts of its namespace need none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        inner(length(min = 1, max = 60), regex(pattern = r"^[a-zA-Z0-9][-._a-zA-Z0-9]*$"))
    )]
    pub user_prefixes: Vec<String>,
    /// Listeners that the NetworkPolicy opens to its pods, besides their `allowedPeers`. Default: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        inner(length(min = 1, max = 15), regex(pattern = r"^[a-z][a-z0-9]*$"))
    )]
    pub listeners: Vec<String>,
    /// Topics of others for which it may grant Read, Describe and DescribeConfigs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub readable_topics: Vec<Pattern>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budget: Option<Budget>,
}

/// What a team may declare in all. A resource that would exceed it is rejected. Lowering it takes nothing away.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Budget {
    /// Partitions of the team's topics, each counted once for each of its replicas.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 100_000_000))]
    pub partitions: Option<i32>,
    /// `retention.bytes` and `segment.bytes` of all these replicas. Each topic then needs `retention.bytes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retained_bytes: Option<Quantity>,
    /// Sum of this quota of the team's users, in bytes per second to one broker. Each user then needs the quota.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub producer_byte_rate: Option<Quantity>,
    /// Sum of this quota of the team's users, in bytes per second from one broker. Each user then needs the quota.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consumer_byte_rate: Option<Quantity>,
}

impl Team {
    /// Whether its budget limits what its topics may take.
    pub fn has_topic_budget(&self) -> bool {
        let budget = self.budget.as_ref();
        budget.is_some_and(|budget| budget.partitions.is_some() || budget.retained_bytes.is_some())
    }
}

/// A kind whose cluster can be in another namespace.
pub trait TeamResource: ResourceExt {
    fn cluster_name(&self) -> &str;

    fn cluster_namespace(&self) -> Option<&str>;

    /// Its namespace, unless that is the cluster's.
    fn team(&self) -> Option<&str> {
        self.meta()
            .namespace
            .as_deref()
            .filter(|namespace| Some(*namespace) != self.cluster_namespace())
    }

    /// Its name, after the namespace if that is a team's. No other resource of its kind and cluster has it.
    fn full_name(&self) -> String {
        match self.team() {
            Some(team) => format!("{team}/{}", self.name_any()),
            None => self.name_any(),
        }
    }
}

impl TeamResource for KafkaTopic {
    fn cluster_name(&self) -> &str {
        &self.spec.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.spec
            .cluster_namespace
            .as_deref()
            .or(self.metadata.namespace.as_deref())
    }
}

impl TeamResource for KafkaUser {
    fn cluster_name(&self) -> &str {
        &self.spec.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.spec
            .cluster_namespace
            .as_deref()
            .or(self.metadata.namespace.as_deref())
    }
}
