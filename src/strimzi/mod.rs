//! Converts Strimzi's resources, of the API versions v1beta2 and v1.
//!
//! A converter takes each field that it understands out of the resource. Whatever is left is reported, so a field that
//! Strimzi adds later isn't dropped silently either.

mod cluster;
mod connect;
pub mod convert;
mod fields;
mod listeners;
mod mirrors;
pub mod options;
pub mod output;
mod pods;
mod remedies;
mod replication;
mod security;
mod selectors;
#[cfg(test)]
mod tests;
mod tiered_storage;
mod topics_and_users;
mod validation;
mod weight;
