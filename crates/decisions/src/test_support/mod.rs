//! Fixtures for the tests of the decisions, and of the code that builds on them.

pub mod objects;
pub mod partitions;
pub mod resource;
pub mod snapshot;
pub mod yaml;
