//! What people see of a cluster: metrics, the command line and the status page.

pub mod clients;
pub mod commands;
pub mod observability;
pub mod plugin;
pub mod screenshots;
pub mod traffic;
