//! `KafkaBackup`: records, topic settings and committed offsets, saved continuously to object storage.

use super::immutable::OnceApplied;
use super::{Condition, DurationText, EgressRule, Pattern, PatternType, PodTemplate, Resources};
use jiff::SignedDuration;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A continuous backup. Deleting the resource deletes nothing in the bucket.
#[derive(Clone, Debug, PartialEq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaBackup",
    plural = "kafkabackups",
    shortname = "pkb",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaBackupStatus",
    derive = "PartialEq",
    doc = "Saves the records, topic settings and committed offsets of a ProductionKafka to S3, Azure Blob Storage or Google Cloud Storage.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Restorable from", type_ = "string", json_path = ".status.restorableFrom"),
    printcolumn(name = "Complete until", type_ = "string", json_path = ".status.completeUntil"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 40 && !self.metadata.name.contains('.')", "metadata.name can have at most 40 characters and no dots: it's part of the names of pods"),
    validation = OnceApplied::Backup.keeps("cluster", "create a KafkaBackup for the other cluster")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaBackupSpec {
    /// Name of the ProductionKafka in the same namespace.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// Where the backup is written. It belongs to one KafkaBackup of one cluster.
    pub storage: ObjectStorage,
    /// Continues a backup that another copy of this cluster has written, for example before both resources were restored with
    /// Velero. The status names the value. Never set it in a drill.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub take_over_from: Option<String>,
    /// Topics to save. Of the names that begin with `__`, `{name: "*"}` only includes the offsets of Kafka Connect.
    #[serde(default = "everything")]
    #[schemars(length(min = 1, max = 100))]
    pub topics: Vec<Pattern>,
    /// Topics that aren't saved, although `topics` matches them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub exclude_topics: Vec<TopicWildcard>,
    /// Consumer groups whose committed offsets in these topics are saved.
    #[serde(default = "everything")]
    #[schemars(length(max = 100))]
    pub groups: Vec<Pattern>,
    /// Time between two checkpoints, from 5s to 24h. A disaster loses about this much. Each one writes an object for every
    /// partition with new records.
    #[serde(default = "five_minutes")]
    pub interval: DurationText,
    /// Every point in time of this period can be restored. Objects that no such restore needs are deleted. Default: 30d, or
    /// the bucket's former retention if that is longer.
    // A default in the schema would turn a removed line into a shorter retention.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention: Option<DurationText>,
    /// Number of pods that share the partitions.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 32))]
    pub replicas: i32,
    #[serde(flatten)]
    pub pods: BackupPods,
}

impl KafkaBackupSpec {
    pub const DEFAULT_RETENTION: SignedDuration = SignedDuration::from_hours(30 * 24);
}

/// The name of a topic. A `*` at its beginning or end stands for any text, as in `*-repartition`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct TopicWildcard(
    #[schemars(length(min = 1, max = 251), regex(pattern = r"^\*?[-._a-zA-Z0-9]*\*?$"))] pub String,
);

impl TopicWildcard {
    pub fn matches(&self, topic: &str) -> bool {
        let text = self.0.trim_matches('*');
        match (self.0.starts_with('*'), self.0.ends_with('*')) {
            (true, true) => topic.contains(text),
            (true, false) => topic.ends_with(text),
            (false, true) => topic.starts_with(text),
            (false, false) => topic == text,
        }
    }
}

pub(crate) fn everything() -> Vec<Pattern> {
    vec![Pattern {
        name: "*".into(),
        pattern_type: PatternType::Literal,
    }]
}

fn five_minutes() -> DurationText {
    DurationText("5m".into())
}

