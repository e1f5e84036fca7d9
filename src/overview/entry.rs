//! What is shown of one resource.

use super::runbook::Runbook;
use kube::core::ObjectMeta;
use productionkafka_api::{Condition, LaggingGroup, NodePhase, NodeStatus, ReplicationStatus};
use productionkafka_decisions::planner::cluster::cause::Cause;
pub use productionkafka_decisions::planner::cluster::cause::Health;
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumIter)]
pub enum Kind {
    ProductionKafka,
    KafkaMirror,
    KafkaConnect,
    KafkaConnector,
    KafkaBackup,
    KafkaRestore,
    /// Those of a cluster that isn't shown itself.
    TopicsAndUsers,
}

impl Kind {
    pub const fn noun(self) -> &'static str {
        match self {
            Self::ProductionKafka => "cluster",
            Self::KafkaMirror => "mirror",
            Self::KafkaConnect => "Connect",
            Self::KafkaConnector => "connector",
            Self::KafkaBackup => "backup",
            Self::KafkaRestore => "restore",
            Self::TopicsAndUsers => "topics and users of",
        }
    }
}

/// One statement about the health of a resource.
#[derive(Clone, Debug, Serialize)]
pub struct Diagnosis {
    pub health: Health,
    pub reason: String,
    pub message: String,
    pub runbook: Option<Runbook>,
    /// A command that shows more, or that ends a pause.
    pub command: Option<String>,
}

impl Diagnosis {
    pub fn new(health: Health, reason: &str, message: impl Into<String>) -> Self {
        Self {
            health,
            reason: reason.to_owned(),
            message: message.into(),
            runbook: None,
            command: None,
        }
    }

    #[must_use]
    pub fn see(self, runbook: Runbook) -> Self {
        Self {
            runbook: Some(runbook),
            ..self
        }
    }

    /// A status of an earlier generation proves nothing about the present spec.
    pub fn of_generation(metadata: &ObjectMeta, observed: Option<i64>) -> Option<Self> {
        let message = "the operator hasn't reported on the current spec yet; if this lasts, check that it runs and \
                       watches this namespace";
        (observed < metadata.generation)
            .then(|| Self::new(Health::Unknown, "NotObserved", message).see(Runbook::OperatorDown))
    }
}

pub(super) fn of_cause(cause: Cause, message: &str) -> Diagnosis {
    let properties = cause.properties();
    Diagnosis {
        runbook: properties.runbook,
        ..Diagnosis::new(properties.health, cause.into(), message)
    }
}

/// Nobody can act on a loss that is only possible, except by asking the producers.
pub(super) fn of_loss(message: &str, is_certain: bool) -> Diagnosis {
    let mut diagnosis = of_cause(Cause::DataLost, message);
    if !is_certain {
        diagnosis.health = Health::Warning;
    }
    diagnosis
}

/// A line in the terminal, and a box on the page.
#[derive(Clone, Debug, Serialize)]
pub struct Fact {
    pub topic: Topic,
    pub value: String,
    pub details: Vec<String>,
    pub runbook: Option<Runbook>,
    pub command: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Topic {
    Restarts,
    Upgrade,
    Rebalance,
    Clients,
    Partitions,
    Quorum,
    Disks,
    Certificates,
    Consumers,
    Logins,
    Access,
    Quotas,
    Rotations,
    Load,
    Problems,
}

impl Fact {
    pub(crate) const UNKNOWN: &str = "unknown";

    pub(crate) fn is_unknown(&self) -> bool {
        self.value == Self::UNKNOWN
    }

