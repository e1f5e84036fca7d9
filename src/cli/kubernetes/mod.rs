//! How commands find, reach and edit what runs in Kubernetes.

pub(super) mod cluster_name;
pub(super) mod discovery;
pub(super) mod field_managers;
pub(super) mod objects;
pub(super) mod port_forward;
