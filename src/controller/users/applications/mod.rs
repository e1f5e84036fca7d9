//! Watches the brokers for applications that can't log in or are throttled, for the statuses of the cluster and its users.

mod broker;
pub(crate) mod monitor;
pub(super) mod report;
mod sources;