    pub fn new(topic: Topic, value: impl Into<String>, details: impl IntoIterator<Item = String>) -> Self {
        Self {
            topic,
            value: value.into(),
            details: details.into_iter().collect(),
            runbook: None,
            command: None,
        }
    }
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Node {
    #[serde(flatten)]
    pub status: NodeStatus,
    pub health: Health,
    pub active_controller: bool,
    pub restart_pending: bool,
}

impl Node {
    pub fn role(&self) -> &'static str {
        match (
            self.active_controller,
            self.status.is_controller(),
            self.status.is_broker(),
        ) {
            (true, _, true) => "broker, active controller",
            (true, _, false) => "active controller",
            (false, true, true) => "broker, controller",
            (false, true, false) => "controller",
            (false, false, _) => "broker",
        }
    }

    pub fn state(&self) -> String {
        match self.status.phase {
            _ if self.health == Health::Progressing => "Restarting".into(),
            NodePhase::Running if self.status.leaving => "Running, leaves".into(),
            NodePhase::Running if self.restart_pending => "Running, restart due".into(),
            phase => phase.to_string(),
        }
    }

    /// How full its fullest volume is.
    pub fn disk_percent(&self) -> Option<i32> {
        self.status
            .volumes
            .iter()
            .filter_map(|volume| volume.used_percent)
            .max()
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct RecentEvent {
    pub time: String,
    pub warning: bool,
    pub reason: String,
    pub message: String,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Entry {
    pub kind: Kind,
    /// It and `name` are empty if the entry says that the kind can't be listed.
    pub namespace: String,
    pub name: String,
    /// The ProductionKafka that it belongs to.
    pub cluster: Option<String>,
    /// The KafkaConnect of a connector.
    pub connect: Option<String>,
    /// The most urgent diagnosis.
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
    pub also: Vec<Diagnosis>,
    /// The main figures in a few words.
    pub summary: String,
    pub facts: Vec<Fact>,
    pub nodes: Vec<Node>,
    pub replication: Option<ReplicationStatus>,
    pub lagging_groups: Vec<LaggingGroup>,
    pub conditions: Vec<Condition>,
    /// The newest first.
    pub events: Vec<RecentEvent>,
}

impl Entry {
    /// Of equally urgent diagnoses, the earlier one leads.
    pub fn new(kind: Kind, metadata: &ObjectMeta, mut all: Vec<Diagnosis>) -> Self {
        all.sort_by_key(|diagnosis| diagnosis.health);
        let mut reasons = std::collections::BTreeSet::new();
        let mut all = all
            .into_iter()
            .filter(|diagnosis| reasons.insert(diagnosis.reason.clone()));

        Self {
            kind,
            namespace: metadata.namespace.clone().unwrap_or_default(),
            name: metadata.name.clone().unwrap_or_default(),
            cluster: None,
            connect: None,
            diagnosis: all
                .next()
                .unwrap_or_else(|| Diagnosis::new(Health::Unknown, "NotObserved", "the resource has no status")),
            also: all.filter(|diagnosis| diagnosis.health != Health::Healthy).collect(),
            summary: String::new(),
            facts: Vec::new(),
            nodes: Vec::new(),
            replication: None,
            lagging_groups: Vec::new(),
            conditions: Vec::new(),
            events: Vec::new(),
        }
    }

    /// `cluster kafka/orders`
    pub fn title(&self) -> String {
        if self.name.is_empty() {
            return format!("every {}", self.kind);
        }
        format!("{} {}/{}", self.kind.noun(), self.namespace, self.name)
    }

    pub fn belongs_to(&self, other: &Self) -> bool {
        let parent = match other.kind {
            Kind::ProductionKafka => self.cluster.as_ref(),
            Kind::KafkaConnect => self.connect.as_ref(),
            _ => None,
        };
        self.namespace == other.namespace && parent == Some(&other.name)
    }
}

/// A command of the plugin for this resource.
pub fn command(words: &str, metadata: &ObjectMeta) -> String {
    let name = metadata.name.as_deref().unwrap_or_default();
    let namespace = metadata.namespace.as_deref().unwrap_or_default();
    format!("kubectl productionkafka {words} {name} -n {namespace}")
}
