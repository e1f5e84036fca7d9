//! How tuned: profile, extra broker keys, JVM, operating system, flush policy.

use crate::{forbidden_settings, settings};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Broker settings, JVM and kernel settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct Tuning {
    /// Default settings of brokers and applications. `Balanced`: threads by the number of cores. `Throughput`: more threads and
    /// larger buffers. `Latency`: more replica fetchers. `Reference`: fixed numbers for brokers of any size. `config` overrides
    /// the profile.
    #[serde(default)]
    pub profile: Profile,
    /// The partitioner for librdkafka in the Secrets of all users: `Murmur2` as in Java, or librdkafka's own `Crc32`. Changing it
    /// moves keys to other partitions, so set it only for a cluster that gets the topics of another one. Without it, each Secret
    /// keeps its own, and a new cluster has `Murmur2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitioner: Option<Partitioner>,
    /// Other broker settings. Numbers and booleans need no quotes. Settings that could weaken the cluster are rejected, and so
    /// are those that contradict another field, such as `highAvailability.replicationFactor`.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 100), extend("additionalProperties" = settings::value_schema()))]
    pub config: BTreeMap<String, String>,
    /// JVM of the Kafka nodes.
    #[serde(default)]
    pub jvm: Jvm,
    /// Kernel settings. Settings of the whole Kubernetes node can't be set here: use the chart `productionkafka-node-tuning`.
    #[serde(default)]
    pub os: OperatingSystem,
    #[serde(default)]
    pub flush: Flush,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Profile {
    #[default]
    Balanced,
    Throughput,
    Latency,
    Reference,
}

impl Profile {
    pub const ALL: [Self; 4] = [Self::Balanced, Self::Throughput, Self::Latency, Self::Reference];
}

// How clients that are built on librdkafka choose the partition of a key. It must never change for an application: the later
// records of a key, and its tombstone, would go to another partition than the earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Partitioner {
    // librdkafka's own default, which differs from Java's. Clusters from before version 0.6.0 have it.
    #[default]
    Crc32,
    Murmur2,
}

impl Partitioner {
    const MURMUR2: (&str, &str) = ("partitioner", "murmur2_random");

    /// The setting that librdkafka needs for it.
    pub fn setting(self) -> Option<(&'static str, &'static str)> {
        (self == Self::Murmur2).then_some(Self::MURMUR2)
    }

    /// The one of a generated file for librdkafka.
    pub fn of_file(text: &str) -> Self {
        if text.lines().any(|line| line.split_once('=') == Some(Self::MURMUR2)) {
            Self::Murmur2
        } else {
            Self::Crc32
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct Jvm {
    /// `auto` (a quarter of the memory limit, at most 6 GiB), or a size such as `4g`.
    #[serde(default = "auto")]
    #[schemars(length(min = 1, max = 12), regex(pattern = r"^(auto|[1-9][0-9]*[mg])$"))]
    pub heap: String,
    /// More JVM options. A garbage collector here replaces the default one. Options that run code are rejected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 2, max = 256)))]
    #[x_kube(validation = forbidden_settings::jvm_options())]
    pub options: Vec<String>,
}

impl Default for Jvm {
    fn default() -> Self {
        Self {
            heap: auto(),
            options: Vec::new(),
        }
    }
}

/// JVM of the nodes of one pool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PoolJvm {
    /// `auto`, or a size such as `4g`. Default: `tuning.jvm.heap` in a pool, and half of the memory limit for workers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 12), regex(pattern = r"^(auto|[1-9][0-9]*[mg])$"))]
    pub heap: Option<String>,
    /// JVM options. A pool has them in addition to `tuning.jvm.options`, and a garbage collector here replaces the one there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 2, max = 256)))]
    pub options: Vec<String>,
}

impl PoolJvm {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

fn auto() -> String {
    "auto".into()
}

/// Kernel settings. Settings of the whole Kubernetes node can't be set here: use the chart `productionkafka-node-tuning`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OperatingSystem {
    /// Sysctls of each pod that Kubernetes considers safe, for example `net.ipv4.tcp_rmem`.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 16), extend("additionalProperties" = settings::value_schema()))]
    pub sysctls: BTreeMap<String, String>,
    /// Kafka starts only on Kubernetes nodes whose `vm.max_map_count` is at least this. Each segment needs two maps; the
    /// kernel's default of 65530 is enough for about 30000 segments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 65530, max = 16_777_216))]
    pub require_max_map_count: Option<i64>,
}

/// Explicit flushes (`log.flush.*`). Kafka's durability comes from replication; each flush blocks appends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Flush {
    /// Must be true if `config` has `log.flush.interval.messages` or `log.flush.interval.ms`.
    #[serde(default)]
    pub acknowledge_cost: bool,
}
