//! The check before each start of a broker: whether it may start with its logs, and what it does first.

pub mod broker_start;
pub mod stale_replicas;
pub mod start_decision;
