//! Production Kafka: an operator that turns one `ProductionKafka` resource into a hardened Apache Kafka 4.x cluster.
//!
//! Layers (each may use only those to its right): cli → controller → k8s → {render, planner, pki} → model → api. `kafka`
//! knows nothing of Kubernetes, `runtime` nothing of clusters, and pure modules use no client, clock or environment variables.
#![forbid(unsafe_code)]

pub mod agent;
pub mod api;
pub mod backup;
pub mod cli;
pub mod connect;
pub mod controller;
pub(crate) mod error;
pub mod k8s;
pub mod kafka;
pub mod mirror;
pub mod model;
pub mod overview;
pub mod pki;
pub mod planner;
pub mod render;
pub mod runtime;
pub mod secret;
pub mod strimzi;
pub mod unsafe_recovery;

#[cfg(test)]
mod tests;
