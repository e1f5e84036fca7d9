//! The workload a cluster is meant for, and what one broker can do. It also says what the operator may do about the load.

use crate::{DurationText, Quantity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The workload that the cluster must carry. The condition `CapacitySufficient` and `productionkafka capacity` compare it with
/// the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Capacity {
    /// What applications write and read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workload: Option<Workload>,
    /// What one broker can do, as you measured it. Values that are left out aren't compared.
    #[serde(default)]
    pub broker: BrokerLimits,
    /// When the operator rebalances. `NewBrokers`: also after a broker or a volume is added. `Continuous`: also when a load
    /// stays uneven. Default: `OnRequest`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rebalance: Option<RebalancePolicy>,
    /// Slows producers down shortly before full volumes would cause an outage, and rejects writes if that isn't enough.
    /// Consumers go on. Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub protect_disks: Option<bool>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalancePolicy {
    #[default]
    OnRequest,
    NewBrokers,
    Continuous,
}

/// The workload of all topics together, at the busiest time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Workload {
    /// Records that producers write per second.
    #[schemars(range(min = 1, max = 1_000_000_000_000_i64))]
    pub messages_per_second: i64,
    /// Average size of a record as Kafka stores it, after compression.
    pub message_bytes: Quantity,
    /// How long records are kept, for example `7d`.
    pub retention: DurationText,
    /// How many consumer groups read each record. Default: one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 10000))]
    pub consumer_groups: Option<i32>,
    /// How many consumers of one group must read at the same time. Each needs a partition.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub consumers: Option<i32>,
    /// Partitions of all topics, without replicas. Default: as many as the throughput needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000_000))]
    pub partitions: Option<i32>,
    /// Bytes per second that one partition can take.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub producer_partition_throughput: Option<Quantity>,
    /// Bytes per second that one consumer reads from one partition.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consumer_partition_throughput: Option<Quantity>,
    /// Disk space in addition to the retained records, in percent of them. Default: `20%`, with which disks fill to 83 %.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 4), regex(pattern = r"^[0-9]{1,3}%$"))]
    pub headroom: Option<String>,
    /// Part of the written bytes that goes to tiered topics, in percent. It needs `tieredStorage`, and
    /// `log.local.retention.ms` in `tuning.config`. Default: `0%`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 4), regex(pattern = r"^[0-9]{1,3}%$"))]
    pub tiered: Option<String>,
}

/// What one broker can do, in bytes per second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BrokerLimits {
    /// Bytes per second that all disks of a broker together can write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_throughput: Option<Quantity>,
    /// Bytes per second of a broker's network, in each direction. The alert on network throughput compares with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_throughput: Option<Quantity>,
}
