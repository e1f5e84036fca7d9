//! A real Kubernetes on one Linux computer, and the programs and images that it runs.

pub mod args;
pub mod build;
pub mod cluster;
pub mod digest;
pub mod exec;
pub mod paths;
pub mod progress;
pub mod versions;
