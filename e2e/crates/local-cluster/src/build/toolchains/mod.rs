//! Compilers and package managers, and what they install.

pub mod cargo;
pub mod conda;
pub mod crates;
pub mod debian;
pub mod go;
pub mod java;
pub mod jdk;
pub mod npm;
pub mod packages;
