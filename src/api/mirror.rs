//! `KafkaMirror`: a copy of topics of another Kafka cluster, ready to take over.

use super::{Condition, DurationText, Pattern, Resources};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A copy of topics of another Kafka cluster.
#[derive(Clone, Debug, PartialEq, Eq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaMirror",
    plural = "kafkamirrors",
    shortname = "pkm",
    category = "pkafka",
    namespaced,
    status = "KafkaMirrorStatus",
    derive = "PartialEq",
    doc = "Copies topics, records and positions of consumer groups from another Kafka cluster into a ProductionKafka, and can take over when the other cluster fails.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Role", type_ = "string", json_path = ".spec.role"),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "Complete until", type_ = "date", json_path = ".status.completeUntil"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 20", "metadata.name can have at most 20 characters: it's part of the names of the mirror's pod and topic")
)]
#[x_kube(
    validation = ("self.cluster == oldSelf.cluster", "cluster can't be changed: create a KafkaMirror for the other cluster")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaMirrorSpec {
    /// Name of the ProductionKafka in the same namespace that gets the copies.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// The other cluster. Any Kafka from version 2.8 on, whoever runs it.
    pub source: MirrorSource,
    /// What this cluster does with the topics.
    #[serde(default)]
    pub role: MirrorRole,
    /// Topics to copy. They keep their names. `{name: "*"}` means all except those whose names begin with `__`.
    #[schemars(length(min = 1, max = 50))]
    pub topics: Vec<Pattern>,
    /// Consumer groups whose positions follow, so that their applications can continue here. `{name: "*"}` means all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 50))]
    pub groups: Vec<Pattern>,
    /// What has to be true before this cluster takes over.
    #[serde(default)]
    pub promotion: Promotion,
    /// The copy may be this old. The condition `CaughtUp` and an alert say when it's older.
    #[serde(default = "half_a_minute")]
    pub tolerated_delay: DurationText,
    /// CPU and memory of the pod that copies. Left out: 1 CPU and 256Mi at most.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

fn half_a_minute() -> DurationText {
    DurationText("30s".into())
}

/// The cluster from which records are copied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MirrorSource {
    /// Addresses `host:port` of some brokers. All connections use TLS.
    #[schemars(
        length(min = 1, max = 10),
        inner(length(min = 3, max = 260), regex(pattern = r"^[^\s,]+:[0-9]{1,5}$"))
    )]
    pub bootstrap_servers: Vec<String>,
    /// More ports on which its brokers can be reached, for the NetworkPolicy of the mirror's pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(range(min = 1, max = 65_535)))]
    pub more_ports: Vec<i32>,
    pub authentication: MirrorAuthentication,
}

/// How the mirror logs in to the other cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.tokenEndpoint) == (self.type == 'OAuth')", "tokenEndpoint is required for type: OAuth and not allowed for other types")
)]
#[serde(rename_all = "camelCase")]
pub struct MirrorAuthentication {
    /// Type of the credentials.
    #[serde(rename = "type")]
    pub kind: MirrorAuthenticationType,
    /// Secret in the same namespace with the credentials, and with the certificates to trust in `ca.crt`. The Secret of a
    /// KafkaUser of the other cluster has all keys. It needs the annotation `productionkafka.dev/credentials-of: <metadata.name>`.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Address of the OAuth provider that issues tokens, `https://…`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 9, max = 1024), regex(pattern = r"^https://[^\s]+$"))]
    pub token_endpoint: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorAuthenticationType {
    /// A certificate: `user.crt`, `user.key`.
    Mtls,
    /// `username` and `password`.
    ScramSha512,
    /// `username` and `password`, sent as they are.
    Plain,
    /// Tokens of an OAuth provider, for `client-id` and `client-secret`.
    OAuth,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorRole {
    /// Records are copied. Applications can only read the copies.
    #[default]
    Standby,
    /// Applications write here. Nothing is copied.
    Primary,
}

/// Conditions for taking over.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Promotion {
    /// Whether records may be lost.
    #[serde(default)]
    pub loss: PromotionLoss,
    /// Any text. An accepted loss counts for one takeover: change this text to accept another one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 63))]
    pub request: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PromotionLoss {
    /// The cluster takes over once the other one accepts no more writes and everything is copied.
    #[default]
    Refuse,
    /// The cluster takes over at once. Records that aren't copied yet exist only on the other cluster.
    Accept,
    /// A drill: applications may write here, while the other cluster stays the primary one.
    Drill,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
// A resource that the operator hasn't seen is in progress, for tools that wait (kstatus: Flux, Helm).
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaMirrorStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// What the mirror is doing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<MirrorPhase>,
    /// Whether applications may write to the topics here. `Opening` and `Closing`: the ACLs that deny it are being deleted or
    /// created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<MirrorWrites>,
    /// Everything that was written to the other cluster before this time is here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub complete_until: Option<String>,
    /// What would happen if this cluster took over now. Updated when it changes by much; see the metrics for live numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_promoted_now: Option<PromotionEffect>,
    /// Topics with the most records that aren't copied yet, at most ten.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub behind: Vec<TopicBehind>,
    /// What isn't copied, and what to do; at most ten. Everything else is copied.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Id of the other cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_cluster_id: Option<String>,
    /// Counts the changes of the primary cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<i64>,
    /// Conditions: `Ready`, `CaughtUp` and others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// What happens next, or what you have to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_action: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorPhase {
    /// The mirror's pod starts, or connects.
    #[default]
    Preparing,
    /// Older records are being copied.
    CatchingUp,
    /// New records are copied as they are written.
    Mirroring,
    /// The other cluster doesn't answer.
    WaitingForSource,
    /// The cluster is about to take over.
    Promoting,
    /// Applications write here.
    Primary,
    /// The other cluster took over while this one was away.
    Replaced,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorWrites {
    Allowed,
    Opening,
    Closing,
    Denied,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PromotionEffect {
    /// Records that exist only on the other cluster.
    pub lost_records: i64,
    /// Records that consumer groups would read a second time.
    pub reread_records: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicBehind {
    pub topic: String,
    /// Records that aren't copied yet.
    pub records: i64,
}
