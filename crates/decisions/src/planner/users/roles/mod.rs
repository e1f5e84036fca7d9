//! What roles need for the topics and groups that their applications create, apart from ACLs.

pub mod listings;
pub mod share_groups;
