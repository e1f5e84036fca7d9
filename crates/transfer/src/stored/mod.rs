//! Converts what earlier versions have stored in buckets and in Kafka, while it is read. Nothing here does I/O.

pub mod backup;
pub mod mirror;
pub mod restore;
