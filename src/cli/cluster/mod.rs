//! The commands that inspect and operate one running `ProductionKafka`, with the caller's own permissions.

pub mod edit;
pub mod groups;
mod handle;
pub mod logs;
pub mod replace;
pub mod report;
pub mod shell;
pub mod topics;
