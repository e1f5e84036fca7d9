//! The commands that inspect and operate one running `ProductionKafka`, with the caller's own permissions.

pub mod access;
pub mod edit;
pub mod elect;
pub mod export_secrets;
pub mod group;
pub mod logs;
mod offsets;
pub mod replace;
pub mod report;
pub mod restore;
mod retry;
pub mod selected;
mod session;
pub mod shell;
pub mod switch;
pub mod topic;
mod transactions;
