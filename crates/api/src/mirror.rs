//! `KafkaMirror`: a copy of topics of another Kafka cluster, ready to take over.

use super::backup::everything;
use super::immutable::OnceApplied;
use super::{Condition, DurationText, Pattern, Resources, WorkerPods};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A copy of topics of another Kafka cluster.
#[derive(Clone, Debug, PartialEq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaMirror",
    plural = "kafkamirrors",
    shortname = "pkm",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaMirrorStatus",
    derive = "PartialEq",
    doc = "Copies topics, records and committed offsets of consumer groups from another Kafka cluster into a ProductionKafka, and can take over when the source cluster fails.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Role", type_ = "string", json_path = ".spec.role"),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "Complete until", type_ = "date", json_path = ".status.completeUntil"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 20", "metadata.name can have at most 20 characters: it's part of the names of the mirror's pod and topic"),
    validation = ("!has(self.spec.mirrorMaker) || !self.metadata.name.contains('.')", "with mirrorMaker, metadata.name can have no dots: it's part of the workers' host names"),
    validation = OnceApplied::Mirror.keeps("cluster", "create a KafkaMirror for the other cluster"),
    validation = OnceApplied::Mirror.keeps("topicPrefix", "create another KafkaMirror")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaMirrorSpec {
    /// Name of the ProductionKafka in the same namespace that gets the copies.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// The source cluster: Apache Kafka 2.8 or newer.
    pub source: MirrorSource,
    /// What this cluster does with the topics.
    #[serde(default)]
    pub role: MirrorRole,
    /// Topics to copy, by their names on the source cluster. `{name: "*"}` means all except those whose names begin with `__`.
    /// Name those yourself, for example `__connect-NAME.offset` for the offsets of source connectors.
    #[schemars(length(min = 1, max = 50))]
    pub topics: Vec<Pattern>,
    /// Text before the name of each copy, for example `east.`. By default, copies keep their names. A mirror with a prefix has
    /// no way back to the source cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-zA-Z0-9][a-zA-Z0-9._-]*$"))]
    pub topic_prefix: Option<String>,
    /// Where a new mirror begins in the partitions that the source cluster has already. Default: `Oldest`. Later partitions
    /// are copied whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_at: Option<MirrorStart>,
    /// Consumer groups whose committed offsets are copied, so that their applications can continue here. Default: all, except
    /// those that have committed here themselves. `{name: "*"}` includes those, and `[]` means none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 50))]
    pub groups: Option<Vec<Pattern>>,
    /// What has to be true before this cluster takes over.
    #[serde(default)]
    pub promotion: Promotion,
    /// The copy may be this old. The condition `CaughtUp` and an alert say when it's older.
    #[serde(default = "half_a_minute")]
    pub tolerated_delay: DurationText,
    /// Records to leave out, because their partition stops at them. `status.problems` has the values. They count as lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub skip: Vec<SkippedRecords>,
    /// Any text. Change it to accept what `status.problems` reports at that time: lost records are no longer listed, and
    /// copying continues after records that only this cluster has, or from a source with another cluster id.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 63))]
    pub acknowledge: String,
    /// CPU and memory of the pod that copies. Default: 1 CPU and 256Mi at most. The largest record batch that it copies is an
    /// eighth of its memory limit. An amount that you leave out keeps its default, but a default limit rises to your request,
    /// and a limit without a request is also the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// Lets Kafka's MirrorMaker 2 copy the records on several workers. Default: the mirror's own pod copies them. You can add
    /// and remove it while the mirror runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mirror_maker: Option<MirrorMaker>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = ("self.replicas > 0", "replicas must be at least 1: remove mirrorMaker to copy without workers"))]
#[serde(rename_all = "camelCase")]
pub struct MirrorMaker {
    /// Kafka version of the workers. It may differ from those of both clusters.
    #[serde(default = "tested_mirror_maker")]
    #[schemars(length(min = 5, max = 12), regex(pattern = r"^4\.[0-9]{1,3}\.[0-9]{1,3}$"))]
    pub version: String,
    #[serde(flatten)]
    pub pods: WorkerPods,
}

fn tested_mirror_maker() -> String {
    "4.3.2".into()
}

impl KafkaMirrorSpec {
    /// The topics that get the copies: `topics`, with `topicPrefix` before each name.
    pub fn copies(&self) -> Vec<Pattern> {
        self.topics
            .iter()
            .map(|pattern| pattern.after(self.topic_prefix.as_deref()))
            .collect()
    }

    /// `groups`, or all groups if it's omitted.
    pub fn group_patterns(&self) -> Vec<Pattern> {
        self.groups.clone().unwrap_or_else(everything)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorStart {
    /// All records are copied.
    Oldest,
    /// Only records that are written from now on are copied.
    Newest,
}

/// Consecutive offsets of a partition of the source cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SkippedRecords {
    /// Name of the topic on the source cluster.
    #[schemars(length(min = 1, max = 249))]
    pub topic: String,
    /// Number of the partition.
    #[schemars(range(min = 0))]
    pub partition: i32,
    /// The first offset to leave out.
    #[schemars(range(min = 0))]
    pub from: i64,
    /// The last offset to leave out.
    #[schemars(range(min = 0))]
    pub to: i64,
}

fn half_a_minute() -> DurationText {
    DurationText("30s".into())
}

/// The cluster from which records are copied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.authentication.secretName) || (self.authentication.type == 'None' && has(self.tls) && self.tls != 'SecretCa')", "authentication.secretName is required, except for type: None with tls: PublicCa or tls: Disabled"),
    validation = ("self.authentication.type != 'Mtls' || !has(self.tls) || self.tls != 'Disabled'", "authentication.type: Mtls needs TLS: remove tls: Disabled")
)]
#[serde(rename_all = "camelCase")]
pub struct MirrorSource {
    /// Addresses `host:port` of some brokers.
    #[schemars(
        length(min = 1, max = 10),
        inner(length(min = 3, max = 260), regex(pattern = r"^[^\s,]+:[0-9]{1,5}$"))
    )]
    pub bootstrap_servers: Vec<String>,
    /// More ports on which its brokers can be reached, for the NetworkPolicy of the mirror's pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(range(min = 1, max = 65_535)))]
    pub more_ports: Vec<i32>,
    /// Whether connections use TLS, and whom they trust. Default: `SecretCa`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<MirrorTls>,
    pub authentication: MirrorAuthentication,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorTls {
    /// Only the CAs in `ca.crt` of the Secret are trusted.
    #[default]
    SecretCa,
    /// The public CAs that Mozilla trusts, and those in `ca.crt` if the Secret has that key.
    PublicCa,
    /// Records and credentials cross the network unencrypted. The condition `Secure` is false.
    Disabled,
}

