//! Finds out from the log of Kafka's authorizer which workload does what, and which ACLs it needs for that. Pure.

pub mod address_history;
pub mod decision;
mod needs;
pub mod observations;
pub mod rejected_login;
pub mod suggestion;
#[cfg(test)]
mod tests;
pub mod workload;
