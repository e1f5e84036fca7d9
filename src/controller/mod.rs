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
mod endpoints;
pub mod fencing_poll;
mod internal_acls;
pub mod kafka_pods;
mod limits;
mod lost_pod;
mod memory_use;
pub(crate) mod mirror;
mod over_limit;
pub(crate) mod reconcilers;
pub(crate) mod requeue;
pub(crate) mod resource;
pub(crate) mod topic;
pub(crate) mod user;
pub mod watch_cache;
pub(crate) mod watches;
pub(crate) mod work_item;
pub mod work_queue;
mod workers;

pub(crate) use crate::error;
pub use context::{Context, Environment, Settings};
pub use watches::start;
