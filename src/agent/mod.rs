//! Commands that run in pods and Jobs: they prepare Kafka's disks and files, answer probes, apply ACLs and set kernel
//! parameters.

pub mod acl_sync;
pub mod backup;
pub mod mirror_copy;
pub mod node_init;
pub(crate) mod node_tuning;
pub mod plugin;
pub mod probe;
pub mod worker_probe;
