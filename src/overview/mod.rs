//! The health of all resources, for `status` in the terminal and for the status page. It comes from their statuses
//! and pods alone, so it needs no access to Kafka or to Secrets.

mod applications;
mod blocked_start;
mod clients;
pub(crate) mod cluster;
mod cluster_problems;
pub(crate) mod consumers;
pub mod dependents;
pub mod entry;
pub mod operator_lease;
pub mod page;
mod partitions;
pub mod pods;
pub(crate) mod problems;
mod quorum;
mod readiness;
pub mod runbook;
pub mod server;
pub mod snapshot;
pub mod team_report;
#[cfg(test)]
mod tests;
pub mod text;
pub mod watch;
mod workloads;
