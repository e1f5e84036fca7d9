//! `KafkaTopic`s. The steps are in `reconcile`, in their order.

pub(crate) mod cache;
pub(crate) mod deletion;
pub(crate) mod execute;
pub mod reconcile;
mod reconciliation;
mod remote_records;
pub mod snapshot;
pub(crate) mod status;
mod teams;
