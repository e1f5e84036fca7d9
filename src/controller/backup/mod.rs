//! Runs the pods of a cluster's backups and restores, and turns their reports into the status. The operator never
//! connects to a bucket.

mod backup_status;
mod finished_restores;
mod permissions;
pub(super) mod reconcile;
mod rejected_edit;
mod restore_status;
pub(super) mod workload;

pub use reconcile::{BackupsCache, reconcile};
