//! The one path for the pods of mirrors, backups, restores and workers: their certificates and Secrets, their settings
//! and StatefulSet, hibernation, and pods that are missing, rejected or lost.

mod apply;
mod cache;
pub(super) mod certificate;
mod client_certificate;
mod kept_template;
mod last_valid;
mod lost_pod;
mod objects;
mod pods;
mod rehearsal;
mod secrets;

pub use apply::apply;
pub use cache::WorkloadCache;
pub use certificate::certificate;
pub use client_certificate::client_certificate;
pub use kept_template::{keep_template, read_secrets};
pub use last_valid::last_valid;
pub use objects::{delete, exists, hibernate, live_set, must_stop};
pub use pods::{Pods, check_created, check_workers};
pub use secrets::Secrets;
