//! Notices changes in Kubernetes and Kafka.

pub mod cache;
pub mod endpoints;
pub mod evictions;
pub mod fencing_poll;
pub mod kinds;
pub mod watches;
