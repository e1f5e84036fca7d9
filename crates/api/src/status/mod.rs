//! `status` of a `ProductionKafka`: bounded whatever the size of the cluster, and written only when it differs.

pub(crate) mod applications;
pub(crate) mod broker_count;
pub(crate) mod data_loss;
pub(crate) mod exceptions;
pub(crate) mod out_of_service;
pub(crate) mod probe;
pub(crate) mod tiered_storage;

use super::{BrokerCount, DataLossStatus, ExceptionStatus, LoadPercent, NodeStatus, ProbeStatus, TieredStorageStatus};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
// A resource that the operator hasn't seen is in progress, for tools that wait (kstatus: Flux, Helm).
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct ProductionKafkaStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Kafka's id of the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// Version that all nodes run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kafka_version: Option<String>,
    /// Finalised level of `metadata.version`, for example 30 (4.3-IV0).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata_version: Option<i32>,
    /// Finalised feature levels, as `name=level`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub finalized_features: Vec<String>,
    /// Ready and desired brokers, for example `3/3`.
    #[serde(
        default,
        deserialize_with = "broker_count::read",
        skip_serializing_if = "Option::is_none"
    )]
    #[schemars(with = "Option<String>")]
    pub brokers: Option<BrokerCount>,
    /// Conditions: `Ready`, `Reconciling`, `Stalled` and others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<QuorumStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication: Option<ReplicationStatus>,
    /// Kafka nodes, at most 100. In a larger cluster, brokers that run and are up to date are left out first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeStatus>,
    /// The nodes of `spec.maintenance.outOfService`, and those that are returning to service.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub out_of_service: Vec<out_of_service::OutOfServiceStatus>,
    /// PVCs that no node uses any more, at most 100. Only these can be deleted without the annotation `allow-deletion`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_claims: Vec<String>,
    /// How clients reach each listener.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub listeners: Vec<ListenerStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub probe: Option<ProbeStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_problems: Option<CertificateProblems>,
    /// Names in `bootstrapAliases` that a Service of somebody else still has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending_aliases: Vec<String>,
    /// Those of `pendingAliases` that led to this cluster before. Their clients may now write to another cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_aliases: Vec<String>,
    /// Listeners without TLS or login, and `autoCreateTopics`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceptions: Vec<ExceptionStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollout: Option<RolloutStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<UpgradeStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capacity: Option<CapacityStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rebalance: Option<RebalanceStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tiered_storage: Option<TieredStorageStatus>,
    /// Consumer groups whose lag is above `monitoring.thresholds`, that lose records to retention, or that wait for a
    /// transaction, at most 10. The metrics have the exact lag.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lagging_groups: Vec<LaggingGroup>,
    /// Why `laggingGroups` may be incomplete or old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag_unknown: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_ready: Option<NotReadyStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub applications: Option<applications::ApplicationsStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broker_load: Option<BrokerLoadStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_loss: Option<DataLossStatus>,
    /// Loggers whose levels the operator has set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loggers: Vec<String>,
    /// What the operator does next, or what it waits for and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_action: Option<String>,
    /// The cause of `nextAction` in one word, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
}

impl ProductionKafkaStatus {
    /// Longest list of `nodes`. With a message for each, it takes less than 100 KiB.
    pub const LISTED_NODES: usize = 100;

    /// Whether the cluster may have more nodes than are listed.
    pub fn omits_nodes(&self) -> bool {
        self.nodes.len() >= Self::LISTED_NODES
    }

    /// The numbers of ready and of desired brokers in `brokers`, if `nodes` can't be counted for them.
    pub fn broker_counts(&self) -> Option<[u64; 2]> {
        if !self.omits_nodes() {
            return None;
        }

        self.brokers.map(|count| [count.ready.into(), count.desired.into()])
    }
}

/// KafkaTopics and KafkaUsers, also of teams, that are rejected or have waited for two minutes. Absent if there are none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NotReadyStatus {
    /// Number of KafkaTopics.
    pub topics: i32,
    /// Number of KafkaUsers.
    pub users: i32,
    /// Number of those users that have worked, and have lost their access by a change of `spec.teams`.
    pub locked_out_users: i32,
    /// Number of those topics and users in a team's namespace that are rejected, or whose deletion waits for readers. They don't affect the cluster's health.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected_of_teams: Option<i32>,
    /// The first five with their reasons: those that are locked out first, and the teams' mistakes last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<String>,
}

/// The parts of the message of `CertificatesValid`, while the certificate of a listener is missing a name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CertificateProblems {
    /// One message for each such listener. Clients that check host names can't connect to it.
    pub missing_names: Vec<String>,
    /// What else is wrong with certificates.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub others: Option<String>,
}

/// A standard condition (`metav1.Condition`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// Type of the condition.
    #[serde(rename = "type")]
    pub kind: String,
    /// True, False or Unknown.
    pub status: ConditionStatus,
    /// Reason in one word, for programs.
    pub reason: String,
    /// Reason for people.
    pub message: String,
    /// When the status last changed (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub last_transition_time: String,
    /// Generation of the spec that the condition is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ConditionStatus {
    True,
    False,
    Unknown,
}

