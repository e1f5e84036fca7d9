//! Production Kafka: an operator that turns one `ProductionKafka` resource into a hardened Apache Kafka 4.x cluster.
//!
//! Rust programs can rely on [`api`], the types of the custom resources. It is the crate `productionkafka-api`, which
//! compiles without the operator. The other libraries in `crates/` are the inside of the operator.
//!
//! `docs/architecture.md` has the layers.
#![forbid(unsafe_code)]

mod agent;
mod cli;
mod controller;
mod error;
mod k8s;
mod overview;
mod strimzi;
#[cfg(test)]
mod tests;

pub use cli::main;
pub use productionkafka_api as api;