const fn one() -> i32 {
    1
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.secretName) || has(self.serviceAccountName)", "secretName or serviceAccountName is required"),
    validation = ("!has(self.region) || self.url.startsWith('s3:')", "region is only for s3://"),
    validation = ("!has(self.kmsKeyId) || self.url.startsWith('s3:')", "kmsKeyId is only for s3://: set the default key of the bucket instead"),
    validation = ("has(self.account) == self.url.startsWith('az:')", "account is required for az://, and not allowed otherwise")
)]
#[serde(rename_all = "camelCase")]
pub struct ObjectStorage {
    /// `s3://BUCKET/PATH`, `az://CONTAINER/PATH` or `gs://BUCKET/PATH`. The bucket must exist.
    #[schemars(
        length(min = 6, max = 400),
        regex(pattern = r"^(s3|az|gs)://[a-z0-9][-._a-z0-9]*(/[-_a-zA-Z0-9][-._a-zA-Z0-9]*)*/?$")
    )]
    pub url: String,
    /// Address of another server than the cloud's own, for example `https://s3.example.com:9000`. With `http://`, records aren't
    /// encrypted on their way.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 8, max = 400),
        regex(pattern = r"^https?://([-.a-zA-Z0-9]+|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?(/[-._/a-zA-Z0-9]*)?$")
    )]
    pub endpoint: Option<String>,
    /// Region of the S3 bucket. Default: `us-east-1`, or that of the workload identity.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[-a-zA-Z0-9]+$"))]
    pub region: Option<String>,
    /// Name of the Azure storage account.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[a-z0-9]+$"))]
    pub account: Option<String>,
    /// Secret in the same namespace with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, with `AZURE_STORAGE_ACCOUNT_KEY` or
    /// `AZURE_STORAGE_SAS_TOKEN`, or with `GOOGLE_SERVICE_ACCOUNT_KEY`. Its `ca.crt` is trusted, besides the public CAs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub secret_name: Option<String>,
    /// ServiceAccount with the cloud's workload identity. The operator's chart must list it in `admissionPolicies.serviceAccounts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Id, ARN or alias of the AWS KMS key that encrypts new objects (SSE-KMS). Default: the encryption of the bucket. Not
    /// allowed in a KafkaRestore.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048), regex(pattern = r"^[-_:/a-zA-Z0-9]+$"))]
    pub kms_key_id: Option<String>,
    /// HTTP proxy for all requests to the storage, for example `http://proxy.example.com:3128`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 8, max = 400),
        regex(pattern = r"^https?://([-.a-zA-Z0-9]+|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?/?$")
    )]
    pub proxy: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BackupPods {
    /// CPU and memory of each pod. Default: 2 CPUs and 512Mi at most. An amount that you leave out keeps its default, but a
    /// default limit rises to your request, and a limit without a request is also the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// Scheduling, metadata, environment and volumes of the pods. Default: the scheduling and metadata of the brokers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
    /// Where the pods may connect to, besides Kafka, DNS and the ports of the storage and its proxy: the pods behind a Service.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub egress: Vec<EgressRule>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaBackupStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Everything that was written before this time is in the bucket, except for what `problems` names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub complete_until: Option<String>,
    /// The earliest `until` of a KafkaRestore.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub restorable_from: Option<String>,
    /// The retention that is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention: Option<String>,
    /// Size of the saved records of the topics that still exist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<i64>,
    /// When every pod had last read samples of its objects back, and found them intact.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub verified_at: Option<String>,
    /// When records were last found to be missing, if that is within `retention`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub last_loss_at: Option<String>,
    /// The first 100 topics that can be restored, beginning with those that were deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topics: Vec<SavedTopic>,
    /// What isn't saved, and what to do; at most ten. A loss is listed for as long as `retention`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// The operator has created nothing for this resource yet, so `spec.cluster` can still be corrected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub nothing_created: bool,
    /// Conditions: `Ready`, `Complete`, `Reconciling` and `Stalled`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// What happens next, or what you have to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_action: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SavedTopic {
    /// Name of the topic.
    pub name: String,
    /// Its id in Kafka. A topic that was created again has another one.
    pub topic_id: String,
    /// Size of its saved records, if it still exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<i64>,
    /// For a topic that was deleted or isn't saved any more, the `until` of a KafkaRestore that gets all its saved records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}