/// The metadata quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct QuorumStatus {
    /// Node id of the active controller. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_id: Option<i32>,
    /// Epoch of the quorum. It rises with every election.
    pub leader_epoch: i32,
    /// How many more voters may be lost before there is no quorum.
    #[serde(default)]
    pub tolerates: i32,
    /// Controllers that vote.
    #[serde(default)]
    pub voters: Vec<VoterStatus>,
    /// Controllers that don't vote.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub observers: Vec<ObserverStatus>,
    /// While there is no active controller: where the log of each running controller ends, the longest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub survivors: Vec<SurvivorStatus>,
    /// While there is no active controller: the nodes with both roles that have lost all their volumes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub empty_nodes: Vec<i32>,
}

/// End of the metadata log of one controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SurvivorStatus {
    /// Node id.
    pub id: i32,
    /// Epoch of its last record.
    pub epoch: i64,
    /// Offset after its last record.
    pub log_end_offset: i64,
    /// Offset up to which the controller knows the log to be committed.
    pub high_watermark: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VoterStatus {
    /// Node id.
    pub id: i32,
    /// Id of the disk that votes.
    pub directory_id: String,
    /// It has all committed records.
    pub caught_up: bool,
    /// When it last had all committed records, if it is behind now (RFC 3339).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub last_caught_up: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObserverStatus {
    /// Node id.
    pub id: i32,
    /// It has all committed records.
    pub caught_up: bool,
}

/// Partitions of the whole cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReplicationStatus {
    /// All partitions.
    pub partitions: i32,
    /// Partitions with fewer in-sync replicas than assigned.
    pub under_replicated: i32,
    /// Partitions with fewer in-sync replicas than `min.insync.replicas`. They reject writes with `acks=all`.
    pub under_min_isr: i32,
    /// Partitions that reject writes with `acks=all` after the loss of one more replica.
    pub at_min_isr: i32,
    /// Partitions without a leader.
    pub offline: i32,
    /// Under-replicated partitions that take writes, and only miss brokers that are stopped on request or returning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub planned: Option<i32>,
    /// Partitions whose leader hangs, according to the probe. They take no writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stalled: Option<i32>,
    /// A broker that is the only in-sync replica of its partitions, while their other replicas follow other leaders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub isolated_leader: Option<i32>,
    /// Brokers with a partition that has no more replicas than its minimum. `stop` refuses them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub brokers_without_spare: Vec<i32>,
    /// Partitions whose leader isn't the preferred one.
    pub preferred_leader_imbalance: i32,
    /// Partitions with the fewest spare replicas, at most 10.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub worst: Vec<PartitionProblem>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PartitionProblem {
    /// `topic-partition`.
    pub partition: String,
    /// In-sync replicas.
    pub in_sync: i32,
    /// Assigned replicas.
    pub replicas: i32,
    /// `min.insync.replicas` of the topic.
    pub min_in_sync: i32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerStatus {
    /// Name of the listener.
    pub name: String,
    /// `host:port` for `bootstrap.servers`.
    pub bootstrap_servers: String,
    /// Secret whose key `ca.crt` has the CA that clients must trust. Empty if they trust the CAs of their system.
    pub certificate_authority: String,
}

/// How full the volumes are, and what is missing for the workload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CapacityStatus {
    /// How full the fullest volume of all brokers is, in percent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fullest_percent: Option<i32>,
    /// Days until the first volume is full, given the write rates, retention and `maxSize`. Absent if unknown or more than
    /// 180. More than 70 days are rounded to weeks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub days_until_full: Option<i32>,
    /// What `spec.capacity.workload` needs and the cluster doesn't have. `productionkafka capacity` shows the calculation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shortages: Vec<String>,
    /// The ten topics that use the most disk space, with their replicas. Topics below one percent aren't listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub largest_topics: Vec<TopicShare>,
    /// By how much the busiest broker exceeds its fair share.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub imbalance: Option<LoadPercent>,
    /// `Throttled` or `Denied` while `protectDisks` limits writes, otherwise `Open`. Absent with `protectDisks: false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<Writes>,
    /// While `protectDisks` throttles writes: the bytes per second that each user may send to each broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub producer_byte_rate: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Writes {
    Open,
    Throttled,
    Denied,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicShare {
    /// Name of the topic.
    pub topic: String,
    /// Share of all volumes, in percent, rounded down.
    pub percent: i32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LaggingGroup {
    /// Name of the group, at most 249 characters of it.
    pub group: String,
    /// The highest threshold that its lag is above, in records. 0 if the group is listed for another reason.
    pub more_than: i64,
    /// The timestamp of its oldest unread record (RFC 3339). While the group reads, it is only renewed when the age has
    /// changed by a tenth.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oldest_unread_at: Option<String>,
    /// From when `retention.ms` may delete an unread record (RFC 3339). Absent if `retention.bytes` comes first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
    /// Its unread records have used up 80 % of `retention.ms` or `retention.bytes`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expiring: bool,
    /// Records after its committed offsets that Kafka has deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted_unread: Option<i64>,
    /// Since when the transaction that it waits for is open (RFC 3339), from five minutes on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting_since: Option<String>,
}

/// Ready brokers whose load is above `monitoring.thresholds`, or unknown. Needs `monitoring.jmxExporter`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BrokerLoadStatus {
    /// Ids of the brokers above `requestP99Milliseconds`. If the probe finds the broker that they wait for, only that one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slow_requests: Vec<i32>,
    /// Ids of the brokers above `networkPercent`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub network_busy: Vec<i32>,
    /// Ids of the brokers whose metrics the operator can't read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<i32>,
}

