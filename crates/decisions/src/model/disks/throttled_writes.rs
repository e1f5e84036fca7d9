//! What the cluster state has while `protectDisks` throttles producers, or denies their writes.

use super::volume_id::VolumeId;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The step that `protectDisks` has reached. `stored::write_limit` has its form in the cluster state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum WriteLimit {
    #[default]
    Open,
    Throttled(ThrottledWrites),
    Denied(DeniedWrites),
}

impl WriteLimit {
    /// The quota stays during a denial.
    pub const fn throttled(&self) -> Option<&ThrottledWrites> {
        match self {
            Self::Open => None,
            Self::Throttled(throttled) | Self::Denied(DeniedWrites { throttled, .. }) => Some(throttled),
        }
    }

    pub const fn denied(&self) -> Option<&DeniedWrites> {
        match self {
            Self::Denied(denied) => Some(denied),
            Self::Open | Self::Throttled(_) => None,
        }
    }

    /// Whether writes are denied, or are about to be.
    pub const fn stops_connectors(&self) -> bool {
        match self {
            Self::Open => false,
            Self::Throttled(throttled) => throttled.denial_due_since.is_some(),
            Self::Denied(_) => true,
        }
    }

    /// The end of the quota doesn't end a denial, because its ACLs would be forgotten.
    pub fn set_throttled(&mut self, throttled: Option<ThrottledWrites>) {
        match (&mut *self, throttled) {
            (Self::Denied(denied), Some(throttled)) => denied.throttled = throttled,
            (Self::Denied(_), None) => {}
            (_, throttled) => *self = throttled.map_or(Self::Open, Self::Throttled),
        }
    }

    pub fn set_denied(&mut self, denied: Option<DeniedWrites>) {
        *self = match denied {
            Some(denied) => Self::Denied(denied),
            None => self.throttled().cloned().map_or(Self::Open, Self::Throttled),
        };
    }
}

/// Writes that are rejected, because the quota wasn't enough.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeniedWrites {
    pub throttled: ThrottledWrites,
    /// The topics, or `*`, whose Deny the operator has created and will delete.
    pub topics: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ThrottledWrites {
    /// For each user and broker.
    pub bytes_per_second: u32,
    /// When that rate was chosen.
    pub stepped_at: Timestamp,
    /// The quotas that the operator has lowered and will restore.
    #[serde(default)]
    pub lowered: Vec<FormerQuota>,
    /// Each value that the operator has given to one of those quotas. Somebody else has set any other value.
    #[serde(default)]
    pub own_values: BTreeSet<u64>,
    /// Version 0.4.0 has set a quota for the default client id of these users. The operator removes those quotas.
    pub users: BTreeSet<QuotaUser>,
    pub volumes: BTreeSet<VolumeId>,
    /// The volumes count as nearly full until they are below this.
    pub until_percent: i32,
    /// What took most room on them when it began.
    pub largest_topics: Vec<String>,
    /// The quota isn't enough. Connectors stop, and then writes are denied.
    pub denial_due_since: Option<Timestamp>,
    /// When the connectors that ignore errors were found stopped after that.
    pub connectors_stopped_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerQuota {
    pub user: QuotaUser,
    /// In bytes per second. `None` if the default user had no quota.
    pub rate: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(untagged)]
pub enum QuotaUser {
    /// All users without a quota of their own.
    Default,
    Named(String),
}

impl QuotaUser {
    pub const fn stored_bytes(&self) -> usize {
        match self {
            Self::Default => 0,
            Self::Named(name) => name.len() + r#"{"user":"","rate":1000000000000000},"#.len(),
        }
    }
}
