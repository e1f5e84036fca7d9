//! Notices changes in Kubernetes and Kafka.

pub mod cache;
pub mod endpoints;
mod evictions;
pub mod fencing_poll;
pub mod watches;
