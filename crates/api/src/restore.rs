//! `KafkaRestore`: brings topics back from a backup, once.

use super::backup::everything;
use super::immutable::OnceApplied;
use super::{BackupPods, Condition, ObjectStorage, Pattern, TopicWildcard};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const KEEPS_SELECTION: &str = "oldSelf.spec.dryRun || (!self.spec.dryRun && \
    self.spec.storage.url == oldSelf.spec.storage.url && \
    self.spec.topics == oldSelf.spec.topics && self.spec.groups == oldSelf.spec.groups && \
    (has(self.spec.until) ? has(oldSelf.spec.until) && self.spec.until == oldSelf.spec.until : !has(oldSelf.spec.until)) && \
    (has(self.spec.prefix) ? self.spec.prefix : '') == (has(oldSelf.spec.prefix) ? oldSelf.spec.prefix : ''))";
const KEEPS_END: &str = "oldSelf.spec.dryRun || (has(self.spec.endAtCheckpoint) ? \
    has(oldSelf.spec.endAtCheckpoint) && self.spec.endAtCheckpoint == oldSelf.spec.endAtCheckpoint : \
    !has(oldSelf.spec.endAtCheckpoint))";

/// A restore. It only writes to topics that are missing or never had a record, and needs no KafkaBackup.
#[derive(Clone, Debug, PartialEq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaRestore",
    plural = "kafkarestores",
    shortname = "pkr",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaRestoreStatus",
    derive = "PartialEq",
    doc = "Restores topics and committed offsets from a backup into a ProductionKafka, as they were at one point in time.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "Restored", type_ = "integer", json_path = ".status.restoredRecords"),
    printcolumn(name = "Records", type_ = "integer", json_path = ".status.records"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 40 && !self.metadata.name.contains('.')", "metadata.name can have at most 40 characters and no dots: it's part of the names of pods"),
    validation = OnceApplied::Restore.keeps("cluster", "create another KafkaRestore"),
    validation = OnceApplied::Restore.requires("dryRun", KEEPS_SELECTION, "what is restored can only be changed in a dry run: create another KafkaRestore"),
    validation = OnceApplied::Restore.requires("endAtCheckpoint", KEEPS_END, "endAtCheckpoint can only be changed in a dry run: create another KafkaRestore")
)]
#[x_kube(
    validation = ("!has(self.storage.kmsKeyId)", "storage.kmsKeyId only encrypts new objects, and a restore writes none: remove it")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaRestoreSpec {
    /// Name of the ProductionKafka in the same namespace that gets the topics.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// Where the backup is. The restore only reads there.
    pub storage: ObjectStorage,
    /// Topics to restore, by their names in the backup. `{name: "*"}` means all.
    #[schemars(length(min = 1, max = 100))]
    pub topics: Vec<Pattern>,
    /// Topics that aren't restored, although `topics` matches them. It can be changed while the restore runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub exclude_topics: Vec<TopicWildcard>,
    /// Consumer groups whose committed offsets in these topics are restored.
    #[serde(default = "everything")]
    #[schemars(length(max = 100))]
    pub groups: Vec<Pattern>,
    /// The point in time to restore, for example `2026-12-01T09:30:00Z`. Default: all that the backup had at the dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 40), extend("format" = "date-time"))]
    pub until: Option<String>,
    /// By default, transactions end at the last checkpoint before that time, where they are whole and match the committed
    /// offsets. With true, all other records end there, too. With false, none does, and transactions may be split.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_at_checkpoint: Option<bool>,
    /// Topics that are restored without the records of missing or damaged objects. `Complete` is then false. It can be changed
    /// while the restore runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub accept_loss: Vec<TopicWildcard>,
    /// Text before the name of each topic and group, for example `restored.`. By default, they keep their names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-zA-Z0-9][a-zA-Z0-9._-]*$"))]
    pub prefix: Option<String>,
    /// Only reads the backup, and shows in the status what would be restored and what is in the way. Set it to false to restore
    /// exactly that.
    #[serde(default)]
    pub dry_run: bool,
    #[serde(flatten)]
    pub pods: BackupPods,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaRestoreStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// What the restore is doing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<RestorePhase>,
    /// Time of the checkpoint from which the committed offsets come, and at which transactions end.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub checkpoint: Option<String>,
    /// At most 100 topics, beginning with those that are blocked or will differ from the backup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topics: Vec<RestoredTopic>,
    /// Records to restore. Until the end, this also counts those in the same objects that are left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub records: Option<i64>,
    /// Records that Kafka has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_records: Option<i64>,
    /// Records whose objects the dry run has read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verified_records: Option<i64>,
    /// What is in the way, and what the backup doesn't have; at most ten.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// What else you should know, such as an earlier topic of the same name; at most ten.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The operator has created nothing for this resource yet, so every field can still be corrected.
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

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RestorePhase {
    /// Its pod starts, or the dry run reads the objects.
    #[default]
    Preparing,
    /// The dry run has found nothing in the way.
    Planned,
    /// Records are being written.
    Restoring,
    /// Something is in the way of a topic, or of all. The restore continues once that is corrected.
    Blocked,
    /// Kafka has the records and the committed offsets.
    Succeeded,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoredTopic {
    /// Its name in this cluster.
    pub name: String,
    /// The id that it had when it was saved.
    pub topic_id: String,
    /// Number of its partitions.
    pub partitions: i32,
    /// Records in the objects that are read.
    pub records: i64,
    /// Size of these objects.
    pub bytes: i64,
    /// Number of groups whose committed offsets in it are restored.
    pub groups: i64,
    /// How far this topic is. An application may start once all topics that it uses are `Succeeded`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<RestorePhase>,
    /// The first thing that is in its way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// How it differs from the saved topic after the restore.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<String>,
}
