//! When the operator may disturb the cluster, how upgrades end, what is monitored.

use crate::{DurationText, NetworkPeer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Finalizer of a cluster with `deletionProtection`.
pub const DELETION_PROTECTION: &str = "productionkafka.dev/deletion-protection";

/// When pods may restart. Repairs, and restarts that you request by annotation, don't wait for a window.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Maintenance {
    /// Restarts nothing. `status.rollout` says what would restart. The operator does everything else.
    #[serde(default)]
    pub paused: bool,
    /// Stops all Kafka pods, the brokers first, and keeps everything else: volumes, certificates, addresses, users and
    /// topics. With `false`, Kafka starts again with the same data. For clusters that nobody uses at night.
    #[serde(default, skip_serializing_if = "is_false")]
    pub hibernated: bool,
    /// Nodes that are out of service, by id. `Demoted`: the broker leads nothing that another replica can lead. `Stopped`: the
    /// node has no pod and keeps its volumes; this waits until Kafka can spare it. `ForceStopped`: even if partitions become
    /// unavailable. Remove an entry to bring the node back.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    pub out_of_service: BTreeMap<String, OutOfService>,
    /// Times at which restarts may begin. Empty: at any time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub windows: Vec<MaintenanceWindow>,
    /// What to do about partitions that no restart can keep writable, because they have too few replicas: `Wait` until the
    /// topic changes or a certificate is about to expire, or `Restart` and make them unavailable meanwhile.
    #[serde(default)]
    pub single_replica_partitions: SingleReplicaPartitions,
    /// How long the former address of a listener keeps working after the users' Secrets got the new one. Default: `1h`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listener_overlap: Option<DurationText>,
    /// How long the first broker of a pool leads its partitions with a new configuration before the next one gets it.
    /// Default: `45s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary_soak: Option<DurationText>,
    /// How long DNS caches may keep the former address of a pod. A restarted broker gets its partitions back, and the next node
    /// restarts, only after this time. Default: the TTL with which cluster DNS answers the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dns_cache_time: Option<DurationText>,
    /// The API server rejects the deletion of this resource. Its volumes, its CAs, its cluster state and its namespace are
    /// protected without it. If the resource is deleted all the same, a finalizer keeps Kafka running. Needs the chart value
    /// `admissionPolicies.enabled`.
    #[serde(default)]
    pub deletion_protection: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OutOfService {
    Demoted,
    Stopped,
    ForceStopped,
}

impl OutOfService {
    pub const fn is_stopped(self) -> bool {
        matches!(self, Self::Stopped | Self::ForceStopped)
    }
}

/// A time at which restarts may begin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MaintenanceWindow {
    /// Start of the window, in five fields: minute, hour, day of month, month, day of week.
    #[schemars(length(min = 9, max = 64))]
    pub cron: String,
    /// Length of the window, for example `4h`.
    pub duration: DurationText,
    /// Time zone by its IANA name, for example `Europe/London`.
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SingleReplicaPartitions {
    #[default]
    Wait,
    Restart,
}

/// How an upgrade of Kafka ends. You can go back to the previous version until the feature levels are finalised.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Upgrade {
    /// `Automatic`: after the soak, the operator raises `metadata.version` and the other features to the levels of the version.
    /// `Manual`: you do it, with `kafka-features.sh`.
    #[serde(default)]
    pub finalize: Finalize,
    /// How long all nodes run the new version before the operator raises feature levels.
    #[serde(default = "day")]
    pub soak: DurationText,
    /// What to do about a version with published vulnerabilities: `Report` it in the condition `Upgradeable`, or `Refuse` it.
    #[serde(default)]
    pub known_vulnerabilities: KnownVulnerabilities,
}

impl Default for Upgrade {
    fn default() -> Self {
        Self {
            finalize: Finalize::default(),
            soak: day(),
            known_vulnerabilities: KnownVulnerabilities::default(),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Finalize {
    #[default]
    Automatic,
    Manual,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum KnownVulnerabilities {
    #[default]
    Report,
    Refuse,
}

fn day() -> DurationText {
    DurationText("24h".into())
}

/// Metrics, and when alerts fire. The operator's chart has the alert rules and PodMonitors for all clusters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Monitoring {
    /// Runs the JMX exporter in each node, at port 9404.
    #[serde(default = "yes")]
    pub jmx_exporter: bool,
    /// The operator connects to each listener, and writes to each broker, as clients do. The status and the metrics show
    /// the results. Turning it off deletes the topic `__productionkafka-probe`, and restarts no pod.
    #[serde(default = "yes")]
    pub probe: bool,
    /// Who may read the metrics at port 9404, as NetworkPolicy peers. Empty: the cluster's namespace, and the chart's
    /// `networkPolicy.metricsFrom`, which is the namespace `monitoring` by default.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub allowed_peers: Vec<NetworkPeer>,
    /// Thresholds of alerts. The operator exports each as a metric.
    #[serde(default)]
    pub thresholds: Thresholds,
}

impl Default for Monitoring {
    fn default() -> Self {
        Self {
            jmx_exporter: true,
            probe: true,
            allowed_peers: Vec::new(),
            thresholds: Thresholds::default(),
        }
    }
}

/// Thresholds of alerts. Those of the disks also decide the condition `CapacitySufficient`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Thresholds {
    /// Warns when the fullest volume is so full, in percent.
    #[schemars(range(min = 1, max = 99))]
    pub disk_warning_percent: i32,
    /// Critical when the fullest volume is so full, in percent.
    #[schemars(range(min = 1, max = 99))]
    pub disk_critical_percent: i32,
    /// Warns when a consumer group is so many records behind.
    #[schemars(range(min = 1))]
    pub consumer_lag_warning: i64,
    /// Critical when a consumer group is so many records behind.
    #[schemars(range(min = 1))]
    pub consumer_lag_critical: i64,
    /// Warns when a broker uses so much of `capacity.broker.networkThroughput`, in percent.
    #[schemars(range(min = 1, max = 100))]
    pub network_percent: i32,
    /// Warns when the 99th percentile of produce requests takes longer, at any broker.
    #[schemars(range(min = 1, max = 3_600_000))]
    pub request_p99_milliseconds: i32,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self {
            disk_warning_percent: 70,
            disk_critical_percent: 85,
            consumer_lag_warning: 10_000,
            consumer_lag_critical: 100_000,
            network_percent: 80,
            request_p99_milliseconds: 100,
        }
    }
}

const fn yes() -> bool {
    true
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_false(value: &bool) -> bool {
    !*value
}
