//! The controllers. They watch Kubernetes objects, reconcile clusters, users and topics, and write the results.
//!
//! The decisions are made in pure modules. The code here carries them out, and must not write anything unless this
//! process is the leader.

mod backup;
mod by_cluster;
pub(crate) mod cluster;
pub(crate) mod connect;
pub(crate) mod connections;
pub mod context;
pub mod dry_run;
pub mod events;
pub mod gauges;
mod internal_acls;
mod internal_topics;
pub mod memory;
pub(crate) mod mirror;
pub mod not_allowed;
pub mod probe;
pub mod queue;
pub(crate) mod reconcilers;
mod records;
pub(crate) mod resource;
mod status;
pub(crate) mod topics;
pub(crate) mod users;
pub mod watch;
mod workload;
pub use context::{Context, Environment, Settings};
pub use watch::watches::start;
