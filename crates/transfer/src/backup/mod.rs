//! Saves records to object storage, and restores them. Runs in pods of its own, and knows nothing of Kubernetes.
//!
//! `docs/backup-format.md` describes what is in the bucket. That is a stored format: every later version must read it.

pub mod bucket;
pub mod checkpoint;
mod clients;
pub mod deletion;
mod error;
pub mod plan;
pub mod read_ahead;
pub mod report;
pub mod restore;
pub mod save;
pub mod segment;
pub mod settings;
mod store;
#[cfg(test)]
mod tests;
mod transactions;

pub use error::{BackupError, StartError};
pub use store::Credentials;
