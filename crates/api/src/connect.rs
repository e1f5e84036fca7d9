//! `KafkaConnect`: a group of Kafka Connect workers, with everything that their connectors may use.

use super::immutable::OnceApplied;
use super::{
    AclRule, Condition, EgressRule, LogLevel, Plugin, PodTemplate, PoolJvm, Resources, UserRole, default_version,
    settings,
};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Workers of one group, at most.
pub const MOST_WORKERS: i32 = 100;

/// Kafka Connect workers. All their connectors share the plugins, Secrets, ACLs and addresses that are listed here.
#[derive(Clone, Debug, PartialEq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaConnect",
    plural = "kafkaconnects",
    shortname = "pkc",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaConnectStatus",
    derive = "PartialEq",
    doc = "Kafka Connect workers for a ProductionKafka in the same namespace. They run KafkaConnectors.",
    scale(spec_replicas_path = ".spec.replicas", status_replicas_path = ".status.replicas", label_selector_path = ".status.selector"),
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Workers", type_ = "integer", json_path = ".status.readyReplicas"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Next action", type_ = "string", json_path = ".status.nextAction", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 40 && !self.metadata.name.contains('.')", "metadata.name can have at most 40 characters and no dots: it's part of the workers' host names"),
    validation = OnceApplied::Connect.keeps("cluster", "create a KafkaConnect for the other cluster")
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaConnectSpec {
    /// Name of the ProductionKafka in the same namespace. It needs a listener with `ScramSha512` or `Mtls`.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// Kafka version of the workers. It may differ from that of the brokers.
    #[serde(default = "default_version")]
    #[schemars(length(min = 5, max = 12), regex(pattern = r"^4\.[0-9]{1,3}\.[0-9]{1,3}$"))]
    pub version: String,
    #[serde(flatten)]
    pub pods: WorkerPods,
    /// Connectors, converters and transformations. Each worker installs them when it starts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    #[x_kube(merge_strategy = kube::core::ListMerge::Map(vec!["name".into()]))]
    pub plugins: Vec<Plugin>,
    /// Secrets in the same namespace that connectors may use: a value as `${secret:NAME:KEY}`, a file as
    /// `/etc/connect/secrets/NAME/KEY`. When one changes, the workers restart one at a time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))
    )]
    #[x_kube(merge_strategy = kube::core::ListMerge::Set)]
    pub secrets: Vec<String>,
    /// CAs that the workers trust besides the public ones of their image, for example that of a database. When one of these
    /// Secrets changes, the workers restart one at a time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub trusted_certificates: Vec<TrustedCertificates>,
    /// What connectors may do in Kafka, as in a KafkaUser. Groups and transactional ids that begin with `connect-NAME.` are
    /// always allowed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub roles: Vec<UserRole>,
    /// More ACLs, as in a KafkaUser.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 90))]
    pub acls: Vec<AclRule>,
    /// Where the workers may connect to, besides Kafka and DNS. Downloads of plugins need a rule, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub egress: Vec<EgressRule>,
    /// ServiceAccount of the workers, for a cloud's workload identity. The operator's chart must list it in
    /// `admissionPolicies.serviceAccounts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// More settings of the workers, for example `value.converter`. Those that the operator sets are rejected.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 128, "additionalProperties" = settings::value_schema()))]
    pub config: BTreeMap<String, String>,
    /// Log levels by name of the logger, for example `io.debezium: DEBUG`, or `root` for all. A change restarts the workers.
    /// At `DEBUG`, a plugin may log records and passwords.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub loggers: BTreeMap<String, LogLevel>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TrustedCertificates {
    /// Secret in the same namespace.
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub secret_name: String,
    /// Its key with one or more certificates as PEM. Only this key is mounted.
    #[serde(default = "ca_key")]
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-zA-Z0-9_][-._a-zA-Z0-9]*$"))]
    pub key: String,
}

fn ca_key() -> String {
    "ca.crt".to_owned()
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkerPods {
    /// Number of workers.
    #[serde(default = "two")]
    #[schemars(range(min = 0, max = MOST_WORKERS))]
    pub replicas: i32,
    /// Kafka image with the layout of `apache/kafka`. Default: `docker.io/apache/kafka:<version>`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// CPU and memory of each worker. Default: a quarter of a CPU, and 2Gi.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// JVM of the workers. The heap is half of the memory limit unless you set it. `tuning.jvm` of the cluster doesn't apply.
    #[serde(default, skip_serializing_if = "PoolJvm::is_empty")]
    pub jvm: PoolJvm,
    /// Scheduling, metadata, environment and volumes of the pods. Default: the scheduling and metadata of the brokers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = with_shorter_grace_period)]
    pub template: Option<PodTemplate>,
}

/// Seconds. Tasks get 20 of them to commit their offsets.
pub const LEAST_WORKER_GRACE_PERIOD: i64 = 30;

/// Unlike a broker, a worker has no log to recover after it was killed.
fn with_shorter_grace_period(schema: &mut schemars::Schema) {
    let field = schema.pointer_mut("/properties/terminationGracePeriodSeconds");
    if let Some(field) = field.and_then(serde_json::Value::as_object_mut) {
        field.insert("minimum".into(), LEAST_WORKER_GRACE_PERIOD.into());
        field.insert(
            "description".into(),
            "How long a worker may take to stop. Default: 60.".into(),
        );
    }
}

const fn two() -> i32 {
    2
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaConnectStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Number of pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of workers that handle requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// Label selector of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// The connector classes that the workers have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub plugins: Vec<InstalledPlugin>,
    /// Connectors on the workers that no KafkaConnector has created, at most 20. The operator leaves them alone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_connectors: Vec<String>,
    /// The operator has created nothing for this resource yet, so `spec.cluster` can still be corrected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub nothing_created: bool,
    /// Conditions: `Ready`, `Reconciling` and `Stalled`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// What happens next, or what you have to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_action: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InstalledPlugin {
    /// The value for `spec.class` of a KafkaConnector.
    pub class: String,
    /// Its version, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}
