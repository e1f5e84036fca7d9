//! The commands that inspect and operate one running `ProductionKafka`, with the caller's own permissions.

pub mod edit;
pub mod elect;
pub mod export_secrets;
pub mod groups;
pub mod logs;
pub mod replace;
pub mod report;
pub mod restore;
mod selected;
pub mod shell;
pub mod topics;
