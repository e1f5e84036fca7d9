//! The objects of a group of Kafka Connect workers. Their REST API accepts only certificates of the group's own CA.

pub mod connect;
mod group;
mod jmx_exporter;
pub mod mirror_maker;
mod objects;
pub(super) mod plugins;
mod pod;
mod properties;

pub use group::{STORE, STORE_PASSWORD, Workers};
pub use objects::{network_policy, objects};
