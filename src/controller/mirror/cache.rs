//! What is remembered of a cluster's mirrors between reconciliations. All of it can be lost.

use crate::controller::internal_acls::GrantCache;
use crate::controller::workload::WorkloadCache;
use std::collections::{BTreeMap, HashMap};

#[derive(Default)]
pub struct MirrorsCache {
    /// By name of the resource.
    pub(super) mirrors: HashMap<String, MirrorCache>,
    /// The ACLs that the pods of all mirrors have.
    pub(super) granted: GrantCache,
    /// Mirrors that were deleted, by name.
    pub(super) deleted: BTreeMap<String, LastReport>,
}

#[derive(Default)]
pub(super) struct MirrorCache {
    pub pod: WorkloadCache,
    pub mirror_maker: WorkloadCache,
    /// When the numbers in the status were last written.
    pub numbers: Option<jiff::Timestamp>,
}

/// State of the report of a deleted mirror.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LastReport {
    Unchecked,
    Retired,
}
