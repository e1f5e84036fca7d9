//! Access control lists: finds the changes that Kafka needs so that users have their ACLs.
//!
//! Pure. The controller decides whose ACLs come next, and the ACL Job carries out the changes.

pub mod anonymous;
pub mod batches;
pub mod bindings;
mod diff;
mod document;
pub mod fence;
pub mod line;
pub mod neighbours;
pub mod partial;
pub mod prefixes;
mod report;
mod roles;
mod rule;
pub(super) mod supported_operations;
pub mod user_acls;

pub use diff::Diff;
pub use document::{AclDocument, DocumentError};
pub use report::{PrincipalReport, SyncReport};
pub use rule::AclRule;
