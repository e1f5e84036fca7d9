//! Nodes that somebody has taken out of service.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OutOfServiceStatus {
    /// Node id.
    pub node: i32,
    /// `Demoting`, `Demoted`, `Stopping`, `Stopped` or `Returning`.
    #[schemars(with = "String")]
    pub phase: ServicePhase,
    /// When the demotion, the stop or the return began.
    pub since: String,
    /// Why the phase doesn't end by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked_by: Option<String>,
    /// What the phase waits for, or what the probe has found on a demoted broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
pub enum ServicePhase {
    Demoting,
    Demoted,
    Stopping,
    Stopped,
    /// The node starts, and gets its partitions back.
    Returning,
    /// A phase of another version of the operator.
    #[serde(other)]
    Unknown,
}

impl ServicePhase {
    /// The phase in which this one ends. Both have the same `since`.
    #[must_use]
    pub const fn goal(self) -> Self {
        match self {
            Self::Demoting => Self::Demoted,
            Self::Stopping => Self::Stopped,
            other => other,
        }
    }
}
