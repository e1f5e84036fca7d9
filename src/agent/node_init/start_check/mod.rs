//! The check before each start of a broker: compares its logs with those of the others, and copies what it lacks.

mod log_copy;
mod log_exchange;
mod replica_check;
mod stale_replicas;
pub(super) mod start;
mod start_messages;
mod stored_logs;
