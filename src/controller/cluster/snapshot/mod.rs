//! Reads what the reconciliation decides from: the state of Kafka, of its pods and volumes, consumer lag and log
//! recovery. It must not change anything.

pub mod broker_load;
mod broker_processes;
pub(crate) mod certificate_expiry;
pub(crate) mod consumer_lag;
pub(crate) mod controller_log_ends;
pub(crate) mod disks;
pub(crate) mod eligible_nodes;
pub(crate) mod exporter;
pub mod high_watermarks;
pub mod kafka;
pub mod live;
pub(crate) mod log_recovery;
pub(crate) mod monitors;
pub mod objects;
pub(crate) mod pods;
pub(crate) mod replicas;
pub(crate) mod rolling_update;
pub mod tiered_storage;
pub(crate) mod topic_minimums;
pub(crate) mod unclean_elections;
pub(crate) mod validation_facts;
pub(crate) mod zones;
