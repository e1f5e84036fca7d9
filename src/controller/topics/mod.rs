//! `KafkaTopic`s. The steps are in `reconcile`, in their order.

mod budget;
pub(crate) mod cache;
pub(crate) mod deletion;
pub(crate) mod execute;
mod readers;
pub mod reconcile;
mod reconciliation;
mod remote_records;
pub mod snapshot;
pub(crate) mod status;
mod teams;
