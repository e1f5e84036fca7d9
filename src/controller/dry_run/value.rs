//! The result of a dry run. Contains only values: the command line formats them.

use super::workloads::WorkloadRestart;
use productionkafka_decisions::model::Finding;
use serde::Serialize;

/// What would happen if a resource were applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Preview {
    pub namespace: String,
    pub name: String,
    /// The resource already exists.
    pub exists: bool,
    /// Validation errors. If there are any, no part of the resource is applied.
    pub findings: Vec<Problem>,
    pub objects: Vec<ObjectChange>,
    /// Dynamic configuration, which Kafka applies without a restart.
    pub settings: Vec<SettingChange>,
    /// Nodes that are added or removed, or whose vote changes.
    pub nodes: Vec<NodeChange>,
    /// In the order in which they happen.
    pub voters: Vec<VoterChange>,
    pub moves: Vec<ReplicaMove>,
    /// Replicas that move between the volumes of one broker.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volume_moves: Vec<VolumeMove>,
    /// The load of each broker before and after a rebalance.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub loads: Vec<LoadChange>,
    /// What that rebalance can't even out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rebalance_notes: Vec<String>,
    /// The notes about users that lose access.
    #[serde(skip)]
    pub lost_access: Vec<String>,
    /// The notes about settings that are known to fail.
    #[serde(skip)]
    pub warnings: Vec<Finding>,
    /// The static quorum becomes dynamic.
    pub dynamic_quorum: bool,
    /// In the order in which they happen.
    pub restarts: Vec<RestartStep>,
    /// Pods that should restart but stay blocked.
    pub left: Vec<PodRestart>,
    /// The pods beside Kafka that restart or stop.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_restarts: Vec<WorkloadRestart>,
    /// Brokers that get new volumes, one at a time. Each of them restarts for it.
    pub disks: Vec<i32>,
    pub levels: Vec<LevelChange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capacity: Option<CapacityChange>,
    pub holds: Vec<Hold>,
    /// Remarks, for example about what couldn't be checked.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// Field path, for example `spec.nodePools[brokers].replicas`.
    pub path: String,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum ObjectAction {
    Create,
    Change,
    Delete,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ObjectChange {
    pub action: ObjectAction,
    pub kind: &'static str,
    pub name: String,
    /// Paths of the fields that change, never their values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SettingChange {
    pub key: String,
    /// `None`: not set.
    pub old: Option<String>,
    pub new: Option<String>,
    /// Why the tuning profile sets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<&'static str>,
}

/// Changes of the cluster's capacity, and what is missing for the workload in the spec.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct CapacityChange {
    pub changes: Vec<SettingChange>,
    pub shortages: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeChange {
    pub node: i32,
    /// What happens to the node, as a sentence without its subject.
    pub change: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct VoterChange {
    pub action: VoterAction,
    pub node: i32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum VoterAction {
    Add,
    Remove,
    /// The active controller restarts, so that the other of two voters can remove it.
    RestartLeader,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReplicaMove {
    pub partition: String,
    pub from: Vec<i32>,
    pub to: Vec<i32>,
    /// How much is copied.
    pub bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct VolumeMove {
    pub broker: i32,
    pub partition: String,
    /// Log directories.
    pub from: String,
    pub to: String,
    pub bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LoadChange {
    pub broker: i32,
    /// `disk`, `bytes in`, `bytes out`, `replicas` or `leaders`.
    pub load: &'static str,
    /// In percent of a fair share.
    pub before: u64,
    pub after: u64,
}

/// Pods that restart together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RestartStep {
    pub pods: Vec<PodRestart>,
    /// What is affected during the restart.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PodRestart {
    pub node: i32,
    pub pod: String,
    /// Names of the planner's reasons, as in events and in `status.nodes[].pendingReasons`.
    pub reasons: Vec<&'static str>,
    /// The parts of the pod that differ.
    pub parts: Vec<String>,
    /// Changes in `server.properties`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub settings: Vec<SettingChange>,
}

/// A feature level that is raised after an upgrade.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LevelChange {
    pub feature: String,
    pub from: i16,
    pub to: i16,
    /// The operator raises it after the soak time; otherwise a user has to.
    pub automatic: bool,
}

/// A reason why something has to wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Hold {
    /// The pod whose restart has to wait; `None` if the reason isn't about a restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    pub why: String,
}

/// The summary of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Verdict {
    Nothing,
    Changes,
    /// The resource is invalid, or its changes are blocked.
    Held,
}

impl Preview {
    pub(crate) fn of(namespace: &str, name: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// Scripts read the warnings in `notes`, too.
    pub(crate) fn warn(&mut self, warning: Finding) {
        self.notes.push(warning.to_string());
        self.warnings.push(warning);
    }

    /// The same for a warning that is about no single field.
    pub(crate) fn warn_of_spec(&mut self, reason: &'static str, message: String) {
        self.warnings.push(Finding::warning(reason, "spec", &message));
        self.notes.push(message);
    }

    /// Adds a reason that isn't about the restart of a pod.
    pub(crate) fn hold(&mut self, why: impl Into<String>) {
        self.holds.push(Hold {
            before: None,
            why: why.into(),
        });
    }

    pub fn verdict(&self) -> Verdict {
        let has_changes = !self.objects.is_empty()
            || !self.settings.is_empty()
            || !self.nodes.is_empty()
            || !self.restarts.is_empty()
            || !self.left.is_empty()
            || !self.other_restarts.is_empty()
            || !self.disks.is_empty()
            || !self.voters.is_empty()
            || !self.moves.is_empty()
            || !self.volume_moves.is_empty()
            || self.dynamic_quorum
            || self.levels.iter().any(|level| level.automatic);

        if !self.findings.is_empty() || (has_changes && !self.holds.is_empty()) {
            Verdict::Held
        } else if has_changes {
            Verdict::Changes
        } else {
            Verdict::Nothing
        }
    }
}
