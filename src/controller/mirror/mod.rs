//! `KafkaMirror`: starts the pod that copies, gives it its role, and reports what it says.
//!
//! The pod decides nothing about Kubernetes, and the operator never connects to the other cluster. Both read the pod's
//! reports from a topic of the cluster that gets the copies.

pub(crate) mod cache;
mod conditions;
mod gauges;
mod mirror_maker;
pub(crate) mod ownership;
mod permissions;
pub(super) mod pod_settings;
pub(crate) mod read_only_topics;
pub(crate) mod reconcile;
mod rejected_edit;
mod reports;
pub mod snapshot;
mod status;
#[cfg(test)]
mod tests;
mod write_access;