/// How the mirror logs in to the source cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.tokenEndpoint) == (self.type == 'OAuth')", "tokenEndpoint is required for type: OAuth and not allowed for other types"),
    validation = ("self.type == 'OAuth' || !(has(self.scope) || has(self.extensions))", "scope and extensions are only allowed for type: OAuth"),
    validation = ("!has(self.extensions) || self.extensions.all(name, name != 'auth' && name.matches('^[A-Za-z]+$'))", "the name of an extension has only letters, and isn't auth")
)]
#[serde(rename_all = "camelCase")]
pub struct MirrorAuthentication {
    /// Type of the credentials.
    #[serde(rename = "type")]
    pub kind: MirrorAuthenticationType,
    /// Secret in the same namespace with the credentials, and with the certificates to trust in `ca.crt`. The Secret of a
    /// KafkaUser of the source cluster has all keys. It needs the annotation `productionkafka.dev/credentials-of: <metadata.name>`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
    /// Address of the OAuth provider that issues tokens, `https://…`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 9, max = 1024), regex(pattern = r"^https://[^\s]+$"))]
    pub token_endpoint: Option<String>,
    /// Scope of the tokens, for example `api://kafka/.default`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub scope: Option<String>,
    /// SASL extensions that the brokers get with each token, for example `logicalCluster`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 10, "additionalProperties" = {"type": "string", "maxLength": 1024, "pattern": "^[ -~]+$"}))]
    pub extensions: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorAuthenticationType {
    /// A certificate: `user.crt`, `user.key`.
    Mtls,
    /// `username` and `password`.
    ScramSha512,
    /// `username` and `password`, with SCRAM-SHA-256.
    ScramSha256,
    /// `username` and `password`, sent as they are.
    Plain,
    /// Tokens of an OAuth provider, for `client-id` and `client-secret`.
    OAuth,
    /// No login. The condition `Secure` is false.
    None,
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
    /// For a source without a mirror of its own: take over as soon as all its topics have `max.message.bytes=0`, and not before.
    /// Default: true. With false, ten seconds without a new record are enough, and later records stay behind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_must_reject_writes: Option<bool>,
    /// Any text. An accepted loss counts for one takeover: change this text to accept another one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 63))]
    pub request: String,
}

impl Promotion {
    /// `sourceMustRejectWrites`, or its default.
    pub fn needs_closed_source(&self) -> bool {
        self.source_must_reject_writes.unwrap_or(true)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PromotionLoss {
    /// The cluster takes over once the other one accepts no more writes and everything is copied.
    #[default]
    Refuse,
    /// The cluster takes over at once. Records that aren't copied yet exist only on the source cluster.
    Accept,
    /// A drill: applications may write here, while the source cluster stays the primary one.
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
    /// Everything that was written to the source cluster before this time is here.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub complete_until: Option<String>,
    /// What would happen if this cluster took over now. Updated when it changes by much; see the metrics for live numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_promoted_now: Option<PromotionEffect>,
    /// When the records of the source cluster were last counted. A failover also loses everything that was written later.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub counted_at: Option<String>,
    /// How many topics, partitions and consumer groups are copied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copied: Option<CopiedCounts>,
    /// The topics here that no other KafkaMirror may copy into. If a change of `spec.topics` is rejected, the earlier ones stay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owned_topics: Option<Vec<Pattern>>,
    /// Topics with the most records that aren't copied yet, at most ten.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub behind: Vec<TopicBehind>,
    /// What isn't copied or differs, and what to do; at most ten. The last entry says if there are more.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Id of the source cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_cluster_id: Option<String>,
    /// Counts the changes of the primary cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<i64>,
    /// The operator has created nothing for this resource yet, so `spec.cluster` and `spec.topicPrefix` can still be corrected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub nothing_created: bool,
    /// The mirror takes over as soon as the source cluster rejects writes. Nothing else blocks it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_write_block: bool,
    /// Conditions: `Ready`, `CaughtUp`, `Complete`, `SwitchReady`, `Secure` and others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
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
    /// The source cluster doesn't answer.
    WaitingForSource,
    /// The cluster is about to take over.
    Promoting,
    /// Applications write here.
    Primary,
    /// The source cluster took over while this one was away.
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
    /// At least this many records exist only on the source cluster. Everything that was written after `countedAt` comes on top.
    pub lost_records: i64,
    /// Consumer groups would read at most this many records a second time, besides those that they have read since their last
    /// commit was copied.
    pub reread_records: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicBehind {
    pub topic: String,
    /// Records that aren't copied yet.
    pub records: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CopiedCounts {
    /// Topics that have a copy.
    pub topics: i64,
    /// Their partitions.
    pub partitions: i64,
    /// Consumer groups with a committed offset in these partitions.
    pub groups: i64,
}

/// Annotation of the Secret with the credentials for the source cluster: the names of the mirrors that may use it, with
/// commas between them.
pub const CREDENTIALS_OF: &str = "productionkafka.dev/credentials-of";
