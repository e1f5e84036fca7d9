//! Decisions about `KafkaUser`s: who has access, with which credentials, ACLs and quotas.
//!
//! `controller::users::reconcile` asks for them, in their order, and carries them out.

pub mod admission;
pub mod applications;
pub mod change;
pub mod credentials;
pub mod deletion;
pub mod foreign_access;
pub mod input;
pub mod known;
pub mod ownership;
pub mod pending_deletions;
pub mod plan;
pub mod principals;
pub mod record;
pub mod reverts;
pub mod roles;
pub mod snapshot;
pub mod status;
pub mod succession;
pub mod teams;
pub mod validation;

pub mod access;
pub mod acl;
pub mod quotas;
#[cfg(test)]
mod tests;
