//! Copies records: from another Kafka cluster, into a bucket and back, and through Kafka Connect.
//!
//! Nothing here talks to Kubernetes.

pub mod backup;
pub mod connect;
pub mod mirror;
mod stored;
