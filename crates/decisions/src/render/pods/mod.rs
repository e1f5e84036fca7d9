//! The pod templates of Kafka nodes and of the pods beside them, and their parts.

pub(super) mod affinity;
pub mod cloud_identity;
pub(super) mod containers;
pub(super) mod environment;
pub(crate) mod file_paths;
pub mod helper_pod;
pub(super) mod local_storage;
pub(super) mod node_pod;
pub(super) mod pod_additions;
pub(super) mod probes;
pub(super) mod security_context;
pub mod workload;
