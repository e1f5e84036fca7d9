//! Programs and images that only some suites need.

pub mod applications;
pub mod browser;
mod kafka_jars;
pub mod kafka_variants;
pub mod ledger;
pub mod mirror;
pub mod neighbours;
pub mod peers;
pub mod servers;
pub mod streams;
pub mod tiered_storage;
