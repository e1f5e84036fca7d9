//! What the steps of a reconciliation share.

use super::cache::UsersCache;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::k8s::resource_cache::Completeness;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::planner::users::input::{ClusterFacts, Users};
use std::sync::Arc;

/// Secrets that one reconciliation writes at most, and finalizers that it adds. The rest follows at once in the next
/// one.
pub(crate) const CHUNK: usize = 200;
/// A new user needs about six reconciliations until it's ready, so they must be short while another team has many.
const CHUNK_WITH_TEAMS: usize = 32;

/// One reconciliation of all users of a cluster.
pub(crate) struct Reconciliation<'a> {
    pub(crate) context: &'a Context,
    /// `None` while no broker of the cluster answers.
    pub(crate) cluster: Option<&'a ClusterHandle>,
    /// What is remembered of the users between reconciliations.
    pub(crate) cache: &'a mut UsersCache,
    /// Users that aren't being deleted.
    pub(crate) staying: Vec<Arc<KafkaUser>>,
    /// Users that are being deleted, or whose team was removed.
    pub(crate) leaving: Vec<Arc<KafkaUser>>,
    /// Whether these are all users, as far as that was known when they were taken from the cache.
    pub(crate) completeness: Completeness,
    pub(crate) requeue: Requeue,
}

impl Reconciliation<'_> {
    /// What the planner gets of the users.
    pub fn users(&self) -> Users<'_> {
        Users {
            staying: &self.staying,
            leaving: &self.leaving,
            known: &self.cache.users,
            acls: &self.cache.acls,
        }
    }

    /// For how many users this reconciliation writes a finalizer, and a Secret.
    pub fn chunk(&self) -> usize {
        let has_teams = self.cluster.is_some_and(|handle| !handle.cluster.teams.is_empty());
        if has_teams { CHUNK_WITH_TEAMS } else { CHUNK }
    }

    /// Whether ACLs of principals without a `KafkaUser` are deleted. That's only so if the cluster asks for it, and
    /// never while a `KafkaUser` can't be read: the ACLs may belong to that user.
    pub fn prunes(&self, handle: &ClusterHandle) -> bool {
        handle.cluster.security.prune && self.completeness == Completeness::Complete
    }
}

/// What the planner gets of the cluster.
pub fn cluster_facts(handle: &ClusterHandle) -> ClusterFacts<'_> {
    let observed = &handle.state.observed;
    ClusterFacts {
        cluster: &handle.cluster,
        listeners: &observed.listeners,
        metadata_version: handle.metadata_version,
        principals: handle.state.principals,
        partitioner: handle.state.partitioner,
        throttle: observed.writes.throttled().map(|throttled| throttled.bytes_per_second),
        denies_writes: observed.writes.denied().is_some(),
        inputs_hash: handle.mark,
    }
}
