//! `KafkaUser`s: credentials, ACLs and quotas. The steps are in `reconcile`, in their order, and the decisions in
//! `planner::users`.

mod acl_job;
mod acls;
mod anonymous;
pub(crate) mod applications;
pub(crate) mod cache;
mod change;
mod credentials;
mod deletion;
mod key_stores;
mod password_from;
mod pending_deletions;
mod quotas;
pub(crate) mod reconcile;
pub(crate) mod reconciliation;
mod refresh;
mod reverts;
mod revocation;
mod revoked_certificates;
mod roles;
mod scram;
mod secret_alias;
mod secret_updates;
mod status;
mod teams;
