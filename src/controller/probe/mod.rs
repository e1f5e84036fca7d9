//! The probe does what clients do, at each broker and listener, and records the results for the status and the metrics.
//!
//! It runs beside the reconciliations, which only read its last results. It changes nothing but its own topic.

mod access;
mod answers;
mod cluster_probe;
mod counters;
mod listeners;
pub mod metrics;
pub mod registry;
mod state;
pub mod supervisor;
mod targets;
#[cfg(test)]
mod tests;
mod topic;
mod wake_ups;
mod writes;