/// Feature levels that are behind the version of Kafka.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// Version that all nodes run.
    pub version: String,
    /// Since when all nodes run it (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
    /// The next level to raise, such as `metadata.version from 30 to 33`. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// When the operator raises it, or why not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The resource was created with the default version over volumes of an older Kafka, so the operator raises no level.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unrequested: bool,
}

/// Progress of restarts. Absent if there is nothing to report. The operator lists a pod in `current` before it restarts it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutStatus {
    /// Phase of the rolling restart.
    pub phase: RolloutPhase,
    /// When the phase began (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub since: Option<String>,
    /// Hash of the configuration that all nodes should run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// Pools whose first node runs the new configuration.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub proven: Vec<String>,
    /// Nodes that have got the new configuration. If one of them crashes, the rolling restart halts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub updated: Vec<i32>,
    /// The broker that is observed for `maintenance.canarySoak` before the next node restarts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub soaking: Option<i32>,
    /// Since when it leads its partitions again (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub soaking_since: Option<String>,
    /// Pods that are being replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub current: Vec<RolloutPod>,
    /// The first pod of `current` is the first of its pool with the new configuration.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canary: bool,
    /// When the operator decided to replace `current` (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub current_since: Option<String>,
    /// Nodes that wait for their restart, at most 10, the next first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub queue: Vec<i32>,
    /// Number of nodes that wait.
    #[serde(default)]
    pub waiting: i32,
    /// What the next restart waits for, at most 10 entries and a count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked_by: Vec<String>,
    /// The reasons of the first entries of `blockedBy`, each in one word, for programs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked_reasons: Vec<String>,
    /// Pods restarted since the preferred leaders were restored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restore_leaders: bool,
    /// When preferred leaders were last elected since that restart. Clients get time to follow before the next step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leaders_elected_at: Option<String>,
    /// Nodes whose new pod seems older than the request to restart it, because clocks differ.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub answered: Vec<AnsweredRestart>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RolloutPhase {
    /// All pods run what they should.
    #[default]
    Settled,
    /// Pods are being replaced.
    Rolling,
    /// Restarts are currently blocked.
    Waiting,
    Paused,
    /// A replaced pod doesn't become ready.
    Halted,
    /// All pods are replaced; the operator restores the preferred leaders.
    RestoringLeaders,
}

/// A pod by its node and uid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutPod {
    /// Node id.
    pub node: i32,
    /// Uid of the pod.
    pub uid: String,
}

/// A request to restart that is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AnsweredRestart {
    /// Node id.
    pub node: i32,
    /// Time of the request (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub asked: String,
}

/// Replicas that the operator moves between brokers. The last result stays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RebalanceStatus {
    /// Phase of the work.
    pub phase: RebalancePhase,
    /// What the operator moves replicas for.
    pub goal: RebalanceGoal,
    /// When it began (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
    /// When it ended (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub finished: Option<String>,
    /// Time of the last request that was completed (RFC 3339).
    // Without `format`: it comes from an annotation, and a year that Kubernetes rejects would block the whole status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answered: Option<String>,
    /// Brokers that are being decommissioned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaving: Vec<i32>,
    /// Partitions that the operator is moving now, at most 200.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partitions: Vec<String>,
    /// Copied bytes in percent. 100 only if none are left.
    pub percent: i32,
    /// Replicas to copy in all.
    pub replicas_total: i64,
    /// Replicas that are still to be copied.
    pub replicas_left: i64,
    /// Bytes to copy in all.
    pub bytes_total: i64,
    /// Bytes that are still to be copied.
    pub bytes_left: i64,
    /// Expected end at the present pace (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub expected: Option<String>,
    /// What it waits for, at most 10 entries and a count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked_by: Vec<String>,
    /// What a rebalance can't even out, such as a partition that is busier than a broker's share.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalancePhase {
    /// No replica has been moved yet.
    #[default]
    Starting,
    Moving,
    /// Replicas can't be moved now; see `blockedBy`.
    Waiting,
    Finished,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalanceGoal {
    /// A fair share of the stored bytes and of the traffic for each broker.
    #[default]
    Spread,
    /// No replicas on brokers that are being decommissioned.
    Drain,
    /// As many replicas as each `KafkaTopic` asks for.
    ReplicationFactor,
}
