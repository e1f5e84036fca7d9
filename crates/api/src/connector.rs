//! `KafkaConnector`: one connector on the workers of a `KafkaConnect`.

use super::immutable::OnceApplied;
use super::{Condition, settings};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A connector. Its plugin validates each change before the operator applies it.
#[derive(Clone, Debug, PartialEq, Eq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaConnector",
    plural = "kafkaconnectors",
    shortname = "pkcr",
    category = "pkafka",
    namespaced,
    selectable = ".spec.connect",
    status = "KafkaConnectorStatus",
    derive = "PartialEq",
    doc = "A source or sink connector on the workers of a KafkaConnect in the same namespace.",
    printcolumn(name = "Connect", type_ = "string", json_path = ".spec.connect"),
    printcolumn(name = "State", type_ = "string", json_path = ".status.state"),
    printcolumn(name = "Restarts", type_ = "integer", json_path = ".status.restarts"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 120", "metadata.name can have at most 120 characters: it's part of names in Kafka"),
    validation = OnceApplied::Connector.keeps("connect", "the connector's offsets belong to its KafkaConnect")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaConnectorSpec {
    /// Name of the KafkaConnect in the same namespace.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub connect: String,
    /// Java class of the connector, as in `status.plugins` of the KafkaConnect.
    #[schemars(length(min = 1, max = 256))]
    pub class: String,
    /// Number of tasks, at most (`tasks.max`).
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 1000))]
    pub tasks: i32,
    /// Whether the connector runs.
    #[serde(default)]
    pub state: ConnectorState,
    /// Settings of the connector. Write `${secret:NAME:KEY}` for a value in one of the KafkaConnect's Secrets.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 500, "additionalProperties" = settings::schema_up_to(65_536)))]
    pub config: BTreeMap<String, String>,
}

const fn one() -> i32 {
    1
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ConnectorState {
    /// Its tasks move records.
    #[default]
    Running,
    /// Its tasks keep their connections, and move no records.
    Paused,
    /// It has no tasks. Only then can its offsets be changed.
    Stopped,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaConnectorStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// What the workers report: `Failed` if any task has failed, `Unknown` if they don't answer. Absent until it's created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<TaskState>,
    /// At most 20 tasks, the failed ones first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tasks: Vec<TaskStatus>,
    /// How often the operator has restarted failed tasks. Absent until the workers have the connector.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restarts: Option<i64>,
    /// What the connector would do if Kafka denied its writes, by the settings that the workers last reported. Absent
    /// for a sink without dead letters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_denied_write: Option<OnDeniedWrite>,
    /// `capacity.protectDisks` of the cluster has stopped the connector, and it hasn't been resumed yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspended: bool,
    /// Conditions: `Ready`, `Reconciling` and `Stalled`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// What happens next, or what you have to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_action: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaskStatus {
    /// Number of the task.
    pub id: i64,
    /// What its worker has last reported.
    pub state: TaskState,
    /// Pod that runs the task. Its log has the stack trace of a failure.
    pub worker: String,
    /// Why the task has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TaskState {
    Unassigned,
    Running,
    Paused,
    Stopped,
    Restarting,
    Failed,
    Unknown,
}

/// What a connector does with a record that Kafka denies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum OnDeniedWrite {
    /// The task fails, and sends the record again after its restart.
    Fail,
    /// The record is lost, because of `errors.tolerance`.
    Drop,
}
