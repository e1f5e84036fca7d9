//! Scripted Kafka clusters. They are always healthy, store what the operator changes, and have no records.

mod metadata;
pub mod server;
mod settings;
pub mod state;
mod users;
