//! What a cause means for the conditions, for `plan` and for the overview.

use serde::Serialize;

pub struct CauseProperties {
    pub advice: Advice,
    pub effect: Effect,
    pub allows_ready: bool,
    /// Whether `plan` expects a restart to wait for its end, if only the status is known.
    pub blocks_restarts: bool,
    /// Every cluster has it until its nodes have started.
    pub is_usual_at_start: bool,
    pub health: Health,
    pub runbook: Option<Runbook>,
}

/// The beginning of `nextAction`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Advice {
    /// The message says what the operator does.
    Act,
    Wait,
    Fix,
    Retry,
    Correct,
    Sleep,
}

impl Advice {
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Act => "",
            Self::Wait => "wait: ",
            Self::Fix => "fix: ",
            Self::Retry => "retry: ",
            Self::Correct => "correct the resource: ",
            Self::Sleep => "hibernated: ",
        }
    }
}

/// What a cause means for `Reconciling` and `Stalled`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Progresses,
    /// Nothing happens, and the resource needs no edit to be applied.
    Rests,
    /// Nothing happens until a person changes something.
    Stalls,
    /// It's about the health of the cluster, not about a change.
    NoChange,
}

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumIter)]
pub enum Health {
    Critical,
    Unknown,
    Warning,
    Progressing,
    Paused,
    Healthy,
}

impl Health {
    pub fn needs_attention(self) -> bool {
        self <= Self::Warning
    }
}

/// A page of the manual that says what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumIter)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Runbook {
    Backup,
    BrokerFailure,
    CertificateExpiry,
    Connector,
    ConsumerLag,
    Deletion,
    Disaster,
    DiskFull,
    LostReplicas,
    Mirror,
    NetworkBusy,
    OperatorDown,
    PowerCut,
    Probe,
    QuorumLoss,
    SecurityException,
    SlowRequests,
    TieredStorage,
    TopicsAndUsers,
    UnderReplicatedPartitions,
    Upgrade,
    AliasLost,
}

impl Runbook {
    /// Its place in the repository.
    pub fn path(self) -> String {
        format!("docs/runbooks/{self}.md")
    }
}
