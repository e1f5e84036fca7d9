//! Decides what happens to a Kafka cluster. [`plan::plan`] turns one [`input::ClusterInput`] into actions and a report.
//! The operator executes them, and [`forecast`] applies them to a model of the cluster.

pub mod action;
pub mod cause;
pub mod certificates;
pub mod disks;
pub mod feature_levels;
pub mod first_start;
pub mod forecast;
pub mod hibernation;
pub mod input;
pub mod listeners;
pub mod out_of_service;
pub mod plan;
pub mod probe;
pub mod prune;
pub mod quorum;
pub mod reassignment;
pub mod report;
pub mod rolling_update;
pub mod settings;
pub mod snapshot;
pub mod spec;
pub mod state;
pub mod status;
mod tiered_storage;
