//! `KafkaUser`s: credentials, ACLs and quotas. The steps are in `reconcile`, in their order.

pub(crate) mod acl_job_permissions;
pub(crate) mod acl_job_state;
pub mod acls;
pub mod cache;
mod certificate;
pub(crate) mod change;
pub(crate) mod credentials;
pub(crate) mod deletion;
pub(crate) mod foreign_access;
pub(crate) mod ownership;
pub(crate) mod password_from;
pub(crate) mod principals;
pub(crate) mod quotas;
pub mod reconcile;
pub(crate) mod refresh;
pub(crate) mod revocation;
pub(crate) mod revoked_certificates;
pub mod scram;
pub(crate) mod secret_updates;
pub(crate) mod snapshot;
pub(crate) mod status;
pub(crate) mod succession;
mod teams;
mod validation;

use super::cluster::handle::ClusterHandle;
use super::context::Context;
use super::queue::requeue::Requeue;
use crate::api::KafkaUser;
use crate::k8s::resource_cache::Completeness;
use cache::UsersCache;
pub(crate) use foreign_access::was_applied;
pub(crate) use principals::has_finalizer;
use std::sync::Arc;

/// Secrets that one reconciliation writes at most, and finalizers that it adds. The rest follows at once in the next
/// one.
pub(crate) const CHUNK: usize = 200;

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
