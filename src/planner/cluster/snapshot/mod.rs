//! TODO

pub mod container_status;
pub mod pod;
pub mod pod_phase;
pub mod users;
