//! TODO

pub mod halt;
pub mod node_certificates;
pub mod refusal;
pub mod snapshot;
