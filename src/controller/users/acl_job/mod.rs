//! The Jobs that write ACLs to Kafka.

pub(super) mod permissions;
pub(super) mod state;
