//! Scripted Kafka clusters. They are always healthy, and store what the operator changes, but no records.

mod exporter;
mod groups;
mod logs;
mod metadata;
pub mod server;
mod settings;
pub mod state;
mod users;
