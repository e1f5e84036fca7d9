//! Decisions of the operator: what to do next, and why. All functions here are pure: the same input gives the same
//! output.
//!
//! `controller::cluster::reconcile` gathers the input and carries out the decisions.

pub mod capacity;
pub mod cluster;
pub mod connect;
pub mod dependents;
pub mod disk_replacement;
pub mod feature_levels;
pub mod hibernation;
pub mod out_of_service;
pub mod pod_eviction;
pub mod quorum;
pub mod ready_state;
pub mod reasons;
pub mod reassignment;
pub mod rolling_update;
pub mod security_controls;
pub mod settings;
pub mod start_check;
pub mod teams;
pub mod topics;
pub mod unclean_election;
pub mod users;
