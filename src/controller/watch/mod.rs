//! Notices changes in Kubernetes and Kafka.

pub mod cache;
pub mod endpoints;
pub mod fencing_poll;
pub mod watches;
