//! What is only read when a decision depends on it. A field that isn't read, or can't be, is `None`, and the decision
//! waits.

use super::pod::KafkaPod;
use crate::planner::reassignment::{PlannerInput, Throttle};
use crate::planner::rolling_update::{self, KafkaView};
use crate::planner::settings::broker_config::Brokers;
use crate::planner::settings::log_levels::Levels;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use productionkafka_kafka_client::configs::ConfigEntry;
use productionkafka_kafka_client::tiered_storage::tiered_topics::{RemoteRead, TieredTopics};
use productionkafka_kafka_client::{AclBinding, QuotaEntity, QuotaValues};
use std::collections::{BTreeMap, BTreeSet};

/// A request for a field of [`LiveState`]. Requests are answered in this order: all pods of a former template exist
/// before the pods are listed, and every ready pod was ready before Kafka reports which replicas are in sync.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Read {
    LogLevels(Vec<i32>),
    BrokerSettings(Vec<i32>),
    Replicas,
    /// The operator measures the traffic all the time. A dry run does so only on this request.
    Traffic,
    AclsOfEveryone,
    Quotas,
    TieredTopics,
    /// A read from the bucket on each of these brokers.
    RemoteReads(Vec<i32>),
    Claim(String),
    StatefulSet(String),
    Pods,
    Kafka,
    /// A dry run of the node's next pod. `as_before`: from the template that its StatefulSet has.
    Replacement {
        node: i32,
        as_before: bool,
    },
}

#[derive(Clone, Default)]
pub struct LiveState {
    pub log_levels: BTreeMap<i32, Levels>,
    pub broker_settings: Option<BrokerSettings>,
    pub replicas: Option<Result<ReplicaSnapshot, String>>,
    pub acls_of_everyone: Option<BTreeSet<AclBinding>>,
    pub quotas: Option<BTreeMap<QuotaEntity, QuotaValues>>,
    pub tiered_topics: Option<Result<TieredTopics, String>>,
    /// By broker.
    pub remote_reads: BTreeMap<i32, Result<RemoteReadCheck, String>>,
    /// By name. `None` if the PVC doesn't exist.
    pub claims: BTreeMap<String, Option<LiveClaim>>,
    pub stateful_sets: BTreeMap<String, Option<StatefulSet>>,
    /// By name.
    pub pods: Option<BTreeMap<String, LivePod>>,
    /// When listing the pods began.
    pub pods_at: Timestamp,
    pub kafka: Option<KafkaView>,
    /// Why `kafka` is missing or incomplete.
    pub kafka_error: Option<String>,
    /// Why Kubernetes would reject the next pod of a node.
    pub replacements: BTreeMap<i32, Option<String>>,
}

#[derive(Clone)]
pub struct RemoteReadCheck {
    pub read: RemoteRead,
    /// Another broker that reads the partition which this one can't.
    pub works_on: Option<i32>,
}

#[derive(Clone)]
pub struct LivePod {
    pub summary: KafkaPod,
    pub pod: rolling_update::Pod,
}

#[derive(Clone)]
pub struct LiveClaim {
    pub class: Option<String>,
    pub may_have_data: bool,
    /// It has a source such as a snapshot, or somebody else has created it.
    pub may_be_restored: bool,
    /// It exists only as long as a pod uses it (`kubernetes.io/pvc-protection`).
    pub is_deleted: bool,
}

/// The settings that Kafka has stored, and those that the brokers run with.
#[derive(Clone, Default)]
pub struct BrokerSettings {
    /// The cluster-wide settings; `None` if Kafka returned an error for them.
    pub defaults: Option<Vec<ConfigEntry>>,
    pub brokers: Brokers,
    /// Why the other brokers didn't report their settings.
    pub errors: BTreeMap<i32, String>,
}

/// Where the replicas are, and how they are being moved.
#[derive(Clone, Default)]
pub struct ReplicaSnapshot {
    pub input: PlannerInput,
    /// The replication throttle that is set in Kafka.
    pub throttle: Throttle,
    /// Brokers that run and aren't fenced.
    pub up: BTreeSet<i32>,
    /// Brokers whose log directories are all cordoned.
    pub cordoned: BTreeSet<i32>,
    /// Number of replicas on the brokers that are being decommissioned.
    pub left: usize,
    /// What couldn't be read. Unless this is empty, nothing may be reassigned.
    pub unknown: Vec<String>,
}

impl LiveState {
    pub fn kafka_problem(&self) -> String {
        let why = self.kafka_error.as_deref().unwrap_or("a topic can't be read");
        format!("Kafka doesn't report all brokers and partitions: {why}")
    }

    pub fn pod(&self, name: &str) -> Option<&LivePod> {
        self.pods.as_ref()?.get(name)
    }
}
